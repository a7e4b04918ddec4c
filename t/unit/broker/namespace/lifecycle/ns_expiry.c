/* SPDX-License-Identifier: MPL-2.0 */
/* Tests lifecycle rules in the bucket /b. Unless a case says otherwise, a day of the
 * rules lasts for an hour. */
#include <stdio.h>
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/expiry_table.h"
#include "msgs/lifecycle.h"
#include "msgs/path.h"
#include "msgs/transport/envelope.h"
#include "t/unit/broker/namespace/ns_buckets.h"

#define MINUTE (60 * SECOND)

static int setup (void **state)
{
    ns_setup (state);
    assert_ok (ns_mkdir (*state, "/b"));
    return 0;
}

static Dfs__LifecycleRule *rule_for (ns_fixture_t *fx, const char *prefix,
                                     uint32_t days)
{
    Dfs__LifecycleRule *rule = message_new (fx->arena, lifecycle_rule);

    rule->has_prefix = true;
    ns_text (&rule->prefix, prefix);
    message_tell (rule, days, days);
    return rule;
}

static void add_tag (ns_fixture_t *fx, Dfs__LifecycleRule *rule, const char *key,
                     const char *value)
{
    Dfs__LifecycleTag *tag = message_new (fx->arena, lifecycle_tag);

    ns_text (&tag->key, key);
    ns_text (&tag->value, value);
    message_add (fx->arena, rule, tags, tag);
}

/* Sets up to two rules, whose day lasts for DAY_NS. */
static void set_rules (ns_fixture_t *fx, uint64_t day_ns, Dfs__LifecycleRule *first,
                       Dfs__LifecycleRule *second)
{
    Dfs__OpBucket *request = bucket_request (fx, "/b");
    Dfs__LifecycleRule *rules[] = {first, second};

    request->lifecycle = message_new (fx->arena, lifecycle);
    request->lifecycle->rules = rules;
    request->lifecycle->n_rules = (first != NULL) + (second != NULL);
    message_set (request->lifecycle, day_ns, day_ns);
    assert_ok (submit_as (fx, 0, request));
}

static void set_rule (ns_fixture_t *fx, Dfs__LifecycleRule *rule)
{
    set_rules (fx, HOUR, rule, NULL);
}

static void put (ns_fixture_t *fx, const char *path, const char *content)
{
    assert_ok (ns_put (fx, "crp", path, content));
}

static void set_tags (ns_fixture_t *fx, const char *path, const char *tags)
{
    Dfs__OpSetattr request = DFS__OP_SETATTR__INIT;
    Dfs__Xattr *xattr = message_new (fx->arena, xattr);

    ns_text (&request.path, path);
    ns_text (&xattr->name, "user.s3.tags");
    xattr->has_value = true;
    ns_text (&xattr->value, tags);
    message_add (fx->arena, &request, xattrs, xattr);
    assert_ok (submit_as (fx, 0, &request));
}

static bool exists (ns_fixture_t *fx, const char *path)
{
    return ns_stat_code (fx, path) == 0;
}

static void files_expire_without_versioning (void **state)
{
    ns_fixture_t *fx = *state;

    put (fx, "/b/logs/old", "A");
    put (fx, "/b/logs/renewed", "A");
    put (fx, "/b/logs/moved", "A");
    put (fx, "/b/other", "A");
    set_rule (fx, rule_for (fx, "logs/", 3));
    assert_int_equal (stay_idle (fx, 2 * HOUR), 0);
    assert_ok (ns_put (fx, "a", "/b/logs/renewed", "B"));
    assert_ok (ns_mv (fx, "/b/logs/moved", "/b/moved"));
    assert_int_equal (stay_idle (fx, HOUR), 1);
    assert_false (exists (fx, "/b/logs/old"));
    assert_true (exists (fx, "/b/logs/renewed"));
    assert_int_equal (stay_idle (fx, 2 * HOUR + MINUTE), 1);
    assert_false (exists (fx, "/b/logs/renewed"));
    assert_int_equal (stay_idle (fx, 2 * DAY), 0);
    assert_true (exists (fx, "/b/moved") && exists (fx, "/b/other"));
}

