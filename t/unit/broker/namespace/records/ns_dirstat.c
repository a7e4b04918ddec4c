/* SPDX-License-Identifier: MPL-2.0 */
/* Compares the stored totals of each directory with a direct count of its tree, and
 * tests directory quotas. NS_STEPS sets the length of a run. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/fsck/fsck.h"
#include "broker/namespace/records/dirstat.h"
#include "common/rng.h"
#include "msgs/level.h"
#include "t/lib/seeds.h"
#include "t/unit/broker/namespace/ns_fixture.h"
#include "t/unit/broker/namespace/ns_random_ops.h"

/* --- the direct count --- */

typedef struct plain {
    ns_fixture_t *fx;
    uint64_t seen[20000]; /* hard-linked files that were counted */
    size_t n_seen;
    unsigned wrong, directories;
} plain_t;

static bool first_time (plain_t *c, uint64_t inode)
{
    for (size_t i = 0; i < c->n_seen; i++)
        if (c->seen[i] == inode)
            return false;
    assert_true (c->n_seen < 20000);
    c->seen[c->n_seen++] = inode;
    return true;
}

static sums_t count (plain_t *c, uint64_t dir);

static sums_t count_name (plain_t *c, uint64_t dir, uint64_t inode)
{
    Dfs__Attr *attr = NULL;
    sums_t out = {{0}};
    assert_ok (namespace_stat (c->fx->ns, &(where_t){inode, "", 0}, 0, c->fx->arena,
                               &attr, NULL));
    if (attr->type == DFS__FILE_TYPE__FILE_DIRECTORY) {
        out = count (c, inode);
        out.n[D_DIRECTORIES]++;
        return out;
    }
    if (attr->nlink > 1) { /* counts only in the parent that its record names */
        Dfs__RecInode *rec;
        uint8_t key[KEY_MAX];
        assert_int_equal (table_read (&c->fx->ns->view, T_INODE, key,
                                      key_id (key, inode), &dfs__rec_inode__descriptor,
                                      c->fx->arena, &rec, NULL),
                          1);
        if (rec->parent != dir || !first_time (c, inode))
            return out;
    }
    out.n[D_FILES] = attr->type == DFS__FILE_TYPE__FILE_REGULAR;
    out.n[D_OTHERS] = !out.n[D_FILES];
    out.n[D_BYTES] = out.n[D_FILES] * attr->size;
    out.n[D_CHUNKS] = attr->chunks;
    return out;
}

static sums_t count (plain_t *c, uint64_t dir)
{
    uint8_t key[KEY_MAX];
    size_t len = key_id (key, dir);
    sums_t out = {{0}};
    Dfs__Attr *attr = NULL;
    for (;;) {
        MDB_val k, v;
        key[len] = 0;
        if (table_seek (&c->fx->ns->view, T_DENTRY, key, len + 1, &k, &v, NULL) <= 0 ||
            memcmp (k.mv_data, key, 8) != 0)
            break;
        len = k.mv_size;
        memcpy (key, k.mv_data, len);
        Dfs__RecDentry *dentry = dfs__rec_dentry__unpack (
            arena_allocator (c->fx->arena), v.mv_size, v.mv_data);
        const sums_t its = count_name (c, dir, dentry->inode);
        sums_add (&out, &its);
    }
    assert_ok (namespace_stat (c->fx->ns, &(where_t){dir, "", 0}, 0, c->fx->arena,
                               &attr, NULL));
    const Dfs__Below *b = attr->below;
    assert_non_null (b);
    const sums_t kept = {{b->bytes, b->chunks, b->files, b->directories, b->others}};
    c->directories++;
    if (memcmp (&kept, &out, sizeof out) != 0 && c->wrong++ == 0)
        print_message ("# inode %llu: %llu bytes in %llu files kept, %llu in %llu "
                       "counted\n",
                       (unsigned long long)dir, (unsigned long long)b->bytes,
                       (unsigned long long)b->files, (unsigned long long)out.n[D_BYTES],
                       (unsigned long long)out.n[D_FILES]);
    return out;
}

/* Returns the number of directories whose stored totals differ from the count. */
static unsigned wrong (ns_fixture_t *fx, unsigned *directories)
{
    plain_t *c = calloc (1, sizeof *c);
    c->fx = fx;
    count (c, ROOT_INODE);
    unsigned n = c->wrong;
    if (directories)
        *directories += c->directories;
    free (c);
    return n;
}

