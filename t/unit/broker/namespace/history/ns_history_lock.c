/* SPDX-License-Identifier: MPL-2.0 */
/* Tests that retention and locks protect the path to a record as well as the record. In
 * each case, /srv has the default policy and /srv/projects has the policy LONG. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "msgs/level.h"
#include "msgs/transport/envelope.h"
#include "t/unit/broker/namespace/ns_rollback.h"

#define HOUR (3600 * SECOND)
#define DAY  (24 * HOUR)

enum { DEFAULT = 1, LONG = 2, SINGLE = 3 };

#define APPLY(fx, NAME, field, body)                                                   \
    ns_apply (fx, &(Dfs__Op){.base = PROTOBUF_C_MESSAGE_INIT (&dfs__op__descriptor),   \
                             .op_case = DFS__OP__OP_##NAME,                            \
                             .field = (body)})

static int set_retention (ns_fixture_t *fx, uint32_t id, uint64_t history,
                          uint64_t lock)
{
    Dfs__OpPolicyPast body = DFS__OP_POLICY_PAST__INIT;

    body.id = id;
    message_set (&body, history_ns, history);
    message_set (&body, lock_ns, lock);
    return ns_code (APPLY (fx, POLICY_PAST, policy_past, &body));
}

static int set_replicas (ns_fixture_t *fx, uint32_t id, uint32_t replicas)
{
    Dfs__OpPolicySet body = DFS__OP_POLICY_SET__INIT;
    Dfs__Policy policy = DFS__POLICY__INIT;

    policy.id = id;
    policy.replicas = replicas;
    policy.min_replicas = 1;
    policy.chunk_size = 1 << 20;
    policy.history_ns = 30 * DAY;
    body.policy = &policy;
    return ns_code (APPLY (fx, POLICY_SET, policy_set, &body));
}

static int assign (ns_fixture_t *fx, const char *path, uint32_t policy)
{
    Dfs__OpSetattr body = DFS__OP_SETATTR__INIT;

    ns_text (&body.path, path);
    message_set (&body, policy, policy);
    return ns_code (APPLY (fx, SETATTR, setattr, &body));
}

static uint64_t lock_snapshot (ns_fixture_t *fx, uint32_t policy, uint64_t lock)
{
    Dfs__OpSnapshot body = DFS__OP_SNAPSHOT__INIT;

    body.name = (char[]){"safe"};
    body.n_policies = 1;
    body.policies = &policy;
    message_set (&body, lock_ns, lock);
    assert_ok (ns_code (APPLY (fx, SNAPSHOT, snapshot, &body)));
    return namespace_applied (fx->ns);
}

static int remove_snapshot (ns_fixture_t *fx)
{
    Dfs__OpSnapshotRemove body = DFS__OP_SNAPSHOT_REMOVE__INIT;

    body.name = (char[]){"safe"};
    return ns_code (APPLY (fx, SNAPSHOT_REMOVE, snapshot_remove, &body));
}

static void upgrade (ns_fixture_t *fx)
{
    Dfs__OpLevel body = DFS__OP_LEVEL__INIT;

    body.level = LEVEL_MAX;
    assert_ok (ns_code (APPLY (fx, LEVEL, level, &body)));
}

static Dfs__OpResult *start_erasure (ns_fixture_t *fx, const char *path)
{
    Dfs__OpErase body = DFS__OP_ERASE__INIT;

    ns_text (&body.path, path);
    return APPLY (fx, ERASE, erase, &body);
}

static Dfs__JobStateReply job_state (ns_fixture_t *fx, uint64_t job)
{
    Dfs__JobStateReply reply;

    assert_ok (namespace_job_state (fx->ns, job, 7, fx->arena, &reply, NULL));
    return reply;
}

/* Runs all jobs in steps of MAX records, of which there may be at most STEPS. */
static void run_jobs (ns_fixture_t *fx, uint32_t max, int steps)
{
    for (uint64_t job; (job = namespace_next_job (fx->ns, 0)); steps--) {
        assert_true (steps > 0);
        assert_ok (ns_code (ns_step (fx, job, max)));
    }
}

static const Dfs__EraseReport *erase (ns_fixture_t *fx, const char *path)
{
    const Dfs__OpResult *result = start_erasure (fx, path);

    assert_ok (ns_code (result));
    run_jobs (fx, 16, 1000);
    assert_false (job_state (fx, result->job).running);
    return job_state (fx, result->job).erasure;
}

