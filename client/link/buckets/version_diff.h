/* SPDX-License-Identifier: MPL-2.0 */
/* Walks the version listings of one bucket in two clusters together, and pairs the
 * versions that have the same key and number. It holds one page of each listing in
 * memory. The callback runs in the calling thread. */
#ifndef CLIENT_LINK_BUCKETS_VERSION_DIFF_H
#define CLIENT_LINK_BUCKETS_VERSION_DIFF_H

#include "client/lib/internal.h"

typedef struct bucket_pair {
    dfs_t *from, *to;
    /* If not NULL, this handle reads SOURCE at a time when both sides were equal. */
    dfs_t *base;
    const char *source, *dest;
    /* Without versioning, a key has one version, which is paired by its key alone. */
    bool versioned;
    bool dest_tags; /* list the versions of the destination with their tags */
} bucket_pair_t;

/* A side that lacks the version is NULL. */
typedef struct version_pair {
    const remote_object_t *source, *dest, *base;
} version_pair_t;

/* Returns 0, or a negative code that ends the walk. */
typedef int (version_visit_f) (const version_pair_t *pair, void *arg, dfs_error_t *err);

/* Visits the keys that begin with PREFIX, or that equal it if EXACT is true. The newest
 * version of a key comes first. */
int version_diff_prefix (const bucket_pair_t *buckets, const char *prefix, bool exact,
                         version_visit_f *visit, void *arg, dfs_error_t *err);
/* Visits only the N versions in CHANGES, which it sorts. */
int version_diff_changes (const bucket_pair_t *buckets, remote_change_t *changes,
                          size_t n, version_visit_f *visit, void *arg,
                          dfs_error_t *err);

/* Returns true if the listings show the same version on both sides of PAIR, apart from
 * its lock and its attributes. */
bool version_pair_is_same (const bucket_pair_t *buckets, const version_pair_t *pair);
/* Returns true if the listings prove that the content and the attributes are equal. */
bool version_has_same_file (const remote_object_t *a, const remote_object_t *b);
bool version_has_same_lock (const dfs_object_lock_t *a, const dfs_object_lock_t *b);
/* Returns the object path of KEY in BUCKET. The caller frees the result. */
char *version_object_path (const char *bucket, const char *key);
/* Writes the ID under which S3 shows OBJECT, and returns OUT. */
char *version_object_id (const remote_object_t *object,
                         char out[DFS_VERSION_ID_MAX + 1]);

#endif
