/* SPDX-License-Identifier: MPL-2.0 */
/* Tests restores in place: the choice of the restore point, isolation, quotas,
 * permissions and policies. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "msgs/check.h"
#include "t/unit/broker/namespace/ns_rollback.h"
#include "t/unit/broker/namespace/ns_users.h"

enum { FILES = 300 };

#define restore(fx, ...) rollback_run (fx, &(rollback_t){__VA_ARGS__})

static uint64_t now (ns_fixture_t *fx)
{
    return namespace_applied (fx->ns);
}

static void put_files (ns_fixture_t *fx, const char *dir, const char *content)
{
    char path[64];

    for (int i = 0; i < FILES; i++) {
        snprintf (path, sizeof path, "%s/%d/f%d", dir, i % 3, i);
        assert_ok (ns_put (fx, "crp", path, content));
    }
}

/* Deletes the files of put_files one by one, out of name order, as rm on a mount may.
 */
static void remove_files (ns_fixture_t *fx, const char *dir)
{
    char path[64];

    for (int i = 0; i < FILES; i++) {
        snprintf (path, sizeof path, "%s/%d/f%d", dir, i * 7 % FILES % 3,
                  i * 7 % FILES);
        assert_ok (ns_rm (fx, path));
    }
}

static int stat_then (ns_fixture_t *fx, uint32_t user, const char *path, uint64_t at)
{
    const where_t where = by_path (path);
    Dfs__Attr *attr;

    namespace_ask_as (fx->ns, user);
    int code = namespace_stat_at (fx->ns, at, &where, 0, fx->arena, &attr, NULL);
    namespace_ask_as (fx->ns, 0);
    return code;
}

static int assign (ns_fixture_t *fx, const char *path, uint32_t policy)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSetattr ask = DFS__OP_SETATTR__INIT;

    op.op_case = DFS__OP__OP_SETATTR;
    op.setattr = &ask;
    ns_text (&ask.path, path);
    set (&ask, policy, policy);
    return ns_code (ns_apply (fx, &op));
}

/* Replaces a file of either policy. */
static int replace (ns_fixture_t *fx, const char *path, const char *content)
{
    Dfs__OpCommit *commit = ns_commit_op (fx, "r", path, content);

    set (commit, placed_policy, 2);
    return ns_code (ns_commit (fx, commit));
}

/* --- the restore point --- */

static void a_run_of_deletions_is_undone (void **state)
{
    ns_fixture_t *fx = *state;
    rollback_t r = {.path = "/t"};

    assert_ok (ns_put (fx, "cp", "/t/junk", "A"));
    put_files (fx, "/t", "A");
    assert_ok (ns_rm (fx, "/t/junk"));
    fx->time += 100 * SECOND;
    const uint64_t before = now (fx);
    remove_files (fx, "/t");
    fx->time += 50 * SECOND;
    assert_ok (ns_rmdir (fx, "/t/0"));
    assert_ok (ns_code (ns_rm_tree (fx, "/t")));
    assert_ok (rollback_run (fx, &r));
    assert_int_equal (r.report.at, before);
    assert_int_equal (r.report.files, FILES);
    assert_null (ns_stat (fx, "/t/junk"));
}

static void a_merge_that_changed_the_content_is_undone (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__WriteRange range = DFS__WRITE_RANGE__INIT, *ranges[] = {&range};
    Dfs__OpWrite write = DFS__OP_WRITE__INIT;
    Dfs__Op op = DFS__OP__INIT;

    assert_ok (ns_put (fx, "cp", "/t/f", "AB"));
    const uint64_t before = now (fx);
    range.n_extents = ns_extents (fx, "C", 0, &range.extents, &range.length);
    ns_text (&write.path, "/t/f");
    set (&write, merge, true);
    set (&write, expected_version, ns_stat (fx, "/t/f")->version);
    write.ranges = ranges;
    write.n_ranges = 1;
    op.op_case = DFS__OP__OP_WRITE;
    op.write = &write;
    assert_ok (ns_code (ns_apply (fx, &op)));
    assert_ok (restore (fx, .path = "/t", .at = before));
    const Dfs__Attr *attr = ns_stat (fx, "/t/f");
    assert_true (attr->version > before);
    assert_string_equal (ns_content_of (fx, attr->inode, attr->version), "AB");
}

