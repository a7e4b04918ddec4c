/* SPDX-License-Identifier: MPL-2.0 */
/* A chunk store that keeps each chunk as one object in an S3 bucket, and only an index
 * in its data directory. It implements worker/store/store.h as a single disk, with the
 * same rules for threads, and with these differences:
 *
 * - It refuses shards, and every chunk below format level 3.
 * - store_begin accepts the bytes of a chunk with a newer birth, because a renewal
 *   writes a new object. It never returns DFS_EAGAIN.
 * - store_read waits for the network, unless store_prefetch has returned true.
 * - A failure of the bucket is DFS_EUNAVAIL, and makes the disk read-only for a while.
 * - Unless it owns its folder in the bucket, it is read-only and deletes nothing.
 * - store_close cancels the uploads in flight.
 *
 * doc/format/bucket.md describes the objects and states the invariants. */
#ifndef WORKER_BUCKET_BUCKET_H
#define WORKER_BUCKET_BUCKET_H

#include "msgs/config/cluster.h"
#include "worker/store/store.h"

/* CONFIG needs `bucket`, `level` and exactly one directory. If the index is missing,
 * this function builds it from a listing, and fails if the bucket is unreachable. */
store_t *bucket_open (const store_config_t *config, dfs_error_t *err);
/* Checks the files that BUCKET names, without contacting the server. */
int bucket_check (const cluster_bucket_t *bucket, dfs_error_t *err);

/* These work like the offline functions of store.h, on the data directory DIR of a
 * stopped worker. They delete no object. */
int bucket_dump (const char *dir, const cluster_bucket_t *bucket, FILE *out,
                 dfs_error_t *err);
int bucket_rebuild_index (const char *dir, const cluster_bucket_t *bucket,
                          dfs_error_t *err);
int bucket_quarantine (const char *dir, const cluster_bucket_t *bucket, FILE *out,
                       dfs_error_t *err);
int bucket_take_back (const char *dir, const cluster_bucket_t *bucket,
                      const char *chunk, uint64_t *count, dfs_error_t *err);
/* Rebuilds the index, and makes DIR the owner of the worker's folder. With DRY_RUN, it
 * only prints the current owner and the amount of data in the folder. */
int bucket_take_over (const char *dir, const cluster_bucket_t *bucket, bool dry_run,
                      FILE *out, dfs_error_t *err);

#endif