/* Lets TIME pass in an idle cluster, whose leader prunes whenever it should. */
static void idle (ns_fixture_t *fx, uint64_t time)
{
    for (const uint64_t end = fx->time + time; fx->time < end;) {
        Dfs__OpPrune prune = DFS__OP_PRUNE__INIT;
        namespace_place_t at = {.len = 0};

        fx->time += HOUR;
        if (!namespace_prune_due (fx->ns, fx->time, UINT64_MAX, &at))
            continue;
        prune.up_to_time_ns = fx->time;
        prune.max_records = 4096;
        message_set (&prune, now_ns, fx->time);
        assert_ok (ns_code (APPLY (fx, PRUNE, prune, &prune)));
    }
}

static const char *content_at (ns_fixture_t *fx, uint64_t index, const char *path)
{
    const where_t where = by_path (path);
    Dfs__Attr *attr;
    int rc = namespace_stat_at (fx->ns, index, &where, 0, fx->arena, &attr, NULL);

    return rc < 0 ? dfs_error_name (rc)
                  : ns_content_of (fx, attr->inode, attr->version);
}

static uint32_t replicas_of (ns_fixture_t *fx, char tag)
{
    copykey_t key = {0};
    chunk_facts_t facts;

    ns_digest (tag, key.digest);
    assert_int_equal (namespace_chunk (fx->ns, &key, &facts, NULL), 1);
    return facts.replicas;
}

/* Deleted extent pages hold their references until the next OpPrune. */
static bool is_referenced (ns_fixture_t *fx, char tag)
{
    while (table_size (&fx->ns->view, T_REAP) > 0)
        assert_ok (ns_code (ns_prune (fx, 0, 4096)));
    return ns_refs (fx, tag) > 0;
}

static int put (ns_fixture_t *fx, const char *path, const char *tags, uint32_t policy)
{
    Dfs__OpCommit *commit = ns_commit_op (fx, "crp", path, tags);

    message_set (commit, placed_policy, LONG);
    message_tell (commit, policy, policy);
    return ns_code (ns_commit (fx, commit));
}

/* Returns the log index at which the tree is complete. */
static uint64_t make_tree (ns_fixture_t *fx, uint64_t lock)
{
    assert_ok (set_retention (fx, DEFAULT, DAY, 0));
    assert_ok (set_retention (fx, LONG, 30 * DAY, lock));
    assert_ok (put (fx, "/srv/tmp/scratch", "S", 0));
    assert_ok (ns_mkdir (fx, "/srv/projects"));
    assert_ok (assign (fx, "/srv/projects", LONG));
    assert_ok (put (fx, "/srv/projects/a/plan", "P", 0));
    return namespace_applied (fx->ns);
}

static void assert_history_is_empty (ns_fixture_t *fx)
{
    assert_int_equal (table_size (&fx->ns->view, T_PAST_DENTRY), 0);
    assert_int_equal (table_size (&fx->ns->view, T_PAST_INODE), 0);
}

static void an_erasure_keeps_the_path_to_locked_history (void **state)
{
    ns_fixture_t *fx = *state;
    const uint64_t then = make_tree (fx, 14 * DAY);

    assert_ok (ns_code (ns_rm_tree (fx, "/srv")));
    upgrade (fx);
    const Dfs__EraseReport *report = erase (fx, "/srv");
    assert_string_equal (content_at (fx, then, "/srv/projects/a/plan"), "P");
    assert_false (is_referenced (fx, 'S'));
    assert_string_equal (content_at (fx, then, "/srv/tmp"), "DFS_ENOENT");
    assert_int_equal (report->kept_versions, 1);
    assert_int_equal (report->kept_names, 4);
    assert_int_equal (report->policy, LONG);
    assert_in_range (report->locked_ns, 14 * DAY - HOUR, 14 * DAY);
    assert_int_equal (report->path.len, strlen ("projects/a/plan"));
    assert_memory_equal (report->path.data, "projects/a/plan", report->path.len);

    idle (fx, 15 * DAY);
    assert_int_equal (erase (fx, "/srv")->kept_names, 0);
    assert_history_is_empty (fx);
    assert_int_equal (table_size (&fx->ns->view, T_POLICY_BELOW), 0);
}

static void an_erasure_keeps_the_path_to_a_locked_snapshot (void **state)
{
    ns_fixture_t *fx = *state;

    make_tree (fx, 0);
    const uint64_t then = lock_snapshot (fx, LONG, 90 * DAY);
    assert_ok (ns_mv (fx, "/srv", "/x"));
    upgrade (fx);
    assert_string_equal (erase (fx, "/")->snapshot, "safe");
    assert_ok (ns_code (ns_rm_tree (fx, "/x")));
    idle (fx, 40 * DAY);
    erase (fx, "/");
    assert_string_equal (content_at (fx, then, "/srv/projects/a/plan"), "P");
    assert_string_equal (content_at (fx, then, "/srv/projects/none"), "DFS_ENOENT");
    assert_code (remove_snapshot (fx), DFS_EPERM);

    idle (fx, 51 * DAY); /* only the lock makes the idle leader propose entries */
    assert_ok (remove_snapshot (fx));
    run_jobs (fx, 16, 100);
    assert_history_is_empty (fx);
}

