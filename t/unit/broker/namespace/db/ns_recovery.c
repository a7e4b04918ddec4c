/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the verification of copies, and the rollback of operations that are refused
 * after they have written. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "broker/namespace/admin/audit.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/db/verify.h"
#include "common/io.h"
#include "common/log.h"
#include "t/lib/seeds.h"
#include "t/unit/broker/namespace/ns_random_ops.h"

enum { PAGE = 4096 };

static int late_code; /* the result of the last step of each operation, or 0 */

// NOLINTNEXTLINE(*-reserved-identifier)
__typeof__ (audit_record_op) __real_audit_record_op, __wrap_audit_record_op;

// NOLINTNEXTLINE(*-reserved-identifier)
int __wrap_audit_record_op (op_t *op, const Dfs__Op *what, dfs_error_t *err)
{
    const int rc = __real_audit_record_op (op, what, err);

    return rc == 0 && late_code && op->ns->undo.len ? refuse (err, late_code) : rc;
}

/* Applies OP without a session and without advancing the time. */
static int apply_refused (ns_fixture_t *fx, Dfs__Op *op, int code,
                          Dfs__OpResult **result)
{
    Dfs__Entry entry = DFS__ENTRY__INIT;
    dfs_error_t err;

    entry.version = 1;
    entry.op = op;
    uint8_t *data = arena_need (fx->arena, dfs__entry__get_packed_size (&entry));
    late_code = code;
    const int rc =
        namespace_apply (fx->ns, namespace_applied (fx->ns) + 1, 1, data,
                         dfs__entry__pack (&entry, data), fx->arena, result, &err);
    late_code = 0;
    return rc;
}

static void a_late_refusal_changes_nothing (void **state)
{
    ns_fixture_t *fx = *state;
    uint8_t before[16], after[16];
    Dfs__OpResult *result;
    unsigned undone = 0;
    rng_t rng;

    log_set_level (LOG_ERROR);
    rng_seed (&rng, seeds_single (5));
    for (int i = 0; i < 3000; i++) {
        Dfs__Op op = DFS__OP__INIT;

        arena_reset (fx->arena);
        ns_random_op (fx, &rng, &op);
        namespace_hash (fx->ns, before);
        assert_ok (apply_refused (fx, &op, DFS_ETOOBIG, &result));
        namespace_hash (fx->ns, after);
        assert_memory_equal (before, after, sizeof before);
        assert_true (!fx->ns->rolled_back || result->code == DFS_ETOOBIG);
        undone += fx->ns->rolled_back > 0;
        fx->ns->rolled_back = 0;
        ns_apply (fx, &op);
    }
    if (seeds_are_default ())
        assert_true (undone > 300);
}

static void a_late_disk_error_is_no_result (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpResult *result;

    op.op_case = DFS__OP__OP_COMMIT;
    op.commit = ns_commit_op (fx, "c", "/a", "A");
    assert_ok (namespace_commit (fx->ns, NULL));
    assert_code (apply_refused (fx, &op, DFS_EDAMAGED, &result), DFS_EDAMAGED);
    ns_reopen (fx, true);
}

/* --- copies --- */

static char copy[128];

static const char *long_name (int i)
{
    static char path[256];

    snprintf (path, sizeof path, "/%05d%0240d", i * 7919 % 10007, 0);
    return path;
}

/* Copies N files, whose names make a deep tree, and some values in overflow pages. */
static uint64_t make_copy (ns_fixture_t *fx, int n)
{
    char target[4090] = {0};
    uint64_t index;

    memset (target, 'x', sizeof target - 1);
    for (int i = 0; i < n; i++) {
        arena_reset (fx->arena);
        assert_ok (i % 100 ? ns_put (fx, "c", long_name (i), "A")
                           : ns_symlink (fx, target, long_name (i)));
    }
    assert_ok (namespace_commit (fx->ns, NULL));
    snprintf (copy, sizeof copy, "%s/copy", fx->dir);
    assert_ok (namespace_copy (fx->ns, copy, &index, NULL));
    return index;
}

