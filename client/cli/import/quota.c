/* SPDX-License-Identifier: MPL-2.0 */
/* Copies the quota of a MinIO bucket, on the main thread. MinIO lets a bucket exceed
 * its quota, so a higher limit is set before the objects, and a lower one after them.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/cli/import/import.h"

#define QUOTA "the quota"

/* The request belongs to MinIO's administration API, which most keys may not use. */
static int read_source (import_bucket_t *self, dfs_error_t *err)
{
    const s3_read_t read = {.bucket = "minio",
                            .key = "admin/v3/get-bucket-quota",
                            .query = {{"bucket", self->name}}};
    json_int_t quota = 0, size = 0;
    import_document_t doc;
    int rc = import_source_admin (self->import, &read, &doc, err);

    if (rc < 0)
        return rc;
    json_t *json = json_loadb (doc.text, doc.len, 0, NULL);
    if (json_unpack (json, "{s:I, s?I}", "quota", &quota, "size", &size) < 0 ||
        quota < 0 || size < 0)
        rc = fail (err, DFS_EINVAL, "the source sent an invalid document");
    self->quota = (uint64_t)(size > 0 ? size : quota);
    json_decref (json);
    free (doc.text);
    return rc;
}

static int copy_quota (import_bucket_t *self, bool may_lower, dfs_error_t *err)
{
    const dfs_at_t at = {0, self->path};
    import_t *import = self->import;
    dfs_usage_t dest = {0};
    int rc = import_unless_missing (self, dfs_usage (import->dfs, at, &dest, err));

    if (rc == 0)
        rc = import_record_judge (import, &self->record, FIELD_QUOTA, self->quota,
                                  dest.quota_bytes, err);
    const bool raises =
        self->quota == 0 || (dest.quota_bytes > 0 && self->quota > dest.quota_bytes);

    self->quota_pending = rc == VERDICT_REPLACE && !raises && !may_lower;
    if (rc < 0 || self->quota_pending)
        return rc;
    if (rc == VERDICT_REPLACE && !import->args->dry_run &&
        dfs_quota_set (import->dfs, at, self->quota, UINT64_MAX, err) < 0)
        return err->code;
    self->quota_replaced = rc == VERDICT_REPLACE;
    return import_record_settle (self, FIELD_QUOTA, rc, self->quota, err);
}

/* Only the quotas above a bucket are shared with the earlier buckets of the run. */
static int limit_growth (const dfs_quota_t *quota, void *arg)
{
    import_bucket_t *self = arg;
    const bool own = quota->path && strcmp (quota->path, self->path) == 0;
    const uint64_t limit =
        own && self->quota_replaced ? self->quota : quota->usage.quota_bytes;

    if (limit > 0 && limit < INT64_MAX / 2)
        self->growth_max =
            MIN (self->growth_max, (int64_t)(limit - quota->usage.bytes) +
                                       (own ? self->import->growth : 0));
    return 0;
}

void import_quota_begin (import_bucket_t *self)
{
    import_t *import = self->import;
    dfs_error_t err = {0};

    if (self->is_minio) {
        const int rc = read_source (self, &err);

        if (rc == DFS_ENOATTR)
            import_report_note (import, self->name,
                                "any quota is not copied, because the source refuses "
                                "admin:GetBucketQuota");
        else
            import_succeeded (self, rc < 0 ? rc : copy_quota (self, false, &err), QUOTA,
                              &err);
    }
    self->growth_max = INT64_MAX;
    if (import->args->dry_run && dfs_has_quotas (import->dfs))
        import_succeeded (self,
                          dfs_quotas (import->dfs, (dfs_at_t){0, self->existing},
                                      limit_growth, self, &err),
                          QUOTA, &err);
}

void import_quota_end (import_bucket_t *self)
{
    dfs_error_t err = {0};

    if (self->quota_pending)
        import_succeeded (self,
                          self->incomplete
                              ? fail (&err, DFS_EAGAIN,
                                      "it could block the versions that are missing")
                              : copy_quota (self, true, &err),
                          QUOTA, &err);
}