static void filters_select_by_tags_and_size (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__LifecycleRule *tagged = rule_for (fx, "t", 1), *sized = rule_for (fx, "s", 1);

    add_tag (fx, tagged, "a b", "x&y");
    add_tag (fx, tagged, "empty", "");
    message_set (sized, size_above, 1000);
    message_set (sized, size_below, 3000);
    set_rules (fx, HOUR, tagged, sized);
    put (fx, "/b/s1", "A");
    put (fx, "/b/s2", "AB");
    put (fx, "/b/s3", "ABC");
    put (fx, "/b/t1", "A");
    put (fx, "/b/t2", "A");
    set_tags (fx, "/b/t1", "a%20b=x%26y");
    set_tags (fx, "/b/t2", "a%20b=x%26y&empty=");
    set_tags (fx, "/b/t2", "a%20b=x%26yz&empty=");
    stay_idle (fx, 2 * HOUR);
    assert_true (exists (fx, "/b/s1") && !exists (fx, "/b/s2") && exists (fx, "/b/s3"));
    assert_true (exists (fx, "/b/t1") && exists (fx, "/b/t2"));
    set_tags (fx, "/b/t1", "a%20b=x%26y&empty=&more=%");
    assert_int_equal (stay_idle (fx, 0), 1);
    assert_false (exists (fx, "/b/t1"));
}

static void real_days_end_at_midnight (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__LifecycleRule *dated = rule_for (fx, "d", 0), *aged = rule_for (fx, "", 2);

    dated->id = arena_dup (fx->arena, "dated", 5);
    message_set (dated, date_ns, DAY);
    set_rules (fx, DAY, aged, dated);
    put (fx, "/b/a", "A");
    put (fx, "/b/d", "A");
    assert_int_equal (ns_stat (fx, "/b/a")->expires_ns, 3 * DAY);
    assert_int_equal (ns_stat (fx, "/b/d")->expires_ns, DAY);
    assert_string_equal (ns_stat (fx, "/b/d")->expiry_rule, "dated");
    assert_int_equal (stay_idle (fx, 3 * DAY - MINUTE - fx->time), 1);
    assert_true (exists (fx, "/b/a") && !exists (fx, "/b/d"));
    assert_int_equal (stay_idle (fx, MINUTE), 1);
    assert_false (exists (fx, "/b/a"));
}

static void a_versioned_key_disappears_in_three_steps (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__LifecycleRule *current = rule_for (fx, "", 2), *rest = rule_for (fx, "", 0);

    message_set (rest, noncurrent_days, 1);
    message_set (rest, expired_markers, true);
    put (fx, "/b/d/k", "A");
    enable_versions (fx, "/b", false);
    set_rules (fx, HOUR, current, rest);
    stay_idle (fx, HOUR);
    put (fx, "/b/d/k", "B");
    stay_idle (fx, HOUR - MINUTE);
    assert_string_equal (versions_of (fx, "/b/d/k"), "B A");
    stay_idle (fx, 2 * MINUTE);
    assert_string_equal (versions_of (fx, "/b/d/k"), "B");
    stay_idle (fx, HOUR);
    assert_string_equal (versions_of (fx, "/b/d/k"), "- B");
    stay_idle (fx, HOUR + MINUTE);
    assert_string_equal (versions_of (fx, "/b/d/k"), "");
    assert_int_equal (table_size (&fx->ns->view, T_EXPIRY), 0);
}

static void a_marker_expires_when_it_remains_alone (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__LifecycleRule *rule = rule_for (fx, "", 0);

    message_set (rule, expired_markers, true);
    enable_versions (fx, "/b", false);
    set_rule (fx, rule);
    put (fx, "/b/k", "A");
    assert_ok (ns_rm (fx, "/b/k"));
    put (fx, "/b/k", "B");
    assert_ok (delete_version (fx, 0, "/b/k", 2, false));
    assert_int_equal (stay_idle (fx, HOUR), 0);
    assert_ok (delete_version (fx, 0, "/b/k", 0, false));
    assert_int_equal (stay_idle (fx, 0), 1);
    assert_string_equal (versions_of (fx, "/b/k"), "");
}

