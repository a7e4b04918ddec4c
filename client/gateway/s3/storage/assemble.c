/* SPDX-License-Identifier: MPL-2.0 */
/* The first attempt shares chunks through dfs_compose. If the brokers refuse that, a
 * second attempt copies the data. */
#include "client/gateway/s3/storage/assemble.h"

#include <fcntl.h>
#include <stdlib.h>

#include "client/lib/dfs_encryption.h"
#include "common/memory.h"

enum { PIECE = 1024 * 1024, BATCH = 64 /* sources between two keepalives */ };

int assemble_read (s3_t *s3, dfs_at_t source,
                   int (*consume) (const void *data, size_t len, void *arg,
                                   dfs_error_t *err),
                   void *arg, dfs_error_t *err)
{
    dfs_file_t *file = dfs_file_open_at (s3->dfs, source, O_RDONLY, NULL, err);
    char *piece = memory_alloc (PIECE);
    int rc = file ? 0 : err->code;

    for (uint64_t at = 0; rc == 0;) {
        const ssize_t n = dfs_file_read (file, piece, PIECE, at, err);
        rc = n > 0 ? consume (piece, (size_t)n, arg, err) : n == 0 ? 1 : (int)n;
        at += (uint64_t)n;
        s3_keep_alive (s3);
    }
    free (piece);
    dfs_file_close (&file);
    return rc < 0 ? rc : 0;
}

static int write_piece (const void *data, size_t len, void *upload, dfs_error_t *err)
{
    return dfs_upload_write (upload, data, len, err);
}

static int add_sources (s3_t *s3, const assembly_t *self, dfs_upload_t *upload,
                        dfs_error_t *err)
{
    int rc = 0;

    for (size_t i = 0, n; rc == 0 && i < self->n; i += n) {
        n = self->rewrite ? 1 : self->n - i < BATCH ? self->n - i : BATCH;
        rc = self->rewrite
                 ? assemble_read (s3, self->sources[i], write_piece, upload, err)
                 : dfs_compose (upload, self->sources + i, n, err);
        s3_keep_alive (s3);
    }
    return rc;
}

static int assemble_once (s3_t *s3, assembly_t *self, dfs_error_t *err)
{
    dfs_upload_t *upload =
        backend_upload (s3->gateway->backend, self->path, &self->options, err);
    int rc = upload ? add_sources (s3, self, upload, err) : err->code;

    if (rc == 0)
        rc = metadata_store (upload, self->metadata, self->content, err);
    if (rc == 0 && self->before_commit)
        rc = self->before_commit (self->arg, err);
    if (rc == 0)
        rc = dfs_upload_commit_version (&upload, &self->result, &self->key_id,
                                        &self->version, err);
    dfs_upload_discard (&upload);
    return rc;
}

int assemble (s3_t *s3, assembly_t *self, dfs_error_t *err)
{
    int rc = assemble_once (s3, self, err);

    if ((rc != DFS_EPOLICY && rc != DFS_EMISSING && rc != DFS_EXDEV) || self->rewrite)
        return rc;
    self->rewrite = true;
    *err = (dfs_error_t){0};
    return assemble_once (s3, self, err);
}
