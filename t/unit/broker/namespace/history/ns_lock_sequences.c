/* SPDX-License-Identifier: MPL-2.0 */
/* Short sequences for the faults that t/sim/namespace/lock_sim has found. They run in
 * its world, which checks all promises after each entry. */
#include <string.h>

#include "msgs/level.h"
#include "msgs/transport/envelope.h"
#include "t/sim/namespace/lock_sim.h"

static tally_t tally;

static int setup (void **state)
{
    *state = world_new (1, LEVEL_MAX, &tally);
    return 0;
}

static int setup_level_3 (void **state)
{
    *state = world_new (1, 3, &tally);
    return 0;
}

static int teardown (void **state)
{
    world_t *w = *state;

    world_reopen (w, true);
    const bool failed = w->failure[0];
    if (failed)
        world_print_trace (w);
    world_destroy (&w);
    return failed;
}

static int submit (world_t *w, void *body)
{
    return ns_code (world_apply (w, ADMIN, world_op (w, body)));
}

static void put (world_t *w, const char *path)
{
    Dfs__Op *op = hints_new_file (w, path);

    message_set (op->commit, replace, true);
    assert_ok (submit (w, op->commit));
}

/* Changes the default policy. */
static void retain_for (world_t *w, uint64_t history, uint64_t lock)
{
    Dfs__OpPolicyPast *body = message_new (w->arena, op_policy_past);

    body->id = 1;
    message_set (body, history_ns, history);
    message_set (body, lock_ns, lock);
    assert_ok (submit (w, body));
}

static void remove_tree (world_t *w, const char *path)
{
    Dfs__OpUnlink *body = message_new (w->arena, op_unlink);

    ns_text (&body->path, path);
    message_set (body, recursive, true);
    assert_ok (submit (w, body));
}

static void erase (world_t *w, const char *path)
{
    Dfs__OpErase *body = message_new (w->arena, op_erase);

    ns_text (&body->path, path);
    assert_ok (submit (w, body));
    while (leader_work (w))
        continue;
}

static uint64_t history_records (const world_t *w)
{
    namespace_totals_t totals;

    namespace_totals (w->fx.ns, &totals);
    return totals.past_records;
}

static void names_outlast_a_version_under_a_former_lock (void **state)
{
    world_t *w = *state;

    retain_for (w, HOUR, HOUR);
    put (w, "/a/b/locked");
    put (w, "/a/c/unlocked");
    retain_for (w, 0, 0);
    w->fx.time += 45 * MINUTE;
    put (w, "/a/b/locked"); /* its first version is locked for an hour */
    w->fx.time += 30 * MINUTE;
    remove_tree (w, "/a");
    erase (w, "/a");
    assert_int_equal (history_records (w), 6); /* two for each of a, b and locked */
    w->fx.time += 45 * MINUTE;
    erase (w, "/");
    assert_int_equal (history_records (w), 0);
}

/* Level 3 lets the name /a expire early, so that only the snapshot keeps it. */
static void a_removed_snapshot_leaves_the_maximum_retention (void **state)
{
    world_t *w = *state;
    Dfs__OpPolicyPast *retention = message_new (w->arena, op_policy_past);
    Dfs__OpSnapshot *snapshot = message_new (w->arena, op_snapshot);
    Dfs__OpSnapshotRemove *removal = message_new (w->arena, op_snapshot_remove);
    Dfs__OpLevel *upgrade = message_new (w->arena, op_level);
    Dfs__Op *file = hints_new_file (w, "/a/file");

    retention->id = 2;
    message_set (retention, history_max_ns, 2 * HOUR);
    assert_ok (submit (w, retention));
    message_set (file->commit, policy, 2);
    assert_ok (submit (w, file->commit));
    snapshot->name = removal->name = arena_dup (w->arena, "safe", 4);
    assert_ok (submit (w, snapshot));
    const uint64_t then = w->index;
    const node_t *node = tree_find (w->tree, "/a/file");
    remove_tree (w, "/a");
    w->fx.time += HOUR;
    assert_true (leader_work (w));

    upgrade->level = LEVEL_MAX;
    assert_ok (ns_code (world_apply (w, LEADER, world_op (w, upgrade))));
    assert_ok (submit (w, removal));
    while (leader_work (w))
        continue;
    assert_null (read_version (w, node, then, false));
}

/* The erasure leaves no version of /a, but its name still leads to the file. */
static void a_directory_without_versions_keeps_its_policies (void **state)
{
    world_t *w = *state;
    Dfs__OpSetattr *chmod = message_new (w->arena, op_setattr);
    Dfs__OpSnapshot *snapshot = message_new (w->arena, op_snapshot);
    Dfs__Op *file = hints_new_file (w, "/a/file");
    uint32_t policy = 2;

    message_set (file->commit, policy, policy);
    assert_ok (submit (w, file->commit));
    const uint64_t then = w->index;
    const node_t *node = tree_find (w->tree, "/a/file");
    retain_for (w, HOUR, 0);
    ns_text (&chmod->path, "/a");
    message_set (chmod, mode, 0700);
    assert_ok (submit (w, chmod));
    erase (w, "/a");

    snapshot->name = arena_dup (w->arena, "safe", 4);
    snapshot->n_policies = 1;
    snapshot->policies = arena_dup (w->arena, &policy, sizeof policy);
    message_set (snapshot, at, then);
    message_set (snapshot, lock_ns, HOUR);
    assert_ok (submit (w, snapshot));
    remove_tree (w, "/a");
    erase (w, "/a");
    assert_null (read_version (w, node, then, true));
}