static void a_write_ends_the_run (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (ns_put (fx, "cp", "/t/junk", "A"));
    assert_ok (ns_put (fx, "cp", "/t/d/f", "A"));
    assert_ok (ns_rm (fx, "/t/junk"));
    assert_ok (ns_put (fx, "r", "/t/d/f", "B"));
    assert_code (restore (fx, .path = "/t"), DFS_EEXIST);
    assert_ok (ns_rm (fx, "/t/d/f"));
    assert_ok (restore (fx, .path = "/t")); /* it has only empty directories */
    assert_string_equal (ns_content (fx, "/t/d/f"), "B");
    assert_null (ns_stat (fx, "/t/junk"));

    assert_ok (ns_put (fx, "c", "/t/junk", "A"));
    assert_ok (ns_rm (fx, "/t/junk"));
    assert_ok (ns_code (ns_rm_tree (fx, "/t"))); /* one command, with files */
    assert_ok (restore (fx, .path = "/t"));
    assert_null (ns_stat (fx, "/t/junk"));
    assert_ok (ns_mkdir (fx, "/empty"));
    assert_code (restore (fx, .path = "/empty"), DFS_EEXIST);
}

/* --- isolation --- */

static void nobody_sees_half_a_restore (void **state)
{
    ns_fixture_t *fx = *state;

    put_files (fx, "/p/t", "A");
    rollback_t r = {.path = "/p/t", .at = now (fx)};
    put_files (fx, "/p/t", "B");
    assert_ok (ns_link (fx, "/p/t/0/f0", "/link"));
    const where_t inside = {ns_stat (fx, "/p/t/2")->inode, "f2", 2};
    Dfs__Attr *attr;
    for (assert_ok (rollback_step (fx, &r)); r.goes_on;
         assert_ok (rollback_step (fx, &r))) {
        const int read = r.goes_on & RESTORE_DECIDED ? DFS_EAGAIN : DFS_OK;
        assert_code (ns_stat_code (fx, "/p/t/1/f1"), read);
        assert_code (namespace_stat (fx->ns, &inside, 0, fx->arena, &attr, NULL), read);
        assert_code (stat_then (fx, 0, "/p/t/1/f1", now (fx)), read);
        char *all = tree_text (fx, by_path ("/"), 0);
        assert_int_equal (strstr (all, "DFS_EAGAIN") != NULL, read == DFS_EAGAIN);
        free (all);
        assert_ok (stat_then (fx, 0, "/p/t/1/f1", r.at));
        assert_code (ns_put (fx, "c", "/p/t/new", "A"), DFS_EAGAIN);
        assert_code (ns_code (ns_rm_tree (fx, "/p")), DFS_EAGAIN);
        assert_code (ns_code (ns_prune (fx, fx->time, 100)), DFS_EAGAIN);
        assert_code (rollback_step (fx, &(rollback_t){"/link", .at = r.at}),
                     DFS_EAGAIN);
        assert_ok (ns_put (fx, "cr", "/p/other", "A"));
        if (r.steps == 1)
            assert_code (ns_put (fx, "r", "/link", "C"), DFS_EAGAIN);
    }
    assert_true (r.steps > 4);
    assert_string_equal (ns_content (fx, "/p/t/0/f0"), "A");
    assert_string_equal (ns_content (fx, "/link"), "B");
}

static void a_restore_cannot_change_its_target_between_steps (void **state)
{
    ns_fixture_t *fx = *state;

    put_files (fx, "/p/t", "A");
    rollback_t r = {.path = "/p/t", .at = now (fx)};
    put_files (fx, "/p/t", "B");
    assert_ok (ns_put (fx, "cp", "/p/other/f", "C"));
    assert_ok (rollback_step (fx, &r));
    assert_true (r.goes_on && !(r.goes_on & RESTORE_DECIDED));
    r.to = "/p/other";
    assert_code (rollback_run (fx, &r), DFS_ECONFLICT);
    assert_string_equal (ns_content (fx, "/p/t/0/f0"), "B");
    assert_string_equal (ns_content (fx, "/p/other/f"), "C");
}

