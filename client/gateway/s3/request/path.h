/* SPDX-License-Identifier: MPL-2.0 */
/* Maps buckets and keys to paths, and checks them against the directory to which the
 * request's access key is limited. A bucket is a directory directly below the
 * configured S3 root, and a key is a path in it (key_path.h). The functions run on the
 * request's thread. */
#ifndef CLIENT_GATEWAY_S3_REQUEST_PATH_H
#define CLIENT_GATEWAY_S3_REQUEST_PATH_H

#include "client/gateway/s3/protocol/bucket_name.h"
#include "client/gateway/s3/request/context.h"

/* Converts an object key from the request in place: it decodes the escapes of
 * key_escape.h, and applies `s3-trim-slashes`. KEY may be NULL. */
void s3_decode_key (const s3_t *self, char *key);
/* Returns "ROOT/BUCKET/NAME", which the caller frees. NAME may be NULL. */
char *s3_path_join (const s3_t *self, const char *bucket, const char *name);
/* These two check that the access key may write to the object or bucket of the request,
 * and that it may list all keys that begin with PREFIX. */
const failure_t *s3_check_write (const s3_t *self);
const failure_t *s3_check_prefix (const s3_t *self, const char *prefix);
/* These two return false if the gateway itself must refuse KEY, or must hide BUCKET.
 * They return true for an access key whose requests the brokers decide. */
bool s3_key_in_scope (const s3_t *self, const char *bucket, const char *key);
bool s3_bucket_is_visible (const s3_t *self, const char *bucket);

/* Returns the object path of KEY in BUCKET, for the calls that change an object
 * (dfs_object(3)). The path of `a/` ends in a slash. The caller frees the result. */
char *s3_object_path (const s3_t *self, const char *bucket, const char *key);

#endif
