/* SPDX-License-Identifier: MPL-2.0 */
/* Compares the versions of one key with the cluster, and copies or updates those that
 * differ. The functions run on the thread that owns the key. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/import/import.h"
#include "client/gateway/s3/protocol/tags.h"
#include "client/gateway/s3/storage/acl.h"
#include "msgs/path.h"

/* A version in the cluster. */
typedef struct stored {
    dfs_attr_t attr;
    dfs_version_info_t info;
    char etag[ETAG_SIZE];
    char *tags;
    import_record_t record;
    bool altered; /* see import_marks_t */
} stored_t;

/* Returns 1 if the version exists, and 0 if not. The caller frees OUT->tags. */
static int look_up (const import_key_t *key, const char *id, stored_t *out,
                    dfs_error_t *err)
{
    dfs_xattr_t xattrs[] = {{.name = CONTENT_XATTR},
                            {.name = TAGS_XATTR},
                            {.name = IMPORT_XATTR},
                            {.name = HEADERS_XATTR},
                            {.name = ACL_XATTR}};
    int rc = dfs_version_stat (key->bucket->import->dfs, key->path, id, xattrs, 5,
                               &out->attr, &out->info, err);

    out->tags = xattrs[1].value;
    if (rc == 0)
        content_etag (xattrs[0].value, xattrs[0].size, out->attr.size,
                      out->attr.version, out->info.serial, out->etag);
    out->record = import_record_parse (xattrs[2].value);
    const uint64_t headers = out->record.of[FIELD_HEADERS];
    out->altered = xattrs[4].value ||
                   (headers && headers != import_headers_fingerprint (xattrs[3].value));
    for (size_t i = 0; i < sizeof xattrs / sizeof *xattrs; i++)
        if (xattrs[i].value != out->tags)
            free (xattrs[i].value);
    return rc == 0 ? 1 : rc == DFS_ENOENT || rc == DFS_ENOTDIR ? 0 : rc;
}

static bool has_same_data (const listed_t *version, const stored_t *stored)
{
    return version->marker == stored->info.marker &&
           version->size == stored->attr.size &&
           (version->marker || !*version->etag ||
            strcmp (version->etag, stored->etag) == 0);
}

int import_has_copy (const import_key_t *key, const listed_t *version, dfs_error_t *err)
{
    stored_t stored = {0};
    const int rc = look_up (key, version->id, &stored, err);

    free (stored.tags);
    return rc <= 0 ? rc
                   : has_same_data (version, &stored) &&
                         version->time_ns == stored.attr.written_ns;
}

/* Returns 1 if STORED is a copy of VERSION, 0 if VERSION replaces it, or an error. */
static int compare (const import_key_t *key, const listed_t *version,
                    const stored_t *stored, dfs_error_t *err)
{
    const import_args_t *args = key->bucket->import->args;
    const bool same_data = has_same_data (version, stored);

    /* Only a null version is ever overwritten. */
    if (strcmp (version->id, NULL_ID) != 0)
        return same_data
                   ? 1
                   : fail (err, DFS_EEXIST,
                           "the cluster has different data under this version ID");
    if (same_data && version->time_ns == stored->attr.written_ns)
        return 1;
    const bool same_etag = same_data && *version->etag;
    if (version->time_ns >= stored->attr.written_ns || args->delete_extra ||
        (same_etag && args->adopt))
        return import_admit_removal (&stored->info.lock, err);
    if (same_etag)
        return 1;
    return fail (err, DFS_EEXIST,
                 "the object in the cluster is newer; use --delete to replace it");
}

static void report_losses (import_key_t *key, const listed_t *version,
                           const import_record_t *record)
{
    dfs_error_t err;

    import_report_losses (key, version->id, record);
    if (!*version->etag) {
        fail (&err, DFS_EINVAL, "it does not have the form of an MD5 digest");
        import_report_failure (key->bucket, key->key, version->id, "the ETag", &err);
    }
    if (key->bucket->has_acls)
        import_source_check_acl (key->bucket, key->key, version->id);
}

/* Copies VERSION in place of STORED, which may be empty, and gives STORED the new
 * record. */
static int copy_version (import_key_t *key, const listed_t *version,
                         const import_marks_t *marks, stored_t *stored,
                         dfs_error_t *err)
{
    const import_t *import = key->bucket->import;
    const bool is_null = strcmp (version->id, NULL_ID) == 0;
    int rc =
        import_admit_retention (import, &(dfs_object_lock_t){0}, &marks->lock, err);

    stored->record = import_marks_record (marks);
    if (rc == 0)
        rc = import->args->dry_run
                 ? import_rehearse_copy (key, version, &stored->record,
                                         stored->attr.size, err)
                 : import_copy (key, version, marks, &stored->record, err);
    /* One commit cannot replace the current version by a noncurrent one. */
    if (rc == DFS_EEXIST && is_null && stored->info.latest &&
        version->time_ns < stored->attr.written_ns &&
        (rc = import_delete (key, NULL_ID, err)) == 0)
        rc = import_copy (key, version, marks, &stored->record, err);
    if (rc < 0)
        return rc;
    key->null_copied |= is_null;
    import_report (key->bucket, IMPORT_COPIED, key->key, version->id, version->size);
    return 0;
}

/* MinIO can replace the headers and the time of a version in place, which the cluster
 * cannot. Reports such a version as a failure. */
