/* SPDX-License-Identifier: MPL-2.0 */
/* The same random entries in two namespaces give the same state, whatever crashes and
 * commits come between, and that state is sound. NS_STEPS sets the length of a run. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/fsck/fsck.h"
#include "common/rng.h"
#include "msgs/transport/envelope.h"
#include "t/lib/seeds.h"
#include "t/unit/broker/namespace/ns_fixture.h"
#include "t/unit/broker/namespace/ns_random_ops.h"

typedef struct pair {
    ns_fixture_t one; /* commits now and then */
    ns_fixture_t two; /* crashes as well, and gets the entries since its commit again */
    uint8_t **log;
    size_t *lens;
    uint64_t n;
    unsigned ok;
    unsigned refused;
    unsigned carrying;
} pair_t;

static void apply_logged (ns_fixture_t *fx, const pair_t *p, uint64_t index)
{
    Dfs__OpResult *result;
    dfs_error_t err;
    int rc = namespace_apply (fx->ns, index, 1, p->log[index - 1], p->lens[index - 1],
                              fx->arena, &result, &err);
    if (rc < 0)
        print_message ("# entry %llu: %s\n", (unsigned long long)index, err.text);
    assert_int_equal (rc, 0);
}

static void apply_both (pair_t *p, Dfs__Entry *entry)
{
    p->log = realloc (p->log, (p->n + 1) * sizeof *p->log);
    p->lens = realloc (p->lens, (p->n + 1) * sizeof *p->lens);
    p->lens[p->n] = dfs__entry__get_packed_size (entry);
    p->log[p->n] = malloc (p->lens[p->n]);
    dfs__entry__pack (entry, p->log[p->n++]);
    int code = ns_code (ns_apply_entry (&p->one, entry));
    p->ok += code == 0;
    p->refused += code != 0;
    apply_logged (&p->two, p, p->n);
}

static void same_hash (const pair_t *p)
{
    uint8_t one[16], two[16];
    namespace_hash (p->one.ns, one);
    namespace_hash (p->two.ns, two);
    assert_memory_equal (one, two, 16);
}

static void print_fault (const char *fault, void *arg)
{
    (void)arg;
    print_message ("# fsck: %s\n", fault);
}

static void crash_and_catch_up (pair_t *p)
{
    ns_reopen (&p->two, true);
    for (uint64_t i = namespace_applied (p->two.ns) + 1; i <= p->n; i++)
        apply_logged (&p->two, p, i);
}

/* Turns the inline contents of COMMIT into chunks. */
static Dfs__OpCommit *as_chunks (Dfs__OpCommit *commit, bool carried)
{
    for (size_t i = 0; i < commit->n_extents; i++)
        if (commit->extents[i]->kind == DFS__EXTENT_KIND__EXTENT_INLINE) {
            commit->extents[i]->kind = DFS__EXTENT_KIND__EXTENT_CHUNK;
            set_field (commit->extents[i], carried, carried);
        }
    return commit;
}

static int carry (ns_fixture_t *fx, const char *path, const char *tags)
{
    return ns_code (
        ns_commit (fx, as_chunks (ns_commit_op (fx, "cri", path, tags), true)));
}

/* Returns the operation that the leader would now propose for the chunk TAG. */
static Dfs__Op offloaded (ns_fixture_t *fx, char tag)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OffloadedChunk *chunk = message_new (fx->arena, offloaded_chunk);
    copykey_t key = {0};
    chunk_facts_t facts;

    ns_digest (tag, key.digest);
    assert_true (namespace_chunk (fx->ns, &key, &facts, NULL) >= 0);
    chunk->carried = facts.carried;
    chunk->key =
        (ProtobufCBinaryData){COPYKEY_LEN, arena_need (fx->arena, COPYKEY_LEN)};
    copykey_pack (&key, chunk->key.data);
    op.op_case = DFS__OP__OP_OFFLOADED;
    op.offloaded = message_new (fx->arena, op_offloaded);
    message_add (fx->arena, op.offloaded, chunks, chunk);
    return op;
}

