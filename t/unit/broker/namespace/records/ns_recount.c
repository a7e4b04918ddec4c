/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the change of policy of a file that one log entry cannot count again. The
 * teardown runs fsck, which compares all references. The program has one thread. */
#include <string.h>

#include "broker/namespace/db/state.h"
#include "t/unit/broker/namespace/ns_fixture.h"

/* The file has more leaves than one index page can hold. */
enum { APPENDS = 9, EXTENTS = 4000, STEP = 4096 };

static void assign (ns_fixture_t *fx, const char *path, uint32_t policy, int code)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSetattr set = DFS__OP_SETATTR__INIT;

    ns_text (&set.path, path);
    set_field (&set, policy, policy);
    op.op_case = DFS__OP__OP_SETATTR;
    op.setattr = &set;
    const Dfs__OpResult *result = ns_apply (fx, &op);
    assert_code (ns_code (result), code);
    assert_int_equal (result->job, 0);
}

/* Makes /f under policy 2. Only its last append has the chunk Z. */
static void make_file (ns_fixture_t *fx)
{
    char tags[EXTENTS + 1] = {0};

    for (int i = 0; i < APPENDS; i++) {
        memset (tags, i == APPENDS - 1 ? 'Z' : 'A' + i, EXTENTS);
        Dfs__OpCommit *commit = ns_commit_op (fx, "ca", "/f", tags);
        set_field (commit, policy, 2);
        assert_ok (ns_code (ns_commit (fx, commit)));
        arena_reset (fx->arena);
    }
}

static uint32_t replicas_of (ns_fixture_t *fx, char tag)
{
    copykey_t key = {0};
    chunk_facts_t facts;

    ns_digest (tag, key.digest);
    assert_int_equal (namespace_chunk (fx->ns, &key, &facts, NULL), 1);
    return facts.replicas;
}

static void step (ns_fixture_t *fx)
{
    assert_ok (ns_code (ns_step (fx, namespace_next_job (fx->ns, 0), STEP)));
}

/* Completes all jobs and prunes all history. */
static void settle (ns_fixture_t *fx)
{
    while (namespace_next_job (fx->ns, 0))
        step (fx);
    while (namespace_oldest_past (fx->ns) != UINT64_MAX)
        assert_ok (ns_code (ns_prune (fx, fx->time, 10000)));
}

static void assert_all_replicas (ns_fixture_t *fx, uint32_t replicas)
{
    for (int i = 0; i < APPENDS - 1; i++)
        assert_int_equal (replicas_of (fx, (char)('A' + i)), replicas);
    assert_int_equal (replicas_of (fx, 'Z'), replicas);
}

static void a_large_file_changes_its_policy_in_steps (void **state)
{
    ns_fixture_t *fx = *state;

    make_file (fx);
    const Dfs__Attr before = *ns_stat (fx, "/f");
    assign (fx, "/f", 1, DFS_OK);
    assert_int_equal (ns_stat (fx, "/f")->policy, 1);
    step (fx);
    assert_int_equal (ns_faults (fx), 0);
    ns_reopen (fx, false);
    settle (fx);
    assert_all_replicas (fx, 2);
    assert_int_equal (ns_refs (fx, 'Z'), EXTENTS);
    const Dfs__Attr *after = ns_stat (fx, "/f");
    assert_int_equal (after->version, before.version);
    assert_int_equal (after->size, before.size);
    assert_int_equal (after->chunks, before.chunks);
    assert_memory_equal (after->sha256_tree.data, before.sha256_tree.data, 32);
}

static void a_clone_continues_the_recount (void **state)
{
    ns_fixture_t *fx = *state;

    make_file (fx);
    assign (fx, "/f", 1, DFS_OK);
    step (fx);
    assert_ok (ns_cp (fx, "/f", "/g"));
    assert_ok (ns_rm (fx, "/f"));
    settle (fx);
    assert_all_replicas (fx, 2);
}

static void another_assignment_starts_again (void **state)
{
    ns_fixture_t *fx = *state;

    make_file (fx);
    assign (fx, "/f", 1, DFS_OK);
    settle (fx);
    assign (fx, "/f", 2, DFS_OK);
    step (fx);
    assert_int_equal (replicas_of (fx, 'A'), 3);
    assert_int_equal (replicas_of (fx, 'Z'), 2);
    assign (fx, "/f", 1, DFS_OK);
    settle (fx);
    assert_all_replicas (fx, 2);
}

