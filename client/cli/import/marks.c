/* SPDX-License-Identifier: MPL-2.0 */
/* Copies the tags and the lock of a version, on a pool thread. A lock becomes weaker
 * only with --delete, and only if an import has set it. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/import/import.h"
#include "client/gateway/s3/protocol/bucket_documents.h"
#include "client/gateway/s3/protocol/tags.h"
#include "common/memory.h"

#define LATEST_DATE "2262-04-11T00:00:00" /* the last day that dfs can store */

typedef struct update {
    import_key_t *key;
    const char *id;
    import_record_t source, dest, record;
    bool is_own[IMPORT_FIELDS]; /* a lock of the cluster, which never counts as imported
                                 */
    bool changed, kept;
} update_t;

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

/* Applications use the year 9999 for a retention without an end. */
static void limit_date (char *document)
{
    static const char element[] = "<RetainUntilDate>";
    const size_t len = sizeof LATEST_DATE - 1;
    char *date = strstr (document, element);

    if (!date)
        return;
    date += strlen (element);
    if (strspn (date, "0123456789-T:") >= len && memcmp (date, LATEST_DATE, len) > 0)
        memcpy (date, LATEST_DATE, len);
}

static int read_lock (import_key_t *key, const char *id, const char *name,
                      __typeof__ (documents_read_retention) *parse,
                      dfs_object_lock_t *lock, dfs_error_t *err)
{
    import_document_t doc;
    int rc = import_source_setting (key->bucket, key->key, id, name, &doc, err);

    if (doc.text) {
        limit_date (doc.text);
        if (parse (doc.text, doc.len, lock, err))
            rc = err->code = DFS_EINVAL;
    }
    free (doc.text);
    return rc < 0 ? wrap (err, "cannot read its lock") : 0;
}

/* The headers of a GET would save these requests, but a server silently omits those
 * that the access key may not read. A version is copied without tags that the source
 * refuses, but never without its lock. */
int import_marks_read (import_key_t *key, const char *id, import_marks_t *marks,
                       dfs_error_t *err)
{
    int rc = read_tags (key, id, &marks->tags, err);

    if (rc == DFS_EUNAVAIL || rc == DFS_ENOENT || rc == DFS_ECANCELED)
        return rc;
    if (rc < 0) {
        key->bucket->incomplete = true; /* a rule could match its former tags */
        import_report_failure (key->bucket, key->key, id, "the tags", err);
    }
    if (!key->bucket->source.object_lock)
        return 0;
    rc = read_lock (key, id, "retention", documents_read_retention, &marks->lock, err);
    return rc < 0 ? rc
                  : read_lock (key, id, "legal-hold", documents_read_legal_hold,
                               &marks->lock, err);
}

import_record_t import_marks_record (const import_marks_t *marks)
{
    import_record_t record = {.of[FIELD_HOLD] = marks->lock.legal_hold};

    if (marks->tags)
        record.of[FIELD_TAGS] = import_fingerprint ("%s", marks->tags);
    if (marks->lock.mode)
        record.of[FIELD_RETENTION] =
            import_fingerprint ("%d %" PRIu64, marks->lock.mode, marks->lock.until_ns);
    return record;
}

/* Returns true if FIELD of the lock A protects at least as much as that of B. */
static bool covers (enum import_field field, const dfs_object_lock_t *a,
                    const dfs_object_lock_t *b)
{
    return field == FIELD_HOLD ? a->legal_hold || !b->legal_hold
                               : !import_is_retained (b) ||
                                     (a->mode >= b->mode && a->until_ns >= b->until_ns);
}

/* Notes that VERDICT was carried out for FIELD. */
static int settle (update_t *self, enum import_field field, int verdict)
{
    self->changed |= verdict == VERDICT_REPLACE;
    self->kept |= verdict == VERDICT_KEEP;
    if (self->is_own[field])
        self->record.of[field] = 0;
    else if (verdict != VERDICT_KEEP)
        self->record.of[field] = self->source.of[field];
    return 0;
}