static void a_file_without_a_name_cannot_be_replaced (void **state)
{
    world_t *w = *state;
    Dfs__OpSymlink *symlink = message_new (w->arena, op_symlink);
    Dfs__OpClone *clone = message_new (w->arena, op_clone);
    Dfs__OpCommit *commit = message_new (w->arena, op_commit);

    put (w, "/file");
    ns_text (&symlink->path, "/link");
    ns_text (&symlink->target, "file");
    assert_ok (submit (w, symlink));
    const uint64_t link = tree_find (w->tree, "/link")->inode;

    ns_text (&symlink->path, "");
    message_set (symlink, path_base, link);
    message_set (symlink, replace, true);
    assert_code (submit (w, symlink), DFS_EINVAL);
    ns_text (&clone->from, "/file");
    message_set (clone, to_base, link);
    assert_code (submit (w, clone), DFS_EINVAL);
    message_set (commit, path_base, link);
    message_set (commit, replace, true);
    assert_code (submit (w, commit), DFS_EINVAL);
    commit->path_base = tree_find (w->tree, "/file")->inode;
    assert_ok (submit (w, commit)); /* this keeps the inode */
}

static void move (world_t *w, const char *from, const char *to)
{
    Dfs__OpRename *body = message_new (w->arena, op_rename);

    ns_text (&body->from, from);
    ns_text (&body->to, to);
    assert_ok (submit (w, body));
}

static void take_snapshot (world_t *w, const char *name)
{
    Dfs__OpSnapshot *body = message_new (w->arena, op_snapshot);

    body->name = arena_dup (w->arena, name, strlen (name));
    assert_ok (submit (w, body));
}

static void expire (world_t *w)
{
    retain_for (w, 0, 0);
    w->fx.time += HOUR;
    while (leader_work (w))
        continue;
}

static void an_erasure_reaches_files_whose_later_names_have_expired (void **state)
{
    world_t *w = *state;

    put (w, "/p/file");
    put (w, "/p/dir/file");
    take_snapshot (w, "first");
    move (w, "/p/file", "/p/b");
    move (w, "/p/dir", "/c");
    remove_tree (w, "/p/b");
    remove_tree (w, "/c");
    expire (w);
    assert_int_equal (history_records (w), 6);
    erase (w, "/p");
    assert_int_equal (history_records (w), 0);
}

static void a_later_name_in_a_snapshot_keeps_the_file (void **state)
{
    world_t *w = *state;

    put (w, "/p/a");
    take_snapshot (w, "first");
    move (w, "/p/a", "/b");
    move (w, "/b", "/c");
    take_snapshot (w, "second");
    const uint64_t then = w->index;
    const node_t *node = tree_find (w->tree, "/c");
    remove_tree (w, "/c");
    expire (w);
    erase (w, "/p");
    assert_null (read_version (w, node, then, false));
}

static void an_erasure_of_the_root_reaches_files_without_any_name (void **state)
{
    world_t *w = *state;

    put (w, "/p/dir/a");
    take_snapshot (w, "first");
    move (w, "/p/dir", "/b");
    erase (w, "/p");
    remove_tree (w, "/b");
    expire (w);
    assert_int_equal (history_records (w), 3);
    erase (w, "/");
    assert_int_equal (history_records (w), 0);
}

static void an_erasure_of_older_history_reaches_files_deleted_later (void **state)
{
    world_t *w = *state;
    Dfs__OpErase *body = message_new (w->arena, op_erase);

    for (int i = 0; i < 2; i++) {
        put (w, "/p/dir/file");
        put (w, "/p/moved");
    }
    message_set (body, up_to, w->index);
    const node_t *node = tree_find (w->tree, "/p/dir/file");
    const uint64_t of_one_file = history_records (w) / 2;
    move (w, "/p/moved", "/moved");
    remove_tree (w, "/moved");
    remove_tree (w, "/p");
    const uint64_t records = history_records (w);
    ns_text (&body->path, "/p");
    assert_ok (submit (w, body));
    while (leader_work (w))
        continue;
    assert_true (of_one_file > 0);
    assert_int_equal (history_records (w), records - of_one_file);
    assert_null (read_version (w, node, body->up_to, false));
}

#define TEST(f) cmocka_unit_test_setup_teardown (f, setup, teardown)

int main (void)
{
    const struct CMUnitTest tests[] = {
        TEST (names_outlast_a_version_under_a_former_lock),
        cmocka_unit_test_setup_teardown (
            a_removed_snapshot_leaves_the_maximum_retention, setup_level_3, teardown),
        TEST (a_directory_without_versions_keeps_its_policies),
        TEST (a_file_without_a_name_cannot_be_replaced),
        TEST (an_erasure_reaches_files_whose_later_names_have_expired),
        TEST (a_later_name_in_a_snapshot_keeps_the_file),
        TEST (an_erasure_of_the_root_reaches_files_without_any_name),
        TEST (an_erasure_of_older_history_reaches_files_deleted_later),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests (tests, NULL, NULL);
}
