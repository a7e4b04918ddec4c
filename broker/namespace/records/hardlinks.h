/* SPDX-License-Identifier: MPL-2.0 */
/* In which directory a file counts, its parent: that of its only name, or of one of its
 * names. `link` has the directories of a file with several. REC is changed in memory:
 * the caller writes it. */
#ifndef BROKER_NAMESPACE_RECORDS_HARDLINKS_H
#define BROKER_NAMESPACE_RECORDS_HARDLINKS_H

#include "broker/namespace/db/state.h"

/* REC, which is new, is in DIR (0: nowhere). At level 1 only directories say so. */
void hardlinks_set_parent (const op_t *op, Dfs__RecInode *rec, uint64_t dir);
/* A name of file ID in DIR comes to REC->nlink others. */
int hardlinks_add (op_t *op, uint64_t id, Dfs__RecInode *rec, uint64_t dir,
                   dfs_error_t *err);
/* One of REC->nlink names went from DIR (0: of a tree without a name). */
int hardlinks_remove (op_t *op, uint64_t id, Dfs__RecInode *rec, uint64_t dir,
                      dfs_error_t *err);
/* A name went from FROM to TO. */
int hardlinks_move (op_t *op, uint64_t id, Dfs__RecInode *rec, uint64_t from,
                    uint64_t to, dfs_error_t *err);
/* A name in DIR, of before level 2, is counted from now on. */
int hardlinks_backfill (op_t *op, uint64_t id, Dfs__RecInode *rec, uint64_t dir,
                        dfs_error_t *err);

enum hardlinks_which { HARDLINKS_ANY, HARDLINKS_ALL };
/* Returns 1 if any or all of the names of file ID lie below the directory TOP, else 0
 * or negative. A file in more than 1,000 directories counts as partly inside. */
int hardlinks_within (view_t *view, arena_t *arena, uint64_t id,
                      const Dfs__RecInode *rec, uint64_t top,
                      enum hardlinks_which which, dfs_error_t *err);

#endif