static void an_unrelated_lock_keeps_nothing (void **state)
{
    ns_fixture_t *fx = *state;

    make_tree (fx, 14 * DAY);
    assert_ok (ns_code (ns_rm_tree (fx, "/srv/tmp")));
    upgrade (fx);
    const Dfs__EraseReport *report = erase (fx, "/srv/tmp");
    assert_int_equal (report->erased, 4);
    assert_false (report->has_path);
}

static void old_names_last_as_long_as_the_history_below (void **state)
{
    ns_fixture_t *fx = *state;
    const uint64_t then = make_tree (fx, 0);

    assert_ok (ns_mv (fx, "/srv", "/x"));
    const uint64_t moved = namespace_applied (fx->ns);
    assert_ok (ns_code (ns_rm_tree (fx, "/x")));
    upgrade (fx);
    idle (fx, 29 * DAY);
    assert_string_equal (content_at (fx, then, "/srv/projects/a/plan"), "P");
    assert_string_equal (content_at (fx, moved, "/x/projects/a/plan"), "P");
    assert_string_equal (content_at (fx, then, "/srv/tmp/scratch"), "DFS_EPRUNED");
    idle (fx, 2 * DAY);
    assert_history_is_empty (fx);
}

static void a_restore_brings_back_the_part_that_is_retained (void **state)
{
    ns_fixture_t *fx = *state;

    make_tree (fx, 0);
    assert_ok (ns_code (ns_rm_tree (fx, "/srv")));
    upgrade (fx);
    idle (fx, 10 * DAY);
    rollback_t restore = {.path = "/srv"};
    assert_code (rollback_run (fx, &restore), DFS_EPRUNED);
    restore = (rollback_t){.path = "/srv", .partial = true};
    assert_ok (rollback_run (fx, &restore));
    assert_true (restore.report.failed > 0);
    assert_string_equal (ns_content (fx, "/srv/projects/a/plan"), "P");

    assert_ok (ns_code (ns_rm_tree (fx, "/srv")));
    idle (fx, 10 * DAY);
    restore = (rollback_t){.path = "/srv/projects"};
    assert_ok (rollback_run (fx, &restore));
    assert_string_equal (ns_content (fx, "/srv/projects/a/plan"), "P");
}

static void a_tree_with_one_policy_expires_with_that_policy (void **state)
{
    ns_fixture_t *fx = *state;

    make_tree (fx, 14 * DAY);
    idle (fx, 31 * DAY);
    assert_ok (ns_code (ns_rm_tree (fx, "/srv/tmp")));
    idle (fx, DAY + 2 * HOUR);
    assert_history_is_empty (fx);
}

static void every_name_of_a_reassigned_file_is_protected (void **state)
{
    ns_fixture_t *fx = *state;

    make_tree (fx, 0);
    assert_ok (put (fx, "/one/a/f", "F", 0));
    assert_ok (put (fx, "/two/b/other", "O", 0));
    assert_ok (ns_link (fx, "/one/a/f", "/two/b/g"));
    assert_ok (assign (fx, "/one/a/f", LONG));
    const uint64_t then = lock_snapshot (fx, LONG, DAY);
    assert_ok (assign (fx, "/one/a/f", DEFAULT));
    for (int i = 0; i < 100; i++)
        assert_ok (ns_put (fx, "a", "/one/a/f", "."));
    assert_ok (ns_mv (fx, "/one/a/f", "/f"));
    assert_ok (ns_code (ns_rm_tree (fx, "/one")));
    assert_ok (ns_code (ns_rm_tree (fx, "/two")));
    erase (fx, "/");
    assert_string_equal (content_at (fx, then, "/one/a/f"), "F");
    assert_string_equal (content_at (fx, then, "/two/b/g"), "F");
}

