/* SPDX-License-Identifier: MPL-2.0 */
/* The keys of a bucket, in byte order of whole keys, out of directories that are in
 * byte order of names: `a-b` stands before `a/b`, and behind `a`. */
#ifndef CLIENT_GATEWAY_S3_BUCKETS_KEY_WALK_H
#define CLIENT_GATEWAY_S3_BUCKETS_KEY_WALK_H

#include "client/gateway/s3/request/context.h"

/* Borrowed during the call. */
typedef struct key_walk_item {
    const char *key; /* or a common prefix */
    bool common;     /* it is one: the rest means nothing */
    uint64_t size, ctime_ns;
    const char *etag; /* in quotes */
} key_walk_item_t;

typedef struct key_walk_query {
    const char *bucket;
    const char *prefix;    /* keys that begin so */
    const char *delimiter; /* "": none; else keys that have it behind the prefix are
                            * told by their beginning up to it, once */
    const char *after;     /* only what comes behind this key or common prefix */
    size_t max;
    void (*each) (const key_walk_item_t *object, void *arg);
    void *arg;
} key_walk_query_t;

/* *MORE: there are more than MAX. DFS_ENOENT: there is no such bucket. */
int key_walk (const s3_t *s3, dfs_t *dfs, const key_walk_query_t *query, bool *more,
              dfs_error_t *err);

#endif
