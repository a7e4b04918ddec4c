/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the locks of object versions. /top/b is a bucket with object lock, in which one
 * user may write and another may manage. */
#include <string.h>

#include "msgs/crypto/keywrap.h"
#include "msgs/transport/envelope.h"
#include "t/unit/broker/namespace/ns_buckets.h"

#define BUCKET "/top/b"
#define KEY    BUCKET "/dir/key"

static uint32_t writer, manager, admin;

static int setup (void **state)
{
    ns_setup (state);
    ns_fixture_t *fx = *state;

    writer = add_user (fx, "writer");
    manager = add_user (fx, "manager");
    admin = add_somebody (fx, "root", true);
    assert_ok (ns_mkdir (fx, "/top"));
    assert_ok (ns_mkdir (fx, BUCKET));
    assert_ok (share (fx, 0, BUCKET, "writer", WRITE));
    assert_ok (share (fx, 0, BUCKET, "manager", MANAGE));
    enable_versions (fx, BUCKET, true);
    assert_ok (ns_put (fx, "cp", KEY, "A"));
    return 0;
}

static int retain (ns_fixture_t *fx, uint32_t user, Dfs__RetentionMode mode,
                   uint64_t period, bool bypass)
{
    Dfs__OpObjectLock *request = retain_request (fx, KEY, 0, mode, period);

    message_tell (request, bypass, bypass);
    return submit_as (fx, user, request);
}

static int set_default (ns_fixture_t *fx, uint32_t user, uint32_t days, uint32_t years)
{
    Dfs__OpBucket *request = bucket_request (fx, BUCKET);

    message_set (request, object_lock, true);
    request->retention = message_new (fx->arena, default_retention);
    request->retention->mode = COMPLIANCE;
    message_tell (request->retention, days, days);
    message_tell (request->retention, years, years);
    return submit_as (fx, user, request);
}

/* Returns the audit record of the last entry, or an empty text. */
static const char *audited (ns_fixture_t *fx)
{
    Dfs__Audit request = DFS__AUDIT__INIT;
    Dfs__AuditReply reply = DFS__AUDIT_REPLY__INIT;

    assert_ok (namespace_audit (fx->ns, &request, 0, fx->arena, &reply, NULL));
    const Dfs__AuditRow *last = reply.rows[reply.n_rows - 1];
    return last->index == namespace_applied (fx->ns) ? last->what : "";
}

static bool needs_entry (ns_fixture_t *fx)
{
    return namespace_prune_due (fx->ns, fx->time + HOUR, UINT64_MAX,
                                &(namespace_place_t){.len = 0});
}

static void nobody_weakens_compliance_mode (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (retain (fx, writer, COMPLIANCE, 5 * HOUR, false));
    assert_code (retain (fx, admin, COMPLIANCE, HOUR, true), DFS_EPERM);
    assert_code (retain (fx, admin, GOVERNANCE, DAY, true), DFS_EPERM);
    assert_code (delete_version (fx, admin, KEY, 0, true), DFS_EPERM);
    assert_ok (retain (fx, writer, COMPLIANCE, 8 * HOUR, false));
    assert_ok (ns_put (fx, "r", KEY, "B"));
    assert_ok (ns_rm (fx, KEY));
    assert_string_equal (versions_of (fx, KEY), "- B A");
    assert_ok (delete_version (fx, writer, KEY, 1, false));
    assert_ok (delete_version (fx, writer, KEY, 0, false));
    stay_idle (fx, 7 * HOUR);
    assert_code (delete_version (fx, 0, KEY, 0, true), DFS_EPERM);
    stay_idle (fx, 2 * HOUR);
    assert_ok (delete_version (fx, writer, KEY, 0, false));
}

static void a_bypass_needs_a_manager_and_is_audited (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (retain (fx, writer, GOVERNANCE, DAY, true));
    assert_string_equal (audited (fx), "");
    assert_code (retain (fx, writer, GOVERNANCE, HOUR, true), DFS_EPERM);
    assert_code (retain (fx, admin, GOVERNANCE, HOUR, false), DFS_EPERM);
    assert_code (retain (fx, manager, COMPLIANCE, 2 * DAY, false), DFS_EPERM);
    assert_ok (retain (fx, manager, GOVERNANCE, HOUR, true));
    assert_non_null (strstr (audited (fx), "of " KEY ", lock bypassed"));
    assert_code (delete_version (fx, writer, KEY, 0, true), DFS_EPERM);
    assert_code (delete_version (fx, admin, KEY, 0, false), DFS_EPERM);
    assert_ok (delete_version (fx, manager, KEY, 0, true));
    assert_non_null (strstr (audited (fx), "deleted, bypassing its lock"));

    assert_ok (ns_put (fx, "cp", KEY, "B"));
    assert_ok (delete_version (fx, writer, KEY, 0, true));
    assert_string_equal (audited (fx), "");
}

