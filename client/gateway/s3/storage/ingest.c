/* SPDX-License-Identifier: MPL-2.0 */
#include "client/gateway/s3/storage/ingest.h"

#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/request/body.h"
#include "client/gateway/s3/storage/headers.h"
#include "client/gateway/s3/storage/object.h"

#define PIECE (256 * 1024)
#define SHORT (1024 * 1024) /* bytes of a body */

/* Hands the content of BODY on; what it was is known at its end. */
static const failure_t *fill (body_t *body, dfs_upload_t **upload,
                              const store_options_t *options, content_t *content)
{
    const failure_t *failure = NULL;
    dfs_error_t err = {0};
    ssize_t n = 1;
    while (n > 0 && err.code == 0) {
        uint8_t *piece;
        n = body_read (body, &piece, PIECE, &failure);
        if (n > 0)
            dfs_upload_write (*upload, piece, (size_t)n, &err);
    }
    if (n == 0 && err.code == 0) {
        body_content (body, content);
        attached_store (*upload, options->attached, content, &err);
    }
    if (n == 0 && err.code == 0)
        dfs_upload_commit (upload, NULL, &err);
    dfs_upload_discard (upload);
    if (err.code == DFS_EEXIST)
        return &FAILURE_PRECONDITION;
    return err.code ? failure_of (&err, &FAILURE_NO_BUCKET) : failure;
}

void store_describe (s3_t *s3, const content_t *content)
{
    reply_field (s3->request, "ETag", "%s", content->etag);
    if (content->kind != CHECKSUM_NONE) {
        reply_field (s3->request, checksum_header (content->kind), "%s",
                     content->checksum);
        reply_field (s3->request, "x-amz-checksum-type", "FULL_OBJECT");
    }
}

/* What no quota has room for is refused before it is sent. */
static dfs_upload_t *start (const s3_t *s3, const char *path, const body_t *body,
                            const upload_options_t *options, dfs_error_t *err)
{
    uint64_t length = body_length (body);
    if (length != UINT64_MAX &&
        dfs_quota_fits (s3->dfs, path, length, false, err) == DFS_EQUOTA)
        return NULL;
    return store_upload (s3->gateway->store, path, options, err);
}

const failure_t *store_object (s3_t *s3, const char *path,
                               const store_options_t *options, content_t *content)
{
    const failure_t *failure;
    body_t *body = body_new (s3, &failure);
    if (!body)
        return failure;
    body_note (body, options->kind);
    dfs_error_t err = {0};
    dfs_upload_t *upload = start (s3, path, body, &options->upload, &err);
    failure = upload ? fill (body, &upload, options, content)
                     : failure_of (&err, &FAILURE_NO_BUCKET);
    body_destroy (&body);
    return failure;
}

/* --- the object of the request --- */

int store_folder (dfs_t *dfs, const char *object, const attached_t *attached,
                  dfs_error_t *err)
{
    const dfs_at_t at = {0, object};
    attached_t old = {0};
    dfs_attr_t attr;
    int rc = dfs_object_folder (dfs, object, err);

    if (rc == 0)
        rc = attached_read (dfs, at, &old, NULL, &attr, err);
    if (rc == 0)
        rc = attached_write (dfs, at, attached, &old, err);
    attached_clear (&old);
    return rc;
}

/* The key `a/` without bytes is the directory. */
static const failure_t *put_folder (s3_t *s3, dfs_t *dfs, const char *object,
                                    const attached_t *attached, content_t *content)
{
    const failure_t *failure;
    dfs_error_t err = {0};
    size_t len;

    free (body_slurp (s3, 0, &len, &failure));
    content_read ("", 0, 0, content);
    return !failure && store_folder (dfs, object, attached, &err) < 0
               ? failure_of (&err, &FAILURE_NO_BUCKET)
               : failure;
}

static bool is_empty (const s3_t *s3)
{
    const char *decoded = head_field (s3->head, "x-amz-decoded-content-length");
    return !s3->form &&
           (decoded ? strcmp (decoded, "0") == 0 : head_length (s3->head) == 0);
}

/* Whether something has to be known of what is there, or of the bucket, before the body
 * comes. A short one is soon here; then storing it tells. */
static bool must_look (const s3_t *s3, const place_t *place)
{
    return place->folder || head_length (request_head (s3->request)) > SHORT ||
           head_field (s3->head, "if-match") || head_field (s3->head, "if-none-match");
}

const failure_t *store_request (s3_t *s3, content_t *content)
{
    place_t place = {0};
    attached_t attached = {0};
    store_options_t options = {.attached = &attached};
    dfs_t *dfs = s3->dfs;
    const failure_t *failure = attached_take (s3, &attached);

    place_name (s3, s3->bucket, s3->key, &place);
    if (!failure)
        failure = must_look (s3, &place)
                      ? meta_find_target (s3, dfs, &place, &options.upload)
                      : meta_allow (s3, dfs, NULL, &options.upload);
    meta_take (s3->head, &options.upload);
    if (!failure)
        failure = place.folder && place.st.type != DFS_FILE && is_empty (s3)
                      ? put_folder (s3, dfs, place.object, &attached, content)
                      : store_object (s3, place.bytes, &options, content);
    attached_clear (&attached);
    place_clear (&place);
    return failure;
}
