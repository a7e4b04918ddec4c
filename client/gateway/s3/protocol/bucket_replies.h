/* SPDX-License-Identifier: MPL-2.0 */
/* Writes the documents that bucket_documents.h reads. The caller sends or destroys the
 * result. The module has no state. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_BUCKET_REPLIES_H
#define CLIENT_GATEWAY_S3_PROTOCOL_BUCKET_REPLIES_H

#include "client/gateway/s3/protocol/xml.h"
#include "client/lib/dfs_bucket.h"

xml_t *replies_versioning (const dfs_bucket_t *bucket);
/* BUCKET must have object lock. */
xml_t *replies_object_lock (const dfs_bucket_t *bucket);
xml_t *replies_lifecycle (const dfs_bucket_t *bucket);
xml_t *replies_notification (const dfs_bucket_t *bucket);
xml_t *replies_retention (const dfs_object_lock_t *lock);
xml_t *replies_legal_hold (const dfs_object_lock_t *lock);

#endif