/* A write cuts a leaf, so that the tree refers to two parts of it. */
static void writes_and_appends_proceed_meanwhile (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpWrite write = DFS__OP_WRITE__INIT;
    Dfs__WriteRange hole = DFS__WRITE_RANGE__INIT, *ranges[] = {&hole};

    make_file (fx);
    assign (fx, "/f", 1, DFS_OK);
    step (fx);
    ns_text (&write.path, "/f");
    hole.offset = 20000500;
    hole.length = 2000;
    write.ranges = ranges;
    write.n_ranges = 1;
    op.op_case = DFS__OP__OP_WRITE;
    op.write = &write;
    assert_ok (ns_code (ns_apply (fx, &op)));
    assert_ok (ns_put (fx, "a", "/f", "Y"));
    const uint64_t chunks = ns_stat (fx, "/f")->chunks;
    settle (fx);
    assert_all_replicas (fx, 2);
    assert_int_equal (ns_stat (fx, "/f")->chunks, chunks);
    assert_int_equal (ns_refs (fx, 'F'), EXTENTS - 1);
}

static void new_content_ends_the_recount (void **state)
{
    ns_fixture_t *fx = *state;

    make_file (fx);
    assign (fx, "/f", 1, DFS_OK);
    step (fx);
    assert_ok (ns_put (fx, "r", "/f", "Y"));
    step (fx);
    assert_int_equal (namespace_next_job (fx->ns, 0), 0);
    settle (fx);
    assert_int_equal (ns_refs (fx, 'A') + ns_refs (fx, 'Z'), 0);
}

static void put_under (ns_fixture_t *fx, const char *how, const char *tags,
                       uint32_t policy)
{
    Dfs__OpCommit *commit = ns_commit_op (fx, how, "/f", tags);

    set_field (commit, policy, policy);
    assert_ok (ns_code (ns_commit (fx, commit)));
}

static void history_with_the_same_content_follows_the_file (void **state)
{
    ns_fixture_t *fx = *state;

    put_under (fx, "c", "AB", 2);
    const Dfs__Attr first = *ns_stat (fx, "/f");
    put_under (fx, "r", "BC", 2);
    assign (fx, "/f", 2, DFS_OK); /* adds a history record */
    assign (fx, "/f", 1, DFS_OK);
    assert_int_equal (replicas_of (fx, 'C'), 2);
    assert_int_equal (ns_refs (fx, 'C'), 1);
    assert_int_equal (replicas_of (fx, 'B'), 3); /* the first version has it too */
    assert_string_equal (ns_content_of (fx, first.inode, first.version), "AB");
    assert_int_equal (ns_faults (fx), 0);
    settle (fx);
    assert_int_equal (replicas_of (fx, 'B'), 2);
    assert_string_equal (ns_content (fx, "/f"), "BC");
}

static void history_follows_a_large_file_after_the_last_step (void **state)
{
    ns_fixture_t *fx = *state;

    make_file (fx);
    assign (fx, "/f", 1, DFS_OK);
    while (namespace_next_job (fx->ns, 0))
        step (fx);
    assert_ok (ns_code (ns_prune (fx, 0, 10000))); /* only frees the old pages */
    assert_int_equal (replicas_of (fx, 'Z'), 2);
    assert_int_equal (replicas_of (fx, 'A'), 3);
}

static void a_copy_keeps_its_policy (void **state)
{
    ns_fixture_t *fx = *state;

    put_under (fx, "c", "AB", 2);
    assert_ok (ns_cp (fx, "/f", "/g"));
    assign (fx, "/f", 1, DFS_OK);
    assert_int_equal (replicas_of (fx, 'A'), 3);
}

static void level_2_refuses_the_change (void **state)
{
    ns_fixture_t fx;

    (void)state;
    ns_make (&fx);
    fx.level = 2;
    ns_seed (&fx);
    make_file (&fx);
    assign (&fx, "/f", 1, DFS_ETOOBIG);
    assert_int_equal (ns_faults (&fx), 0);
    ns_unmake (&fx);
}

#define TEST(name) cmocka_unit_test_setup_teardown (name, ns_setup, ns_teardown)

int main (void)
{
    const struct CMUnitTest tests[] = {
        TEST (a_large_file_changes_its_policy_in_steps),
        TEST (a_clone_continues_the_recount),
        TEST (another_assignment_starts_again),
        TEST (writes_and_appends_proceed_meanwhile),
        TEST (new_content_ends_the_recount),
        TEST (history_with_the_same_content_follows_the_file),
        TEST (history_follows_a_large_file_after_the_last_step),
        TEST (a_copy_keeps_its_policy),
        cmocka_unit_test (level_2_refuses_the_change),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests (tests, NULL, NULL);
}
