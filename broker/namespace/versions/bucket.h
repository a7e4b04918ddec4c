/* SPDX-License-Identifier: MPL-2.0 */
/* The table `bucket`, which has a row for each directory with versioning or
 * rules, and the labels of the inodes in these tracked buckets. Buckets do not nest.
 * The table has no history, so view->at does not affect it. Changes run on the storage
 * thread, and lookups on the thread that owns the view. */
#ifndef BROKER_NAMESPACE_VERSIONS_BUCKET_H
#define BROKER_NAMESPACE_VERSIONS_BUCKET_H

#include "broker/namespace/records/dentry.h"

enum { BUCKET_ARENA = 64 << 20 }; /* a budget that holds any row, with its rules */

typedef struct tracked {
    uint64_t dir; /* 0: there is no tracked bucket, and REC is NULL */
    Dfs__RecBucket *rec;
} tracked_t;

/* Reads the row of DIR. Returns 1, 0 or a negative code. */
int bucket_read (view_t *view, arena_t *arena, uint64_t dir, tracked_t *out,
                 dfs_error_t *err);
/* Finds the tracked bucket that is, or contains, the existing directory DIR (0: none).
 * This needs no labels, and reads nothing in a cluster without tracked buckets. Returns
 * 1, 0 or a negative code. */
int bucket_find (view_t *view, arena_t *arena, uint64_t dir, tracked_t *out,
                 dfs_error_t *err);
int bucket_write (op_t *op, const tracked_t *bucket, dfs_error_t *err);
/* Returns true if BUCKET has, or has had, versioning. */
bool bucket_is_versioned (const tracked_t *bucket);
/* Returns true if BUCKET has notification rules. */
bool bucket_notifies (const tracked_t *bucket);

/* Gives REC, in memory, the label for the name AT in BUCKET. Without a bucket, it
 * removes the label. REC borrows the name. */
void bucket_label (const tracked_t *bucket, const place_t *at, Dfs__RecInode *rec);
/* Works like bucket_label for the bucket that contains at->parent, if any. */
int bucket_label_at (op_t *op, const place_t *at, Dfs__RecInode *rec, dfs_error_t *err);

#endif
