/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether the cluster accepts a change, without making it. Each change passes
 * one of these functions before a dry run and a real run diverge, so both report the
 * same failures. The brokers still enforce their rules. Any thread may call them. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/import/import.h"
#include "client/gateway/s3/protocol/mime.h"
#include "client/gateway/s3/protocol/stored_headers.h"
#include "client/lib/internal.h"
#include "common/clock.h"
#include "common/memory.h"
#include "msgs/retention.h"

/* The index of a row is its bit in FIELD_LOSSES, which is stored. */
static const struct {
    const char *header, *what, *reason;
} losses[] = {
    {"x-amz-website-redirect-location", "the website redirect",
     "dfs does not host websites"},
    {"x-amz-missing-meta", "some of the metadata",
     "the source cannot send it in headers"},
};

/* The brokers would follow the link, and replace another object or a file outside the
 * bucket. */
int import_admit_path (const import_key_t *key, dfs_error_t *err)
{
    const import_bucket_t *bucket = key->bucket;
    const char *below = key->path + strlen (bucket->path) + strlen ("//");
    int rc = 0;

    for (const char *end = below;
         rc == 0 && bucket->may_have_links && (end = strchr (end, '/')); end++) {
        char *path = memory_printf ("%s/%.*s", bucket->path, (int)(end - below), below);
        dfs_stat_t st = {0};

        rc = dfs_stat (bucket->import->dfs, path, false, &st, err);
        if (rc == 0 && st.type == DFS_SYMLINK)
            rc =
                fail (err, DFS_EEXIST, "its path has a symbolic link; remove %s", path);
        dfs_stat_clear (&st);
        free (path);
    }
    return rc == DFS_ENOENT || rc == DFS_ENOTDIR ? 0 : rc;
}

uint64_t import_headers_fingerprint (const char *headers)
{
    return import_fingerprint ("?%s", headers ? headers : "");
}

/* MinIO sends metadata that is not printable ASCII as it is, unlike a gateway. */
static void warn_if_recoded (const import_key_t *key, const field_t *field)
{
    import_bucket_t *bucket = key->bucket;
    char *sent = mime_encode (field->value);

    if (stored_headers_is_user (field->name) && strcmp (sent, field->value) != 0 &&
        !atomic_exchange (&bucket->recoded, true))
        import_report_note (
            bucket->import, bucket->name,
            "some metadata is not printable ASCII, so dfs returns it in the encoding "
            "of RFC 2047 (=?UTF-8?B?...?=); applications must decode it");
    free (sent);
}

char *import_admit (const import_key_t *key, const s3_reply_t *reply,
                    import_record_t *record, dfs_error_t *err)
{
    field_t fields[S3_HEADERS_MAX];

    if (*s3_reply_header (reply, "x-amz-server-side-encryption") &&
        !key->bucket->encrypted && !key->bucket->import->args->allow_plaintext) {
        fail (err, DFS_ENOKEY, "it would be stored unencrypted");
        return NULL;
    }
    for (size_t i = 0; i < reply->n_headers; i++) {
        fields[i] = (field_t){reply->headers[i].name, reply->headers[i].value};
        warn_if_recoded (key, &fields[i]);
    }
    char *text = stored_headers_encode (fields, reply->n_headers, key->name, false);
    if (!text)
        fail (err, DFS_ETOOBIG, "its metadata exceeds 8 KiB or %d headers",
              STORED_FIELDS_MAX);
    record->of[FIELD_HEADERS] = import_headers_fingerprint (text);
    for (size_t i = 0; i < sizeof losses / sizeof *losses; i++)
        if (*s3_reply_header (reply, losses[i].header))
            record->of[FIELD_LOSSES] |= 1U << i;
    return text;
}

void import_report_losses (import_key_t *key, const char *id,
                           const import_record_t *record)
{
    dfs_error_t err;

    for (size_t i = 0; i < sizeof losses / sizeof *losses; i++)
        if (record->of[FIELD_LOSSES] & 1U << i) {
            fail (&err, DFS_EINVAL, "%s", losses[i].reason);
            import_report_failure (key->bucket, key->key, id, losses[i].what, &err);
        }
}

bool import_is_retained (const dfs_object_lock_t *lock)
{
    return lock->mode && lock->until_ns > clock_wall ();
}

static int admit_period (const import_t *import, enum dfs_retention_mode mode,
                         uint64_t period, dfs_error_t *err)
{
    return retention_check_period ((Dfs__RetentionMode)mode, period,
                                   client_compliance_max (import->dfs), err);
}

int import_admit_retention (const import_t *import, const dfs_object_lock_t *old,
                            const dfs_object_lock_t *next, dfs_error_t *err)
{
    const uint64_t now = clock_wall ();

    if (old->mode == DFS_RETENTION_COMPLIANCE && import_is_retained (old) &&
        (next->mode != old->mode || next->until_ns < old->until_ns))
        return fail (err, DFS_EPERM,
                     "the compliance lock in the cluster cannot be shortened");
    return admit_period (import, next->mode,
                         next->until_ns > now ? next->until_ns - now : 0, err);
}

int import_admit_removal (const dfs_object_lock_t *lock, dfs_error_t *err)
{
    if (!lock->legal_hold && !import_is_retained (lock))
        return 0;
    return fail (err, DFS_EPERM,
                 "a %s protects the version in the cluster; see 'dfs-client version "
                 "lock'",
                 lock->legal_hold ? "legal hold" : "retention");
}

int import_admit_setting (const import_bucket_t *bucket, enum import_field field,
                          dfs_error_t *err)
{
    const dfs_bucket_t *source = &bucket->source, *dest = &bucket->dest;
    const bool locks = field == FIELD_OBJECT_LOCK;
    const Dfs__DefaultRetention retention = {.days = source->default_days,
                                             .years = source->default_years};

    if ((locks || dest->object_lock) &&
        (locks ? dest : source)->versioning != DFS_VERSIONING_ENABLED)
        return fail (
            err, DFS_ECONFLICT,
            "one side has object lock, but the other has suspended versioning");
    return locks ? admit_period (bucket->import, source->default_mode,
                                 retention_period (&retention), err)
                 : 0;
}

int import_rehearse_copy (import_key_t *key, const listed_t *version,
                          import_record_t *record, uint64_t replaced, dfs_error_t *err)
{
    import_bucket_t *bucket = key->bucket;
    s3_reply_t reply;

    if (!version->marker) {
        const int rc = import_probe (key, version->id, version->size > 0, &reply, err);
        char *headers = rc < 0 ? NULL : import_admit (key, &reply, record, err);

        if (!headers)
            return err->code;
        free (headers);
    }
    if (import_rules_pause (bucket, err) < 0)
        return err->code;
    const int64_t growth = (int64_t)(version->size - replaced);
    if (atomic_fetch_add (&bucket->import->growth, growth) + growth <=
            bucket->growth_max ||
        growth <= 0)
        return 0;
    bucket->import->growth -= growth;
    return fail (err, DFS_EQUOTA, "it would exceed a quota; see 'dfs-client quota'");
}