static void a_lost_client_leaves_all_or_nothing (void **state)
{
    ns_fixture_t *fx = *state;

    put_files (fx, "/t", "A");
    rollback_t r = {.path = "/t", .at = now (fx)};
    put_files (fx, "/t", "B");
    assert_ok (rollback_step (fx, &r));
    assert_int_equal (namespace_next_job (fx->ns, 0), 0);
    fx->time += 40 * SECOND;
    assert_code (ns_put (fx, "c", "/t/new", "A"), DFS_EAGAIN);
    finish_jobs (fx);
    assert_ok (ns_put (fx, "c", "/t/new", "A"));
    assert_code (rollback_step (fx, &r), DFS_ESTALE);
    assert_string_equal (ns_content (fx, "/t/0/f0"), "B");

    while (!(r.goes_on & RESTORE_DECIDED))
        assert_ok (rollback_step (fx, &r));
    const uint64_t decided = now (fx);
    finish_jobs (fx);
    assert_string_equal (ns_content (fx, "/t/2/f98"), "A");
    assert_ok (rollback_step (fx, &r));
    assert_int_equal (r.goes_on, 0);
    assert_int_equal (r.version, decided);
}

static void a_restore_waits_for_the_removal_of_its_tree (void **state)
{
    ns_fixture_t *fx = *state;
    const uint32_t anna = add_user (fx, "anna");
    namespace_totals_t totals;

    put_files (fx, "/t/a", "A");
    put_files (fx, "/t/b", "A");
    assert_ok (share (fx, 0, "/", "anna", WRITE));
    assert_ok (ns_mkdir (fx, "/private"));
    assert_ok (make_private (fx, "/private", true));
    const uint64_t inode = ns_stat (fx, "/t/b")->inode, before = now (fx);
    assert_true (ns_rm_tree (fx, "/t")->job);
    assert_code (rollback_step (fx, &(rollback_t){.path = "/t"}), DFS_EAGAIN);
    finish_jobs (fx);
    assert_ok (stat_then (fx, anna, "/t/b/0/f0", before));
    assert_ok (restore (fx, .path = "/t", .user = anna));
    assert_int_equal (ns_stat (fx, "/t/b")->inode, inode);
    namespace_totals (fx->ns, &totals);
    assert_int_equal (totals.files, 2 * FILES);
}

static void hard_links_inside_the_tree_stay_linked (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (ns_put (fx, "cp", "/t/a", "A"));
    assert_ok (ns_link (fx, "/t/a", "/t/b"));
    assert_ok (ns_link (fx, "/t/a", "/outside"));
    const uint64_t at = now (fx), inode = ns_stat (fx, "/t/a")->inode;
    assert_ok (ns_rm (fx, "/t/b"));
    assert_ok (restore (fx, .path = "/t", .at = at));
    assert_int_equal (ns_stat (fx, "/t/b")->inode, inode);
    assert_ok (ns_put (fx, "a", "/outside", "B"));
    assert_ok (restore (fx, .path = "/t", .at = at));
    assert_string_equal (ns_content (fx, "/outside"), "AB");
    assert_string_equal (ns_content (fx, "/t/a"), "A");
    const uint64_t copy = ns_stat (fx, "/t/a")->inode;
    assert_int_equal (ns_stat (fx, "/t/b")->inode, copy);
}

/* --- quotas --- */

