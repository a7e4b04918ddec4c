/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the format level of a namespace. Features of a higher level leave no trace
 * before the raise, and work after it. ns_level_rows.c defines the features that need
 * level 2 here. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/format_level.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/fsck/dump.h"
#include "broker/namespace/fsck/fsck.h"
#include "common/kv_private.h"
#include "msgs/level.h"
#include "t/unit/broker/namespace/ns_fixture.h"

static int first_setup (void **state)
{
    ns_fixture_t *fx = calloc (1, sizeof *fx);
    ns_make (fx);
    fx->level = LEVEL_FIRST;
    ns_seed (fx);
    *state = fx;
    return 0;
}

static int raise_to (ns_fixture_t *fx, uint32_t level)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpLevel what = DFS__OP_LEVEL__INIT;
    op.op_case = DFS__OP__OP_LEVEL;
    op.level = &what;
    what.level = level;
    return ns_code (ns_apply (fx, &op));
}

static uint64_t freed (ns_fixture_t *fx, char tag)
{
    copykey_t key = {0};
    chunk_facts_t facts;
    ns_digest (tag, key.digest);
    assert_int_equal (namespace_chunk (fx->ns, &key, &facts, NULL), 1);
    return facts.freed;
}

/* Stores and deletes a file, and prunes until the chunk TAG has no references. */
static void free_chunk (ns_fixture_t *fx, char tag)
{
    assert_ok (ns_put (fx, "c", "/x", (char[]){tag, 0}));
    assert_ok (ns_rm (fx, "/x"));
    for (int i = 0; i < 3 && ns_refs (fx, tag) > 0; i++)
        ns_prune (fx, fx->time + SECOND, 100);
    assert_int_equal (ns_refs (fx, tag), 0);
}

/* Tables and counters of a higher level stay empty, because a later release would
 * otherwise find records that must not exist. */
static void tables_and_counters_wait (void **state)
{
    ns_fixture_t *fx = *state;
    view_t *view = &fx->ns->view;
    assert_int_equal (namespace_level (fx->ns), LEVEL_FIRST);
    free_chunk (fx, 'A');
    assert_int_equal (table_size (view, T_FREE), 0);
    assert_int_equal (freed (fx, 'A'), 0);
    fx->ns->counters[C_FORGOTTEN] = 7;
    assert_ok (ns_mkdir (fx, "/d"));
    assert_int_equal (fx->ns->counters[C_FORGOTTEN], 0);

    assert_ok (raise_to (fx, 2));
    assert_ok (raise_to (fx, 2)); /* a repeated request */
    assert_int_equal (namespace_level (fx->ns), 2);
    free_chunk (fx, 'B');
    assert_int_equal (table_size (view, T_FREE), 1);
    assert_int_not_equal (freed (fx, 'B'), 0);
    ns_reopen (fx, false);
    assert_int_equal (namespace_level (fx->ns), 2);
    assert_int_not_equal (freed (fx, 'B'), 0);
    assert_int_equal (table_size (&fx->ns->view, T_FREE), 1);
}

static int mkdir_mode (ns_fixture_t *fx, const char *path, uint32_t mode)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpMkdir what = DFS__OP_MKDIR__INIT;
    op.op_case = DFS__OP__OP_MKDIR;
    op.mkdir = &what;
    ns_text (&what.path, path);
    set_field (&what, mode, mode);
    return ns_code (ns_apply (fx, &op));
}

/* Older brokers skip unknown fields, so newer brokers must ignore them too until the
 * raise. */
static void fields_wait (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (mkdir_mode (fx, "/old", 0700));
    assert_int_equal (ns_stat (fx, "/old")->mode, 0755);
    assert_code (ns_symlink (fx, "old", "/link"), DFS_EVERSION);
    assert_code (ns_stat_code (fx, "/link"), DFS_ENOENT);
    assert_ok (ns_put (fx, "c", "/file", "A.B"));
    assert_string_equal (ns_content (fx, "/file"), "A.B");

    assert_ok (raise_to (fx, 2));
    assert_ok (mkdir_mode (fx, "/new", 0700));
    assert_int_equal (ns_stat (fx, "/new")->mode, 0700);
    assert_ok (ns_symlink (fx, "old", "/link"));
    assert_string_equal (ns_content (fx, "/file"), "A.B");
}

