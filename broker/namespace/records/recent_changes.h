/* SPDX-License-Identifier: MPL-2.0 */
/* Remembers the names that recent log entries have changed, so that a client that keeps
 * a copy of a directory need not list the entire directory again. The record exists
 * only in memory and is not part of the replicated state. The storage thread owns
 * it. */
#ifndef BROKER_NAMESPACE_RECORDS_RECENT_CHANGES_H
#define BROKER_NAMESPACE_RECORDS_RECENT_CHANGES_H

#include "broker/namespace/db/state.h"

typedef struct changed recent_changes_t;

/* Creates an empty record, which will cover the entries after INDEX. */
recent_changes_t *recent_changes_new (uint64_t index);
void recent_changes_destroy (recent_changes_t **self_p);

/* Records that OP adds or removes NAME in DIR, or changes the file with that name.
 * INODE is the inode to which the name refers or referred. */
void recent_changes_add (op_t *op, uint64_t dir, const void *name, size_t len,
                         uint64_t inode);

/* Adds a row for the entry with the log index INDEX. */
void recent_changes_put (recent_changes_t *self, uint64_t index, uint64_t dir,
                         const void *name, size_t len, uint64_t inode);

/* Adds to OUT the names in DIR that changed after log index AFTER, and subtracts their
 * size from *ROOM. Adds nothing if some changes are no longer known, if the names
 * exceed *ROOM bytes, or if a full listing would be as cheap. Checks no permissions.
 * VERSIONS selects the rows of recent_versions.h. */
void recent_changes_list (namespace_t *self, bool versions, uint64_t dir,
                          uint64_t after, size_t *room, arena_t *arena,
                          Dfs__StatResult *out);

#endif
