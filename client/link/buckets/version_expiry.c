/* SPDX-License-Identifier: MPL-2.0 */
/* The primary keeps no record of an expiry, so the rules are evaluated again, on the
 * versions that either side has. */
#include "client/link/buckets/version_expiry.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "msgs/lifecycle.h"
#include "msgs/version_id.h"

typedef struct census {
    const version_sync_t *sync;
    Dfs__Lifecycle rules;
    Dfs__Versioning versioning;
    uint64_t now_ns;
    unexpired_t *counts;
    char *key;             /* of the previous version; owned */
    uint32_t newer;        /* the versions of that key so far */
    uint64_t successor_ns; /* the write time of the last of them */
} census_t;

/* Returns the time at which the rules delete VERSION permanently. */
static uint64_t deletion_time (const census_t *self, const remote_object_t *version)
{
    rule_subject_t subject = {
        .target = version->marker ? TARGET_EXPIRED_MARKER : TARGET_CURRENT,
        .key = version->key,
        .marker = version->marker,
        .size = version->size,
        .tags = {version->tags ? strlen (version->tags) : 0, (uint8_t *)version->tags},
        .since = version->written_ns};
    const uint64_t as_newest = rules_due (&self->rules, &subject, NULL);
    const bool is_final =
        version->marker || (self->versioning != DFS__VERSIONING__VERSIONING_ENABLED &&
                            strcmp (version->alias, VERSION_NULL) == 0);

    /* The marker of an expiry may have come and gone since the last round. */
    subject.target = TARGET_NONCURRENT;
    subject.since =
        self->newer && self->successor_ns < as_newest ? self->successor_ns : as_newest;
    subject.newer = self->newer ? self->newer - 1 : 0;
    const uint64_t as_older = rules_due (&self->rules, &subject, NULL);
    return is_final && as_newest < as_older ? as_newest : as_older;
}

static bool has_expired (const census_t *self, const remote_object_t *version)
{
    return !version->lock.legal_hold && version->lock.until_ns <= self->now_ns &&
           deletion_time (self, version) <= self->now_ns;
}

static int count_version (const version_pair_t *pair, void *arg, dfs_error_t *err)
{
    census_t *self = arg;
    const remote_object_t *version = pair->dest ? pair->dest : pair->source;
    const int rc = version_sync_selects (self->sync, pair, err);

    if (rc <= 0)
        return rc;
    if (!self->key || strcmp (self->key, version->key) != 0) {
        free (self->key);
        self->key = memory_strdup (version->key);
        self->newer = 0;
    }
    if (pair->dest && (pair->source || !has_expired (self, version))) {
        self->counts->versions++;
        self->counts->deleted += !pair->source;
    }
    self->newer++;
    self->successor_ns = version->written_ns;
    return 0;
}

int version_count_unexpired (const version_sync_t *sync, const remote_bucket_t *source,
                             uint64_t now_ns, unexpired_t *counts, dfs_error_t *err)
{
    census_t self = {.sync = sync,
                     .rules = *source->settings->lifecycle,
                     .versioning = source->settings->versioning,
                     .now_ns = now_ns,
                     .counts = counts};
    bucket_pair_t buckets = sync->buckets;

    *counts = (unexpired_t){0};
    self.rules.day_ns = source->day_ns;
    buckets.dest_tags = true;
    const int rc = version_diff_prefix (&buckets, "", false, count_version, &self, err);
    free (self.key);
    return rc;
}
