/* SPDX-License-Identifier: MPL-2.0 */
/* Which names entries have changed lately: who keeps a copy of a directory need not
 * list all of it. In memory alone, and no part of the state. Owned by who applies
 * entries. */
#ifndef BROKER_NAMESPACE_RECORDS_RECENT_CHANGES_H
#define BROKER_NAMESPACE_RECORDS_RECENT_CHANGES_H

#include "broker/namespace/db/state.h"

typedef struct changed recent_changes_t;

/* Knows of entries after INDEX. */
recent_changes_t *recent_changes_new (uint64_t index);
void recent_changes_destroy (recent_changes_t **self_p);

/* NAME in directory DIR leads to INODE from now on, or no longer, or to a file that OP
 * changes.
 */
void recent_changes_add (op_t *op, uint64_t dir, const void *name, size_t len,
                         uint64_t inode);

/* Adds to OUT the names in DIR that changed after log index AFTER, and subtracts their
 * size from *ROOM. Adds nothing if some changes are no longer known, if the names
 * exceed *ROOM bytes, or if a full listing would be as cheap. Checks no permissions. */
void recent_changes_list (namespace_t *self, uint64_t dir, uint64_t after, size_t *room,
                          arena_t *arena, Dfs__StatResult *out);

#endif
