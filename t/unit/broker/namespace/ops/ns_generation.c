/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the additions of format level 3 to a file's record: generations, merges and
 * holes. */
#include <string.h>

#include "broker/namespace/db/state.h"
#include "t/unit/broker/namespace/ns_fixture.h"

static int apply_write (ns_fixture_t *fx, Dfs__OpWrite *write)
{
    Dfs__Op op = DFS__OP__INIT;
    ns_text (&write->path, "/f");
    op.op_case = DFS__OP__OP_WRITE;
    op.write = write;
    return ns_code (ns_apply (fx, &op));
}

/* Writes the chunk TAG at OFFSET, with the conditions that WRITE has. */
static int write_chunk (ns_fixture_t *fx, Dfs__OpWrite write, const char *tag,
                        uint64_t offset)
{
    Dfs__WriteRange range = DFS__WRITE_RANGE__INIT, *ranges[] = {&range};
    uint64_t size;
    range.offset = offset;
    range.length = 1000;
    range.n_extents = ns_extents (fx, tag, offset, &range.extents, &size);
    write.ranges = ranges;
    write.n_ranges = 1;
    return apply_write (fx, &write);
}

static int stat_generation (ns_fixture_t *fx, uint64_t inode, uint64_t generation,
                            Dfs__Attr **attr)
{
    dfs_error_t err;
    return namespace_stat_generation (fx->ns, inode, generation, STAT_OPEN, fx->arena,
                                      attr, &err);
}

static void each_generation_keeps_its_last_version (void **state)
{
    enum { N = 6 };
    ns_fixture_t *fx = *state;
    uint64_t generations[N], versions[N];
    Dfs__Attr *attr;
    for (int i = 0; i < N; i++) {
        assert_ok (ns_put (fx, "cr", "/f", "A"));
        generations[i] = ns_stat (fx, "/f")->generation;
        for (int k = 0; k < i; k++)
            assert_ok (ns_put (fx, "a", "/f", "B"));
        assert_int_equal (ns_stat (fx, "/f")->generation, generations[i]);
        versions[i] = ns_stat (fx, "/f")->version;
    }
    uint64_t inode = ns_stat (fx, "/f")->inode;
    for (int removed = 0; removed < 2; removed++) {
        for (int i = 0; i < N; i++) {
            assert_ok (stat_generation (fx, inode, generations[i], &attr));
            assert_int_equal (attr->version, versions[i]);
            assert_int_equal (attr->nlink, i == N - 1 && !removed);
        }
        assert_int_equal (ns_rm (fx, "/f"), removed ? DFS_ENOENT : DFS_OK);
    }
    assert_ok (ns_code (ns_prune (fx, fx->time, 10000)));
    assert_code (stat_generation (fx, inode, UINT64_MAX, &attr), DFS_ESTALE);
}

static void a_write_to_a_replaced_file_is_refused (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpWrite write = DFS__OP_WRITE__INIT;
    assert_ok (ns_put (fx, "c", "/f", "AB"));
    set_field (&write, expected_generation, ns_stat (fx, "/f")->generation);
    assert_ok (write_chunk (fx, write, "C", 0));
    assert_ok (ns_put (fx, "r", "/f", "DE"));
    assert_code (write_chunk (fx, write, "C", 0), DFS_ESTALE);
    assert_string_equal (ns_content (fx, "/f"), "DE");
}

static void a_merge_changes_only_the_layout (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpWrite write = DFS__OP_WRITE__INIT;
    assert_ok (ns_put (fx, "c", "/f", "AB"));
    const Dfs__Attr before = *ns_stat (fx, "/f");
    set_field (&write, merge, true);
    assert_code (write_chunk (fx, write, "C", 0), DFS_EINVAL);
    set_field (&write, expected_version, before.version);
    assert_code (write_chunk (fx, write, "C", 1500), DFS_EINVAL);
    assert_ok (write_chunk (fx, write, "C", 0));
    const Dfs__Attr *after = ns_stat (fx, "/f");
    assert_int_equal (after->version, before.version);
    assert_int_equal (after->ctime_ns, before.ctime_ns);
    assert_int_equal (after->mtime_ns, before.mtime_ns);
    assert_string_equal (ns_content_of (fx, after->inode, after->layout), "CB");
    assert_string_equal (ns_content_of (fx, after->inode, before.version), "AB");
}

