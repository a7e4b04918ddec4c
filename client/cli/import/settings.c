/* SPDX-License-Identifier: MPL-2.0 */
/* Copies the settings of a bucket, with the parsers of the gateway. record.c decides
 * which side wins, and a setting that cannot be read is left as it is. The functions
 * run on the main thread. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/import/import.h"
#include "client/gateway/s3/protocol/bucket_documents.h"
#include "client/gateway/s3/protocol/cors_rules.h"
#include "client/gateway/s3/protocol/tags.h"
#include "client/gateway/s3/protocol/xml.h"

#define BUCKET "the bucket"

static bool is_dry_run (const import_bucket_t *self)
{
    return self->import->args->dry_run;
}

static int read_status (const char *path, const char *text, void *arg)
{
    enum dfs_versioning *versioning = arg;

    if (text && strcmp (path, "VersioningConfiguration/Status") == 0)
        *versioning = strcmp (text, "Enabled") == 0     ? DFS_VERSIONING_ENABLED
                      : strcmp (text, "Suspended") == 0 ? DFS_VERSIONING_SUSPENDED
                                                        : DFS_VERSIONING_OFF;
    return 0;
}

/* An option that dfs lacks, such as MFA delete, does not prevent the import. */
static int read_versioning (import_bucket_t *self, dfs_error_t *err)
{
    dfs_bucket_t *source = &self->source;
    import_document_t doc;
    int rc = import_source_setting (self, NULL, NULL, "versioning", &doc, err);

    if (doc.text && documents_read_versioning (doc.text, doc.len, source, err)) {
        if (xml_read (doc.text, doc.len, read_status, &source->versioning) == 0 &&
            source->versioning != DFS_VERSIONING_OFF)
            import_report_failure (self, NULL, NULL, "an option of the versioning",
                                   err);
        else
            rc = err->code = DFS_EPROTO;
    }
    free (doc.text);
    return rc;
}

/* Fails if the source may have locks that it does not show, because the copies would be
 * unlocked. A server without object lock may ignore the parameter, and list the bucket.
 */
static int read_object_lock (import_bucket_t *self, dfs_error_t *err)
{
    import_document_t doc;

    if (self->source.versioning == DFS_VERSIONING_OFF)
        return 0;
    int rc = import_source_setting (self, NULL, NULL, "object-lock", &doc, err);
    if (doc.text && reply_count (doc.text, doc.len, "ListBucketResult/") <= 0 &&
        documents_read_object_lock (doc.text, doc.len, &self->source, err))
        rc = err->code = DFS_EPROTO;
    free (doc.text);
    return rc < 0 ? wrap (err, "cannot read its object lock") : 0;
}

/* Returns 1 if the setting NAME of the source has ELEMENT, 0 if not, or an error. */
static int has_setting (import_bucket_t *self, const char *name, const char *element,
                        dfs_error_t *err)
{
    import_document_t doc;
    int rc = import_source_setting (self, NULL, NULL, name, &doc, err);

    if (doc.text)
        rc = reply_count (doc.text, doc.len, element) != 0;
    free (doc.text);
    return rc;
}

/* Each object is checked too, so the import continues if this setting is unknown. */
static int check_encryption (import_bucket_t *self, dfs_error_t *err)
{
    if (self->encrypted || self->import->args->allow_plaintext)
        return 0;
    const int rc =
        has_setting (self, "encryption", "ServerSideEncryptionConfiguration/", err);
    import_succeeded (self, rc, "the default encryption", err);
    return rc > 0 ? fail (err, DFS_EINVAL,
                          "it is encrypted at the source; " IMPORT_PLAINTEXT_HINT)
                  : 0;
}

/* Copies the versioning or the object lock, whose fingerprints are SOURCE and DEST. */
static int copy_field (import_bucket_t *self, enum import_field field, uint64_t source,
                       uint64_t dest, dfs_error_t *err)
{
    const bool versioning = field == FIELD_VERSIONING;

    if (source == 0) /* neither can be removed */
        return dest ? import_record_settle (self, field, VERDICT_KEEP,
                                            self->record.of[field], err)
                    : 0;
    const int verdict =
        import_record_judge (self->import, &self->record, field, source, dest, err);
    if (!import_succeeded (self, verdict,
                           versioning ? "the versioning" : "the default retention",
                           err))
        return 0;
    if (verdict == VERDICT_REPLACE) {
        if (import_admit_setting (self, field, err) < 0)
            return err->code;
        if (!is_dry_run (self) &&
            dfs_bucket_set (self->import->dfs, self->path, &self->source,
                            versioning ? DFS_BUCKET_VERSIONING : DFS_BUCKET_OBJECT_LOCK,
                            err) < 0)
            return err->code;
        if (versioning)
            self->dest.versioning = self->source.versioning;
    }
    return import_record_settle (self, field, verdict, source, err);
}