static void a_restore_obeys_every_quota (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpQuotaSet limit = DFS__OP_QUOTA_SET__INIT;
    Dfs__OpCommit *commit = ns_commit_op (fx, "cp", "/top/t/q/f", "ABC");

    op.op_case = DFS__OP__OP_COMMIT;
    op.commit = commit;
    assert_ok (apply_as (fx, 7, &op));
    assert_ok (ns_link (fx, "/top/t/q/f", "/top/t/q/link"));
    const uint64_t at = now (fx);
    assert_ok (ns_rm (fx, "/top/t/q/f"));
    assert_ok (ns_rm (fx, "/top/t/q/link"));
    assert_ok (ns_put (fx, "c", "/top/t/q/small", "A"));
    static const char *const dirs[] = {"/top", "/top/t", "/top/t/q"};
    for (int i = 0; i < 3; i++) {
        assert_ok (set_quota (fx, dirs[i], 2999));
        assert_code (restore (fx, .path = "/top/t", .at = at), DFS_EQUOTA);
        assert_ok (set_quota (fx, dirs[i], 3000));
    }
    op.op_case = DFS__OP__OP_QUOTA_SET;
    op.quota_set = &limit;
    ns_text (&limit.path, "/");
    limit.who = (char[]){"ada"};
    set (&limit, bytes, 2999);
    assert_ok (apply_as (fx, 0, &op));
    assert_code (restore (fx, .path = "/top/t", .at = at), DFS_EQUOTA);
    assert_non_null (ns_stat (fx, "/top/t/q/small"));
    limit.bytes = 3000;
    assert_ok (apply_as (fx, 0, &op));
    assert_ok (restore (fx, .path = "/top/t", .at = at));
    assert_int_equal (ns_stat (fx, "/top/t/q")->below->bytes, 3000);
    finish_jobs (fx);
}

/* --- permissions --- */

static void missing_parents_come_back_private (void **state)
{
    ns_fixture_t *fx = *state;
    const uint32_t anna = add_user (fx, "anna");

    assert_ok (share (fx, 0, "/", "anna", WRITE));
    assert_ok (ns_put (fx, "cp", "/a/hr/b/salaries", "A"));
    assert_ok (make_private (fx, "/a/hr", true));
    assert_ok (set_quota (fx, "/a/hr/b", 5000));
    assert_ok (ns_code (ns_rm_tree (fx, "/a")));
    assert_ok (restore (fx, .path = "/a/hr/b/salaries"));
    assert_code (stat_as (fx, anna, "/a/hr/b/salaries"), DFS_EPERM);
    assert_int_equal (ns_stat (fx, "/a/hr/b")->below->quota_bytes, 5000);
}

static void a_successor_protects_both_histories (void **state)
{
    ns_fixture_t *fx = *state;
    const uint32_t anna = add_user (fx, "anna"), bob = add_user (fx, "bob");

    assert_ok (share (fx, 0, "/", "bob", READ));
    assert_ok (ns_put (fx, "cp", "/p/f", "A"));
    assert_ok (share (fx, 0, "/p", "anna", READ));
    assert_ok (make_private (fx, "/p", true));
    rollback_t r = {.path = "/p", .at = now (fx)};
    assert_ok (ns_code (ns_rm_tree (fx, "/p")));
    assert_ok (ns_mkdir (fx, "/p"));
    const uint64_t inode = ns_stat (fx, "/p")->inode;
    assert_ok (rollback_run (fx, &r));
    assert_string_equal (r.notes, ":DFS_OK ");
    assert_int_equal (ns_stat (fx, "/p")->inode, inode);
    assert_code (stat_as (fx, bob, "/p/f"), DFS_EPERM);
    assert_ok (stat_then (fx, anna, "/p/f", r.at));
    assert_ok (share (fx, 0, "/p", "anna", 0));
    assert_code (stat_then (fx, anna, "/p/f", r.at), DFS_EPERM);

    assert_ok (ns_code (ns_rm_tree (fx, "/p")));
    assert_ok (restore (fx, .path = "/p", .at = r.at));
    assert_int_equal (ns_stat (fx, "/p")->inode, inode);
    assert_code (stat_as (fx, anna, "/p/f"), DFS_EPERM);
    assert_ok (ns_code (ns_rm_tree (fx, "/p")));
    assert_ok (ns_code (ns_prune (fx, fx->time, 4096)));
    assert_int_equal (table_size (&fx->ns->view, T_SUCCESSOR), 0);
    assert_int_equal (table_size (&fx->ns->view, T_ACL),
                      2); /* the totals and the root */
}

