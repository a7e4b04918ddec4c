/* SPDX-License-Identifier: MPL-2.0 */
/* Addresses the versions of a bucket by ordinary paths. Any thread may call these
 * functions. */
#ifndef CLIENT_LIB_BUCKET_BUCKET_PATH_H
#define CLIENT_LIB_BUCKET_BUCKET_PATH_H

#include "client/lib/dfs_bucket.h"

/* A path in the bucket that contains it. */
typedef struct bucket_path {
    char *bucket; /* the directory that has the settings */
    char *key;    /* empty for the bucket itself */
    char *object; /* the object path of KEY */
    dfs_bucket_t settings;
    dfs_usage_t usage; /* of the bucket; zeroed if the user may not see it */
} bucket_path_t;

/* Finds the bucket of PATH, which need not exist. Returns 1 and fills
 * OUT, or 0 if no bucket with settings contains PATH. */
int bucket_find (dfs_t *dfs, const char *path, bucket_path_t *out, dfs_error_t *err);
/* Works like bucket_find, but returns 0 for success, and DFS_EINVAL if the bucket never
 * had versioning. */
int bucket_find_versioned (dfs_t *dfs, const char *path, bucket_path_t *out,
                           dfs_error_t *err);
void bucket_path_clear (bucket_path_t *self);

typedef dfs_listed_version_t bucket_version_t;
typedef int (bucket_version_f) (const bucket_version_t *version, void *arg);

/* Calls EACH for the versions of the key of AT, newest first. With RECURSIVE, those of
 * all keys below it follow. A nonzero result of EACH ends the listing, and is returned.
 */
int bucket_versions (dfs_t *dfs, const bucket_path_t *at, bool recursive,
                     bucket_version_f *each, void *arg, dfs_error_t *err);

/* Returns the name of the version ID of PATH for messages, which is PATH if ID is NULL.
 * The caller frees it. */
char *bucket_version_name (const char *path, const char *id);

/* Returns the path of the file of KEY, with SEPARATOR behind the bucket. The caller
 * frees it. */
char *bucket_key_path (const char *bucket, const char *separator, const char *key);

#endif
