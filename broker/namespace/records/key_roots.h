/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks the directories that share a key, so that a shred destroys only the directory
 * that it names. The directories of multipart uploads do not count. Changes run on the
 * storage thread, and checks on the thread that owns the view. */
#ifndef BROKER_NAMESPACE_RECORDS_KEY_ROOTS_H
#define BROKER_NAMESPACE_RECORDS_KEY_ROOTS_H

#include "broker/namespace/records/last_name.h"

/* Records that DIR, a directory in PARENT, has got the existing key ID (may be 0). */
int key_roots_add (op_t *op, arena_t *arena, uint64_t id, uint64_t dir, uint64_t parent,
                   dfs_error_t *err);

/* Returns DFS_ECONFLICT if DIR is an existing directory with the key ID, and lies
 * outside the path TARGET. Resets SCRATCH. */
int key_roots_check_dir (view_t *view, arena_t *scratch, const last_name_t *target,
                         uint64_t id, uint64_t dir, dfs_error_t *err);
/* Checks that TARGET is the directory EXPECTED (0: any), and applies
 * key_roots_check_dir to all directories that are known to have had KEY. */
int key_roots_check (view_t *view, arena_t *scratch, const last_name_t *target,
                     uint64_t expected, const Dfs__DirKey *key, dfs_error_t *err);

#endif