static void only_a_manager_releases_a_hold (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (set_hold (fx, writer, KEY, 0, true));
    assert_ok (ns_rm (fx, KEY));
    assert_code (set_hold (fx, writer, KEY, 0, true), DFS_EINVAL);
    assert_code (delete_version (fx, admin, KEY, 1, true), DFS_EPERM);
    assert_code (set_hold (fx, writer, KEY, 1, false), DFS_EPERM);
    assert_ok (set_hold (fx, manager, KEY, 1, false));
    assert_non_null (strstr (audited (fx), "legal hold released"));
    assert_ok (delete_version (fx, writer, KEY, 1, false));
}

static void a_file_without_a_key_cannot_be_locked (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (ns_put (fx, "cp", "/old/%=x", "A"));
    assert_ok (ns_put (fx, "cp", "/old/x", "B"));
    enable_versions (fx, "/old", true);
    assert_ok (set_hold (fx, admin, "/old/x", 0, true));
    assert_code (set_hold (fx, admin, "/old/%=x", 0, true), DFS_EINVAL);
}

static void a_clock_jump_ends_no_lock (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (retain (fx, writer, COMPLIANCE, 3 * DAY, false));
    fx->time += 365 * DAY;
    assert_code (delete_version (fx, admin, KEY, 0, true), DFS_EPERM);
    /* This date is later than the old one, but nearer than the deadline. */
    assert_ok (retain (fx, writer, COMPLIANCE, HOUR, false));
    stay_idle (fx, 2 * DAY);
    assert_code (delete_version (fx, admin, KEY, 0, true), DFS_EPERM);
    assert_true (needs_entry (fx));
    stay_idle (fx, DAY + HOUR);
    assert_false (needs_entry (fx));
    assert_ok (delete_version (fx, writer, KEY, 0, false));
}

static void the_default_retention_starts_with_the_final_version (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpRelease release = DFS__OP_RELEASE__INIT;
    Dfs__Op op = {.base = {&dfs__op__descriptor, 0, NULL},
                  .op_case = DFS__OP__OP_RELEASE,
                  .release = &release};
    Dfs__OpCommit *draft = ns_commit_op (fx, "r", KEY, "B");

    assert_code (set_default (fx, writer, 1, 0), DFS_EPERM);
    assert_code (set_default (fx, manager, 1, 1), DFS_EINVAL);
    assert_code (set_default (fx, manager, 0, 101), DFS_EINVAL);
    assert_ok (set_default (fx, manager, 1, 0));
    fx->session = 5;
    message_set (draft, draft, true);
    uint64_t inode = ns_commit (fx, draft)->inode;
    stay_idle (fx, 5 * HOUR);
    release.n_inodes = 1;
    release.inodes = &inode;
    assert_ok (ns_code (ns_apply (fx, &op)));
    assert_ok (delete_version (fx, writer, KEY, 1, false));
    stay_idle (fx, DAY - HOUR);
    assert_code (delete_version (fx, admin, KEY, 0, true), DFS_EPERM);
    stay_idle (fx, 2 * HOUR);
    assert_ok (delete_version (fx, writer, KEY, 0, false));
}

static void invalid_locks_and_settings_are_refused (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpCommit *commit = ns_commit_op (fx, "cp", "/plain/key", "B");
    Dfs__OpBucket *request = bucket_request (fx, BUCKET);

    assert_code (retain (fx, writer, GOVERNANCE, 0, false), DFS_EINVAL);
    assert_code (retain (fx, writer, (Dfs__RetentionMode)3, DAY, false), DFS_EINVAL);
    message_set (request, versioning, DFS__VERSIONING__VERSIONING_SUSPENDED);
    assert_code (submit_as (fx, admin, request), DFS_ECONFLICT);
    request = bucket_request (fx, BUCKET);
    message_set (request, object_lock, false);
    assert_code (submit_as (fx, admin, request), DFS_ECONFLICT);

    assert_ok (ns_mkdir (fx, "/plain"));
    request = bucket_request (fx, "/plain");
    message_set (request, object_lock, true);
    assert_code (submit_as (fx, admin, request), DFS_ECONFLICT);
    commit->lock = message_new (fx->arena, object_lock);
    message_set (commit->lock, hold, true);
    assert_code (submit_as (fx, admin, commit), DFS_EINVAL);
    enable_versions (fx, "/plain", false);
    assert_code (submit_as (fx, admin, commit), DFS_EINVAL);
    assert_ok (ns_put (fx, "c", "/plain/key", "B"));
    assert_code (set_hold (fx, admin, "/plain/key", 0, true), DFS_EINVAL);
}

