/* SPDX-License-Identifier: MPL-2.0 */
/* Compares the versions of one key with the cluster, and copies or updates those that
 * differ. The functions run on the thread that owns the key. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/import/import.h"
#include "client/gateway/s3/protocol/tags.h"

/* A version in the cluster. */
typedef struct stored {
    dfs_attr_t attr;
    dfs_version_info_t info;
    char etag[ETAG_SIZE];
    char *tags;
    import_record_t record;
} stored_t;

/* Returns 1 if the version exists, and 0 if not. The caller frees OUT->tags. */
static int look_up (const import_key_t *key, const char *id, stored_t *out,
                    dfs_error_t *err)
{
    dfs_xattr_t xattrs[] = {
        {.name = CONTENT_XATTR}, {.name = TAGS_XATTR}, {.name = IMPORT_XATTR}};
    int rc = dfs_version_stat (key->bucket->import->dfs, key->path, id, xattrs, 3,
                               &out->attr, &out->info, err);

    out->tags = xattrs[1].value;
    if (rc == 0)
        content_etag (xattrs[0].value, xattrs[0].size, out->attr.size,
                      out->attr.version, out->etag);
    out->record = import_record_parse (xattrs[2].value);
    free (xattrs[0].value);
    free (xattrs[2].value);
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
    const bool same_data = has_same_data (version, stored);

    /* Only a null version is ever overwritten. */
    if (strcmp (version->id, NULL_ID) != 0)
        return same_data
                   ? 1
                   : fail (err, DFS_EEXIST,
                           "the cluster has different data under this version ID");
    if (same_data && version->time_ns == stored->attr.written_ns)
        return 1;
    if (version->time_ns >= stored->attr.written_ns || (same_data && *version->etag) ||
        key->bucket->import->args->delete_extra)
        return 0;
    return fail (err, DFS_EEXIST,
                 "the object in the cluster is newer; use --delete to replace it");
}

static void report_losses (import_key_t *key, const listed_t *version)
{
    dfs_error_t err;

    if (!*version->etag) {
        fail (&err, DFS_EINVAL, "it does not have the form of an MD5 digest");
        import_report_failure (key->bucket, key->key, version->id, "the ETag", &err);
    }
    if (key->bucket->has_acls)
        import_source_check_acl (key->bucket, key->key, version->id);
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
    int present = look_up (key, version->id, &stored, err);
    if (present > 0)
        present = compare (key, version, &stored, err);
    const import_marks_t dest = {stored.tags, stored.info.lock};
    if (present > 0 && import_checkpoint_has (key, version, &dest)) {
        bucket->import->resumed++;
        free (stored.tags);
        return 0;
    }
    int rc = present < 0       ? present
             : version->marker ? 0
                               : import_marks_read (key, version->id, &marks, err);
    if (rc == 0 && present)
        import_marks_update (key, version->id, &marks, &dest, &stored.record);
    else if (rc == 0 && (bucket->import->args->dry_run ||
                         (rc = import_copy (key, version, &marks, err)) == 0))
        import_report (bucket, IMPORT_COPIED, key->key, version->id, version->size);
    if (rc == 0 && !version->marker) {
        report_losses (key, version);
        if (import_thread_failures () == failures)
            import_checkpoint_add (key, version, &marks);
    }
    free (marks.tags);
    free (stored.tags);
    return rc;
}

/* A version that only the cluster has can hide NEWEST, for example a delete marker that
 * was removed from the source after an earlier run. */
static int check_newest (import_key_t *key, const listed_t *newest, dfs_error_t *err)
{
    import_t *import = key->bucket->import;
    dfs_version_info_t info;

    do {
        int rc =
            dfs_version_stat (import->dfs, key->path, NULL, NULL, 0, NULL, &info, err);

        if (rc < 0 || strcmp (info.id, newest->id) == 0 ||
            (info.marker && newest->marker))
            return rc;
    } while (import->args->delete_extra && import_extras_remove (key, info.id));
    return fail (err, DFS_EEXIST, "version %s hides it in the cluster%s", info.id,
                 import->args->delete_extra
                     ? ""
                     : "; use --delete to remove the versions that the source lacks");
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
        !bucket->import->args->dry_run && check_newest (key, &version, &err) < 0)
        import_report_failure (bucket, key->key, version.id, "the current version",
                               &err);
}
