/* SPDX-License-Identifier: MPL-2.0 */
/* Builds an object from the content of other files, for CopyObject and
 * CompleteMultipartUpload. One commit stores the content and the attributes, under the
 * same rules as for PutObject. The functions run on the request's thread, and call
 * s3_keep_alive. */
#ifndef CLIENT_GATEWAY_S3_STORAGE_ASSEMBLE_H
#define CLIENT_GATEWAY_S3_STORAGE_ASSEMBLE_H

#include "client/gateway/cluster/backend.h"
#include "client/gateway/s3/protocol/content.h"
#include "client/gateway/s3/storage/metadata.h"

typedef struct assembly {
    const char *path;
    backend_put_options_t options;
    const metadata_t *metadata;
    const content_t *content; /* NULL: the object gets no stored ETag */
    const dfs_at_t *sources;
    size_t n;
    /* The callback may be NULL. Its error prevents the commit. */
    int (*before_commit) (void *arg, dfs_error_t *err);
    void *arg;
    /* If true, the data is read and uploaded again; otherwise the object shares the
     * chunks of the sources. assemble sets this flag if the object's policy needs more
     * replicas than the sources have, or if the object has another key. */
    bool rewrite;
    uint64_t key_id;            /* receives the key of the object, or 0 */
    dfs_version_info_t version; /* receives the new version */
    dfs_put_item_t result;      /* receives the size and the version of the file */
} assembly_t;

int assemble (s3_t *s3, assembly_t *self, dfs_error_t *err);
/* Passes the content of the file SOURCE to CONSUME, which returns 0 or a negative
 * code. */
int assemble_read (s3_t *s3, dfs_at_t source,
                   int (*consume) (const void *data, size_t len, void *arg,
                                   dfs_error_t *err),
                   void *arg, dfs_error_t *err);

#endif
