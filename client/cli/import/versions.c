/* SPDX-License-Identifier: MPL-2.0 */
/* Compares the versions of one key with the cluster, and copies or updates those that
 * differ. The functions run on a pool thread. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/import/import.h"
#include "client/gateway/s3/protocol/bucket_documents.h"
#include "client/gateway/s3/protocol/tags.h"
#include "common/memory.h"

/* A version in the cluster. */
typedef struct stored {
    dfs_attr_t attr;
    dfs_version_info_t info;
    char etag[ETAG_SIZE];
    char *tags;
} stored_t;

/* Returns 1 if the version exists, and 0 if not. The caller frees OUT->tags. */
static int look_up (const import_key_t *key, const char *id, stored_t *out,
                    dfs_error_t *err)
{
    dfs_xattr_t xattrs[] = {{.name = CONTENT_XATTR}, {.name = TAGS_XATTR}};
    int rc = dfs_version_stat (key->bucket->import->dfs, key->path, id, xattrs, 2,
                               &out->attr, &out->info, err);

    out->tags = xattrs[1].value;
    if (rc == 0)
        content_etag (xattrs[0].value, xattrs[0].size, out->attr.size,
                      out->attr.version, out->etag);
    free (xattrs[0].value);
    return rc == 0 ? 1 : rc == DFS_ENOENT || rc == DFS_ENOTDIR ? 0 : rc;
}

static int read_tags (import_key_t *key, const char *id, char **tags, dfs_error_t *err)
{
    const failure_t *failure;
    import_document_t doc;

    if (import_source_setting (key->bucket, key->key, id, "tagging", &doc, err) < 0)
        return err->code;
    *tags = doc.text ? tags_from_document (doc.text, doc.len, "Tagging/TagSet/Tag",
                                           TAGS_MAX_OBJECT, &failure)
                     : memory_strdup ("");
    free (doc.text);
    return *tags ? 0 : fail (err, DFS_EINVAL, "%s", failure->text);
}

static int read_lock (import_key_t *key, const char *id, int field,
                      dfs_object_lock_t *lock, dfs_error_t *err)
{
    const bool hold = field == DFS_OBJECT_LEGAL_HOLD;
    dfs_object_lock_t found = {0};
    import_document_t doc;
    int rc = import_source_setting (key->bucket, key->key, id,
                                    hold ? "legal-hold" : "retention", &doc, err);

    if (doc.text && (hold ? documents_read_legal_hold (doc.text, doc.len, &found, err)
                          : documents_read_retention (doc.text, doc.len, &found, err)))
        rc = DFS_EINVAL;
    free (doc.text);
    if (rc == 0 && hold)
        lock->legal_hold = found.legal_hold;
    else if (rc == 0) {
        lock->mode = found.mode;
        lock->until_ns = found.until_ns;
    }
    return rc;
}

/* The headers of a GET would save these requests, but a server silently omits those
 * that the access key may not read. Returns an error only if the version is
 * unavailable, and reports any other. */
static int read_marks (import_key_t *key, const char *id, import_marks_t *marks,
                       dfs_error_t *err)
{
    static const char *const names[] = {"the tags", "the retention", "the legal hold"};
    static const int fields[] = {0, DFS_OBJECT_RETENTION, DFS_OBJECT_LEGAL_HOLD};

    for (int i = 0; i < (key->bucket->source.object_lock ? 3 : 1); i++) {
        int rc = i == 0 ? read_tags (key, id, &marks->tags, err)
                        : read_lock (key, id, fields[i], &marks->lock, err);

        if (rc == DFS_EUNAVAIL || rc == DFS_ENOENT || rc == DFS_ECANCELED)
            return rc;
        if (rc < 0 && fields[i])
            key->bucket->incomplete = true;
        if (rc < 0)
            import_report_failure (key->bucket, key->key, id, names[i], err);
        else
            marks->lock_fields |= fields[i];
    }
    return 0;
}

static int changed_lock_fields (const import_marks_t *marks,
                                const dfs_object_lock_t *old)
{
    const dfs_object_lock_t *new = &marks->lock;
    const bool retention =
        new->mode != old->mode || (new->mode &&new->until_ns != old->until_ns);

    return marks->lock_fields &
           ((retention ? DFS_OBJECT_RETENTION : 0) |
            (new->legal_hold != old->legal_hold ? DFS_OBJECT_LEGAL_HOLD : 0));
}

static void update (import_key_t *key, const char *id, const import_marks_t *marks,
                    const stored_t *stored)
{
    import_bucket_t *bucket = key->bucket;
    import_t *import = bucket->import;
    const char *tags = marks->tags;
    const bool new_tags = tags && strcmp (tags, stored->tags ? stored->tags : "") != 0;
    const int fields = changed_lock_fields (marks, &stored->info.lock);
    bool changed = import->args->dry_run;
    dfs_error_t err = {0};

    if (!new_tags && !fields) {
        import->unchanged++;
        import->outages = 0;
        return;
    }
    if (new_tags && !import->args->dry_run) {
        if (dfs_version_set_xattr (import->dfs, key->path, id, TAGS_XATTR,
                                   *tags ? tags : NULL, strlen (tags), NULL, &err) < 0)
            import_report_failure (bucket, key->key, id, "the tags", &err);
        else
            changed = true;
    }
    if (fields && !import->args->dry_run) {
        if (dfs_version_set_lock (import->dfs, key->path, id, &marks->lock,
                                  fields | DFS_OBJECT_BYPASS, &err) < 0) {
            bucket->incomplete = true;
            import_report_failure (bucket, key->key, id, "the lock", &err);
        } else
            changed = true;
    }
    if (changed)
        import_report (bucket, IMPORT_UPDATED, key->key, id, 0);
}

/* Returns 1 if STORED is a copy of VERSION, 0 if VERSION replaces it, or an error. */
static int compare (const import_key_t *key, const listed_t *version,
                    const stored_t *stored, dfs_error_t *err)
{
    const bool same_data = version->marker == stored->info.marker &&
                           version->size == stored->attr.size &&
                           (version->marker || !*version->etag ||
                            strcmp (version->etag, stored->etag) == 0);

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

static int import_version (import_key_t *key, const listed_t *version, dfs_error_t *err)
{
    import_bucket_t *bucket = key->bucket;
    import_marks_t marks = {0};
    stored_t stored = {0};

    if (!*version->id)
        return fail (err, DFS_EINVAL,
                     "its ID is not printable ASCII, or is longer than %d bytes",
                     DFS_VERSION_ID_MAX);
    int present = look_up (key, version->id, &stored, err);
    if (present > 0)
        present = compare (key, version, &stored, err);
    int rc = present < 0       ? present
             : version->marker ? 0
                               : read_marks (key, version->id, &marks, err);
    if (rc == 0 && present)
        update (key, version->id, &marks, &stored);
    else if (rc == 0 && (bucket->import->args->dry_run ||
                         (rc = import_copy (key, version, &marks, err)) == 0))
        import_report (bucket, IMPORT_COPIED, key->key, version->id, version->size);
    free (marks.tags);
    free (stored.tags);
    return rc;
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
        } else if (!version.marker)
            report_losses (key, &version);
    }
    if (rc == 0 && bucket->dest.versioning != DFS_VERSIONING_OFF &&
        !bucket->import->args->dry_run && check_newest (key, &version, &err) < 0)
        import_report_failure (bucket, key->key, version.id, "the current version",
                               &err);
}