static uint64_t lock_fingerprint (const dfs_bucket_t *bucket)
{
    return bucket->object_lock
               ? import_fingerprint ("%d %u %u", bucket->default_mode,
                                     bucket->default_days, bucket->default_years)
               : 0;
}

/* The default retention does not apply to imported versions, so it can be set first. */
static int copy_fields (import_bucket_t *self, dfs_error_t *err)
{
    if (copy_field (self, FIELD_VERSIONING, self->source.versioning,
                    self->dest.versioning, err) < 0)
        return err->code;
    return copy_field (self, FIELD_OBJECT_LOCK, lock_fingerprint (&self->source),
                       lock_fingerprint (&self->dest), err);
}

bool import_settings_begin (import_bucket_t *self)
{
    dfs_error_t err = {0};
    int rc = read_versioning (self, &err);

    if (!import_succeeded (self, rc < 0 ? rc : import_dest_open (self, &err), BUCKET,
                           &err))
        return false;
    rc = read_object_lock (self, &err);
    bool usable = import_succeeded (self, rc < 0 ? rc : check_encryption (self, &err),
                                    BUCKET, &err);
    /* A refused bucket still loses the rules and grants that the source has ended. */
    if ((!usable && !self->has_effects) ||
        !import_succeeded (self, import_dest_claim (self, &err), BUCKET, &err))
        return false;
    usable = usable && import_succeeded (self, copy_fields (self, &err), BUCKET, &err);
    import_rules_begin (self);
    import_source_check_acl (self, NULL, NULL);
    self->import->met_minio |= self->is_minio;
    import_quota_begin (self);
    return import_policy_begin (self) && usable;
}

static char *parse_tags (const char *text, size_t len, const failure_t **failure)
{
    return tags_from_document (text, len, "Tagging/TagSet/Tag", TAGS_MAX_BUCKET,
                               failure);
}

/* Copies the setting NAME, which the extended attribute XATTR stores. */
static int copy_xattr (import_bucket_t *self, enum import_field field, const char *name,
                       const char *xattr,
                       char *(*parse) (const char *, size_t, const failure_t **),
                       dfs_error_t *err)
{
    const dfs_at_t at = {0, self->path};
    dfs_t *dfs = self->import->dfs;
    dfs_xattr_t old = {.name = xattr};
    const failure_t *failure = NULL;
    import_document_t doc;
    int rc = import_source_setting (self, NULL, NULL, name, &doc, err);
    char *text = doc.text ? parse (doc.text, doc.len, &failure) : NULL;

    if (failure)
        rc = fail (err, DFS_EINVAL, "%s", failure->text);
    if (rc == 0)
        rc = import_unless_missing (self, dfs_xattr_many (dfs, at, &old, 1, NULL, err));
    const uint64_t source = text ? import_fingerprint ("%s", text) : 0;
    if (rc == 0)
        rc = import_record_judge (self->import, &self->record, field, source,
                                  old.value ? import_fingerprint ("%s", old.value) : 0,
                                  err);
    if (rc == VERDICT_REPLACE && !is_dry_run (self) &&
        dfs_xattr_set (dfs, at, xattr, source ? text : NULL, source ? strlen (text) : 0,
                       0, err) < 0)
        rc = err->code;
    if (rc >= 0)
        rc = import_record_settle (self, field, rc, source, err);
    free (old.value);
    free (text);
    free (doc.text);
    return rc;
}

static void report_unsupported (import_bucket_t *self)
{
    static const struct {
        const char *name, *element, *what, *reason;
    } settings[] = {
        {"logging", "BucketLoggingStatus/", "the access logging",
         "dfs does not implement it"},
        {"replication", "ReplicationConfiguration/", "the replication rules",
         "use 'dfs-client mirror create' instead"},
        {"website", "WebsiteConfiguration/", "the website",
         "dfs does not host websites"},
    };

    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++) {
        dfs_error_t err = {0};
        int rc = has_setting (self, settings[i].name, settings[i].element, &err);

        if (rc > 0)
            rc = fail (&err, DFS_EINVAL, "%s", settings[i].reason);
        import_succeeded (self, rc, settings[i].what, &err);
    }
}

void import_settings_end (import_bucket_t *self)
{
    dfs_error_t err = {0};
    import_record_t record = self->record;

    record.of[FIELD_UNRECORDED] = self->unrecorded && self->incomplete;
    import_succeeded (self, import_record_save (self, record, &err), BUCKET, &err);
    import_rules_end (self);
    import_quota_end (self);
    import_succeeded (
        self, copy_xattr (self, FIELD_TAGS, "tagging", TAGS_XATTR, parse_tags, &err),
        "the tags", &err);
    import_succeeded (
        self,
        copy_xattr (self, FIELD_CORS, "cors", CORS_XATTR, cors_from_document, &err),
        "the CORS rules", &err);
    import_policy_end (self);
    import_events_end (self);
    report_unsupported (self);
}
