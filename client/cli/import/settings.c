/* SPDX-License-Identifier: MPL-2.0 */
/* Copies the settings of a bucket, with the parsers of the gateway. A setting that the
 * source lacks is removed, and one that cannot be read is left as it is. The functions
 * run on the main thread, except for import_settings_pause. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/cli/import/import.h"
#include "client/gateway/s3/protocol/bucket_documents.h"
#include "client/gateway/s3/protocol/bucket_policy.h"
#include "client/gateway/s3/protocol/cors_rules.h"
#include "client/gateway/s3/protocol/tags.h"
#include "client/gateway/s3/protocol/xml.h"
#include "client/lib/dfs_encryption.h"
#include "client/tool/paths.h"
#include "common/memory.h"

#define RULES "the lifecycle rules"

typedef const failure_t *(parser_f)(const char *text, size_t len, dfs_bucket_t *out,
                                    dfs_error_t *err);

static bool is_dry_run (const import_bucket_t *self)
{
    return self->import->args->dry_run;
}

/* A dry run does not create the bucket, so a missing one counts as empty. */
static int unless_missing (const import_bucket_t *self, int rc)
{
    return rc == DFS_ENOENT && is_dry_run (self) ? 0 : rc;
}

static bool succeeded (import_bucket_t *self, int rc, const char *what,
                       const dfs_error_t *err)
{
    if (rc < 0)
        import_report_failure (self, NULL, NULL, what, err);
    return rc >= 0;
}

static int changed (import_bucket_t *self, int rc, const char *name)
{
    if (rc == 0)
        import_report (self, IMPORT_SETTING, name, NULL, 0);
    return rc;
}

static int read_setting (import_bucket_t *self, const char *name, parser_f *parse,
                         dfs_error_t *err)
{
    import_document_t doc;
    int rc = import_source_setting (self, NULL, NULL, name, &doc, err);

    if (doc.text && parse (doc.text, doc.len, &self->source, err))
        rc = DFS_EINVAL;
    free (doc.text);
    return rc;
}

static int set_fields (import_bucket_t *self, int fields, const char *name,
                       dfs_error_t *err)
{
    return changed (self,
                    is_dry_run (self) ? 0
                                      : dfs_bucket_set (self->import->dfs, self->path,
                                                        &self->source, fields, err),
                    name);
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
            rc = DFS_EPROTO;
    }
    free (doc.text);
    return rc;
}

/* Checks the bucket, or else the deepest existing directory above it. */
static int check_dest (const import_bucket_t *self, dfs_error_t *err)
{
    dfs_t *dfs = self->import->dfs;
    char *path = memory_strdup (self->path);
    dfs_bucket_t outer = {0};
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
    dfs_bucket_clear (&outer);
    free (path);
    return rc;
}

static int open_dest (import_bucket_t *self, dfs_error_t *err)
{
    dfs_t *dfs = self->import->dfs;
    const dfs_at_t at = {0, self->path};
    dfs_key_info_t key = {0};
    int rc = check_dest (self, err);

    if (rc == 0 && !is_dry_run (self))
        rc = dfs_mkdir (dfs, self->path, 0755, true, err);
    if (rc == 0)
        rc = dfs_bucket_get (dfs, at, &self->dest, err);
    if (rc == 0)
        rc = dfs_key_info (dfs, at, &key, err);
    self->encrypted = key.id != 0;
    return unless_missing (self, rc);
}

static int copy_versioning (import_bucket_t *self, dfs_error_t *err)
{
    const dfs_bucket_t *source = &self->source, *dest = &self->dest;

    if (source->versioning && source->versioning != dest->versioning) {
        if (set_fields (self, DFS_BUCKET_VERSIONING, "versioning", err) < 0)
            return err->code;
        if (!is_dry_run (self))
            self->dest.versioning = source->versioning;
    }
    /* The default retention does not apply to imported versions. */
    if (source->object_lock &&
        (!dest->object_lock || source->default_mode != dest->default_mode ||
         source->default_days != dest->default_days ||
         source->default_years != dest->default_years))
        return set_fields (self, DFS_BUCKET_OBJECT_LOCK, "object-lock", err);
    return 0;
}