static void what_waits_is_named (void **state)
{
    dfs_error_t err;
    ns_fixture_t *fx = *state;
    Dfs__Op op = DFS__OP__INIT;
    op.op_case = DFS__OP__OP_COMMIT;
    op.commit = ns_commit_op (fx, "c", "/x", "AB");
    assert_ok (level_check (1, &op.base, &err));
    set_field (op.commit->extents[1], domain, 3);
    assert_code (level_check (1, &op.base, &err), DFS_EVERSION);
    assert_non_null (strstr (err.text, "Extent.domain) needs format level 2"));
    assert_ok (level_check (2, &op.base, &err));
    op.commit = ns_commit_op (fx, "c", "/x", "A.");
    assert_code (level_check (1, &op.base, &err), DFS_EVERSION);
    assert_non_null (strstr (err.text, "Extent.kind"));
    /* A downgrade omits the field from its copy, and leaves the original unchanged. */
    set_field (op.commit->extents[0], domain, 3);
    const Dfs__Op *fit = (const Dfs__Op *)level_downgrade (1, &op.base, fx->arena);
    assert_ptr_not_equal (fit, &op);
    assert_false (fit->commit->extents[0]->has_domain);
    assert_true (op.commit->extents[0]->has_domain);
    assert_int_equal (fit->commit->extents[1]->kind, DFS__EXTENT_KIND__EXTENT_HOLE);
}

/* At each level, the state hash is the same for a running broker and for one that has
 * just opened the stored state. */
static void the_hash_goes_by_the_level (void **state)
{
    ns_fixture_t *fx = *state;
    uint8_t hash[16], again[16];
    for (int i = 0; i < 3; i++) {
        if (i == 1)
            assert_ok (raise_to (fx, 2));
        else
            assert_ok (ns_put (fx, "cr", "/a", "A"));
        namespace_hash (fx->ns, hash);
        ns_reopen (fx, false);
        namespace_hash (fx->ns, again);
        assert_memory_equal (hash, again, 16);
    }
}

/* A log entry or a stored state of a future level is refused. */
static void higher_levels_are_refused (void **state)
{
    ns_fixture_t *fx = *state;
    dfs_error_t err;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpLevel what = DFS__OP_LEVEL__INIT;
    Dfs__Entry entry = DFS__ENTRY__INIT;
    Dfs__OpResult *result;
    uint8_t data[200];
    op.op_case = DFS__OP__OP_LEVEL;
    op.level = &what;
    what.level = LEVEL_MAX + 1;
    what.needs = (char[]){"9.1"};
    entry.version = 1;
    entry.op = &op;
    size_t len = dfs__entry__pack (&entry, data);
    assert_ok (namespace_commit (fx->ns, &err));
    assert_code (namespace_apply (fx->ns, namespace_applied (fx->ns) + 1, 1, data, len,
                                  fx->arena, &result, &err),
                 DFS_EVERSION);
    assert_non_null (strstr (err.text, "install dfs 9.1 or later"));
    ns_reopen (fx, false);
    assert_int_equal (namespace_level (fx->ns), LEVEL_FIRST);

    assert_ok (ns_mkdir (fx, "/d"));
    atomic_store (&fx->ns->level, LEVEL_MAX + 1);
    assert_ok (namespace_commit (fx->ns, &err));
    namespace_close (&fx->ns);
    assert_null (namespace_open (fx->dir, &err));
    assert_int_equal (err.code, DFS_EVERSION);
    assert_non_null (strstr (err.text, "is at format level 7"));
    assert_code (namespace_fsck (fx->dir, NULL, NULL, &err), DFS_EVERSION);
}

static int plain_teardown (void **state)
{
    ns_fixture_t *fx = *state;
    ns_unmake (fx);
    free (fx);
    return 0;
}

/* A table does not exist until a release that knows it opens the namespace. */
static void a_missing_table_is_empty (void **state)
{
    ns_fixture_t *fx = *state;
    dfs_error_t err;
    char path[4200];
    assert_ok (ns_put (fx, "c", "/a", "A"));
    namespace_close (&fx->ns);
    snprintf (path, sizeof path, "%s/namespace", fx->dir);
    kv_t *kv = kv_open (path, table_names, T_COUNT, 1ULL << 40, 0, &err);
    assert_non_null (kv);
    kv_txn_t *txn = kv_begin (kv, true, &err);
    assert_int_equal (mdb_drop (txn->mdb, kv_dbi (kv, T_DROP), 1), 0);
    assert_int_equal (mdb_drop (txn->mdb, kv_dbi (kv, T_JOB), 1), 0);
    txn->written++;
    assert_ok (kv_commit (kv, &txn, &err));
    kv_close (&kv);
    assert_int_equal (namespace_fsck (fx->dir, NULL, NULL, &err), 0);
    FILE *null = fopen ("/dev/null", "w");
    assert_ok (namespace_dump (fx->dir, null, &err));
    fclose (null);
    fx->ns = namespace_open (fx->dir, &err);
    assert_non_null (fx->ns);
    assert_string_equal (ns_content (fx, "/a"), "A");
}

int main (void)
{
#define TEST(f, teardown) cmocka_unit_test_setup_teardown (f, first_setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST (tables_and_counters_wait, plain_teardown),
        TEST (fields_wait, ns_teardown),
        TEST (what_waits_is_named, ns_teardown),
        TEST (the_hash_goes_by_the_level, ns_teardown),
        TEST (higher_levels_are_refused, plain_teardown),
        TEST (a_missing_table_is_empty, ns_teardown),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("namespace level", tests, NULL, NULL);
}
