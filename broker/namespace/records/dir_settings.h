/* SPDX-License-Identifier: MPL-2.0 */
/* Manages the life cycle of a directory's settings: its permissions and its quota. The
 * settings are not versioned. A deleted directory keeps them for as long as the history
 * has a record of the directory. Changes run on the storage thread, and lookups on the
 * thread that owns the view.
 *
 * A restore can put the content of a deleted directory into a newer directory of the
 * same name, which becomes its successor. The successor's permissions protect the
 * history of both, and access keys for the deleted directory open the successor. */
#ifndef BROKER_NAMESPACE_RECORDS_DIR_SETTINGS_H
#define BROKER_NAMESPACE_RECORDS_DIR_SETTINGS_H

#include "broker/namespace/records/dirstat.h"

/* Replaces *DIR by its last successor, if it has one. */
int dir_settings_resolve (view_t *view, uint64_t *dir, dfs_error_t *err);
/* Resolves *ID likewise, and reads its latest record. Returns 1, 0 or a negative code.
 */
int dir_settings_latest (view_t *view, arena_t *arena, uint64_t *id,
                         Dfs__RecInode **rec, dfs_error_t *err);
/* Returns 1 if DIR, or its successor, is private, else 0 or a negative code. */
int dir_settings_is_private (view_t *view, arena_t *arena, uint64_t dir,
                             dfs_error_t *err);
/* Works likewise, but also returns 1 for a shared directory. */
int dir_settings_has_permissions (view_t *view, arena_t *arena, uint64_t dir,
                                  dfs_error_t *err);

/* Saves the quota of DIR, which is being deleted, from its dirstat row ROW into its acl
 * row. Does nothing below format level 3. */
int dir_settings_retire (op_t *op, uint64_t dir, const dirstat_t *row,
                         dfs_error_t *err);
/* Puts the saved quota of DIR back in force after DIR was restored. */
int dir_settings_revive (op_t *op, uint64_t dir, dfs_error_t *err);
/* Copies the settings of FROM to the new directory TO. TO becomes neither a mirror nor
 * public. Without SHARES, it gets neither the shares nor the private flag. */
int dir_settings_copy (op_t *op, uint64_t from, uint64_t to, bool shares,
                       dfs_error_t *err);
/* Makes TO private, because it receives content of the private directory FROM. If TO
 * has no permissions of its own, it gets those of FROM. */
int dir_settings_make_private (op_t *op, uint64_t from, uint64_t to, dfs_error_t *err);
/* Makes SUCCESSOR the successor of the deleted directory DIR. */
int dir_settings_set_successor (op_t *op, uint64_t dir, uint64_t successor,
                                dfs_error_t *err);
/* Deletes the settings of inode ID if no record of the inode remains, and no other
 * directory has it as its successor. Call this after pruning a history record of ID. */
int dir_settings_prune (op_t *op, uint64_t id, dfs_error_t *err);

/* Notes in REC, if it is a directory, that it is about to get the parent TO. */
void dir_settings_note_move (const op_t *op, Dfs__RecInode *rec, uint64_t to);

#endif
