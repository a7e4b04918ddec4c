/* SPDX-License-Identifier: MPL-2.0 */
/* Maintains the totals of the tree below each directory, and stores the directory's
 * quota. Each change adds its difference to all ancestors in the same log entry. An
 * empty directory without a quota has no row. Changes run on the storage thread, and
 * lookups on the thread that owns the view. doc/design/metadata.md has
 * the accounting rules. */
#ifndef BROKER_NAMESPACE_RECORDS_DIRSTAT_H
#define BROKER_NAMESPACE_RECORDS_DIRSTAT_H

#include "broker/namespace/db/state.h"

enum dirstat_field {
    D_BYTES, /* the total size of the regular files */
    D_CHUNKS,
    D_FILES,
    D_DIRECTORIES,
    D_OTHERS, /* symlinks, devices, sockets and pipes */
    /* Format level 4. The fields above exclude the version trees. */
    D_VERSION_BYTES,
    D_VERSIONS, /* noncurrent versions, without delete markers */
    D_MARKERS,
    D_BUCKETS,        /* tracked buckets, including the directory itself */
    D_LOCKED_BUCKETS, /* those with object lock */
    D_SUMS,
    D_PARENT = D_SUMS, /* 0 for the root and for the top of a tree without a name */
    D_QUOTA_BYTES,     /* 0: no quota */
    D_QUOTA_FILES,
    D_COUNT,
};

/* A set of totals, or a difference of totals, in which negative values wrap around. */
typedef struct sums {
    uint64_t n[D_SUMS];
} sums_t;
typedef struct dirstat {
    uint64_t n[D_COUNT];
} dirstat_t;

/* Returns the amounts that the inode REC itself adds to the totals of its ancestors. */
sums_t sums_of (const Dfs__RecInode *rec);
void sums_add (sums_t *to, const sums_t *by);
void sums_subtract (sums_t *from, const sums_t *by);

/* Reads the row of DIR. Returns 1, 0 with a row of zeros, or a negative code. */
int dirstat_read (view_t *view, uint64_t dir, dirstat_t *out, dfs_error_t *err);
/* Works like dirstat_read, but fills in the parent even if DIR has no row. Returns 0 or
 * a negative code. */
int dirstat_read_with_parent (view_t *view, arena_t *arena, uint64_t dir,
                              dirstat_t *out, dfs_error_t *err);
/* Returns 1 if the existing directory DIR is TOP or lies below TOP, else 0 or a
 * negative code. */
int dirstat_is_within (view_t *view, arena_t *arena, uint64_t dir, uint64_t top,
                       dfs_error_t *err);
/* Writes the row of DIR. A row without totals and without a quota is deleted instead,
 * unless DIR is the top of a tree without a name. */
int dirstat_write (op_t *op, uint64_t dir, const dirstat_t *row, dfs_error_t *err);
/* Adds BY to the totals of DIR and of all its ancestors. Does nothing if DIR is 0. */
int dirstat_change (op_t *op, uint64_t dir, const sums_t *by, dfs_error_t *err);
/* Moves the totals of DIR and its tree from the parent FROM to the parent TO. A value
 * of 0 means that DIR had, or will have, no parent. */
int dirstat_move (op_t *op, uint64_t dir, uint64_t from, uint64_t to, dfs_error_t *err);
/* Deletes the row of the removed directory DIR, and subtracts DIR from the totals of
 * its former PARENT. */
int dirstat_remove (op_t *op, uint64_t dir, uint64_t parent, dfs_error_t *err);

/* --- counting the names that existed before format level 2 --- */

/* Starts the job that counts the existing names. */
int dirstat_backfill_start (op_t *op, dfs_error_t *err);
/* Runs one step of JOB. Returns 1 if the job has ended, else 0 or a negative code. */
int dirstat_backfill_step (op_t *op, Dfs__RecJob *job, dfs_error_t *err);
/* Returns 1 if the job has yet to count the name with the dentry key KEY, which the
 * entry with index SINCE created. Otherwise returns 0 or a negative code. */
int dirstat_backfill_pending (op_t *op, const void *key, size_t len, uint64_t since,
                              dfs_error_t *err);

#endif