/* --- random operations --- */

/* Generates operations that ns_random_op lacks: unlinking and relinking open files,
 * restores, writes, quotas and OpMake. */
static void more_ops (ns_fixture_t *fx, rng_t *rng, Dfs__Op *op)
{
    static const char *const dirs[] = {"/a", "/b", "/a/b", "/c/a", "/d"};
    const char *one = dirs[rng_below (rng, 5)], *two = dirs[rng_below (rng, 5)];
    arena_t *a = fx->arena;
    Dfs__Attr *attr;
#define MAKE(KIND, type, field)                                                        \
    op->op_case = DFS__OP__OP_##KIND;                                                  \
    op->field = arena_alloc (a, sizeof *op->field);                                    \
    dfs__op_##type##__init (op->field)
    switch (rng_below (rng, 6)) {
    case 0:
        MAKE (RESTORE, restore, restore);
        ns_text (&op->restore->path, one);
        ns_text (&op->restore->to, two);
        set_field (op->restore, at, namespace_applied (fx->ns) - rng_below (rng, 60));
        op->restore->max_records = 10000;
        return;
    case 1:
        MAKE (WRITE, write, write);
        ns_text (&op->write->path, one);
        set_field (op->write, size, rng_below (rng, 5000));
        return;
    case 2:
        MAKE (UNLINK, unlink, unlink);
        ns_text (&op->unlink->path, one);
        attr = ns_stat (fx, one);
        op->unlink->keep = arena_alloc (a, sizeof *op->unlink->keep);
        op->unlink->keep[0] = attr ? attr->inode : 1;
        op->unlink->n_keep = 1;
        return;
    case 3:
        MAKE (LINK, link, link);
        set_field (op->link, from_base, 2 + rng_below (rng, 200));
        ns_text (&op->link->from, "");
        ns_text (&op->link->to, two);
        return;
    case 4:
        MAKE (QUOTA_SET, quota_set, quota_set);
        ns_text (&op->quota_set->path, one);
        set_field (op->quota_set, bytes,
                   rng_below (rng, 2) ? rng_below (rng, 9000) : 0);
        return;
    default:
        MAKE (MAKE, make, make);
        ns_text (&op->make->path, one);
        op->make->type = rng_below (rng, 2) ? DFS__FILE_TYPE__FILE_REGULAR
                                            : DFS__FILE_TYPE__FILE_DIRECTORY;
    }
}

static void step (ns_fixture_t *fx, rng_t *rng, unsigned *done)
{
    Dfs__Op op = DFS__OP__INIT;
    arena_reset (fx->arena);
    if (rng_below (rng, 3) == 0 && namespace_level (fx->ns) >= 2)
        more_ops (fx, rng, &op);
    else
        ns_random_op (fx, rng, &op);
    *done += ns_code (ns_apply (fx, &op)) == 0;
}

static void end_jobs (ns_fixture_t *fx)
{
    uint64_t job;
    fx->time += 3600 * SECOND; /* clients have abandoned their restores */
    while ((job = namespace_next_job (fx->ns, 0)) != 0)
        ns_step (fx, job, 500);
}

static void run (uint64_t seed, uint64_t steps)
{
    ns_fixture_t fx;
    rng_t rng;
    unsigned done = 0, directories = 0;
    rng_seed (&rng, seed);
    ns_make (&fx);
    ns_seed (&fx);
    fx.session = 3;
    for (uint64_t i = 0; i < steps; i++) {
        step (&fx, &rng, &done);
        fx.done_below = fx.request > 50 ? fx.request - 50 : 0;
        if (i % 10 == 0)
            assert_int_equal (wrong (&fx, &directories), 0);
    }
    end_jobs (&fx);
    assert_int_equal (wrong (&fx, &directories), 0);
    print_message ("# seed %llu: %u done, %u directories compared\n",
                   (unsigned long long)seed, done, directories);
    if (seeds_are_default ())
        assert_true (done > steps / 5 && directories > steps / 10);
    assert_int_equal (ns_faults (&fx), 0);
    ns_unmake (&fx);
}

static void rows_are_what_a_count_gives (void **state)
{
    (void)state;
    FOR_SEEDS (8)
    {
        run (seed, seeds_setting ("NS_STEPS", 1500));
    }
}

