/* SPDX-License-Identifier: MPL-2.0 */
/* Searches two promises about the loss of versions: the preview of lifecycle rules
 * names the versions that the expiry deletes, and a default retention keeps all
 * committed data of a draft. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/records/inode.h"
#include "common/rng.h"
#include "msgs/lifecycle.h"
#include "msgs/transport/envelope.h"
#include "t/lib/seeds.h"
#include "t/unit/broker/namespace/ns_versioning.h"

#define DAY LIFECYCLE_DAY_NS

static const char *const paths[] = {"/b//a", "/b//a/b", "/b//c", "/b//d/e"};
static unsigned fates[FATE_DELETED + 1], lone_markers;
static rng_t rng;

static uint32_t pick (size_t n)
{
    return (uint32_t)rng_below (&rng, n);
}

static Dfs__OpBucket *bucket_request (ns_fixture_t *fx)
{
    Dfs__OpBucket *request = message_new (fx->arena, op_bucket);

    ns_text (&request->path, "/b");
    return request;
}

/* --- the preview --- */

static void change_key (ns_fixture_t *fx, const char *path, bool versioned)
{
    version_t found[KEY_VERSIONS_MAX];
    const size_t n = versioned ? read_versions (fx, path, found) : 0;
    const uint32_t kind = pick (versioned ? 10 : 4);
    Dfs__OpObjectLock hold = DFS__OP_OBJECT_LOCK__INIT;
    char id[VERSION_ID_MAX + 1] = "null";

    if (n > 0)
        version_id_format (version_describe (fx->arena, found[pick (n)].rec), id);
    ns_text (&hold.path, path);
    message_set (&hold, hold, true);
    if (kind < 4)
        put_object (fx, path, pick (2) ? "A" : "AB");
    else if (kind < 6)
        delete_object (fx, path);
    else if (kind < 8)
        delete_version (fx, path, id);
    else if (kind < 9)
        import_version (fx, path, "I", NULL, fx->time - pick (5) * DAY,
                        fx->time - pick (5) * DAY);
    else
        APPLY (fx, OBJECT_LOCK, object_lock, &hold);
}

static Dfs__LifecycleRule *draw_rule (ns_fixture_t *fx)
{
    Dfs__LifecycleRule *rule = message_new (fx->arena, lifecycle_rule);

    rule->has_prefix = true;
    ns_text (&rule->prefix, pick (4) ? "" : "a");
    rule->has_days = (rule->days = pick (4)) > 0;
    rule->has_expired_markers = rule->expired_markers = !rule->days;
    rule->has_noncurrent_days = (rule->noncurrent_days = pick (6)) > 0;
    rule->has_newer_noncurrent = (rule->newer_noncurrent = pick (2) * pick (3)) > 0;
    rule->has_size_above = (rule->size_above = rule->days && !pick (4) ? 1000 : 0) > 0;
    return rule;
}

static const Dfs__Listing *list_versions (ns_fixture_t *fx, uint64_t at)
{
    Dfs__ObjectQuery query = {.versions = true};
    const Dfs__List request = {.path = bucket_request (fx)->path,
                               .recursive = true,
                               .objects = &query,
                               .at = at};
    Dfs__Listing *page;

    assert_ok (namespace_commit (fx->ns, NULL));
    namespace_reader_t *reader = namespace_reader_new (fx->ns, NULL);
    assert_ok (namespace_list (reader, &request, fx->arena, &page, NULL));
    assert_false (page->has_cursor);
    namespace_reader_destroy (&reader);
    return page;
}

static enum rules_fate real_fate (const Dfs__ListEntry *old, const Dfs__Listing *after)
{
    const Dfs__ObjectVersion *version = old->attr->object;

    for (size_t i = 0; i < after->n_entries; i++) {
        const Dfs__ListEntry *entry = after->entries[i];
        if (entry->path.len == old->path.len &&
            memcmp (entry->path.data, old->path.data, old->path.len) == 0 &&
            (!version || entry->attr->object->number == version->number))
            return version && version->latest != entry->attr->object->latest
                       ? FATE_HIDDEN
                       : FATE_STAYS;
    }
    return FATE_DELETED;
}

/* Unless it is EXACT, a forecast may name further versions. */
static void compare (ns_fixture_t *fx, rules_forecast_t *forecast,
                     const Dfs__Listing *before, bool exact)
{
    const Dfs__Listing *after = list_versions (fx, 0),
                       *old = list_versions (fx, before->index);
    enum rules_fate expected[KEY_VERSIONS_MAX];

    for (size_t i = 0, newest = 0; i < before->n_entries; i++) {
        const Dfs__ListEntry *entry = before->entries[i];
        const Dfs__ObjectVersion *version = entry->attr->object;
        expected[i] = rules_forecast (
            forecast, arena_dup (fx->arena, entry->path.data, entry->path.len),
            entry->attr);
        newest = !version || version->latest ? i : newest;
        if (version && before->entries[newest]->attr->object->marker)
            expected[newest] = forecast->marker_due ? FATE_DELETED : FATE_STAYS;
        lone_markers += forecast->marker_due && i > newest;
    }
    assert_int_equal (old->n_entries, before->n_entries);
    for (size_t i = 0; i < before->n_entries; i++) {
        const enum rules_fate fate = real_fate (before->entries[i], after);
        if (exact || fate != FATE_STAYS)
            assert_int_equal (fate, expected[i]);
        assert_int_equal (real_fate (before->entries[i], old), FATE_STAYS);
        fates[fate]++;
    }
}