static void holes_are_counted_through_every_operation (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpWrite write = DFS__OP_WRITE__INIT;
    assert_ok (ns_code (ns_stage (fx, 7, 0, "A.", 0, 1)));
    Dfs__OpCommit *commit = ns_commit_op (fx, "c", "/f", "");
    set_field (commit, upload, 7);
    commit->size = 2000;
    assert_ok (ns_code (ns_commit (fx, commit)));
    assert_ok (ns_put (fx, "a", "/f", ".B"));
    assert_int_equal (ns_stat (fx, "/f")->hole_bytes, 2000);
    assert_ok (write_chunk (fx, write, "C", 500));
    assert_int_equal (ns_stat (fx, "/f")->hole_bytes, 1500);
    set_field (&write, min_size, 3000);
    assert_ok (apply_write (fx, &write));
    assert_int_equal (ns_stat (fx, "/f")->size, 4000);
    set_field (&write, min_size, 5000);
    assert_ok (apply_write (fx, &write));
    assert_ok (ns_cp (fx, "/f", "/g"));
    assert_int_equal (ns_stat (fx, "/g")->hole_bytes, 2500);
    assert_ok (ns_put (fx, "r", "/f", "A"));
    assert_int_equal (ns_stat (fx, "/f")->hole_bytes, 0);
}

/* Brokers of release 2 may be applying the same log. */
static void level_2_stores_none_of_it (void **state)
{
    ns_fixture_t fx;
    Dfs__OpWrite write = DFS__OP_WRITE__INIT;
    Dfs__OpLevel level = DFS__OP_LEVEL__INIT;
    Dfs__Op raise = DFS__OP__INIT;
    (void)state;
    ns_make (&fx);
    fx.level = 2;
    ns_seed (&fx);
    assert_ok (ns_put (&fx, "c", "/f", "A"));
    assert_ok (ns_put (&fx, "r", "/f", "AA."));
    assert_false (ns_stat (&fx, "/f")->has_generation);
    assert_false (ns_stat (&fx, "/f")->has_hole_bytes);
    set_field (&write, expected_generation, 99);
    assert_ok (write_chunk (&fx, write, "B", 0));

    level.level = 3;
    raise.op_case = DFS__OP__OP_LEVEL;
    raise.level = &level;
    assert_ok (ns_code (ns_apply (&fx, &raise)));
    assert_int_equal (ns_stat (&fx, "/")->below->files, 1);
    write.expected_generation = 0;
    assert_ok (write_chunk (&fx, write, "C", 1000));
    assert_ok (write_chunk (&fx, write, "D", 4000));
    assert_string_equal (ns_content (&fx, "/f"), "BC.D");
    assert_int_equal (ns_stat (&fx, "/f")->size, 5000);
    assert_int_equal (ns_stat (&fx, "/f")->hole_bytes,
                      1000); /* the old hole is unknown */
    assert_int_equal (ns_faults (&fx), 0);
    ns_unmake (&fx);
}

#define SEEDED(test) cmocka_unit_test_setup_teardown (test, ns_setup, ns_teardown)

int main (void)
{
    const struct CMUnitTest tests[] = {
        SEEDED (each_generation_keeps_its_last_version),
        SEEDED (a_write_to_a_replaced_file_is_refused),
        SEEDED (a_merge_changes_only_the_layout),
        SEEDED (holes_are_counted_through_every_operation),
        cmocka_unit_test (level_2_stores_none_of_it),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("ns_generation", tests, NULL, NULL);
}
