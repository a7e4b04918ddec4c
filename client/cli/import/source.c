/* SPDX-License-Identifier: MPL-2.0 */
/* Reads documents from the source server, on any thread. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/import/import.h"
#include "common/memory.h"

enum { SETTING_MAX = 256 * 1024 };

typedef struct collector {
    import_document_t *out;
    size_t cap, max;
} collector_t;

/* Servers have many codes for a setting that does not exist. These codes mean instead
 * that its subject is gone. */
static bool names_subject (const char *code)
{
    return strcmp (code, "NoSuchBucket") == 0 || strcmp (code, "NoSuchKey") == 0 ||
           strcmp (code, "NoSuchVersion") == 0;
}

static int classify (const s3_reply_t *reply)
{
    if (reply->status == 0)
        return DFS_EUNAVAIL;
    if (reply->status == 404 && names_subject (reply->code))
        return DFS_ENOENT;
    return reply->status == 404 || reply->status == 501 ||
                   strcmp (reply->code, "NoSuchObjectLockConfiguration") == 0
               ? DFS_ENOATTR
               : DFS_EPROTO;
}

int import_source_read (import_t *self, const s3_read_t *read, const s3_sink_t *sink,
                        s3_reply_t *reply, dfs_error_t *err)
{
    int rc = s3_client_read (self->source, read, sink, reply, err);

    if (rc == 0 || rc == DFS_ECANCELED)
        return rc;
    err->code = classify (reply);
    return wrap (err, "source");
}

static void restart (void *arg)
{
    ((collector_t *)arg)->out->len = 0;
}

static int collect (void *arg, const uint8_t *data, size_t len, dfs_error_t *err)
{
    collector_t *self = arg;
    import_document_t *out = self->out;

    if (len > self->max - out->len)
        return fail (err, DFS_ETOOBIG, "the reply is larger than %zu bytes", self->max);
    while (self->cap <= out->len + len)
        ARRAY_GROW (out->text, self->cap, self->cap);
    memcpy (out->text + out->len, data, len);
    out->len += len;
    return 0;
}

int import_source_document (import_t *self, const s3_read_t *read, size_t max,
                            import_document_t *out, dfs_error_t *err)
{
    collector_t collector = {.out = out, .max = max};
    const s3_sink_t sink = {.start = restart, .write = collect, .arg = &collector};
    s3_reply_t reply;

    *out = (import_document_t){0};
    int rc = import_source_read (self, read, &sink, &reply, err);
    if (rc == 0 && out->len > 0)
        out->text[out->len] = 0;
    else {
        free (out->text);
        *out = (import_document_t){0};
    }
    return rc;
}

const char *import_source_id (const import_bucket_t *bucket, const char *id)
{
    return bucket->source.versioning == DFS_VERSIONING_OFF ? NULL : id;
}

int import_source_setting (import_bucket_t *bucket, const char *key, const char *id,
                           const char *name, import_document_t *out, dfs_error_t *err)
{
    const s3_read_t read = {
        .bucket = bucket->name,
        .key = key,
        .query = {{name, ""}, {"versionId", import_source_id (bucket, id)}}};
    int rc = import_source_document (bucket->import, &read, SETTING_MAX, out, err);

    return rc == DFS_ENOATTR ? 0 : rc;
}

void import_source_check_acl (import_bucket_t *bucket, const char *key, const char *id)
{
    import_document_t acl;
    dfs_error_t err = {0};
    int rc = import_source_setting (bucket, key, id, "acl", &acl, &err);

    if (acl.text) {
        int grants = reply_count (acl.text, acl.len,
                                  "AccessControlPolicy/AccessControlList/Grant");

        if (grants < 0)
            rc = fail (&err, DFS_EPROTO, "the source sent malformed XML");
        else if (grants > 1)
            rc =
                fail (&err, DFS_EINVAL,
                      "it has grants for others than the owner; use a bucket policy or "
                      "'dfs-client share'");
        if (!key) /* MinIO has no ACLs, and replies with one that has no owner */
            bucket->has_acls =
                reply_count (acl.text, acl.len, "AccessControlPolicy/Owner/ID") > 0;
    }
    if (rc < 0)
        import_report_failure (bucket, key, id, "the ACL", &err);
    free (acl.text);
}