bool import_settings_begin (import_bucket_t *self)
{
    dfs_error_t err = {0};

    if (!succeeded (self, read_versioning (self, &err), "the bucket", &err))
        return false;
    if (self->source.versioning != DFS_VERSIONING_OFF &&
        !succeeded (
            self, read_setting (self, "object-lock", documents_read_object_lock, &err),
            "the object lock", &err)) {
        self->source = (dfs_bucket_t){.versioning = self->source.versioning};
        self->incomplete = true;
    }
    if (!succeeded (self, open_dest (self, &err), "the bucket", &err) ||
        !succeeded (self, copy_versioning (self, &err), "the bucket", &err))
        return false;
    self->rules_known = succeeded (
        self, read_setting (self, "lifecycle", documents_read_lifecycle, &err), RULES,
        &err);
    import_source_check_acl (self, NULL, NULL);
    return true;
}

/* Rules that the source cannot restore afterwards stay in force. */
int import_settings_pause (import_bucket_t *self, dfs_error_t *err)
{
    int rc = 0;

    pthread_mutex_lock (&self->lock);
    if (self->rules_known && self->dest.n_rules > 0 && !self->rules_paused) {
        rc = dfs_bucket_set (self->import->dfs, self->path, &(dfs_bucket_t){0},
                             DFS_BUCKET_RULES, err);
        self->rules_paused = rc == 0;
    }
    pthread_mutex_unlock (&self->lock);
    return rc;
}

static bool same_text (const char *a, const char *b)
{
    return strcmp (a ? a : "", b ? b : "") == 0;
}

static bool same_rule (const dfs_rule_t *a, const dfs_rule_t *b)
{
#define SAME(member) (a->member == b->member)
    bool same = same_text (a->id, b->id) && same_text (a->prefix, b->prefix) &&
                SAME (n_tags) && SAME (size_above) && SAME (size_below) &&
                SAME (expire_date_ns) && SAME (expire_days) && SAME (noncurrent_days) &&
                SAME (keep_noncurrent) && SAME (abort_upload_days) &&
                SAME (expire_markers) && SAME (has_size_above) && SAME (disabled);
#undef SAME
    for (size_t i = 0; same && i < a->n_tags; i++)
        same = same_text (a->tags[i].key, b->tags[i].key) &&
               same_text (a->tags[i].value, b->tags[i].value);
    return same;
}

static int copy_rules (import_bucket_t *self, dfs_error_t *err)
{
    const dfs_bucket_t *source = &self->source, *dest = &self->dest;
    bool same = source->n_rules == dest->n_rules;

    for (size_t i = 0; same && i < source->n_rules; i++)
        same = same_rule (&source->rules[i], &dest->rules[i]);
    if (!self->rules_known || (same && !self->rules_paused))
        return 0;
    if (self->incomplete && source->n_rules > 0)
        return fail (
            err, DFS_EAGAIN,
            "they could delete objects whose locks or newer versions are missing");
    return same ? dfs_bucket_set (self->import->dfs, self->path, source,
                                  DFS_BUCKET_RULES, err)
                : set_fields (self, DFS_BUCKET_RULES, "lifecycle", err);
}

static char *parse_tags (const char *text, size_t len, const failure_t **failure)
{
    return tags_from_document (text, len, "Tagging/TagSet/Tag", TAGS_MAX_BUCKET,
                               failure);
}

