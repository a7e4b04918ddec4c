/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and changes the versioning, object lock and lifecycle rules of the request's
 * bucket. The functions run on the request's thread. */
#ifndef CLIENT_GATEWAY_S3_STORAGE_SETTINGS_H
#define CLIENT_GATEWAY_S3_STORAGE_SETTINGS_H

#include "client/gateway/s3/request/context.h"
#include "client/lib/dfs_bucket.h"

/* The caller clears BUCKET, also after a failure. */
const failure_t *settings_load (const s3_t *s3, dfs_bucket_t *bucket);
/* Changes the FIELDS (enum dfs_bucket_fields) to those of BUCKET. */
const failure_t *settings_store (s3_t *s3, const dfs_bucket_t *bucket, int fields);
/* Returns NULL if the bucket has object lock. */
const failure_t *settings_require_lock (const s3_t *s3);

#endif