static void raise_level (ns_fixture_t *fx)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpLevel what = DFS__OP_LEVEL__INIT;
    op.op_case = DFS__OP__OP_LEVEL;
    op.level = &what;
    what.level = 2;
    assert_ok (ns_code (ns_apply (fx, &op)));
}

static const char *some_path (rng_t *rng, char path[16])
{
    for (int i = 0; i < 4; i++)
        sprintf (path + (size_t)i * 2, "/%c", (int)('a' + rng_below (rng, 5)));
    return path;
}

/* Creates files in many directories, some with hard links. */
static void grow (ns_fixture_t *fx, rng_t *rng)
{
    char one[16], two[16];
    for (int i = 0; i < 500; i++) {
        arena_reset (fx->arena);
        ns_put (fx, "cp", some_path (rng, one), "AB");
        ns_link (fx, one, some_path (rng, two));
    }
}

/* After an upgrade, existing trees are counted incrementally while they are in use. */
static void older_trees_are_counted (void **state)
{
    unsigned between = 0;
    (void)state;
    FOR_SEEDS (12)
    {
        ns_fixture_t fx;
        rng_t rng;
        unsigned done = 0;
        rng_seed (&rng, seed);
        ns_make (&fx);
        fx.level = LEVEL_FIRST;
        ns_seed (&fx);
        for (int i = 0; i < 300; i++)
            step (&fx, &rng, &done);
        grow (&fx, &rng);
        assert_ok (ns_put (&fx, "crp", "/z/file", "AB"));
        raise_level (&fx);
        assert_null (ns_stat (&fx, "/z")->below); /* partial totals are not reported */
        uint64_t counting = fx.ns->counters[C_COUNTING];
        assert_int_not_equal (counting, 0);
        while (fx.ns->counters[C_COUNTING]) {
            ns_step (&fx, counting, 16 + (uint32_t)rng_below (&rng, 30));
            for (uint64_t i = rng_below (&rng, 6); i > 0; i--, between++)
                step (&fx, &rng, &done);
            if (rng_below (&rng, 8) == 0)
                ns_reopen (&fx, false);
        }
        assert_int_equal (ns_stat (&fx, "/z")->below->files, 1);
        assert_int_equal (wrong (&fx, NULL), 0);
        end_jobs (&fx);
        assert_int_equal (wrong (&fx, NULL), 0);
        assert_int_equal (ns_faults (&fx), 0);
        ns_unmake (&fx);
    }
    print_message ("# %u operations while it was counted\n", between);
    if (seeds_are_default ())
        assert_true (between > 200);
}

static void gather (const char *text, void *arg)
{
    char *found = arg;
    if (strlen (found) + strlen (text) < 4000)
        sprintf (found + strlen (found), "%s; ", text);
}

/* Both the count and fsck detect a move that did not update the parent directories. */
static void a_planted_fault_is_found (void **state)
{
    ns_fixture_t fx;
    dirstat_t row;
    char found[4096] = "";
    (void)state;
    ns_make (&fx);
    ns_seed (&fx);
    assert_ok (ns_put (&fx, "cp", "/a/b/file", "ABC"));
    assert_ok (ns_mkdir (&fx, "/c"));
    assert_int_equal (wrong (&fx, NULL), 0);
    uint64_t a = ns_stat (&fx, "/a")->inode;
    assert_int_equal (dirstat_read (&fx.ns->view, a, &row, NULL), 1);
    assert_ok (ns_mv (&fx, "/a/b", "/c/b"));
    assert_int_equal (wrong (&fx, NULL), 0);
    op_t op = {.ns = fx.ns, .view = &fx.ns->view};
    assert_ok (dirstat_write (&op, a, &row, NULL));
    assert_int_equal (wrong (&fx, NULL), 1);
    namespace_close (&fx.ns);
    assert_true (namespace_fsck (fx.dir, gather, found, NULL) > 0);
    assert_non_null (strstr (found, "3000 bytes recorded, but 0 found"));
    fx.ns = namespace_open (fx.dir, NULL);
    ns_unmake (&fx);
}

/* --- quotas --- */

static int set_quota (ns_fixture_t *fx, const char *path, uint64_t bytes,
                      uint64_t files)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpQuotaSet what = DFS__OP_QUOTA_SET__INIT;
    op.op_case = DFS__OP__OP_QUOTA_SET;
    op.quota_set = &what;
    ns_text (&what.path, path);
    set_field (&what, bytes, bytes);
    set_field (&what, files, files);
    return ns_code (ns_apply (fx, &op));
}

