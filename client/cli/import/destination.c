/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether a directory may receive a bucket, on the main thread. It must be
 * unused, or come from the same source. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/cli/import/import.h"
#include "client/gateway/s3/storage/acl.h"
#include "client/lib/dfs_encryption.h"
#include "client/tool/paths.h"
#include "common/memory.h"

int import_unless_missing (const import_bucket_t *self, int rc)
{
    return rc == DFS_ENOENT && self->import->args->dry_run ? 0 : rc;
}

/* Checks the bucket, or else the deepest existing directory above it, whose key
 * the bucket will inherit. */
static int check_dest (import_bucket_t *self, dfs_error_t *err)
{
    dfs_t *dfs = self->import->dfs;
    char *path = memory_strdup (self->path);
    dfs_bucket_t outer = {0};
    dfs_key_info_t key = {0};
    dfs_rights_t rights;
    dfs_attr_t attr;
    int rc;

    while ((rc = dfs_xattr_many (dfs, (dfs_at_t){0, path}, NULL, 0, &attr, err)) ==
               DFS_ENOENT &&
           path[1]) {
        char *above = path_above (path);

        free (path);
        path = above;
    }
    if (rc == 0 && !S_ISDIR (attr.mode))
        rc = fail (err, DFS_ENOTDIR, "%s is not a directory", path);
    if (rc == 0 && (rc = dfs_rights (dfs, path, NULL, &rights, NULL, NULL, err)) == 0 &&
        !rights.admin && rights.right < DFS_RIGHT_MANAGE)
        rc =
            fail (err, DFS_EPERM, "the import needs the manage permission on %s", path);
    if (rc == 0 && (rc = dfs_bucket_get (dfs, (dfs_at_t){0, path}, &outer, err)) == 0 &&
        outer.inode && (outer.inode != attr.inode || strcmp (path, self->path) != 0))
        rc = fail (err, DFS_EINVAL, "%s is inside another bucket", self->path);
    if (rc == 0)
        rc = dfs_key_info (dfs, (dfs_at_t){0, path}, &key, err);
    self->encrypted = key.id != 0;
    dfs_bucket_clear (&outer);
    self->existing = path;
    return rc;
}

int import_dest_open (import_bucket_t *self, dfs_error_t *err)
{
    const dfs_at_t at = {0, self->path};
    dfs_xattr_t xattrs[] = {{.name = IMPORT_XATTR}, {.name = ACL_XATTR}};
    dfs_public_t policy = {0};
    dfs_usage_t usage;
    int rc = check_dest (self, err);

    if (rc < 0)
        return rc;
    if ((rc = dfs_xattr_many (self->import->dfs, at, xattrs, 2, NULL, err)) < 0)
        return rc == DFS_ENOENT ? 0 : rc;
    self->may_have_links =
        dfs_usage (self->import->dfs, at, &usage, err) < 0 || usage.others > 0;
    self->record = import_record_parse (xattrs[0].value);
    if (xattrs[1].value)
        import_report (self, IMPORT_KEPT, "acl", NULL, 0);
    free (xattrs[0].value);
    free (xattrs[1].value);
    if ((rc = dfs_bucket_get (self->import->dfs, at, &self->dest, err)) == 0)
        rc = dfs_public_get (self->import->dfs, self->path, &policy, err);
    self->has_effects = self->dest.n_rules > 0 || policy.n_grants > 0;
    dfs_public_clear (&policy);
    return rc;
}

/* Closes DIR. Returns 1 if it has an entry, 0 if not, or an error. */
static int has_entry (dfs_dir_t *dir, dfs_error_t *err)
{
    const dfs_entry_t *entry;
    const int rc = dir ? dfs_dir_read (dir, &entry, err) : err->code;

    dfs_dir_close (&dir);
    return rc;
}

static int is_in_use (const import_bucket_t *self, dfs_error_t *err)
{
    dfs_t *dfs = self->import->dfs;
    int rc = has_entry (dfs_dir_open (dfs, (dfs_at_t){0, self->path}, NULL, err), err);

    if (rc == 0 && self->dest.versioning != DFS_VERSIONING_OFF)
        rc = has_entry (
            dfs_versions_open (dfs, self->path, &(dfs_objects_options_t){0}, NULL, err),
            err);
    return import_unless_missing (self, rc);
}

/* Release 0.4.0 recorded no source, and the address of a source can change. Only an
 * import gives a version the source's time, so one such version shows the origin.
 * Returns 1 if the first page of the listing has one, 0 if not, or an error. */
