/* SPDX-License-Identifier: MPL-2.0 */
/* Copies the lifecycle rules of a bucket. Imported rules are removed before the objects
 * change, and are set after them. Rules that were made in the cluster stay in force.
 * Each step reads the cluster's rules again, because an import can take days. */
#include <inttypes.h>
#include <stdlib.h>

#include "client/cli/import/import.h"
#include "client/gateway/s3/protocol/bucket_documents.h"

#define RULES "the lifecycle rules"

static uint64_t add_text (uint64_t sum, const char *text)
{
    return import_fingerprint ("%" PRIx64 " %s", sum, text ? text : "");
}

static uint64_t fingerprint (const dfs_bucket_t *bucket)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < bucket->n_rules; i++) {
        const dfs_rule_t *rule = &bucket->rules[i];

        sum = add_text (add_text (sum, rule->id), rule->prefix);
        for (size_t k = 0; k < rule->n_tags; k++)
            sum = add_text (add_text (sum, rule->tags[k].key), rule->tags[k].value);
        sum = import_fingerprint (
            "%" PRIx64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %u %u %u %u %d %d %d", sum,
            rule->size_above, rule->size_below, rule->expire_date_ns, rule->expire_days,
            rule->noncurrent_days, rule->keep_noncurrent, rule->abort_upload_days,
            rule->expire_markers, rule->has_size_above, rule->disabled);
    }
    return sum;
}

static int read_dest (const import_bucket_t *self, uint64_t *sum, dfs_error_t *err)
{
    dfs_bucket_t dest;
    const int rc =
        dfs_bucket_get (self->import->dfs, (dfs_at_t){0, self->path}, &dest, err);

    *sum = fingerprint (&dest);
    if (self->import->args->dry_run && self->rules_removed)
        *sum = 0;
    dfs_bucket_clear (&dest);
    return import_unless_missing (self, rc);
}

static int set_rules (const import_bucket_t *self, const dfs_bucket_t *rules,
                      dfs_error_t *err)
{
    return self->import->args->dry_run ? 0
                                       : dfs_bucket_set (self->import->dfs, self->path,
                                                         rules, DFS_BUCKET_RULES, err);
}

static int remove_imported (import_bucket_t *self, dfs_error_t *err)
{
    uint64_t dest = 0;

    if (self->record.of[FIELD_RULES] && read_dest (self, &dest, err) < 0)
        return err->code;
    if (dest == 0 || dest != self->record.of[FIELD_RULES])
        return 0;
    const int rc = import_record_pause (self, FIELD_RULES, err);
    self->rules_removed = rc == 0;
    return rc < 0 ? rc : set_rules (self, &(dfs_bucket_t){0}, err);
}

int import_rules_pause (import_bucket_t *self, dfs_error_t *err)
{
    pthread_mutex_lock (&self->lock);
    const int rc = self->rules_checked ? 0 : remove_imported (self, err);
    self->rules_checked = rc == 0;
    pthread_mutex_unlock (&self->lock);
    return rc;
}

/* Rules that the source has replaced end at once, even if dfs refuses the new ones. */
void import_rules_begin (import_bucket_t *self)
{
    import_record_t record = self->record;
    import_document_t doc;
    dfs_error_t err = {0};
    int rc = import_source_setting (self, NULL, NULL, "lifecycle", &doc, &err);

    if (!import_succeeded (self, rc, RULES, &err))
        return;
    if (doc.text && documents_read_lifecycle (doc.text, doc.len, &self->source, &err))
        rc = DFS_EINVAL;
    free (doc.text);
    self->rules_known = import_succeeded (self, rc, RULES, &err);
    const uint64_t source = self->rules_known ? fingerprint (&self->source) : 0;
    const uint64_t dest = fingerprint (&self->dest);
    const int verdict =
        import_record_judge (self->import, &record, FIELD_RULES, source, dest, NULL);

    if (dest == 0 || verdict < 0 || verdict == VERDICT_KEEP)
        return;
    record.of[FIELD_RULES] = dest; /* the rules now count as imported */
    if ((rc = import_record_save (self, record, &err)) == 0 &&
        verdict == VERDICT_REPLACE)
        rc = import_rules_pause (self, &err);
    import_succeeded (self, rc, RULES, &err);
}

static int copy_rules (import_bucket_t *self, dfs_error_t *err)
{
    const uint64_t source = fingerprint (&self->source);
    uint64_t dest;

    if (read_dest (self, &dest, err) < 0)
        return err->code;
    const int verdict = import_record_judge (self->import, &self->record, FIELD_RULES,
                                             source, dest, err);
    if (verdict == VERDICT_REPLACE && source != 0) {
        if (self->incomplete)
            return fail (err, DFS_EAGAIN,
                         "they could delete objects whose tags, locks or newer "
                         "versions are missing");
        if (self->has_others && source != self->record.of[FIELD_RULES] &&
            !self->import->args->adopt)
            return fail (err, DFS_EEXIST,
                         "they could delete objects that the source does not have; "
                         "move those away, or use --adopt");
    }
    if (verdict < 0 ||
        (verdict == VERDICT_REPLACE && set_rules (self, &self->source, err) < 0))
        return err->code;
    return import_record_settle (self, FIELD_RULES, verdict, source, err);
}

void import_rules_end (import_bucket_t *self)
{
    dfs_error_t err = {0};

    if (self->rules_known)
        import_succeeded (self, copy_rules (self, &err), RULES, &err);
}
