/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the list of recently changed names in a directory. A mirror misses no change if
 * it checks the listed names, and scans the whole directory only when a changed file
 * has none of these names. */
#include <stdio.h>
#include <string.h>

#include "broker/namespace/db/state.h"
#include "t/lib/seeds.h"
#include "t/unit/broker/namespace/ns_random_ops.h"

#define ROUNDS  400
#define ROWS    4096
#define TOUCHED 4096
#define ROOM    (1024 * 1024)

/* A directory entry with the attributes that a mirror copies. */
typedef struct row {
    uint64_t dir;
    char name;
    Dfs__Attr attr;
} row_t;

typedef struct rows {
    row_t all[ROWS];
    size_t n;
} rows_t;

static void gather (ns_fixture_t *fx, uint64_t dir, int depth, rows_t *out)
{
    for (char name = 'a'; name <= 'e' && depth < 32; name++) {
        const where_t where = {dir, &name, 1};
        Dfs__Attr *attr;
        if (namespace_stat (fx->ns, &where, 0, fx->arena, &attr, NULL) < 0)
            continue;
        assert_true (out->n < ROWS);
        out->all[out->n++] = (row_t){dir, name, *attr};
        if (attr->type == DFS__FILE_TYPE__FILE_DIRECTORY)
            gather (fx, attr->inode, depth + 1, out);
    }
}

static const row_t *find (const rows_t *rows, uint64_t dir, char name)
{
    for (size_t i = 0; i < rows->n; i++)
        if (rows->all[i].dir == dir && rows->all[i].name == name)
            return &rows->all[i];
    return NULL;
}

static bool has_directory (const rows_t *rows, uint64_t inode)
{
    for (size_t i = 0; i < rows->n; i++)
        if (rows->all[i].attr.inode == inode)
            return true;
    return inode == 1;
}

/* Ignores the attributes of directories, whose changes are reported separately. */
static bool is_same (const row_t *a, const row_t *b)
{
    return a && b && a->attr.inode == b->attr.inode &&
           (a->attr.type == DFS__FILE_TYPE__FILE_DIRECTORY ||
            (a->attr.version == b->attr.version && a->attr.mode == b->attr.mode &&
             a->attr.mtime_ns == b->attr.mtime_ns && a->attr.size == b->attr.size));
}

typedef struct told {
    uint64_t inodes[TOUCHED]; /* the inodes in the change feed */
    size_t n;
    bool all;
} told_t;

static void apply_some (ns_fixture_t *fx, rng_t *rng, told_t *told)
{
    for (uint64_t i = 1 + rng_below (rng, 12); i > 0; i--) {
        Dfs__Op op = DFS__OP__INIT;
        ns_random_op (fx, rng, &op);
        ns_apply (fx, &op);
        const namespace_touched_t *touched = namespace_touched (fx->ns);
        told->all |= touched->all || told->n + touched->n > TOUCHED;
        for (size_t k = 0; k < touched->n && !told->all; k++)
            told->inodes[told->n++] = touched->inodes[k];
    }
}

static Dfs__StatResult changed (ns_fixture_t *fx, uint64_t dir, uint64_t after)
{
    Dfs__StatResult out = DFS__STAT_RESULT__INIT;
    size_t room = ROOM;

    assert_ok (namespace_changed (fx->ns, dir, after, &room, fx->arena, &out, NULL));
    return out;
}

static bool has_name (const Dfs__StatResult *dir, char name)
{
    for (size_t i = 0; i < dir->n_changed; i++)
        if (dir->changed[i]->name.len == 1 &&
            dir->changed[i]->name.data[0] == (uint8_t)name)
            return true;
    return false;
}

static bool was_told (const told_t *told, uint64_t inode)
{
    for (size_t i = 0; i < told->n; i++)
        if (told->inodes[i] == inode)
            return true;
    return told->all;
}

static bool has_inode (const Dfs__StatResult *dir, uint64_t inode)
{
    for (size_t i = 0; i < dir->n_changed; i++)
        if (dir->changed[i]->inode == inode)
            return true;
    return false;
}

/* The highest inode of ROWS. */
static uint64_t newest (const rows_t *rows)
{
    uint64_t out = 0;

    for (size_t i = 0; i < rows->n; i++)
        out = rows->all[i].attr.inode > out ? rows->all[i].attr.inode : out;
    return out;
}

/* Checks that each changed entry is either listed by name, or is an existing file that
 * appears in the change feed and under no listed name. Returns the number listed by
 * name. */