static void run (uint64_t seed, uint64_t steps)
{
    pair_t p = {0};
    rng_t rng;
    rng_seed (&rng, seed);
    ns_make (&p.one);
    ns_make (&p.two);
    ns_seed (&p.one);
    ns_seed (&p.two);
    p.log = calloc (1, sizeof *p.log);
    p.lens = calloc (1, sizeof *p.lens);
    p.n = 1;
    assert_ok (namespace_commit (p.two.ns, NULL));
    for (uint64_t i = 0; i < steps; i++) {
        arena_reset (p.one.arena);
        arena_reset (p.two.arena);
        Dfs__Op op = DFS__OP__INIT;
        Dfs__Entry entry = DFS__ENTRY__INIT;
        ns_random_op (&p.one, &rng, &op);
        if (op.op_case == DFS__OP__OP_COMMIT && rng_below (&rng, 3) == 0)
            as_chunks (op.commit, true);
        else if (rng_below (&rng, 30) == 0)
            op = offloaded (&p.one, (char)('0' + rng_below (&rng, 10)));
        p.carrying += namespace_carried_bytes (p.one.ns) > 0;
        entry.version = 1;
        entry.op = &op;
        entry.time_ns = p.one.time += SECOND / 4;
        if (rng_below (&rng, 4)) {
            set_field (&entry, session, 1 + rng_below (&rng, 2));
            set_field (&entry, request, i > 5 ? i - rng_below (&rng, 4) : i + 1);
            set_field (&entry, done_below, i > 20 ? i - 20 : 0);
        }
        uint8_t hash[16];
        if (i % 8 == 0) {
            set_field (&entry, hash_index, namespace_applied (p.one.ns));
            namespace_hash (p.one.ns, hash);
            entry.has_hash = 1;
            entry.hash.data = hash;
            entry.hash.len = 16;
        }
        apply_both (&p, &entry);
        if (rng_below (&rng, 40) == 0)
            assert_ok (namespace_commit (p.one.ns, NULL));
        if (rng_below (&rng, 60) == 0)
            assert_ok (namespace_commit (p.two.ns, NULL));
        if (rng_below (&rng, 150) == 0)
            crash_and_catch_up (&p);
        same_hash (&p);
    }
    print_message ("# %u done, %u refused\n", p.ok, p.refused);
    if (seeds_are_default ())
        assert_true (p.ok > steps / 5 && p.refused > steps / 20 && p.carrying > 0);
    namespace_close (&p.one.ns);
    namespace_close (&p.two.ns);
    assert_int_equal (namespace_fsck (p.one.dir, print_fault, NULL, NULL), 0);
    assert_int_equal (namespace_fsck (p.two.dir, print_fault, NULL, NULL), 0);
    for (uint64_t i = 1; i < p.n; i++)
        free (p.log[i]);
    free (p.log);
    free (p.lens);
    ns_unmake (&p.one);
    ns_unmake (&p.two);
}

static void equal_entries_give_equal_states (void **state)
{
    (void)state;
    FOR_SEEDS (6)
    {
        run (seed, seeds_setting ("NS_STEPS", 1500));
    }
}

static void gather (const char *text, void *arg)
{
    char *found = arg;
    if (strlen (found) + strlen (text) < 4000)
        sprintf (found + strlen (found), "%s; ", text);
}

