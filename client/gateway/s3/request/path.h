/* SPDX-License-Identifier: MPL-2.0 */
/* Maps buckets and keys to paths, and checks them against the directory to which the
 * request's access key is limited. A bucket is a directory directly below the
 * configured S3 root, and a key is a path in it (key_path.h). The functions run on the
 * request's thread. */
#ifndef CLIENT_GATEWAY_S3_REQUEST_PATH_H
#define CLIENT_GATEWAY_S3_REQUEST_PATH_H

#include "client/gateway/s3/protocol/bucket_name.h"
#include "client/gateway/s3/request/context.h"

/* Returns "ROOT/BUCKET/NAME", which the caller frees. NAME may be NULL. */
char *s3_path_join (const s3_t *self, const char *bucket, const char *name);
/* These two return true if the access key's directory contains PATH, or KEY in BUCKET.
 * A NULL key stands for the whole bucket. */
bool s3_path_in_scope (const s3_t *self, const char *path);
bool s3_key_in_scope (const s3_t *self, const char *bucket, const char *key);
/* Returns true if the access key's directory contains all keys that begin with
 * PREFIX. */
bool s3_prefix_in_scope (const s3_t *self, const char *bucket, const char *prefix);
/* Returns true if the access key may know that BUCKET exists, because its directory
 * contains the bucket or lies inside it. */
bool s3_bucket_is_visible (const s3_t *self, const char *bucket);

/* Returns the object path of KEY in BUCKET, for the calls that change an object
 * (dfs_object(3)). The path of `a/` ends in a slash. The caller frees the result. */
char *s3_object_path (const s3_t *self, const char *bucket, const char *key);

#endif