static void a_shorter_lock_takes_effect_one_period_later (void **state)
{
    ns_fixture_t *fx = *state;

    make_tree (fx, 14 * DAY);
    assert_ok (put (fx, "/srv/projects/a/plan", "Q", 0));
    idle (fx, 20 * DAY);
    upgrade (fx);
    assert_ok (set_retention (fx, LONG, 0, 0));
    assert_ok (set_replicas (fx, LONG, 2)); /* another change keeps the former lock */
    assert_ok (set_retention (fx, LONG, 0, 0));
    idle (fx, 13 * DAY);
    const uint64_t then = namespace_applied (fx->ns);
    assert_code (ns_code (start_erasure (fx, "/srv/projects")), DFS_EPERM);
    assert_code (assign (fx, "/srv/projects/a/plan", DEFAULT), DFS_EPERM);
    assert_ok (put (fx, "/srv/projects/a/plan", "R", 0));

    idle (fx, 13 * DAY);
    assert_ok (put (fx, "/srv/projects/a/plan", "T", 0));
    assert_ok (ns_code (ns_prune (fx, fx->time, 4096)));
    assert_int_equal (erase (fx, "/srv/projects")->kept_versions, 1);
    assert_string_equal (content_at (fx, then, "/srv/projects/a/plan"), "Q");
    assert_false (is_referenced (fx, 'R'));
    idle (fx, 2 * DAY);
    assert_false (is_referenced (fx, 'Q'));
}

static void locked_files_come_back_from_a_directory_with_erased_names (void **state)
{
    ns_fixture_t *fx = *state;
    rollback_t restore = {.path = "/srv/projects", .to = "/saved", .partial = true};

    restore.at = make_tree (fx, 14 * DAY);
    assert_ok (set_retention (fx, LONG, 30 * DAY, 0));
    idle (fx, 13 * DAY);
    assert_ok (ns_rm (fx, "/srv/projects/a/plan"));
    idle (fx, 2 * DAY);
    assert_ok (put (fx, "/srv/projects/a/decoy", "D", 0));
    assert_ok (ns_rm (fx, "/srv/projects/a/decoy"));
    assert_true (erase (fx, "/srv/projects")->erased > 0);
    assert_ok (rollback_run (fx, &restore));
    assert_string_equal (restore.notes, "a:DFS_EPRUNED ");
    assert_string_equal (ns_content (fx, "/saved/a/plan"), "P");
}

static void a_jump_of_the_clock_ends_no_lock (void **state)
{
    ns_fixture_t *fx = *state;
    const uint64_t then = make_tree (fx, 14 * DAY);

    assert_ok (ns_code (ns_rm_tree (fx, "/srv")));
    assert_ok (set_retention (fx, LONG, 0, 0));
    fx->time += 1000 * DAY;
    idle (fx, HOUR);
    erase (fx, "/");
    assert_string_equal (content_at (fx, then, "/srv/projects/a/plan"), "P");
}

static void many_shorter_locks_lower_no_deadline (void **state)
{
    ns_fixture_t *fx = *state;

    make_tree (fx, 30 * DAY);
    for (uint64_t i = 1; i <= 40; i++) {
        assert_ok (set_retention (fx, LONG, 30 * DAY, 30 * DAY - i * SECOND / 2));
        assert_true (catalog_policy (&fx->ns->catalog, LONG)->n_former_locks <= 16);
    }
    assert_ok (set_retention (fx, LONG, 0, 0));
    idle (fx, 29 * DAY);
    assert_code (ns_code (start_erasure (fx, "/srv/projects")), DFS_EPERM);
    assert_ok (set_retention (fx, LONG, UINT64_MAX, UINT64_MAX));
    assert_int_equal (catalog_policy (&fx->ns->catalog, LONG)->n_former_locks, 0);
    assert_ok (ns_rm (fx, "/srv/projects/a/plan"));
    assert_int_equal (erase (fx, "/")->kept_versions, 1);
}

static void a_locked_snapshot_keeps_its_replicas (void **state)
{
    ns_fixture_t *fx = *state;

    make_tree (fx, 0);
    assert_ok (set_replicas (fx, SINGLE, 1));
    lock_snapshot (fx, LONG, DAY);
    assert_ok (assign (fx, "/srv/projects/a/plan", SINGLE));
    assert_ok (assign (fx, "/srv/tmp/scratch", SINGLE));
    assert_int_equal (replicas_of (fx, 'P'), 3);
    assert_int_equal (replicas_of (fx, 'S'), 1);
    assert_code (set_replicas (fx, LONG, 1), DFS_EPERM);
    assert_ok (set_replicas (fx, DEFAULT, 1));
}