/* A fault of each kind is planted, and must be named. */
static void fsck_finds_what_is_wrong (void **state)
{
    static const struct {
        enum table table;
        const char *fault;
    } rows[] = {
        {T_INODE, "is missing"},
        {T_DENTRY, "names"},
        {T_PAGE, "is missing"},
        {T_PAGE_REFS, "references recorded"},
        {T_CHUNK, "is missing"},
        {T_INLINE, "is missing"},
        {T_INLINE, "slots belong to no inline content"},
        {T_INLINE_DATA, "its slot is missing"},
        {T_CARRIED, "the chunk is missing, corrupt or unreferenced"},
        {T_PAST_INODE, "is missing"},
        {T_DUE, "is missing from the history log"},
        {T_SESSION, "request: the session of a stored result is missing"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        ns_fixture_t fx;
        ns_make (&fx);
        ns_seed (&fx);
        fx.session = 3;
        assert_ok (ns_put (&fx, "cpi", "/d/f", "AB1"));
        assert_ok (ns_cp (&fx, "/d/f", "/d/g"));
        assert_ok (ns_put (&fx, "ci", "/d/h", "C2"));
        if (rows[i].table == T_CARRIED)
            assert_ok (carry (&fx, "/d/k", "3"));
        assert_ok (ns_rm (&fx, "/d/h"));
        MDB_val k, v;
        op_t op = {.ns = fx.ns, .view = &fx.ns->view};
        uint8_t key[KEY_MAX];
        assert_int_equal (table_before (op.view, rows[i].table,
                                        "\xff\xff\xff\xff\xff\xff", 6, &k, &v, NULL),
                          1);
        size_t len = k.mv_size;
        memcpy (key, k.mv_data, len);
        assert_ok (table_del (&op, rows[i].table, key, len, NULL));
        namespace_close (&fx.ns);
        char found[4096] = "";
        assert_true (namespace_fsck (fx.dir, gather, found, NULL) > 0);
        if (!strstr (found, rows[i].fault))
            print_message ("# %s: %s\n", table_names[rows[i].table], found);
        assert_non_null (strstr (found, rows[i].fault));
        fx.ns = namespace_open (fx.dir, NULL);
        ns_unmake (&fx);
    }
}

static void inline_contents_of_both_levels_coexist (void **state)
{
    ns_fixture_t fx;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpLevel level = DFS__OP_LEVEL__INIT;
    (void)state;
    ns_make (&fx);
    fx.level = 2;
    ns_seed (&fx);
    assert_ok (ns_put (&fx, "ci", "/old", "1"));
    assert_int_equal (table_size (&fx.ns->view, T_INLINE_DATA), 0);
    level.level = 3;
    op.op_case = DFS__OP__OP_LEVEL;
    op.level = &level;
    assert_ok (ns_code (ns_apply (&fx, &op)));
    assert_ok (ns_put (&fx, "ci", "/new", "1232"));
    assert_int_equal (table_size (&fx.ns->view, T_INLINE_DATA), 2);
    assert_int_equal (ns_faults (&fx), 0); /* this verifies each content */
    assert_ok (ns_rm (&fx, "/old"));
    assert_ok (ns_rm (&fx, "/new"));
    fx.time += 400 * 24 * 3600 * SECOND;
    while (namespace_oldest_past (fx.ns) != UINT64_MAX)
        assert_ok (ns_code (ns_prune (&fx, fx.time, 1000)));
    assert_int_equal (table_size (&fx.ns->view, T_INLINE), 0);
    assert_int_equal (table_size (&fx.ns->view, T_INLINE_DATA), 0);
    ns_unmake (&fx);
}

static void carried_bytes_end_with_the_last_reference (void **state)
{
    ns_fixture_t *fx = *state;

    assert_code (carry (fx, "/no/f", "1"), DFS_ENOENT);
    assert_int_equal (namespace_carried_bytes (fx->ns), 0);
    assert_ok (carry (fx, "/f", "121"));
    Dfs__Op late = offloaded (fx, '1');
    Dfs__OpCommit *copy = as_chunks (ns_commit_op (fx, "c", "/copy", "1"), false);
    set_field (copy, placed_index, namespace_applied (fx->ns));
    assert_ok (ns_rm (fx, "/f"));
    assert_int_equal (namespace_carried_bytes (fx->ns), 20);
    fx->time += 400 * 24 * 3600 * SECOND;
    while (namespace_oldest_past (fx->ns) != UINT64_MAX)
        assert_ok (ns_code (ns_prune (fx, fx->time, 1000)));
    assert_int_equal (table_size (&fx->ns->view, T_CARRIED), 0);
    /* The leader has checked both of these entries before the deletion. */
    assert_code (ns_code (ns_commit (fx, copy)), DFS_EMISSING);
    assert_ok (carry (fx, "/f", "1"));
    assert_ok (ns_code (ns_apply (fx, &late)));
    assert_int_equal (namespace_carried_bytes (fx->ns), 10);
    assert_ok (ns_code (ns_commit (fx, copy)));
    Dfs__Op current = offloaded (fx, '1');
    assert_ok (ns_code (ns_apply (fx, &current)));
    assert_int_equal (namespace_carried_bytes (fx->ns), 0);
    assert_int_equal (ns_refs (fx, '1'), 2);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (equal_entries_give_equal_states),
        cmocka_unit_test (fsck_finds_what_is_wrong),
        cmocka_unit_test (inline_contents_of_both_levels_coexist),
        cmocka_unit_test_setup_teardown (carried_bytes_end_with_the_last_reference,
                                         ns_setup, ns_teardown),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("namespace random", tests, NULL, NULL);
}
