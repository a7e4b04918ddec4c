/* SPDX-License-Identifier: MPL-2.0 */
/* Copies the public grants of a bucket, on the main thread. Grants are withdrawn before
 * the objects are copied, and are added after them. A policy that the source blocks, or
 * that dfs cannot express, grants nothing. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/import/import.h"
#include "client/gateway/s3/protocol/bucket_policy.h"
#include "client/gateway/s3/protocol/xml.h"

#define POLICY "the policy"

/* The order does not count, because MinIO reorders a policy's lists in each reply. */
static uint64_t fingerprint (const dfs_public_t *policy)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < policy->n_grants; i++) {
        const dfs_public_grant_t *grant = &policy->grants[i];

        sum += grant->actions * import_fingerprint ("%d %s", grant->prefix, grant->key);
    }
    return sum;
}

static bool has_grant (const dfs_public_t *policy, const dfs_public_grant_t *grant)
{
    uint32_t actions = 0;

    for (size_t i = 0; i < policy->n_grants; i++) {
        const dfs_public_grant_t *own = &policy->grants[i];

        if (own->prefix ? strncmp (own->key, grant->key, strlen (own->key)) == 0
                        : !grant->prefix && strcmp (own->key, grant->key) == 0)
            actions |= own->actions;
    }
    return (actions & grant->actions) == grant->actions;
}

/* Returns true if A allows everything that B allows. */
static bool covers (const dfs_public_t *a, const dfs_public_t *b)
{
    for (size_t i = 0; i < b->n_grants; i++)
        if (!has_grant (a, &b->grants[i]))
            return false;
    return true;
}

static int find_restriction (const char *path, const char *text, void *arg)
{
    if (strcmp (path, "PublicAccessBlockConfiguration/RestrictPublicBuckets") == 0)
        *(bool *)arg = !text || strcasecmp (text, "false") != 0;
    return 0;
}

/* Reads the grants that are in force at the source. DEST has those of the cluster. */
static int read_source (import_bucket_t *self, const dfs_public_t *dest,
                        dfs_error_t *err)
{
    import_document_t doc;
    bool blocked = false;
    int rc = import_source_setting (self, NULL, NULL, "policy", &doc, err);

    if (doc.text &&
        bucket_policy_compile (doc.text, doc.len, self->name, &self->policy, err) < 0) {
        import_report_failure (self, NULL, NULL, POLICY, err);
        dfs_public_clear (&self->policy);
    }
    free (doc.text);
    if (self->policy.n_grants == 0)
        return rc;
    if (import_source_setting (self, NULL, NULL, "publicAccessBlock", &doc, err) < 0)
        return wrap (err, "cannot read the public access block");
    if (doc.text)
        xml_read (doc.text, doc.len, find_restriction, &blocked);
    free (doc.text);
    if (!blocked)
        return 0;
    import_report_note (
        self->import, self->name,
        "the policy is not copied, because the source blocks public access");
    /* Release 0.4.0 copied such policies. */
    if (self->record.of[FIELD_POLICY] == IMPORT_UNKNOWN &&
        fingerprint (dest) == fingerprint (&self->policy))
        self->record.of[FIELD_POLICY] = fingerprint (dest);
    dfs_public_clear (&self->policy);
    return 0;
}

static int read_dest (const import_bucket_t *self, dfs_public_t *dest, dfs_error_t *err)
{
    return import_unless_missing (
        self, dfs_public_get (self->import->dfs, self->path, dest, err));
}

static int set_grants (const import_bucket_t *self, const dfs_public_t *policy,
                       dfs_error_t *err)
{
    return self->import->args->dry_run
               ? 0
               : dfs_public_set (self->import->dfs, self->path,
                                 policy->n_grants > 0 ? policy : NULL, err);
}

static int judge (const import_bucket_t *self, const dfs_public_t *dest,
                  dfs_error_t *err)
{
    return import_record_judge (self->import, &self->record, FIELD_POLICY,
                                fingerprint (&self->policy), fingerprint (dest), err);
}

/* Carries out VERDICT, and names a bucket whose access differs from before or from the
 * source. A block for the whole account does not show on the source's bucket. */
static int apply (import_bucket_t *self, int verdict, const dfs_public_t *dest,
                  dfs_error_t *err)
{
    const dfs_public_t *source = &self->policy;

    if (verdict == VERDICT_REPLACE && !covers (dest, source))
        import_report_note (self->import, self->name,
                            "the imported policy makes the bucket public");
    if (verdict == VERDICT_KEEP && !covers (source, dest))
        import_report_note (
            self->import, self->name,
            "the bucket stays public by a policy that was set in the cluster");
    if (verdict < 0 ||
        (verdict == VERDICT_REPLACE && set_grants (self, source, err) < 0))
        return err->code;
    return import_record_settle (self, FIELD_POLICY, verdict, fingerprint (source),
                                 err);
}

static int narrow (import_bucket_t *self, const dfs_public_t *dest, dfs_error_t *err)
{
    const int verdict = judge (self, dest, err);

    if (verdict != VERDICT_REPLACE || covers (dest, &self->policy))
        return apply (self, verdict, dest, err);
    self->policy_pending = true;
    if (covers (&self->policy, dest))
        return 0;
    const int rc = import_record_pause (self, FIELD_POLICY, err);
    return rc < 0 ? rc : set_grants (self, &(dfs_public_t){0}, err);
}

bool import_policy_begin (import_bucket_t *self)
{
    dfs_public_t dest = {0};
    dfs_error_t err = {0};
    bool safe = false;
    int rc = read_dest (self, &dest, &err);

    if (rc == 0 && (rc = read_source (self, &dest, &err)) < 0)
        safe = dest.n_grants == 0 || self->record.of[FIELD_POLICY] == 0;
    else if (rc == 0)
        safe = (rc = narrow (self, &dest, &err)) == 0 || covers (&self->policy, &dest);
    import_succeeded (
        self, rc,
        safe ? POLICY
             : "the policy, so the bucket may still be public, and gets no objects",
        &err);
    dfs_public_clear (&dest);
    return safe;
}

void import_policy_end (import_bucket_t *self)
{
    dfs_public_t dest = {0};
    dfs_error_t err = {0};
    int rc;

    if (!self->policy_pending)
        return;
    /* A missing version or delete marker leaves an older version current. */
    if ((self->incomplete || self->has_others) && !self->import->args->adopt)
        rc = fail (&err, DFS_EEXIST,
                   "it could publish objects that the source has replaced or does not "
                   "have; use --adopt to set it anyway");
    else if ((rc = read_dest (self, &dest, &err)) == 0)
        rc = apply (self, judge (self, &dest, &err), &dest, &err);
    import_succeeded (self, rc, POLICY, &err);
    dfs_public_clear (&dest);
}