static void the_address_of_a_locked_version_stays (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (retain (fx, writer, COMPLIANCE, DAY, false));
    assert_code (ns_mv (fx, BUCKET, "/top/c"), DFS_EPERM);
    assert_code (ns_mv (fx, "/top", "/other"), DFS_EPERM);
    assert_code (ns_code (ns_rm_tree (fx, "/top")), DFS_EXDEV);
    assert_ok (ns_mv (fx, KEY, "/moved"));
    assert_ok (ns_rm (fx, "/moved"));
    assert_ok (ns_rmdir (fx, BUCKET "/dir"));
    assert_code (ns_rmdir (fx, BUCKET), DFS_ENOTEMPTY);
    assert_string_equal (versions_of (fx, KEY), "- A");
    assert_code (delete_version (fx, admin, KEY, 1, true), DFS_EPERM);
}

/* The brokers cannot verify that a merge keeps the bytes. */
static void a_merge_cannot_replace_locked_data (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpWrite merge = DFS__OP_WRITE__INIT;
    Dfs__WriteRange *range = message_new (fx->arena, write_range);

    ns_text (&merge.path, KEY);
    message_set (&merge, merge, true);
    message_set (&merge, expected_version, ns_stat (fx, KEY)->version);
    range->n_extents = ns_extents (fx, "B", 0, &range->extents, &range->length);
    message_add (fx->arena, &merge, ranges, range);
    assert_ok (set_hold (fx, writer, KEY, 0, true));
    assert_code (submit_as (fx, admin, &merge), DFS_EPERM);
    assert_ok (set_hold (fx, manager, KEY, 0, false));
    assert_ok (submit_as (fx, admin, &merge));
}

/* A draft has no lock yet, but the default retention will protect its data. */
static void a_merge_cannot_replace_the_data_of_a_retained_draft (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpCommit *draft = ns_commit_op (fx, "r", KEY, "B");
    Dfs__OpWrite merge = DFS__OP_WRITE__INIT;
    Dfs__WriteRange *range = message_new (fx->arena, write_range);

    assert_ok (set_default (fx, manager, 1, 0));
    fx->session = 5;
    message_set (draft, draft, true);
    assert_ok (ns_code (ns_commit (fx, draft)));
    ns_text (&merge.path, KEY);
    message_set (&merge, merge, true);
    message_set (&merge, expected_version, ns_stat (fx, KEY)->version);
    range->n_extents = ns_extents (fx, "C", 0, &range->extents, &range->length);
    message_add (fx->arena, &merge, ranges, range);
    assert_code (submit_as (fx, admin, &merge), DFS_EPERM);
    assert_string_equal (ns_content (fx, KEY), "B");
}

static int set_replicas (ns_fixture_t *fx, uint32_t id, uint32_t replicas)
{
    Dfs__OpPolicySet request = DFS__OP_POLICY_SET__INIT;

    assert_int_equal (namespace_policy (fx->ns, id, fx->arena, &request.policy, NULL),
                      1);
    request.policy->replicas = replicas;
    request.policy->min_replicas = 1;
    return submit_as (fx, 0, &request);
}

static int assign (ns_fixture_t *fx, int position, uint32_t policy)
{
    Dfs__OpSetattr request = DFS__OP_SETATTR__INIT;

    ns_text (&request.path, KEY);
    message_set (&request, version_id, version_id_at (fx, KEY, position));
    message_set (&request, policy, policy);
    return submit_as (fx, admin, &request);
}