static void the_newest_noncurrent_versions_stay (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__LifecycleRule *rule = rule_for (fx, "", 0);

    message_set (rule, noncurrent_days, 1);
    message_set (rule, newer_noncurrent, 2);
    enable_versions (fx, "/b", false);
    for (const char *content = "ABCDE"; *content; content++)
        put (fx, "/b/k", (char[]){*content, 0});
    set_rule (fx, rule);
    stay_idle (fx, 2 * HOUR);
    assert_string_equal (versions_of (fx, "/b/k"), "E D C");
    assert_ok (ns_rm (fx, "/b/k"));
    stay_idle (fx, 0);
    assert_string_equal (versions_of (fx, "/b/k"), "- E D");
    put (fx, "/b/k", "F"); /* this queues D, and the next deletion saves it */
    assert_ok (delete_version (fx, 0, "/b/k", 1, false));
    stay_idle (fx, 2 * HOUR);
    assert_string_equal (versions_of (fx, "/b/k"), "F E D");
}

/* Together, the records exceed the arenas that hold a single page or content. */
static void many_versions_may_have_large_attributes (void **state)
{
    enum { TAGS_LEN = 60000 };
    ns_fixture_t *fx = *state;
    Dfs__LifecycleRule *rule = rule_for (fx, "", 0);

    message_set (rule, newer_noncurrent, LIFECYCLE_NEWER_MAX);
    enable_versions (fx, "/b", false);
    put (fx, "/b/k", "A");
    set_tags (fx, "/b/k", memset (arena_need (fx->arena, TAGS_LEN + 1), 'x', TAGS_LEN));
    for (int i = 0; i < LIFECYCLE_NEWER_MAX; i++)
        put (fx, "/b/k", "A");
    set_rule (fx, rule);
    assert_int_equal (stay_idle (fx, 0), 0);
    put (fx, "/b/k", "A");
    assert_int_equal (stay_idle (fx, 0), 1);
    assert_int_equal (ns_stat (fx, "/b")->below->versions, LIFECYCLE_NEWER_MAX);
}

static void locked_versions_are_queued_again (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__LifecycleRule *rule = rule_for (fx, "", 1);

    message_set (rule, noncurrent_days, 1);
    enable_versions (fx, "/b", true);
    set_rule (fx, rule);
    put (fx, "/b/k", "A");
    assert_ok (set_hold (fx, 0, "/b/k", 0, true));
    put (fx, "/b/k", "B");
    assert_ok (submit_as (fx, 0, retain_request (fx, "/b/k", 0, GOVERNANCE, 9 * HOUR)));
    assert_int_equal (stay_idle (fx, 4 * HOUR), 1);
    assert_string_equal (versions_of (fx, "/b/k"), "- B A");
    fx->time += 365 * DAY;
    assert_int_equal (stay_idle (fx, 2 * HOUR), 1);
    assert_string_equal (versions_of (fx, "/b/k"), "- B A");
    stay_idle (fx, 7 * HOUR);
    assert_string_equal (versions_of (fx, "/b/k"), "- A");
    assert_int_equal (stay_idle (fx, DAY), 0);
    assert_ok (set_hold (fx, 0, "/b/k", 1, false));
    stay_idle (fx, 0);
    assert_string_equal (versions_of (fx, "/b/k"), "");
}

static const char *numbered (ns_fixture_t *fx, int i)
{
    char *path = arena_need (fx->arena, 48);

    snprintf (path, 48, "/b/%c/%d/%d", 'x' + i % 2, i % 7, i);
    return path;
}

