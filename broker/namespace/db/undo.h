/* SPDX-License-Identifier: MPL-2.0 */
/* Rolls back an operation that is refused after it has written. Operations check first
 * and write afterwards, so this is a bug, but it must not stop every broker at the same
 * log entry. The thread that owns the namespace calls these functions. */
#ifndef BROKER_NAMESPACE_DB_UNDO_H
#define BROKER_NAMESPACE_DB_UNDO_H

#include "broker/namespace/db/state.h"

/* Marks the state to which undo_apply returns. */
void undo_begin (namespace_t *ns);
/* Notes that KEY is about to change. OLD is its value, or NULL if it has none. */
void undo_note (namespace_t *ns, enum table table, const void *key, size_t key_len,
                const void *old, size_t len);
/* Restores the records, the counters and their caches, and clears the result of OP. */
int undo_apply (op_t *op, dfs_error_t *err);

#endif