/* Checks that LMDB finds every record of the namespace in the copy. */
static void expect_same_records (ns_fixture_t *fx)
{
    MDB_env *env;
    MDB_txn *txn;
    MDB_dbi dbi;
    MDB_val key, value, found;

    assert_ok (state_begin (fx->ns, NULL));
    assert_int_equal (mdb_env_create (&env), 0);
    mdb_env_set_maxdbs (env, T_COUNT);
    mdb_env_set_mapsize (env, 1);
    assert_int_equal (
        mdb_env_open (env, copy, MDB_NOSUBDIR | MDB_RDONLY | MDB_NOLOCK, 0), 0);
    assert_int_equal (mdb_txn_begin (env, NULL, MDB_RDONLY, &txn), 0);
    for (int table = T_INODE; table < T_COUNT; table++) {
        uint8_t next[KEY_MAX] = {0};
        for (size_t len = 0;
             table_seek (&fx->ns->view, table, next, len, &key, &value, NULL) > 0;
             len = key.mv_size + 1) {
            assert_int_equal (mdb_dbi_open (txn, table_names[table], 0, &dbi), 0);
            assert_int_equal (mdb_get (txn, dbi, &key, &found), 0);
            assert_true (found.mv_size == value.mv_size &&
                         memcmp (found.mv_data, value.mv_data, value.mv_size) == 0);
            memcpy (next, key.mv_data, key.mv_size);
            next[key.mv_size] = 0;
        }
    }
    mdb_txn_abort (txn);
    mdb_env_close (env);
}

/* Flips a bit in the header of PAGE, in the start of a node, or anywhere. */
static void flip (uint8_t *page, rng_t *rng, int round)
{
    const size_t node = page[18] | (size_t)page[19] << 8;
    const size_t at = round % 3 == 0   ? rng_below (rng, 24)
                      : round % 3 == 1 ? node + rng_below (rng, 20)
                                       : rng_below (rng, PAGE);

    page[at % PAGE] ^= (uint8_t)(1 << rng_below (rng, 8));
}

static void damage_is_found_or_harmless (void **state)
{
    ns_fixture_t *fx = *state;
    const uint64_t index = make_copy (fx, 250);
    const int fd = open (copy, O_RDWR), rounds = getenv ("DFS_LONG") ? 100 : 7;
    const off_t size = lseek (fd, 0, SEEK_END);
    uint8_t old[PAGE], page[PAGE];
    dfs_error_t err;
    rng_t rng;

    rng_seed (&rng, seeds_single (1));
    for (off_t at = 0; at < size; at += PAGE) {
        assert_int_equal (pread (fd, old, PAGE, at), PAGE);
        for (int round = 0; round < rounds; round++) {
            flip (memcpy (page, old, PAGE), &rng, round);
            if (round == 0)
                memset (page, 0, PAGE);
            assert_int_equal (pwrite (fd, page, PAGE, at), PAGE);
            const int rc = namespace_verify (copy, index, NULL, NULL, &err);
            if (rc == DFS_OK)
                expect_same_records (fx);
            else
                assert_true (rc == DFS_EDAMAGED || rc == DFS_EVERSION);
        }
        assert_int_equal (pwrite (fd, old, PAGE, at), PAGE);
    }
    assert_ok (namespace_verify (copy, index, NULL, NULL, &err));
    for (off_t len = size - 1; len > 0; len /= 2) {
        assert_int_equal (ftruncate (fd, len), 0);
        assert_code (namespace_verify (copy, index, NULL, NULL, &err), DFS_EDAMAGED);
    }
    close (fd);
    unlink (copy);
}

/* Single pages are branches, which stay in the page cache. */
static bool count_windows (size_t bytes, void *arg)
{
    *(size_t *)arg += bytes > PAGE ? bytes : 0;
    return true;
}

static void a_copy_is_read_in_two_passes (void **state)
{
    ns_fixture_t *fx = *state;
    const uint64_t index = make_copy (fx, 5000), size = namespace_size (fx->ns);
    dfs_error_t err;
    size_t bytes = 0;

    assert_ok (namespace_verify (copy, index, count_windows, &bytes, &err));
    assert_in_range (bytes, size / 2, 5 * size / 2);
    unlink (copy);
}

#define TEST(f) cmocka_unit_test_setup_teardown (f, ns_setup, ns_teardown)

static int fail_fsync (enum io_op op, int, const char *, const char *, uint64_t,
                       uint64_t, const struct iovec *, int, void *)
{
    return op == IO_FSYNC ? EIO : 0;
}

static void a_copy_that_cannot_be_synced_is_deleted (void **state)
{
    static const io_hook_t hook = {.before = fail_fsync};
    ns_fixture_t *fx = *state;
    uint64_t index = make_copy (fx, 1);

    io_set_hook (&hook);
    const int rc = namespace_copy (fx->ns, copy, &index, NULL);
    io_set_hook (NULL);
    assert_code (rc, DFS_EIO);
    assert_int_equal (access (copy, F_OK), -1);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        TEST (a_late_refusal_changes_nothing),
        TEST (a_late_disk_error_is_no_result),
        TEST (damage_is_found_or_harmless),
        TEST (a_copy_is_read_in_two_passes),
        TEST (a_copy_that_cannot_be_synced_is_deleted),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("ns_recovery", tests, NULL, NULL);
}
