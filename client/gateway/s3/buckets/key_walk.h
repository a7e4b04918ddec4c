/* SPDX-License-Identifier: MPL-2.0 */
/* Enumerates the keys of a bucket in byte order, on the request's thread. That order
 * differs from a plain tree walk: the key `a-b` sorts after `a` but before `a/b`. */
#ifndef CLIENT_GATEWAY_S3_BUCKETS_KEY_WALK_H
#define CLIENT_GATEWAY_S3_BUCKETS_KEY_WALK_H

#include "client/gateway/s3/request/context.h"
#include "client/lib/dfs_bucket.h"

/* One result of a walk. Its strings are valid only during the callback. */
typedef struct key_walk_item {
    const char *key; /* a key or a common prefix */
    bool common;     /* KEY is a common prefix, and the other members are unset */
    uint64_t size, written_ns;
    const char *etag;                  /* with quotes */
    bool reduced;                      /* its storage class is CLASS_REDUCED */
    const dfs_version_info_t *version; /* NULL if the cluster has no versions */
} key_walk_item_t;

typedef struct key_walk_query {
    const char *bucket;
    const char *prefix; /* only keys with this prefix */
    /* Keys that contain this string after PREFIX are reported once, as a common prefix.
     * "" disables the grouping. */
    const char *delimiter;
    const char *after; /* only results that sort after this key or common prefix */
    size_t max;
    void (*each) (const key_walk_item_t *object, void *arg);
    void *arg;
    bool versions; /* reports each version and delete marker, the newest of a key first
                    */
    const char *after_id; /* if set, the walk begins behind this version of AFTER */
} key_walk_query_t;

/* Calls query->each for at most query->max results, and sets *MORE if there are more.
 * Returns DFS_ENOENT if the bucket does not exist. */
int key_walk (const s3_t *s3, dfs_t *dfs, const key_walk_query_t *query, bool *more,
              dfs_error_t *err);
/* The fallback of key_walk for older brokers. It also returns DFS_ENOENT if only the
 * directory of the prefix is missing. */
int dir_walk (const s3_t *s3, dfs_t *dfs, const key_walk_query_t *query, bool *more,
              dfs_error_t *err);

#endif