static void rules_change_during_the_scan (void **state)
{
    enum { FILES = 60 };
    ns_fixture_t *fx = *state;

    enable_versions (fx, "/b", false);
    for (int i = 0; i < FILES; i++)
        put (fx, numbered (fx, i), "A");
    fx->time += 2 * HOUR;
    set_rule (fx, rule_for (fx, "x", 1));
    const uint64_t job = namespace_next_job (fx->ns, fx->time);
    for (int i = 0; i < 4; i++)
        assert_int_equal (ns_step (fx, job, 16)->job, job);
    assert_true (namespace_expiry_due (fx->ns, fx->time));
    set_rule (fx, rule_for (fx, "y", 1));
    assert_ok (submit_as (fx, 0, &(Dfs__OpExpire)DFS__OP_EXPIRE__INIT));
    for (int i = 0; ns_step (fx, job, 16)->job; i++) {
        assert_true (i < 2 * FILES);
        ns_reopen (fx, false);
        if (i == 20) /* from the part that the scan has passed, into the new rule */
            assert_ok (ns_mv (fx, numbered (fx, 0), "/b/y/0/0"));
    }
    assert_int_equal (namespace_next_job (fx->ns, fx->time), 0);
    stay_idle (fx, 2 * HOUR);
    for (int i = 1; i < FILES; i++)
        assert_int_equal (exists (fx, numbered (fx, i)), i % 2 == 0);
    assert_false (exists (fx, "/b/y/0/0"));
}

static void removed_and_disabled_rules_delete_nothing (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__LifecycleRule *rule = rule_for (fx, "", 1);

    put (fx, "/b/k", "A");
    set_rule (fx, rule);
    finish_jobs (fx);
    set_rule (fx, NULL);
    stay_idle (fx, 2 * HOUR);
    assert_int_equal (table_size (&fx->ns->view, T_EXPIRY), 0);
    set_rule (fx, rule); /* its scan outlives the tracking */
    set_rule (fx, NULL);
    message_set (rule, disabled, true);
    set_rule (fx, rule);
    assert_int_equal (stay_idle (fx, 2 * HOUR), 0);
    assert_true (exists (fx, "/b/k"));
}

static void a_mirror_waits_for_its_takeover (void **state)
{
    ns_fixture_t *fx = *state;

    put (fx, "/b/early", "A");
    set_rule (fx, rule_for (fx, "", 1));
    finish_jobs (fx);
    set_mirror (fx, "/", "primary:/");
    put (fx, "/b/late", "A");
    assert_int_equal (stay_idle (fx, DAY), 1);
    assert_true (exists (fx, "/b/early") && exists (fx, "/b/late"));
    set_mirror (fx, "/", "");
    stay_idle (fx, 0);
    assert_false (exists (fx, "/b/early") || exists (fx, "/b/late"));
}

static void rules_cannot_reach_another_users_directory (void **state)
{
    ns_fixture_t *fx = *state;
    const uint32_t manager = add_user (fx, "manager");
    Dfs__OpBucket *request = bucket_request (fx, "/b");

    request->lifecycle = message_new (fx->arena, lifecycle);
    message_add (fx->arena, request->lifecycle, rules, rule_for (fx, "", 1));
    put (fx, "/b/private/k", "A");
    assert_ok (share (fx, 0, "/b", "manager", MANAGE));
    assert_ok (make_private (fx, "/b/private", true));
    assert_code (submit_as (fx, manager, request), DFS_EPERM);
    assert_ok (share (fx, 0, "/b/private", "manager", WRITE));
    assert_ok (submit_as (fx, manager, request));
}

static void start_upload (ns_fixture_t *fx, const char *id, const char *text)
{
    char path[64];

    snprintf (path, sizeof path, PATH_PARTS "/%s/00001", id);
    put (fx, path, "A");
    snprintf (path, sizeof path, PATH_PARTS "/%s/to", id);
    assert_ok (ns_symlink (fx, text, path));
}