static int update_lock (update_t *self, enum import_field field,
                        const dfs_object_lock_t *source, const dfs_object_lock_t *dest,
                        dfs_error_t *err)
{
    const import_t *import = self->key->bucket->import;
    const bool may_weaken =
        import->args->delete_extra && self->dest.of[field] == self->record.of[field];
    int fields = field == FIELD_HOLD ? DFS_OBJECT_LEGAL_HOLD : DFS_OBJECT_RETENTION;

    self->is_own[field] =
        self->dest.of[field] != self->record.of[field] &&
        (field == FIELD_HOLD ? dest->legal_hold : import_is_retained (dest));
    if (self->source.of[field] == self->dest.of[field])
        return settle (self, field, VERDICT_EQUAL);
    if (!may_weaken && covers (field, dest, source))
        return settle (self, field, VERDICT_KEEP);
    if (!may_weaken && !covers (field, source, dest))
        return fail (err, DFS_ECONFLICT,
                     "it would weaken the mode or the date of the retention in the "
                     "cluster; see 'dfs-client version lock'");
    /* The change from governance to compliance mode needs a bypass too. */
    if (field == FIELD_RETENTION && dest->mode &&
        (may_weaken || source->mode != dest->mode))
        fields |= DFS_OBJECT_BYPASS;
    if (field == FIELD_RETENTION &&
        import_admit_retention (import, dest, source, err) < 0)
        return err->code;
    if (import_rules_pause (self->key->bucket, err) < 0 ||
        (!import->args->dry_run &&
         dfs_version_set_lock (import->dfs, self->key->path, self->id, source, fields,
                               err) < 0))
        return err->code;
    return settle (self, field, VERDICT_REPLACE);
}

/* If a retention replaces a hold, or the reverse, the version is never without both. */
static int update_locks (update_t *self, const dfs_object_lock_t *source,
                         const dfs_object_lock_t *dest, dfs_error_t *err)
{
    const bool held = source->legal_hold;
    const int rc =
        update_lock (self, held ? FIELD_HOLD : FIELD_RETENTION, source, dest, err);

    return rc < 0 ? rc
                  : update_lock (self, held ? FIELD_RETENTION : FIELD_HOLD, source,
                                 dest, err);
}

static int set_text (const update_t *self, const char *name, const char *text,
                     dfs_error_t *err)
{
    const import_t *import = self->key->bucket->import;

    return import->args->dry_run
               ? 0
               : dfs_version_set_xattr (import->dfs, self->key->path, self->id, name,
                                        *text ? text : NULL, strlen (text), NULL, err);
}

static int update_tags (update_t *self, const char *tags, dfs_error_t *err)
{
    import_bucket_t *bucket = self->key->bucket;
    import_record_t record = self->record;

    if (bucket->unrecorded && !record.of[FIELD_TAGS] && self->dest.of[FIELD_TAGS])
        record.of[FIELD_TAGS] = IMPORT_UNKNOWN;
    const int verdict = import_record_judge (bucket->import, &record, FIELD_TAGS,
                                             self->source.of[FIELD_TAGS],
                                             self->dest.of[FIELD_TAGS], err);

    if (verdict == VERDICT_EQUAL || verdict == VERDICT_KEEP)
        return settle (self, FIELD_TAGS, verdict);
    /* After a conflict, a rule could match tags that the source has removed. */
    if (import_rules_pause (bucket, err) < 0 || verdict < 0 ||
        set_text (self, TAGS_XATTR, tags, err) < 0)
        return err->code;
    return settle (self, FIELD_TAGS, verdict);
}

void import_marks_update (import_key_t *key, const char *id,
                          const import_marks_t *source, const import_marks_t *dest,
                          const import_record_t *old)
{
    import_bucket_t *bucket = key->bucket;
    update_t self = {key,
                     id,
                     import_marks_record (source),
                     import_marks_record (dest),
                     .record = *old,
                     .kept = dest->altered};
    char text[IMPORT_RECORD_TEXT];
    const char *failed = NULL;
    dfs_error_t err = {0};

    if (!bucket->source.object_lock)
        self.kept |= dest->lock.mode || dest->lock.legal_hold;
    if (bucket->source.object_lock &&
        update_locks (&self, &source->lock, &dest->lock, &err) < 0)
        failed = "the lock";
    else if (source->tags && update_tags (&self, source->tags, &err) < 0)
        failed = "the tags";
    import_record_format (&self.record, text);
    if (memcmp (&self.record, old, sizeof *old) != 0 &&
        set_text (&self, IMPORT_XATTR, text, &err) < 0)
        failed = "the tags and the lock";
    if (self.changed)
        import_report (bucket, IMPORT_UPDATED, key->key, id, 0);
    if (self.kept)
        import_report (bucket, IMPORT_KEPT, key->key, id, 0);
    if (failed) {
        bucket->incomplete = true;
        import_report_failure (bucket, key->key, id, failed, &err);
    } else if (!self.changed && !self.kept) {
        bucket->import->unchanged++;
        bucket->import->outages = 0;
    }
}
