/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the path of a directory from its inode number. A deleted directory gets one of
 * the names that it had in its last parent. If an ancestor cannot be found within the
 * search limits, the path starts below that ancestor. The functions run on the thread
 * that owns the view. */
#ifndef BROKER_NAMESPACE_RECORDS_DIR_PATH_H
#define BROKER_NAMESPACE_RECORDS_DIR_PATH_H

#include "broker/namespace/db/state.h"

/* Returns the path of DIR in *OUT, allocated from ARENA. Resets self->scratch. */
int dir_path_get (namespace_t *self, arena_t *arena, uint64_t dir,
                  ProtobufCBinaryData *out, dfs_error_t *err);
/* Works like dir_path_get, but a deleted directory gets its last name in the history.
 * An incomplete path starts with "(unknown-INODE)" instead of a slash. */
int dir_path_last (namespace_t *self, arena_t *arena, uint64_t dir,
                   ProtobufCBinaryData *out, dfs_error_t *err);
/* Returns the path of NAME in DIR in *OUT, allocated from ARENA. Resets SCRATCH. This
 * function uses no cache, so the reader thread may call it. */
int dir_path_join (view_t *view, arena_t *scratch, arena_t *arena, uint64_t dir,
                   const ProtobufCBinaryData *name, ProtobufCBinaryData *out,
                   dfs_error_t *err);

/* Works like dir_path_get for a name of the file INODE in DIR. The path ends in a slash
 * if DIR is too large to search. */
int dir_path_of_link (namespace_t *self, arena_t *arena, uint64_t dir, uint64_t inode,
                      ProtobufCBinaryData *out, dfs_error_t *err);

#endif
