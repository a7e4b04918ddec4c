/* SPDX-License-Identifier: MPL-2.0 */
/* The handling of a copy source, which CopyObject and UploadPartCopy share. The
 * functions run on the request's thread. */
#ifndef CLIENT_GATEWAY_S3_OBJECTS_COPY_H
#define CLIENT_GATEWAY_S3_OBJECTS_COPY_H

#include "client/gateway/s3/storage/object.h"

#define COPY_TRIES 5 /* attempts while the source keeps being replaced */

/* Finds and loads the object that x-amz-copy-source names, and checks the request's
 * conditions on it. */
const failure_t *copy_find_source (s3_t *s3, dfs_t *dfs, object_t *from);
/* Adds the version ID of FROM to the reply, after the copy has succeeded. */
void copy_add_source_id (s3_t *s3, const object_t *from);
/* Returns the file version of FROM if the request has conditions on the source or FROM
 * has a version ID, because only that content may then be copied. Otherwise returns 0.
 */
uint64_t copy_required_version (const s3_t *s3, const object_t *from);
/* Replies with the ETag, time and checksum of OBJECT, which must be loaded. ELEMENT is
 * the root element of the reply. */
void copy_reply (s3_t *s3, const char *element, const object_t *object);
/* Creates the part PATH from the data of FROM, which has another key. Returns
 * DFS_ESTALE if FROM has changed since it was loaded. */
int copy_rewrite_part (s3_t *s3, const object_t *from, const char *path,
                       dfs_error_t *err);

#endif