static void a_restore_reveals_no_private_content (void **state)
{
    ns_fixture_t *fx = *state;
    const uint32_t anna = add_user (fx, "anna");
    assert_ok (share (fx, 0, "/", "anna", WRITE));
    assert_ok (ns_put (fx, "cp", "/hr/secret", "A"));
    assert_ok (ns_put (fx, "cp", "/pub/moved/f", "A"));
    assert_ok (make_private (fx, "/hr", true));
    const uint64_t at = now (fx);
    assert_ok (assign (fx, "/pub/moved", 2)); /* the old record keeps the old parent */
    assert_ok (ns_mv (fx, "/pub/moved", "/hr/moved"));
    assert_ok (ns_mv (fx, "/hr", "/hr.old"));
    assert_ok (ns_mkdir (fx, "/hr"));
    assert_code (restore (fx, .path = "/hr/secret", .at = at, .user = anna), DFS_EPERM);
    assert_code (stat_then (fx, anna, "/pub/moved/f", at), DFS_EPERM);
    assert_code (restore (fx, .path = "/pub", .at = at, .user = anna), DFS_EPERM);
    assert_code (restore (fx, .path = "/pub/moved", .at = at, .user = anna), DFS_EPERM);
    assert_code (restore (fx, .path = "/hr", .at = at, .user = anna), DFS_EPERM);
    assert_ok (restore (fx, .path = "/hr", .at = at));
    assert_code (stat_as (fx, anna, "/hr/secret"), DFS_EPERM);
}

/* --- policies, and files that cannot be restored --- */

static void files_keep_their_current_policy (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (ns_put (fx, "cp", "/t/changed", "A"));
    assert_ok (ns_put (fx, "cp", "/t/deleted", "A"));
    const uint64_t at = now (fx);
    static const char *const paths[] = {"/t", "/t/changed", "/t/deleted"};
    for (int i = 0; i < 3; i++)
        assert_ok (assign (fx, paths[i], 2));
    assert_ok (replace (fx, "/t/changed", "B"));
    assert_ok (replace (fx, "/t/deleted", "B"));
    assert_ok (ns_rm (fx, "/t/deleted"));
    assert_ok (restore (fx, .path = "/t", .at = at));
    for (int i = 0; i < 3; i++)
        assert_int_equal (ns_stat (fx, paths[i])->policy, 2);
    assert_string_equal (ns_content (fx, "/t/deleted"), "A");
}

static void a_partial_restore_names_the_pruned_files (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSnapshot snapshot = DFS__OP_SNAPSHOT__INIT;
    static const char *const paths[] = {"/t/d/kept", "/t/d/pruned", "/t/renamed"};

    for (int i = 0; i < 3; i++) {
        assert_ok (ns_put (fx, "cp", paths[i], "A"));
        assert_ok (assign (fx, paths[i], i ? 2 : 1));
    }
    op.op_case = DFS__OP__OP_SNAPSHOT;
    op.snapshot = &snapshot;
    snapshot.name = (char[]){"s"};
    snapshot.policies = (uint32_t[]){1};
    snapshot.n_policies = 1;
    set (&snapshot, at, now (fx));
    assert_ok (apply_as (fx, 0, &op));
    for (int i = 0; i < 3; i++)
        assert_ok (replace (fx, paths[i], "B"));
    assert_ok (ns_mv (fx, "/t/renamed", "/t/other"));
    assert_ok (ns_code (ns_prune (fx, fx->time, 4096)));

    rollback_t r = {.path = "/t", .at = snapshot.at};
    assert_code (rollback_run (fx, &r), DFS_EPRUNED);
    assert_string_equal (r.notes, "d/pruned:DFS_EPRUNED renamed:DFS_EPRUNED ");
    assert_non_null (strstr (r.text, "cannot restore d/pruned"));
    assert_ok (
        restore (fx, .path = "/t", .at = r.at, .partial = true, .dry_run = true));
    assert_string_equal (ns_content (fx, paths[0]), "B");
    r = (rollback_t){.path = "/t", .at = r.at, .partial = true};
    assert_ok (rollback_run (fx, &r));
    assert_int_equal (r.report.failed, 2);
    for (int i = 0; i < 3; i++)
        assert_string_equal (ns_content (fx, paths[i]), i ? "B" : "A");
}

