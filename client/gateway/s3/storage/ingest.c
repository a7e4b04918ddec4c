/* SPDX-License-Identifier: MPL-2.0 */
/* Streams the body into an upload of libdfs, and commits it after the body has been
 * verified. */
#include "client/gateway/s3/storage/ingest.h"

#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/request/body.h"
#include "client/gateway/s3/storage/encryption.h"
#include "client/gateway/s3/storage/headers.h"
#include "client/gateway/s3/storage/object.h"
#include "client/gateway/s3/storage/versions.h"
#include "client/lib/dfs_encryption.h"

#define PIECE (256 * 1024)
/* a body up to this size is stored without a prior lookup */
#define SMALL_BODY (1024 * 1024)
/* for a body up to this size, only the commit checks the quotas */
#define TINY_BODY (64 * 1024)

/* Writes BODY to the upload, and commits it with its metadata. The ETag and the
 * checksum are known only at the end. */
static const failure_t *stream_body (s3_t *s3, body_t *body, dfs_upload_t **upload,
                                     const ingest_options_t *options,
                                     content_t *content)
{
    const failure_t *failure = NULL;
    dfs_error_t err = {0};
    dfs_version_info_t version = {0};
    uint64_t key_id = 0;
    ssize_t n = 1;
    while (n > 0 && err.code == 0) {
        uint8_t *piece;
        n = body_read (body, &piece, PIECE, &failure);
        if (n > 0)
            dfs_upload_write (*upload, piece, (size_t)n, &err);
    }
    if (n == 0 && err.code == 0) {
        body_content (body, content);
        metadata_store (*upload, options->metadata, content, &err);
    }
    /* The directory may have been replaced while the body arrived. */
    if (n == 0 && err.code == 0 && !(failure = encryption_check_request (s3)))
        dfs_upload_commit_version (upload, NULL, &key_id, &version, &err);
    versions_add_created (s3, &version);
    encryption_add_header (s3, key_id != 0);
    dfs_upload_discard (upload);
    if (err.code == DFS_EEXIST)
        return &FAILURE_PRECONDITION;
    return err.code ? versions_lock_failure (s3, &options->upload.lock, &err,
                                             &FAILURE_NO_BUCKET)
                    : failure;
}

void ingest_add_headers (s3_t *s3, const content_t *content)
{
    reply_field (s3->request, "ETag", "%s", content->etag);
    if (content->kind != CHECKSUM_NONE) {
        reply_field (s3->request, checksum_header (content->kind), "%s",
                     content->checksum);
        reply_field (s3->request, "x-amz-checksum-type", "FULL_OBJECT");
    }
}

/* Starts the upload. A body that would exceed a quota is refused before the client
 * sends it. */
static dfs_upload_t *start (const s3_t *s3, const char *path, const body_t *body,
                            const backend_put_options_t *options, dfs_error_t *err)
{
    uint64_t length = body_length (body);
    if (length > TINY_BODY && length != UINT64_MAX &&
        dfs_quota_fits (s3->dfs, path, length, false, err) == DFS_EQUOTA)
        return NULL;
    return backend_upload (s3->gateway->backend, path, options, err);
}

const failure_t *ingest_body (s3_t *s3, const char *path,
                              const ingest_options_t *options, content_t *content)
{
    const failure_t *failure;
    body_t *body = body_new (s3, &failure);
    if (!body)
        return failure;
    body_enable_checksums (body, options->kind);
    dfs_error_t err = {0};
    dfs_upload_t *upload = start (s3, path, body, &options->upload, &err);
    failure = upload ? stream_body (s3, body, &upload, options, content)
                     : failure_from_error (&err, &FAILURE_NO_BUCKET);
    body_destroy (&body);
    return failure;
}

/* --- the object of the request --- */

bool ingest_is_folder (const object_t *target, const backend_put_options_t *options)
{
    /* Only the commit of a file can require that the key is still missing. */
    if (!target->st.inode && !(options->flags & DFS_PUT_REPLACE))
        return false;
    return target->folder && target->st.type != DFS_FILE && !target->tracked &&
           !versions_is_locked (&options->lock);
}

int ingest_folder (dfs_t *dfs, const char *path, const metadata_t *metadata,
                   dfs_error_t *err)
{
    const dfs_at_t at = {0, path};
    metadata_t old = {0};
    dfs_attr_t attr;
    int rc = dfs_object_folder (dfs, path, err);

    if (rc == 0)
        rc = metadata_read (dfs, at, &old, &attr, err);
    if (rc == 0)
        rc = metadata_write (dfs, at, metadata, &old, err);
    metadata_clear (&old);
    return rc;
}

/* Stores an empty object whose key ends in a slash, such as `a/`, as a directory. */
static const failure_t *put_folder (s3_t *s3, dfs_t *dfs, const char *path,
                                    const metadata_t *metadata, content_t *content)
{
    const failure_t *failure;
    dfs_error_t err = {0};
    size_t len;

    free (body_read_all (s3, 0, &len, &failure));
    content_parse ("", 0, 0, 0, content);
    return !failure && ingest_folder (dfs, path, metadata, &err) < 0
               ? failure_from_error (&err, &FAILURE_NO_BUCKET)
               : failure;
}

static bool is_empty (const s3_t *s3)
{
    const char *decoded = head_field (s3->head, "x-amz-decoded-content-length");
    return !s3->form &&
           (decoded ? strcmp (decoded, "0") == 0 : head_length (s3->head) == 0);
}

/* Returns true if the target or the bucket must be looked up before the body is read.
 * For a small unconditional upload, it is cheaper to let the commit report any
 * error. */
static bool needs_lookup (const s3_t *s3, const object_t *object)
{
    return object->folder || head_length (request_head (s3->request)) > SMALL_BODY ||
           head_field (s3->head, "if-match") || head_field (s3->head, "if-none-match");
}

const failure_t *ingest_object (s3_t *s3, enum dfs_object_event_kind event,
                                content_t *content)
{
    object_t object = {0};
    metadata_t metadata = {0};
    ingest_options_t options = {.metadata = &metadata, .upload.event = event};
    dfs_t *dfs = s3->dfs;
    const failure_t *failure = metadata_from_request (s3, &metadata);

    object_init (s3, s3->bucket, s3->key, &object);
    if (!failure)
        failure = versions_read_lock (s3, &options.upload.lock);
    if (!failure)
        failure = needs_lookup (s3, &object)
                      ? headers_find_target (s3, dfs, &object, &options.upload)
                      : headers_check_write (s3, dfs, NULL, &options.upload);
    headers_read_mtime (s3->head, &options.upload);
    if (!failure)
        failure = ingest_is_folder (&object, &options.upload) && is_empty (s3)
                      ? put_folder (s3, dfs, object.path, &metadata, content)
                      : ingest_body (s3, object.data_path, &options, content);
    metadata_clear (&metadata);
    object_clear (&object);
    return failure;
}
