/* SPDX-License-Identifier: MPL-2.0 */
/* Makes an object from the content of other files, for CopyObject and
 * CompleteMultipartUpload. One commit stores its content and attributes, under the same
 * rules as for PutObject. */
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
    /* Both may be NULL. The second can prevent the commit. */
    void (*progress) (void *arg);
    int (*before_commit) (void *arg, dfs_error_t *err);
    void *arg;
    /* The bytes are uploaded again. assemble sets this if the object's policy needs
     * more replicas than the sources have; otherwise the object shares their chunks. */
    bool rewrite;
} assembly_t;

int assemble (backend_t *backend, assembly_t *self, dfs_error_t *err);
/* Passes the content of the file SOURCE to TAKE, which returns 0 or a negative code. */
int assemble_read (dfs_t *dfs, dfs_at_t source,
                   int (*consume) (const void *data, size_t len, void *arg,
                                   dfs_error_t *err),
                   void *arg, dfs_error_t *err);

#endif