static void locked_history_keeps_its_replicas (void **state)
{
    ns_fixture_t *fx = *state;

    make_tree (fx, 14 * DAY);
    assert_ok (set_replicas (fx, SINGLE, 1));
    assert_ok (set_retention (fx, SINGLE, 30 * DAY, 14 * DAY));
    assert_code (assign (fx, "/srv/projects/a/plan", SINGLE), DFS_EPERM);
    assert_code (put (fx, "/srv/projects/a/plan", "X", SINGLE), DFS_EPERM);
    assert_code (put (fx, "/srv/projects/a/plan", "X", DEFAULT), DFS_EPERM);
    assert_code (set_replicas (fx, LONG, 1), DFS_EPERM);
    assert_ok (set_replicas (fx, LONG, 2));
    assert_ok (set_replicas (fx, SINGLE, 1)); /* it has no redundancy to lose */
}

static void make_versions (ns_fixture_t *fx, int n)
{
    for (int i = 0; i < n; i++) {
        assert_ok (put (fx, "/srv/projects/a/plan", i % 2 ? "P" : "Q", 0));
        arena_reset (fx->arena);
    }
}

static void an_erasure_passes_many_locked_versions (void **state)
{
    ns_fixture_t *fx = *state;

    make_tree (fx, 14 * DAY);
    make_versions (fx, 10000);
    assert_ok (ns_rm (fx, "/srv/tmp/scratch"));
    const uint64_t job = start_erasure (fx, "/srv")->job;
    assert_ok (ns_code (ns_step (fx, job, 4096)));
    assert_true (job_state (fx, job).running);
    upgrade (fx);
    ns_reopen (fx, false);
    run_jobs (fx, 4096, 4);
    assert_int_equal (job_state (fx, job).erasure->kept_versions, 10000);
    assert_false (is_referenced (fx, 'S'));
}

static void a_long_job_starves_no_other (void **state)
{
    ns_fixture_t *fx = *state;

    make_tree (fx, 14 * DAY);
    make_versions (fx, 1000);
    assert_ok (put (fx, "/secret", "X", 0));
    assert_ok (ns_rm (fx, "/secret"));
    const uint64_t first = start_erasure (fx, "/srv")->job;
    const uint64_t second = start_erasure (fx, "/secret")->job;
    for (int i = 0; i < 4; i++)
        assert_ok (ns_code (ns_step (fx, namespace_next_job (fx->ns, 0), 100)));
    assert_true (job_state (fx, first).running);
    assert_false (job_state (fx, second).running);
    assert_false (is_referenced (fx, 'X'));
}

static void an_erasure_waits_for_the_removal_of_its_tree (void **state)
{
    ns_fixture_t *fx = *state;
    char path[32];

    make_tree (fx, 14 * DAY);
    for (int i = 0; i < 1000; i++) {
        snprintf (path, sizeof path, "/srv/tmp/%d", i);
        assert_ok (put (fx, path, "S", 0));
    }
    assert_true (ns_rm_tree (fx, "/srv/tmp")->has_job);
    assert_ok (ns_code (start_erasure (fx, "/srv/tmp")));
    run_jobs (fx, 100, 1000);
    assert_false (is_referenced (fx, 'S'));
}

#define TEST(f) cmocka_unit_test_setup_teardown (f, ns_setup, ns_teardown)
/* The test also runs in a cluster that starts at level 3. */
#define TEST_BOTH(f)                                                                   \
    TEST (f),                                                                          \
    {                                                                                  \
#f " from level 3", f, ns_setup_level_3, ns_teardown, NULL                     \
    }

int main (void)
{
    const struct CMUnitTest tests[] = {
        TEST_BOTH (an_erasure_keeps_the_path_to_locked_history),
        TEST_BOTH (an_erasure_keeps_the_path_to_a_locked_snapshot),
        TEST_BOTH (an_unrelated_lock_keeps_nothing),
        TEST_BOTH (old_names_last_as_long_as_the_history_below),
        TEST_BOTH (a_restore_brings_back_the_part_that_is_retained),
        TEST (a_tree_with_one_policy_expires_with_that_policy),
        TEST (every_name_of_a_reassigned_file_is_protected),
        TEST_BOTH (a_shorter_lock_takes_effect_one_period_later),
        TEST (locked_files_come_back_from_a_directory_with_erased_names),
        TEST (a_jump_of_the_clock_ends_no_lock),
        TEST (many_shorter_locks_lower_no_deadline),
        TEST (a_locked_snapshot_keeps_its_replicas),
        TEST (locked_history_keeps_its_replicas),
        TEST_BOTH (an_erasure_passes_many_locked_versions),
        TEST_BOTH (a_long_job_starves_no_other),
        TEST_BOTH (an_erasure_waits_for_the_removal_of_its_tree),
    };

    return cmocka_run_group_tests (tests, NULL, NULL);
}