static int was_imported (import_bucket_t *self, dfs_error_t *err)
{
    listing_t page = {0};
    int rc = import_source_page (self->import, self, &page, err);

    for (size_t i = 0; rc == 0 && i < page.n; i++) {
        const listing_row_t *row = &page.rows[i];

        if (row->invalid_key || !*row->version.id)
            continue;
        import_key_t *key = import_key_new (self, row->key, NULL);
        rc = import_has_copy (key, &row->version, err);
        import_key_destroy (&key);
    }
    listing_clear (&page);
    return rc;
}

/* Checks a directory whose RECORD does not name this source. */
static int check_origin (import_bucket_t *self, import_record_t *record,
                         dfs_error_t *err)
{
    int rc = is_in_use (self, err);

    if (rc == 0 && self->has_effects && !self->import->args->adopt)
        return fail (
            err, DFS_EEXIST,
            "%s has its own lifecycle rules or public policy; remove them, or use "
            "--adopt, which lets them delete or publish the imported objects",
            self->path);
    if (rc <= 0 || (rc = was_imported (self, err)) < 0)
        return rc;
    if (rc == 0 && !self->import->args->adopt)
        return fail (err, DFS_EEXIST,
                     "%s has files of another origin; choose another directory, or use "
                     "--adopt, which lets the source's settings delete or publish them",
                     self->path);
    /* Settings and tags that the source has since removed must not stay unnoticed. */
    if (rc > 0 && !record->of[FIELD_SOURCE]) {
        record->of[FIELD_UNRECORDED] = 1;
        record->of[FIELD_POLICY] = IMPORT_UNKNOWN;
        record->of[FIELD_RULES] = self->dest.n_rules > 0 ? IMPORT_UNKNOWN : 0;
    }
    return 0;
}

static uint64_t origin_of (const import_bucket_t *self)
{
    return import_fingerprint ("%s/%s", self->import->args->server.url, self->name);
}

int import_dest_report_others (import_t *import, const json_t *listed, dfs_error_t *err)
{
    dfs_dir_t *dir =
        dfs_dir_open (import->dfs, (dfs_at_t){0, import->args->root}, NULL, err);
    const dfs_entry_t *entry;
    int rc = dir ? 0 : err->code;

    while (rc == 0 && (rc = dfs_dir_read (dir, &entry, err)) > 0) {
        import_bucket_t bucket = {.import = import, .name = entry->path};
        dfs_xattr_t record = {.name = IMPORT_XATTR};

        if (S_ISDIR (entry->attr.mode) && !json_object_get (listed, entry->path))
            rc = dfs_xattr_many (import->dfs, (dfs_at_t){entry->attr.inode, ""},
                                 &record, 1, NULL, err);
        if (import_record_parse (record.value).of[FIELD_SOURCE] ==
            origin_of (&bucket)) {
            import_report (&bucket, IMPORT_EXTRA, NULL, NULL, 0);
            import_report_note (import, bucket.name,
                                "the source no longer lists this bucket; its copy "
                                "stays, even with --delete");
        }
        free (record.value);
        if (rc > 0 || rc == DFS_EPERM || rc == DFS_ENOENT)
            rc = 0;
    }
    dfs_dir_close (&dir);
    return rc == DFS_ENOENT ? 0 : rc;
}

int import_dest_claim (import_bucket_t *self, dfs_error_t *err)
{
    const import_args_t *args = self->import->args;
    const uint64_t source = origin_of (self);
    import_record_t record = self->record;

    if (!args->dry_run &&
        dfs_mkdir (self->import->dfs, self->path, 0755, true, err) < 0)
        return err->code;
    if (record.of[FIELD_SOURCE] != source && check_origin (self, &record, err) < 0)
        return err->code;
    if (record.of[FIELD_VERSIONING] && self->source.versioning == DFS_VERSIONING_OFF) {
        if (!args->adopt)
            return fail (err, DFS_ECONFLICT,
                         "the source had versioning, which a bucket cannot lose; if it "
                         "is a new bucket, use --adopt");
        record.of[FIELD_VERSIONING] = 0;
    }
    record.of[FIELD_SOURCE] = source;
    record.of[FIELD_SERVER] = import_fingerprint ("%s", args->server.url);
    self->unrecorded = record.of[FIELD_UNRECORDED];
    return import_record_save (self, record, err);
}
