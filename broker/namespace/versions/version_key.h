/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the object key of a name or an inode in a tracked bucket. The functions change
 * nothing, and run on the thread that owns the view. */
#ifndef BROKER_NAMESPACE_VERSIONS_VERSION_KEY_H
#define BROKER_NAMESPACE_VERSIONS_VERSION_KEY_H

#include "broker/namespace/versions/bucket.h"

/* A key is kept as its path below the bucket (msgs/key_path.h), without a leading
 * slash. The file `a/%=` has the path `a`, and the key `a/` has the path `a/%~`. */
typedef struct version_key {
    tracked_t bucket;
    const char *path; /* ends in a NUL */
    size_t len;
} version_key_t;

/* Finds the key of the name AT, whose parents may be missing, or of the inode AT if it
 * has no name. That inode may be a directory, or hidden. HINT may be NULL; the names in
 * it are tried for inodes without a label. Returns 1, 0 outside of tracked buckets, or
 * a negative code: DFS_EAGAIN if a name cannot be found before the labeling job has
 * advanced. */
int version_key_of_place (view_t *view, arena_t *arena, const place_t *at,
                          const where_t *hint, version_key_t *out, dfs_error_t *err);
int version_key_of_inode (view_t *view, arena_t *arena, uint64_t inode,
                          version_key_t *out, dfs_error_t *err);
/* Works like version_key_of_place for a file below key->bucket, which the caller has
 * set, and which need not be tracked. */
int version_key_below (view_t *view, arena_t *arena, const place_t *at,
                       const where_t *hint, version_key_t *key, dfs_error_t *err);
/* Makes the key with the LEN bytes of PATH below BUCKET. */
version_key_t version_key_make (arena_t *arena, const tracked_t *bucket,
                                const char *path, size_t len);
/* Returns the key as S3 shows it, from ARENA, or NULL if its path maps to no key. Such
 * a file is older than the tracking of its bucket, and has no versions. */
char *version_key_text (arena_t *arena, const version_key_t *key);

/* Finds the place that the current file of KEY has, or would have, as object_walk does.
 * It follows no symbolic link. Returns 1, 0 if a symbolic link or special file is in
 * the way, or a negative code. out->parent is the deepest existing directory of the key
 * in both cases. */
int version_key_place (view_t *view, arena_t *arena, const version_key_t *key,
                       place_t *out, dfs_error_t *err);

#endif