static void expire_versions (ns_fixture_t *fx)
{
    Dfs__OpBucket *settings = bucket_request (fx), *rules = bucket_request (fx);
    Dfs__OpExpire expire = DFS__OP_EXPIRE__INIT;

    fx->time = (fx->time / DAY + 10) * DAY + DAY / 2; /* no run crosses midnight */
    for (int i = 0; i < 30; i++) {
        fx->time += pick (4) ? 0 : DAY;
        if (!settings->object_lock && pick (8) == 0) {
            message_set (settings, versioning,
                         pick (3) ? DFS__VERSIONING__VERSIONING_ENABLED
                                  : DFS__VERSIONING__VERSIONING_SUSPENDED);
            settings->has_object_lock = settings->object_lock =
                (int)settings->versioning == ENABLED && !pick (4);
            assert_ok (ns_code (APPLY (fx, BUCKET, bucket, settings)));
            run_jobs (fx);
        }
        change_key (fx, paths[pick (4)], settings->has_versioning);
    }
    rules->lifecycle = message_new (fx->arena, lifecycle);
    do
        message_add (fx->arena, rules->lifecycle, rules, draw_rule (fx));
    while (pick (4) == 0);
    const Dfs__Listing *before = list_versions (fx, 0);
    assert_ok (ns_code (APPLY (fx, BUCKET, bucket, rules)));
    expire.max_records = 4096;
    for (run_jobs (fx); namespace_expiry_due (fx->ns, fx->time);)
        assert_ok (ns_code (APPLY (fx, EXPIRE, expire, &expire)));
    compare (
        fx,
        &(rules_forecast_t){rules->lifecycle, settings->versioning, .now = fx->time},
        before,
        !rules_newer_max (rules->lifecycle) ||
            (rules->lifecycle->n_rules == 1 && (int)settings->versioning != SUSPENDED));
}

/* --- drafts --- */

/* Truncates the file, punches a hole, or writes a block of TAG. Returns true for the
 * latter. */
static bool edit_draft (ns_fixture_t *fx, const char *tag)
{
    Dfs__WriteRange range = DFS__WRITE_RANGE__INIT, *ranges = &range;
    Dfs__OpWrite body = DFS__OP_WRITE__INIT;
    const uint32_t kind = pick (4);
    uint64_t size = 0;

    ns_text (&body.path, "/b/f");
    message_set (&body, draft, true);
    body.has_size = kind == 0;
    body.size = range.offset = pick (6) * 1000;
    range.length = 1000;
    body.n_ranges = kind > 0;
    body.ranges = &ranges;
    if (kind > 1) {
        range.n_extents = ns_extents (fx, tag, range.offset, &range.extents, &size);
        body.n_inline_ = ns_inlines (fx, tag, &body.inline_);
    }
    assert_ok (ns_code (APPLY (fx, WRITE, write, &body)));
    return kind > 1;
}

static void write_drafts (ns_fixture_t *fx)
{
    Dfs__OpBucket *settings = bucket_request (fx);
    uint32_t written = 0; /* one bit for each tag */

    message_set (settings, versioning, DFS__VERSIONING__VERSIONING_ENABLED);
    message_set (settings, object_lock, true);
    settings->retention = message_new (fx->arena, default_retention);
    settings->retention->mode = DFS__RETENTION_MODE__RETENTION_COMPLIANCE;
    message_set (settings->retention, days, 1);
    assert_ok (ns_code (APPLY (fx, BUCKET, bucket, settings)));
    assert_ok (ns_code (put_object (fx, "/b//f", "")));
    for (char tag[] = "A"; *tag <= 'Z'; ++*tag) {
        version_t found[KEY_VERSIONS_MAX];
        char id[VERSION_ID_MAX + 1];
        uint32_t kept = 0;

        fx->session = 1 + (pick (8) == 0);
        written |= (uint32_t)edit_draft (fx, tag) << (*tag - 'A');
        const size_t n = read_versions (fx, "/b//f", found);
        for (size_t i = 0; i < n; i++)
            for (const char *p =
                     ns_content_of (fx, found[i].inode, inode_layout (found[i].rec));
                 *p; p++)
                kept |= *p == '.' ? 0 : 1U << (*p - 'A');
        assert_int_equal (kept, written);
        version_id_format (version_describe (fx->arena, found[pick (n)].rec), id);
        assert_code (ns_code (delete_version (fx, "/b//f", id)), DFS_EPERM);
    }
}

/* --- the runs --- */

static void search (void (*run) (ns_fixture_t *fx), uint64_t seeds)
{
    FOR_SEEDS_LONG (seeds, 30 * seeds)
    {
        ns_fixture_t fx = {0};

        rng_seed (&rng, seed);
        ns_make (&fx);
        ns_seed (&fx);
        assert_ok (ns_mkdir (&fx, "/b"));
        run (&fx);
        ns_unmake (&fx);
    }
}

static void the_preview_equals_the_expiry (void **state)
{
    (void)state;
    search (expire_versions, 100);
    if (seeds_are_default ())
        assert_true (fates[FATE_STAYS] && fates[FATE_HIDDEN] && fates[FATE_DELETED] &&
                     lone_markers);
}

static void drafts_lose_no_data (void **state)
{
    (void)state;
    search (write_drafts, 20);
}

int main (void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test (the_preview_equals_the_expiry),
                                       cmocka_unit_test (drafts_lose_no_data)};

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("expiry_sim", tests, NULL, NULL);
}