static size_t check (ns_fixture_t *fx, const rows_t *before, const rows_t *after,
                     const told_t *told, uint64_t index)
{
    size_t named = 0;

    for (size_t i = 0; i < before->n + after->n; i++) {
        const row_t *row = i < before->n ? &before->all[i] : &after->all[i - before->n];
        const row_t *was = find (before, row->dir, row->name);
        const row_t *is = find (after, row->dir, row->name);
        if (is_same (was, is) || !has_directory (before, row->dir) ||
            !has_directory (after, row->dir))
            continue;
        const Dfs__StatResult dir = changed (fx, row->dir, index);
        assert_true (dir.all_changed);
        if (has_name (&dir, row->name)) {
            named++;
            continue;
        }
        assert_non_null (is); /* a mirror finds the file by its inode */
        assert_true (is->attr.inode <= newest (before));
        if (is->attr.nlink < 2) /* hard links need a full comparison */
            assert_true (was_told (told, is->attr.inode) &&
                         !has_inode (&dir, is->attr.inode));
    }
    return named;
}

static void names_that_changed_are_told (void **state)
{
    ns_fixture_t *fx = *state;
    static rows_t before, after;
    size_t named = 0;
    rng_t rng;

    rng_seed (&rng, seeds_single (20));
    for (size_t i = 0; i < ROUNDS; i++) {
        static told_t told;
        uint64_t index = namespace_applied (fx->ns);
        arena_reset (fx->arena);
        told.n = told.all = 0;
        before.n = after.n = 0;
        gather (fx, 1, 0, &before);
        apply_some (fx, &rng, &told);
        gather (fx, 1, 0, &after);
        named += check (fx, &before, &after, &told, index);
    }
    print_message ("# %zu names\n", named);
    if (seeds_are_default ())
        assert_true (named > ROUNDS / 4);
}

static void what_is_not_known_is_not_told (void **state)
{
    ns_fixture_t *fx = *state;
    uint64_t index;

    assert_ok (ns_mkdir (fx, "/d"));
    uint64_t dir = ns_stat (fx, "/d")->inode;
    index = namespace_applied (fx->ns);
    assert_ok (ns_put (fx, "c", "/d/f", "A"));
    assert_true (changed (fx, dir, index).all_changed);
    assert_int_equal (changed (fx, dir, index).n_changed, 1);

    /* The user has no permission to see the names. */
    namespace_ask_as (fx->ns, 99);
    assert_false (changed (fx, dir, index).all_changed);
    assert_int_equal (changed (fx, dir, index).n_changed, 0);
    namespace_ask_as (fx->ns, 0);

    /* The names do not fit in the reply. */
    Dfs__StatResult out = DFS__STAT_RESULT__INIT;
    size_t room = 1;
    assert_ok (namespace_changed (fx->ns, dir, index, &room, fx->arena, &out, NULL));
    assert_false (out.all_changed);

    /* There are more changes than the broker remembers. */
    for (int i = 0; i < 17000; i++) {
        arena_reset (fx->arena);
        assert_ok (ns_put (fx, "r", "/d/f", i % 2 ? "A" : "B"));
    }
    assert_false (changed (fx, dir, index).all_changed);
    index = namespace_applied (fx->ns);
    assert_true (changed (fx, dir, index).all_changed);

    /* The changes predate the broker's start. */
    ns_reopen (fx, false);
    assert_false (changed (fx, dir, index - 1).all_changed);
    assert_true (changed (fx, dir, index).all_changed);
}

/* Creates or replaces the files FROM to TO - 1 in /d. */
static void put_many (ns_fixture_t *fx, const char *how, int from, int to)
{
    char path[32];

    for (int i = from; i < to; i++) {
        arena_reset (fx->arena);
        snprintf (path, sizeof path, "/d/%d", i);
        assert_ok (ns_put (fx, how, path, "A"));
    }
}

/* If most of a directory has changed, a full listing is cheaper than the list of
 * names. */
static void so_many_are_told_as_are_worth_it (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (ns_mkdir (fx, "/d"));
    uint64_t dir = ns_stat (fx, "/d")->inode, index = namespace_applied (fx->ns);
    put_many (fx, "c", 0, 500);
    assert_int_equal (changed (fx, dir, index).n_changed, 500);
    put_many (fx, "c", 500, 1500);
    assert_false (changed (fx, dir, index).all_changed);
    index = namespace_applied (fx->ns);
    put_many (fx, "r", 0, 700);
    assert_int_equal (changed (fx, dir, index).n_changed, 700);
    put_many (fx, "r", 700, 800);
    assert_false (changed (fx, dir, index).all_changed);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown (names_that_changed_are_told, ns_setup,
                                         ns_teardown),
        cmocka_unit_test_setup_teardown (what_is_not_known_is_not_told, ns_setup,
                                         ns_teardown),
        cmocka_unit_test_setup_teardown (so_many_are_told_as_are_worth_it, ns_setup,
                                         ns_teardown),
    };

    return cmocka_run_group_tests_name ("names that changed lately", tests, NULL, NULL);
}
