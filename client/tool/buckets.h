/* SPDX-License-Identifier: MPL-2.0 */
/* Lets the commands and the web interface address the versions of a bucket by ordinary
 * paths. Any thread may call these functions. */
#ifndef CLIENT_TOOL_BUCKETS_H
#define CLIENT_TOOL_BUCKETS_H

#include <jansson.h>

#include "client/lib/dfs_bucket.h"

/* A path in the bucket that contains it. */
typedef struct bucket_path {
    char *bucket; /* the directory that has the settings */
    char *key;    /* empty for the bucket itself */
    char *object; /* the object path of KEY */
    dfs_bucket_t settings;
    dfs_usage_t usage; /* of the bucket; zeroed if the user may not see it */
} bucket_path_t;

/* Finds the bucket of the normalized PATH, which need not exist. Returns 1 and fills
 * OUT, or 0 if no bucket with settings contains PATH. */
int bucket_find (dfs_t *dfs, const char *path, bucket_path_t *out, dfs_error_t *err);
/* Works like bucket_find, but returns 0 for success, and DFS_EINVAL if the bucket never
 * had versioning. */
int bucket_find_versioned (dfs_t *dfs, const char *path, bucket_path_t *out,
                           dfs_error_t *err);
void bucket_path_clear (bucket_path_t *self);

/* One version or delete marker. Its members are borrowed. */
typedef struct bucket_version {
    const char *key;
    const char *path, *object; /* the ordinary path of KEY, and its object path */
    const dfs_attr_t *attr;
    dfs_version_info_t info;
} bucket_version_t;
typedef int (bucket_version_f) (const bucket_version_t *version, void *arg);

/* Calls EACH for the versions of the key of AT, newest first. With RECURSIVE, those of
 * all keys below it follow. A nonzero result of EACH ends the listing, and is returned.
 */
int bucket_versions (dfs_t *dfs, const bucket_path_t *at, bool recursive,
                     bucket_version_f *each, void *arg, dfs_error_t *err);

/* Returns the name of the version ID of PATH for messages, which is PATH if ID is NULL.
 * The caller frees it. */
char *bucket_version_name (const char *path, const char *id);

/* The names of the values of enum dfs_versioning and enum dfs_retention_mode. */
extern const char *const versioning_names[], *const retention_mode_names[];
/* The names of the bits of enum dfs_object_event_kind, followed by NULL. */
extern const char *const event_kind_names[];
/* The caller owns the results. */
json_t *bucket_json (const bucket_path_t *at);
json_t *bucket_lock_json (const dfs_object_lock_t *lock);
json_t *bucket_version_json (const bucket_version_t *version);

#endif