static void nothing_goes_beyond_a_quota (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_mkdir (fx, "/q"));
    assert_ok (set_quota (fx, "/q", 4000, 0));
    assert_ok (ns_put (fx, "cp", "/q/d/one", "AB"));
    assert_code (ns_put (fx, "c", "/q/two", "ABC"), DFS_EQUOTA);
    assert_ok (ns_put (fx, "c", "/q/two", "A"));
    assert_code (ns_put (fx, "a", "/q/two", "AB"), DFS_EQUOTA);
    /* the replaced content is subtracted */
    assert_ok (ns_put (fx, "r", "/q/d/one", "CD"));
    assert_code (ns_put (fx, "r", "/q/d/one", "CDEF"), DFS_EQUOTA);
    assert_ok (ns_put (fx, "c", "/out", "AB"));
    assert_code (ns_cp (fx, "/out", "/q/out"), DFS_EQUOTA);
    assert_code (ns_mv (fx, "/out", "/q/out"), DFS_EQUOTA);
    assert_code (ns_link (fx, "/out", "/q/out"), DFS_EQUOTA);
    assert_ok (ns_mv (fx, "/out", "/q/two")); /* replaces another file */
    assert_ok (ns_rm (fx, "/q/two"));
    assert_ok (ns_put (fx, "cp", "/tree/f", "ABC"));
    assert_code (ns_mv (fx, "/tree", "/q/tree"), DFS_EQUOTA);
    assert_ok (set_quota (fx, "/q", 5000, 0));
    assert_ok (ns_mv (fx, "/tree", "/q/tree"));
    assert_ok (ns_mv (fx, "/q/tree", "/q/d/tree")); /* a move within the full quota */
    assert_ok (ns_link (fx, "/q/d/one", "/q/again"));
    assert_int_equal (ns_stat (fx, "/q")->below->bytes, 5000);
}

/* A quota below the current usage keeps existing files, and permits only changes that
 * do not add to the usage. */
static void a_quota_may_be_set_too_late (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_put (fx, "cp", "/q/one", "ABCD"));
    assert_ok (set_quota (fx, "/q", 1000, 0));
    assert_code (ns_put (fx, "c", "/q/two", "A"), DFS_EQUOTA);
    assert_ok (ns_put (fx, "c", "/q/empty", ""));
    assert_ok (ns_mv (fx, "/q/one", "/q/first"));
    assert_ok (ns_put (fx, "r", "/q/first", "AB"));
    assert_ok (ns_rm (fx, "/q/first"));
    assert_ok (ns_put (fx, "c", "/q/two", "A"));
    assert_ok (set_quota (fx, "/q", 0, 0));
    assert_ok (ns_put (fx, "c", "/q/three", "ABCD"));
    assert_int_equal (fx->ns->counters[C_QUOTAS], 0);
}

static void files_have_a_quota_too (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_mkdir (fx, "/q"));
    assert_ok (set_quota (fx, "/q", 0, 3));
    assert_code (ns_put (fx, "cp", "/q/a/b/c/file", "A"), DFS_EQUOTA);
    assert_ok (ns_put (fx, "cp", "/q/a/b/file", "A"));
    assert_code (ns_mkdir (fx, "/q/d"), DFS_EQUOTA);
    assert_code (ns_symlink (fx, "x", "/q/link"), DFS_EQUOTA);
    assert_ok (ns_put (fx, "r", "/q/a/b/file", "ABC"));
    assert_code (set_quota (fx, "/q/a/b/file", 1, 0), DFS_ENOTDIR);
    assert_ok (ns_code (ns_rm_tree (fx, "/q")));
    assert_int_equal (fx->ns->counters[C_QUOTAS], 0);
}

int main (void)
{
#define TEST(f) cmocka_unit_test_setup_teardown (f, ns_setup, ns_teardown)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (rows_are_what_a_count_gives),
        cmocka_unit_test (older_trees_are_counted),
        cmocka_unit_test (a_planted_fault_is_found),
        TEST (nothing_goes_beyond_a_quota),
        TEST (a_quota_may_be_set_too_late),
        TEST (files_have_a_quota_too),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("sizes of directories", tests, NULL, NULL);
}