static void a_locked_version_keeps_its_redundancy (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (retain (fx, writer, GOVERNANCE, 2 * HOUR, false));
    assert_code (set_replicas (fx, 1, 1), DFS_EPERM);
    assert_ok (set_replicas (fx, 2, 1));
    assert_code (assign (fx, 0, 2), DFS_EPERM);
    assert_ok (set_replicas (fx, 2, 2));
    assert_ok (assign (fx, 0, 2));
    assert_ok (ns_rm (fx, KEY));
    assert_ok (set_replicas (fx, 1, 1));
    assert_code (set_replicas (fx, 2, 1), DFS_EPERM);
    assert_int_not_equal (assign (fx, 1, 1), 0);
    stay_idle (fx, 3 * HOUR);
    assert_ok (set_replicas (fx, 2, 1));
}

static void the_old_policy_stays_redundant_during_a_recount (void **state)
{
    ns_fixture_t *fx = *state;
    char tags[3001] = {0};

    memset (tags, 'B', sizeof tags - 1);
    assert_ok (ns_put (fx, "a", KEY, tags));
    assert_ok (ns_put (fx, "a", KEY, tags));
    finish_jobs (fx);
    assert_ok (set_hold (fx, writer, KEY, 0, true));
    assert_ok (assign (fx, 0, 2));
    assert_code (set_replicas (fx, 1, 1), DFS_EPERM);
    assert_ok (ns_rm (fx, KEY));
    assert_code (set_replicas (fx, 1, 1), DFS_EPERM);
    assert_int_equal (ns_faults (fx), 0);
    finish_jobs (fx);
    assert_ok (set_replicas (fx, 1, 1));
}

static void outdated_settings_are_a_conflict (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpBucket *request = bucket_request (fx, BUCKET);

    message_set (request, expected_version, ns_stat (fx, BUCKET)->tracked->version);
    assert_ok (submit_as (fx, manager, request));
    assert_code (submit_as (fx, manager, request), DFS_ECONFLICT);
    request->expected_version = 0;
    assert_code (submit_as (fx, manager, request), DFS_ECONFLICT);
}

static void the_key_of_a_locked_version_cannot_be_shredded (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpDirKey request = DFS__OP_DIR_KEY__INIT;
    Dfs__KeyGeneration *generation = message_new (fx->arena, key_generation);
    Dfs__OpCommit *commit = ns_commit_op (fx, "c", "/vault/key", "");

    generation->fingerprint.len = FINGERPRINT_LEN;
    generation->fingerprint.data = arena_need (fx->arena, FINGERPRINT_LEN);
    request.step = DFS__DIR_KEY_STEP__DIR_KEY_CREATE;
    ns_text (&request.path, "/vault");
    request.key = message_new (fx->arena, dir_key);
    commit->key = message_new (fx->arena, key_use);
    commit->key->id = request.key->id = 77;
    request.key->kind = DFS__DIR_KEY_KIND__DIR_KEY_END_TO_END;
    message_add (fx->arena, request.key, generations, generation);
    assert_ok (submit_as (fx, admin, &request));
    enable_versions (fx, "/vault", true);
    assert_ok (submit_as (fx, admin, commit));
    assert_ok (set_hold (fx, admin, "/vault/key", 0, true));
    assert_ok (ns_rm (fx, "/vault/key"));

    request.step = DFS__DIR_KEY_STEP__DIR_KEY_SHRED;
    request.key = NULL;
    message_set (&request, inode, ns_stat (fx, "/vault")->inode);
    assert_code (submit_as (fx, admin, &request), DFS_EPERM);
    assert_ok (set_hold (fx, admin, "/vault/key", 1, false));
    assert_ok (submit_as (fx, admin, &request));
}

#define CASE(name) cmocka_unit_test_setup_teardown (name, setup, ns_teardown)

int main (void)
{
    const struct CMUnitTest tests[] = {
        CASE (nobody_weakens_compliance_mode),
        CASE (a_bypass_needs_a_manager_and_is_audited),
        CASE (only_a_manager_releases_a_hold),
        CASE (a_file_without_a_key_cannot_be_locked),
        CASE (a_clock_jump_ends_no_lock),
        CASE (the_default_retention_starts_with_the_final_version),
        CASE (invalid_locks_and_settings_are_refused),
        CASE (the_address_of_a_locked_version_stays),
        CASE (a_merge_cannot_replace_locked_data),
        CASE (a_merge_cannot_replace_the_data_of_a_retained_draft),
        CASE (a_locked_version_keeps_its_redundancy),
        CASE (the_old_policy_stays_redundant_during_a_recount),
        CASE (outdated_settings_are_a_conflict),
        CASE (the_key_of_a_locked_version_cannot_be_shredded),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("ns_object_lock", tests, NULL, NULL);
}