/* The job stores its first failure, and reports it some entries later. */
static void fail_in_steps (ns_fixture_t *fx, bool upgrade, const char *expected)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpLevel level = DFS__OP_LEVEL__INIT;
    Dfs__OpSnapshot snapshot = DFS__OP_SNAPSHOT__INIT;

    fx->session = 1;
    assert_ok (ns_put (fx, "cp", "/t/a", "A"));
    assert_ok (assign (fx, "/t/a", 2));
    put_files (fx, "/t/d", "A");
    op.op_case = DFS__OP__OP_SNAPSHOT;
    op.snapshot = &snapshot;
    snapshot.name = (char[]){"s"};
    snapshot.policies = (uint32_t[]){1};
    snapshot.n_policies = 1;
    set (&snapshot, at, now (fx));
    assert_ok (apply_as (fx, 0, &op));
    assert_ok (replace (fx, "/t/a", "B"));
    assert_ok (ns_code (ns_prune (fx, fx->time, 4096)));

    rollback_t r = {.path = "/t", .at = snapshot.at};
    assert_ok (rollback_step (fx, &r));
    assert_string_equal (r.notes, "a:DFS_EPRUNED ");
    op.op_case = DFS__OP__OP_LEVEL;
    op.level = &level;
    level.level = upgrade ? 4 : 3;
    assert_ok (apply_as (fx, 0, &op));
    assert_code (rollback_run (fx, &r), DFS_EPRUNED);
    assert_non_null (strstr (r.text, expected));
}

static void a_failure_is_kept_until_the_last_step (void **state)
{
    fail_in_steps (*state, false, "is no longer retained");
}

static void a_failure_is_kept_across_an_upgrade (void **state)
{
    fail_in_steps (*state, true, "some entries cannot be restored");
}

static void the_root_is_restored_without_the_system_directory (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (ns_put (fx, "c", "/same", "A"));
    const uint64_t at = now (fx);
    assert_ok (ns_put (fx, "cp", "/.dfs/trees/t", "A"));
    assert_ok (ns_put (fx, "c", "/new", "A"));
    assert_ok (restore (fx, .path = "/", .at = at));
    assert_null (ns_stat (fx, "/new"));
    assert_non_null (ns_stat (fx, "/.dfs/trees/t"));
    assert_int_equal (ns_stat (fx, "/same")->version, at);
    assert_code (restore (fx, .path = "/same", .to = "/", .at = at), DFS_EINVAL);
}

int main (void)
{
#define TEST(f) cmocka_unit_test_setup_teardown (f, ns_setup, ns_teardown)
    const struct CMUnitTest tests[] = {
        TEST (a_run_of_deletions_is_undone),
        TEST (a_merge_that_changed_the_content_is_undone),
        TEST (a_write_ends_the_run),
        TEST (nobody_sees_half_a_restore),
        TEST (a_restore_cannot_change_its_target_between_steps),
        TEST (a_lost_client_leaves_all_or_nothing),
        TEST (a_restore_waits_for_the_removal_of_its_tree),
        TEST (hard_links_inside_the_tree_stay_linked),
        TEST (a_restore_obeys_every_quota),
        TEST (missing_parents_come_back_private),
        TEST (a_successor_protects_both_histories),
        TEST (a_restore_reveals_no_private_content),
        TEST (files_keep_their_current_policy),
        TEST (a_partial_restore_names_the_pruned_files),
        TEST (a_failure_is_kept_until_the_last_step),
        cmocka_unit_test_setup_teardown (a_failure_is_kept_until_the_last_step,
                                         ns_setup_level_3, ns_teardown),
        cmocka_unit_test_setup_teardown (a_failure_is_kept_across_an_upgrade,
                                         ns_setup_level_3, ns_teardown),
        TEST (the_root_is_restored_without_the_system_directory),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("ns_restore", tests, NULL, NULL);
}
