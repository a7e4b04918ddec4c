/* SPDX-License-Identifier: MPL-2.0 */
/* Decides from the headers of a version whether the cluster can store it, and reports
 * the properties that its copy lacks. The functions run on a pool thread. */
#include "client/cli/import/import.h"
#include "client/gateway/s3/protocol/stored_headers.h"

char *import_admit (const import_key_t *key, const s3_reply_t *reply, dfs_error_t *err)
{
    field_t fields[S3_HEADERS_MAX];

    if (*s3_reply_header (reply, "x-amz-server-side-encryption") &&
        !key->bucket->encrypted && !key->bucket->import->args->allow_plaintext) {
        fail (err, DFS_EINVAL,
              "it would be stored unencrypted; " IMPORT_PLAINTEXT_HINT);
        return NULL;
    }
    for (size_t i = 0; i < reply->n_headers; i++)
        fields[i] = (field_t){reply->headers[i].name, reply->headers[i].value};
    char *text = stored_headers_encode (fields, reply->n_headers, key->name);
    if (!text)
        fail (err, DFS_ETOOBIG, "its metadata exceeds 8 KiB or %d headers",
              STORED_FIELDS_MAX);
    return text;
}

void import_report_headers (import_key_t *key, const char *id, const s3_reply_t *reply)
{
    dfs_error_t err;

    if (*s3_reply_header (reply, "x-amz-website-redirect-location")) {
        fail (&err, DFS_EINVAL, "dfs does not host websites");
        import_report_failure (key->bucket, key->key, id, "the website redirect", &err);
    }
    if (*s3_reply_header (reply, "x-amz-missing-meta")) {
        fail (&err, DFS_EINVAL, "the source cannot send it in headers");
        import_report_failure (key->bucket, key->key, id, "some of the metadata", &err);
    }
}