static bool report_rewrite (import_key_t *key, const listed_t *version,
                            const stored_t *stored)
{
    dfs_error_t err;

    if (version->time_ns <= stored->attr.written_ns)
        return false;
    fail (&err, DFS_ECONFLICT,
          "the source has replaced them since an earlier import; remove the copy with "
          "'dfs-client version remove', and repeat the import");
    import_report_failure (key->bucket, key->key, version->id,
                           "the headers and the time", &err);
    return true;
}

static int import_version (import_key_t *key, const listed_t *version, dfs_error_t *err)
{
    import_bucket_t *bucket = key->bucket;
    const uint64_t failures = import_thread_failures ();
    import_marks_t marks = {0};
    stored_t stored = {0};

    if (!*version->id)
        return fail (err, DFS_EINVAL,
                     "its ID is not printable ASCII, or is longer than %d bytes",
                     DFS_VERSION_ID_MAX);
    if (import_admit_path (key, err) < 0)
        return err->code;
    int present = look_up (key, version->id, &stored, err);
    if (present > 0)
        present = compare (key, version, &stored, err);
    const bool rewritten = present > 0 && report_rewrite (key, version, &stored);
    const import_marks_t dest = {
        stored.tags, stored.info.lock,
        stored.altered || (!rewritten && stored.attr.written_ns != version->time_ns)};
    if (present > 0 && !dest.altered && !rewritten &&
        import_checkpoint_has (key, version, &dest)) {
        bucket->import->resumed++;
        free (stored.tags);
        return 0;
    }
    int rc = present < 0       ? present
             : version->marker ? 0
                               : import_marks_read (key, version->id, &marks, err);
    if (rc == 0 && present)
        import_marks_update (key, version->id, &marks, &dest, &stored.record);
    else if (rc == 0)
        rc = copy_version (key, version, &marks, &stored, err);
    if (rc == 0 && !version->marker) {
        report_losses (key, version, &stored.record);
        if (import_thread_failures () == failures)
            import_checkpoint_add (key, version, &marks);
    }
    free (marks.tags);
    free (stored.tags);
    return rc;
}

/* Returns 1 if the version INFO of the cluster will be gone after the run, 0 if it does
 * not hide NEWEST, or an error. A dry run has not stored NEWEST, so the times decide.
 */
static int check_version (import_key_t *key, const listed_t *newest,
                          const dfs_attr_t *attr, const dfs_version_info_t *info,
                          dfs_error_t *err)
{
    const import_args_t *args = key->bucket->import->args;
    const char *id = *info->id ? info->id : NULL_ID;

    if (args->dry_run && key->null_copied && strcmp (id, NULL_ID) == 0)
        return 1;
    if (strcmp (id, newest->id) == 0 ||
        (args->dry_run && attr->written_ns <= newest->time_ns))
        return 0;
    const int rc = args->delete_extra ? import_is_missing (key, id, err) : 0;
    if (rc != 0 || (info->marker && newest->marker))
        return rc;
    return fail (err, DFS_EEXIST, "version %s hides it in the cluster%s", id,
                 args->delete_extra
                     ? ""
                     : "; use --delete to remove the versions that the source lacks");
}

/* A version that only the cluster has can hide NEWEST, for example a delete marker that
 * was removed from the source after an earlier run. */
static int check_newest (import_key_t *key, const listed_t *newest, dfs_error_t *err)
{
    const dfs_objects_options_t options = {.prefix = key->name, .page = 16};
    dfs_t *dfs = key->bucket->import->dfs;
    const dfs_entry_t *entry;
    dfs_version_info_t info;
    int rc = dfs_version_stat (dfs, key->path, NULL, NULL, 0, NULL, &info, err);

    if (rc < 0 || (strcmp (info.id, newest->id) == 0 && !key->null_copied))
        return import_unless_missing (key->bucket, rc == DFS_ENOTDIR ? DFS_ENOENT : rc);
    dfs_dir_t *dir = dfs_versions_open (dfs, key->bucket->path, &options, NULL, err);
    rc = dir ? 1 : err->code;
    while (rc > 0 && (rc = dfs_dir_read (dir, &entry, err)) > 0 &&
           strcmp (entry->path, key->name) == 0) {
        dfs_dir_version (dir, &info);
        rc = check_version (key, newest, &entry->attr, &info, err);
    }
    dfs_dir_close (&dir);
    return rc;
}

void import_versions (import_key_t *key)
{
    import_bucket_t *bucket = key->bucket;
    dfs_error_t err = {0};
    listed_t version = {0};
    int rc = 0;

    for (uint64_t i = key->spilled + key->n; i-- > 0;) {
        if (bucket->import->stopped)
            return;
        if ((rc = import_key_version (key, i, &version, &err)) < 0)
            version = (listed_t){0};
        if (rc < 0 || (rc = import_version (key, &version, &err)) < 0) {
            bucket->incomplete = true;
            import_report_failure (bucket, key->key, *version.id ? version.id : NULL,
                                   version.marker ? "the delete marker" : "the object",
                                   &err);
        }
    }
    if (rc == 0 && bucket->dest.versioning != DFS_VERSIONING_OFF &&
        check_newest (key, &version, &err) < 0)
        import_report_failure (bucket, key->key, version.id, "the current version",
                               &err);
}
