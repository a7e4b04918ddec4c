/* SPDX-License-Identifier: MPL-2.0 */
/* What lies below each directory, kept with the tree, and its quota. A change adds its
 * difference to every directory above; one with nothing below it and no quota has no
 * row. doc/design/0035-sizes-of-directories.md says what counts where. */
#ifndef BROKER_NAMESPACE_RECORDS_DIRSTAT_H
#define BROKER_NAMESPACE_RECORDS_DIRSTAT_H

#include "broker/namespace/db/state.h"

enum dirstat_field {
    D_BYTES, /* of files */
    D_CHUNKS,
    D_FILES,
    D_DIRECTORIES,
    D_OTHERS, /* symlinks, devices, sockets and pipes */
    D_SUMS,
    D_PARENT = D_SUMS, /* 0: the root, or the top of a tree without a name */
    D_QUOTA_BYTES,     /* 0: none */
    D_QUOTA_FILES,
    D_COUNT,
};

/* What is counted; as a difference it wraps. */
typedef struct sums {
    uint64_t n[D_SUMS];
} sums_t;
typedef struct dirstat {
    uint64_t n[D_COUNT];
} dirstat_t;

/* What REC itself adds to the directories above it. */
sums_t sums_of (const Dfs__RecInode *rec);
void sums_add (sums_t *to, const sums_t *by);
void sums_subtract (sums_t *from, const sums_t *by);

/* The row of DIR: 1, 0 (there is none: zeros), negative. */
int dirstat_read (view_t *view, uint64_t dir, dirstat_t *out, dfs_error_t *err);
/* As dirstat_read, and never without the parent. 0 or negative. */
int dirstat_read_with_parent (view_t *view, arena_t *arena, uint64_t dir,
                              dirstat_t *out, dfs_error_t *err);
/* Returns 1 if the existing directory DIR is TOP or lies below it, else 0 or negative.
 */
int dirstat_is_within (view_t *view, arena_t *arena, uint64_t dir, uint64_t top,
                       dfs_error_t *err);
/* Writes ROW; one that says nothing goes. */
int dirstat_write (op_t *op, uint64_t dir, const dirstat_t *row, dfs_error_t *err);
/* BY more below DIR (0: nowhere) and all above it. */
int dirstat_change (op_t *op, uint64_t dir, const sums_t *by, dfs_error_t *err);
/* Directory DIR, with what is below it, hangs in TO and no longer in FROM; 0: in none.
 */
int dirstat_move (op_t *op, uint64_t dir, uint64_t from, uint64_t to, dfs_error_t *err);
/* DIR is removed, and was in PARENT. */
int dirstat_remove (op_t *op, uint64_t dir, uint64_t parent, dfs_error_t *err);

/* --- counting what was there before level 2 --- */

/* A job does it. */
int dirstat_backfill_start (op_t *op, dfs_error_t *err);
/* Goes on with it; 1 at the end. */
int dirstat_backfill_step (op_t *op, Dfs__RecJob *job, dfs_error_t *err);
/* Name KEY, made by entry SINCE, is not counted yet. 1, 0, negative. */
int dirstat_backfill_pending (op_t *op, const void *key, size_t len, uint64_t since,
                              dfs_error_t *err);

#endif
