/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks the parent of a file, which is the directory in whose totals the file is
 * counted. The parent is one of the directories that contain a name of the file. For a
 * file with several names, the table `link` lists all these directories. The functions
 * change REC only in memory, and the caller writes it. Changes run on the storage
 * thread, and hardlinks_within on the thread that owns the view. */
#ifndef BROKER_NAMESPACE_RECORDS_HARDLINKS_H
#define BROKER_NAMESPACE_RECORDS_HARDLINKS_H

#include "broker/namespace/db/state.h"

/* Sets the parent in REC to DIR (0: none), without updating any totals. At format level
 * 1, only a directory records its parent. */
void hardlinks_set_parent (const op_t *op, Dfs__RecInode *rec, uint64_t dir);
/* Accounts for a new name of file ID in DIR. REC->nlink does not include it yet. */
int hardlinks_add (op_t *op, uint64_t id, Dfs__RecInode *rec, uint64_t dir,
                   dfs_error_t *err);
/* Accounts for the removal of a name of file ID from DIR, which is 0 in a tree without
 * a name. REC->nlink still includes the removed name. */
int hardlinks_remove (op_t *op, uint64_t id, Dfs__RecInode *rec, uint64_t dir,
                      dfs_error_t *err);
/* Accounts for the move of a name of file ID from directory FROM to directory TO. */
int hardlinks_move (op_t *op, uint64_t id, Dfs__RecInode *rec, uint64_t from,
                    uint64_t to, dfs_error_t *err);
/* Accounts for a name of file ID in DIR that was created before format level 2. */
int hardlinks_backfill (op_t *op, uint64_t id, Dfs__RecInode *rec, uint64_t dir,
                        dfs_error_t *err);

enum hardlinks_which { HARDLINKS_ANY, HARDLINKS_ALL, HARDLINKS_FOUND };
/* Returns 1 if any or all of the names of file ID lie below the directory TOP, else 0
 * or a negative code. A file in more than 1,000 directories counts as partly inside.
 * HARDLINKS_FOUND is HARDLINKS_ANY without that assumption. */
int hardlinks_within (view_t *view, arena_t *arena, uint64_t id,
                      const Dfs__RecInode *rec, uint64_t top,
                      enum hardlinks_which which, dfs_error_t *err);

/* Advances *DIR, which starts at 0, to the next directory with a name of the
 * hard-linked file ID. Returns 1, 0 or a negative code. */
int hardlinks_next (view_t *view, uint64_t id, uint64_t *dir, dfs_error_t *err);

/* Does DIR, or the directory of another name of the file ID, enforce modes? */
int hardlinks_enforce (view_t *view, arena_t *arena, uint64_t id, uint64_t dir,
                       dfs_error_t *err);

#endif
