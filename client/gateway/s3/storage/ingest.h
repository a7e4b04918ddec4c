/* SPDX-License-Identifier: MPL-2.0 */
/* Stores the body of a request as an object or a part. The file appears atomically, and
 * only if its length and checksums are those that the client has announced. The
 * functions run on the request's thread, and none of them sends the reply. */
#ifndef CLIENT_GATEWAY_S3_STORAGE_INGEST_H
#define CLIENT_GATEWAY_S3_STORAGE_INGEST_H

#include "client/gateway/cluster/backend.h"
#include "client/gateway/s3/storage/object.h"

typedef struct ingest_options {
    backend_put_options_t upload;
    const metadata_t *metadata;
    enum checksum_kind kind; /* the checksum to compute if the client sends none */
} ingest_options_t;

/* Stores the body as the file PATH, and describes it in CONTENT. */
const failure_t *ingest_body (s3_t *s3, const char *path,
                              const ingest_options_t *options, content_t *content);
/* Stores the body as the request's object, with its metadata and under its conditions.
 */
const failure_t *ingest_object (s3_t *s3, enum dfs_object_event_kind event,
                                content_t *content);
/* Returns true if an empty object at TARGET, from headers_find_target, is stored as a
 * directory. Only a file can be a version, expire or be locked. */
bool ingest_is_folder (const object_t *target, const backend_put_options_t *options);
/* Creates the directory for the object PATH, whose key ends in a slash, and gives it
 * METADATA. */
int ingest_folder (dfs_t *dfs, const char *path, const metadata_t *metadata,
                   dfs_error_t *err);
/* Adds the ETag and the checksum of a stored body to the reply. */
void ingest_add_headers (s3_t *s3, const content_t *content);

#endif