/* Copies the setting NAME, which the extended attribute XATTR stores. */
static int copy_xattr (import_bucket_t *self, const char *name, const char *xattr,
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
        rc = unless_missing (self, dfs_xattr_many (dfs, at, &old, 1, NULL, err));
    if (rc == 0 && !same_text (text, old.value))
        rc = changed (self,
                      is_dry_run (self)
                          ? 0
                          : dfs_xattr_set (dfs, at, xattr, text && *text ? text : NULL,
                                           text ? strlen (text) : 0, 0, err),
                      name);
    free (old.value);
    free (text);
    free (doc.text);
    return rc;
}

static bool has_grant (const dfs_public_t *policy, const dfs_public_grant_t *grant)
{
    uint32_t actions = 0;

    for (size_t i = 0; i < policy->n_grants; i++)
        if (policy->grants[i].prefix == grant->prefix &&
            same_text (policy->grants[i].key, grant->key))
            actions |= policy->grants[i].actions;
    return (actions & grant->actions) == grant->actions;
}

/* The documents cannot be compared, because MinIO reorders their lists in each reply.
 */
static bool same_grants (const dfs_public_t *a, const dfs_public_t *b)
{
    bool same = true;

    for (size_t i = 0; same && i < a->n_grants; i++)
        same = has_grant (b, &a->grants[i]);
    for (size_t i = 0; same && i < b->n_grants; i++)
        same = has_grant (a, &b->grants[i]);
    return same;
}

static int copy_policy (import_bucket_t *self, dfs_error_t *err)
{
    dfs_t *dfs = self->import->dfs;
    dfs_public_t new = {0}, old = {0};
    import_document_t doc;
    int rc = import_source_setting (self, NULL, NULL, "policy", &doc, err);

    if (doc.text)
        rc = bucket_policy_compile (doc.text, doc.len, self->name, &new, err);
    if (rc == 0)
        rc = unless_missing (self, dfs_public_get (dfs, self->path, &old, err));
    if (rc == 0 && !same_grants (&new, &old))
        rc = changed (self,
                      is_dry_run (self) ? 0
                                        : dfs_public_set (dfs, self->path,
                                                          doc.text ? &new : NULL, err),
                      "policy");
    dfs_public_clear (&new);
    dfs_public_clear (&old);
    free (doc.text);
    return rc;
}

static void report_unsupported (import_bucket_t *self)
{
    static const struct {
        const char *name, *element, *what, *reason;
    } settings[] = {
        {"encryption", "ServerSideEncryptionConfiguration/", "the default encryption",
         "create the bucket with 'dfs-client mkdir --encrypt managed' before the "
         "import"},
        {"logging", "BucketLoggingStatus/", "the access logging",
         "dfs does not implement it"},
        {"notification", "NotificationConfiguration/", "the event notifications",
         "dfs does not implement them"},
        {"replication", "ReplicationConfiguration/", "the replication rules",
         "use 'dfs-client mirror create' instead"},
        {"website", "WebsiteConfiguration/", "the website",
         "dfs does not host websites"},
    };

    for (size_t i = self->encrypted; i < sizeof settings / sizeof *settings; i++) {
        import_document_t doc;
        dfs_error_t err = {0};
        int rc = import_source_setting (self, NULL, NULL, settings[i].name, &doc, &err);

        if (doc.text && reply_count (doc.text, doc.len, settings[i].element) != 0)
            rc = fail (&err, DFS_EINVAL, "%s", settings[i].reason);
        succeeded (self, rc, settings[i].what, &err);
        free (doc.text);
    }
}

void import_settings_end (import_bucket_t *self)
{
    dfs_error_t err = {0};

    succeeded (self, copy_rules (self, &err), RULES, &err);
    succeeded (self, copy_xattr (self, "tagging", TAGS_XATTR, parse_tags, &err),
               "the tags", &err);
    succeeded (self, copy_xattr (self, "cors", CORS_XATTR, cors_from_document, &err),
               "the CORS rules", &err);
    succeeded (self, copy_policy (self, &err), "the policy", &err);
    report_unsupported (self);
}
