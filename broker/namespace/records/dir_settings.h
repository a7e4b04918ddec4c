/* SPDX-License-Identifier: MPL-2.0 */
/* The life cycle of a directory's settings: its permissions and its quota. They are not
 * versioned. A deleted directory keeps them for as long as the history has a record of
 * it.
 *
 * A restore can put the content of a deleted directory into a newer one of the same
 * name. The newer one is then its successor: the successor's permissions protect the
 * history of both, and access keys for the deleted directory open the successor. */
#ifndef BROKER_NAMESPACE_RECORDS_DIR_SETTINGS_H
#define BROKER_NAMESPACE_RECORDS_DIR_SETTINGS_H

#include "broker/namespace/records/dirstat.h"

/* Replaces *DIR by its last successor, if it has one. */
int dir_settings_resolve (view_t *view, uint64_t *dir, dfs_error_t *err);
/* Returns 1 if DIR, or its successor, is private. Else 0 or a negative code. */
int dir_settings_is_private (view_t *view, arena_t *arena, uint64_t dir,
                             dfs_error_t *err);

/* DIR, whose dirstat row is ROW, is being deleted. */
int dir_settings_retire (op_t *op, uint64_t dir, const dirstat_t *row,
                         dfs_error_t *err);
/* The deleted directory DIR exists again. */
int dir_settings_revive (op_t *op, uint64_t dir, dfs_error_t *err);
/* The new directory TO gets the settings of FROM, except that it is no mirror. */
int dir_settings_copy (op_t *op, uint64_t from, uint64_t to, dfs_error_t *err);
/* TO gets content of the private directory FROM, so it becomes private too. If TO has
 * no permissions of its own, it gets those of FROM. */
int dir_settings_make_private (op_t *op, uint64_t from, uint64_t to, dfs_error_t *err);
/* Makes SUCCESSOR the successor of the deleted directory DIR. */
int dir_settings_set_successor (op_t *op, uint64_t dir, uint64_t successor,
                                dfs_error_t *err);
/* A history record of inode ID was pruned. Drops its settings if that was the last one.
 */
int dir_settings_prune (op_t *op, uint64_t id, dfs_error_t *err);

#endif