static void old_uploads_are_aborted (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__LifecycleRule *rule = rule_for (fx, "a/", 0);

    message_set (rule, abort_days, 1);
    start_upload (fx, "early", "bucket=b&key=a%2Fk&dir=%2Fb&id=early");
    set_rule (fx, rule);
    finish_jobs (fx);
    start_upload (fx, "late", "bucket=b&key=a%2Fk&dir=%2Fb&id=late");
    start_upload (fx, "other", "bucket=b&key=k&dir=%2Fb&id=other");
    start_upload (fx, "false", "bucket=b&key=a%2Fk&dir=%2Fb&id=other");
    assert_int_equal (stay_idle (fx, HOUR - MINUTE), 0);
    stay_idle (fx, 2 * MINUTE);
    assert_false (exists (fx, PATH_PARTS "/early") || exists (fx, PATH_PARTS "/late"));
    assert_true (exists (fx, PATH_PARTS "/other") && exists (fx, PATH_PARTS "/false"));
}

static void fsck_finds_a_missing_row (void **state)
{
    ns_fixture_t *fx = *state;
    op_t op = {.ns = fx->ns, .view = &fx->ns->view};

    set_rule (fx, rule_for (fx, "", 1));
    finish_jobs (fx);
    put (fx, "/b/k", "A");
    assert_ok (expiry_set (&op, ns_stat (fx, "/b/k")->inode, EXPIRY_NEVER, NULL));
    assert_int_equal (ns_faults (fx), 1);
    put (fx, "/b/k", "B");
}

static void assert_refused (Dfs__LifecycleRule *rule, size_t copies,
                            const char *element)
{
    Dfs__LifecycleRule *rules[LIFECYCLE_RULES_MAX + 1];
    Dfs__Lifecycle lifecycle = DFS__LIFECYCLE__INIT;
    dfs_error_t err;

    for (lifecycle.rules = rules; lifecycle.n_rules < copies;)
        rules[lifecycle.n_rules++] = rule;
    assert_code (lifecycle_check (&lifecycle, &err), DFS_EINVAL);
    assert_non_null (strstr (err.text, element));
}

static void a_refusal_names_the_element (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__LifecycleRule *rule = rule_for (fx, "", 0);

    assert_refused (rule, 1, "rule 1: it needs Expiration");
    message_set (rule, days, 0);
    assert_refused (rule, 1, "Days must be positive");
    rule->days = 1;
    assert_refused (rule, 101, "at most 100");
    rule->id = arena_dup (fx->arena, "id", 2);
    assert_refused (rule, 2, "rule 2: an earlier rule has the same ID");
    message_set (rule, date_ns, HOUR);
    assert_refused (rule, 1, "only one of Days, Date");
    rule->has_days = false;
    assert_refused (rule, 1, "midnight");
    message_set (rule, abort_days, 1);
    add_tag (fx, rule, "a", "1");
    assert_refused (rule, 1, "AbortIncompleteMultipartUpload");
    message_set (rule, newer_noncurrent, 101);
    assert_refused (rule, 1, "NewerNoncurrentVersions");
    add_tag (fx, rule, "a", "2");
    assert_refused (rule, 1, "the same Key");
    message_set (rule, size_below, 0);
    assert_refused (rule, 1, "ObjectSizeLessThan");
}

#define CASE(name) cmocka_unit_test_setup_teardown (name, setup, ns_teardown)

int main (void)
{
    const struct CMUnitTest tests[] = {
        CASE (files_expire_without_versioning),
        CASE (filters_select_by_tags_and_size),
        CASE (real_days_end_at_midnight),
        CASE (a_versioned_key_disappears_in_three_steps),
        CASE (a_marker_expires_when_it_remains_alone),
        CASE (the_newest_noncurrent_versions_stay),
        CASE (many_versions_may_have_large_attributes),
        CASE (locked_versions_are_queued_again),
        CASE (rules_change_during_the_scan),
        CASE (removed_and_disabled_rules_delete_nothing),
        CASE (a_mirror_waits_for_its_takeover),
        CASE (rules_cannot_reach_another_users_directory),
        CASE (old_uploads_are_aborted),
        CASE (fsck_finds_a_missing_row),
        CASE (a_refusal_names_the_element),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("ns_expiry", tests, NULL, NULL);
}
