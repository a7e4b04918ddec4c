/* SPDX-License-Identifier: MPL-2.0 */
/* Compares random writes, truncations, appends and copies with plain arrays, for both
 * current files and old versions. NS_STEPS sets the length of a run. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/state.h"
#include "common/rng.h"
#include "t/lib/seeds.h"
#include "t/unit/broker/namespace/ns_fixture.h"

enum { FILES = 3, VERSIONS = 24, SIZE_MAX_ = 40000, CHUNK = 1000 };

/* The model of a file. Each element encodes a chunk's letter and an offset in that
 * chunk, or is 0 in a hole. */
typedef struct model {
    uint32_t bytes[SIZE_MAX_];
    uint64_t size;
    uint64_t inode, version;
} model_t;

typedef struct world {
    ns_fixture_t *fx;
    rng_t rng;
    model_t files[FILES];
    model_t past[VERSIONS]; /* a ring of old versions of all files */
    size_t n_past;
    uint8_t digests[26][32]; /* the digest of each letter */
} world_t;

static uint32_t cell (char tag, uint64_t place)
{
    return (uint32_t)tag << 16 | (uint32_t)place;
}

/* Returns an extent at OFFSET that refers to at most ROOM bytes of a random chunk. */
static Dfs__Extent *random_extent (world_t *w, uint64_t offset, uint64_t room,
                                   char *tag)
{
    Dfs__Extent *e = arena_alloc (w->fx->arena, sizeof *e);
    uint64_t most = room < 60 ? room : 60;
    dfs__extent__init (e);
    *tag = (char)('A' + rng_below (&w->rng, 26));
    e->offset = offset;
    e->length = 1 + rng_below (&w->rng, most);
    e->kind = DFS__EXTENT_KIND__EXTENT_CHUNK;
    e->has_digest = 1;
    e->digest.len = 32;
    e->digest.data = arena_alloc (w->fx->arena, 32);
    ns_digest (*tag, e->digest.data);
    set_field (e, chunk_length, CHUNK);
    set_field (e, chunk_offset, rng_below (&w->rng, CHUNK - e->length + 1));
    return e;
}

static void put (model_t *m, uint64_t at, uint64_t length, char tag, uint64_t place)
{
    for (uint64_t i = 0; i < length; i++)
        m->bytes[at + i] = tag ? cell (tag, place + i) : 0;
    if (at + length > m->size)
        m->size = at + length;
}

/* Returns a random range of LENGTH bytes at AT, and applies it to M at BASE + AT. */
static Dfs__WriteRange *random_range (world_t *w, model_t *m, uint64_t base,
                                      uint64_t at, uint64_t length)
{
    Dfs__WriteRange *r = arena_alloc (w->fx->arena, sizeof *r);
    dfs__write_range__init (r);
    r->offset = at;
    r->length = length;
    r->extents = arena_alloc (w->fx->arena, length * sizeof *r->extents);
    if (rng_below (&w->rng, 6) == 0) {
        put (m, base + at, length, 0, 0);
        return r;
    }
    for (uint64_t done = 0; done < length;) {
        char tag;
        Dfs__Extent *e = random_extent (w, at + done, length - done, &tag);
        put (m, base + at + done, e->length, tag, e->chunk_offset);
        r->extents[r->n_extents++] = e;
        done += e->length;
    }
    return r;
}

static Dfs__OpResult *apply_write (world_t *w, Dfs__OpWrite *write)
{
    Dfs__Op op = DFS__OP__INIT;
    op.op_case = DFS__OP__OP_WRITE;
    op.write = write;
    return ns_apply (w->fx, &op);
}

static void keep_past (world_t *w, const model_t *m)
{
    w->past[w->n_past++ % VERSIONS] = *m;
}

/* Writes random ranges to both the file and its model M. */
static void random_write (world_t *w, model_t *m)
{
    Dfs__OpWrite write = DFS__OP_WRITE__INIT;
    Dfs__WriteRange *ranges[8];
    bool append = rng_below (&w->rng, 5) == 0;
    uint64_t base = append ? m->size : 0, size = m->size;
    uint64_t at = rng_below (&w->rng, append ? 20 : size + 50);
    keep_past (w, m);
    set_field (&write, path_base, m->inode);
    set_field (&write, placed_policy, 2); /* the stricter one */
    write.ranges = ranges;
    for (size_t n = rng_below (&w->rng, 8); n > 0; n--) {
        uint64_t length = 1 + rng_below (&w->rng, rng_below (&w->rng, 8) ? 40 : 3000);
        if (base + at + length > SIZE_MAX_)
            break;
        for (uint64_t hole = m->size; hole < base + at; hole++)
            m->bytes[hole] = 0;
        ranges[write.n_ranges++] = random_range (w, m, base, at, length);
        at += length + rng_below (&w->rng, 3) * rng_below (&w->rng, 500);
    }
    if (append)
        set_field (&write, append, 1);
    if (rng_below (&w->rng, 12) == 0) {
        uint64_t least = write.n_ranges ? base + ranges[write.n_ranges - 1]->offset +
                                              ranges[write.n_ranges - 1]->length
                                        : 0;
        uint64_t to = least + rng_below (&w->rng, SIZE_MAX_ - least);
        for (uint64_t hole = m->size; hole < to; hole++)
            m->bytes[hole] = 0;
        m->size = to;
        set_field (&write, size, to);
    }
    Dfs__OpResult *result = apply_write (w, &write);
    assert_ok (ns_code (result));
    assert_int_equal (result->size, m->size);
    assert_int_equal (result->inode, m->inode);
    m->version = result->version;
    char path[8];
    uint64_t holes = 0;
    for (uint64_t i = 0; i < m->size; i++)
        holes += m->bytes[i] == 0;
    snprintf (path, sizeof path, "/%d", (int)(m - w->files));
    assert_int_equal (ns_stat (w->fx, path)->hole_bytes, holes);
}

/* Asserts that the version of the file that M describes has M's content. */
static void compare (world_t *w, const model_t *m)
{
    uint64_t offset = 0;
    bool more = true;
    while (more) {
        Dfs__Extent **extents;
        size_t n;
        dfs_error_t err;
        int rc = namespace_extents (w->fx->ns, m->inode, m->version, offset, 300,
                                    w->fx->arena, &extents, &n, &more, &err);
        if (rc < 0)
            print_message ("# inode %llu version %llu: %s\n",
                           (unsigned long long)m->inode, (unsigned long long)m->version,
                           err.text);
        assert_ok (rc);
        for (size_t i = 0; i < n; i++) {
            const Dfs__Extent *e = extents[i];
            char tag = 0;
            assert_int_equal (e->offset, offset);
            assert_true (offset + e->length <= m->size);
            for (tag = 'A'; e->has_digest && tag <= 'Z'; tag++)
                if (memcmp (w->digests[tag - 'A'], e->digest.data, 32) == 0)
                    break;
            for (uint64_t k = 0; k < e->length; k++)
                assert_int_equal (m->bytes[offset + k],
                                  e->has_digest ? cell (tag, e->chunk_offset + k) : 0);
            offset += e->length;
        }
    }
    assert_int_equal (offset, m->size);
}

static void make_file (world_t *w, size_t i)
{
    char path[8];
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpMake make = DFS__OP_MAKE__INIT;
    snprintf (path, sizeof path, "/%zu", i);
    ns_text (&make.path, path);
    make.type = DFS__FILE_TYPE__FILE_REGULAR;
    op.op_case = DFS__OP__OP_MAKE;
    op.make = &make;
    Dfs__OpResult *result = ns_apply (w->fx, &op);
    assert_ok (ns_code (result));
    w->files[i].size = 0;
    w->files[i].inode = result->inode;
    w->files[i].version = result->version;
}

/* Copies a file. The two files share their extents until one of them changes. */
static void copy_file (world_t *w, size_t from, size_t to)
{
    char a[8], b[8];
    if (from == to)
        return;
    snprintf (a, sizeof a, "/%zu", from);
    snprintf (b, sizeof b, "/%zu", to);
    keep_past (w, &w->files[to]);
    assert_ok (ns_cp (w->fx, a, b));
    Dfs__Attr *attr = ns_stat (w->fx, b);
    w->files[to] = w->files[from];
    w->files[to].inode = attr->inode;
    w->files[to].version = attr->version;
}

static void change_policy (world_t *w, size_t i)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSetattr set = DFS__OP_SETATTR__INIT;
    set_field (&set, path_base, w->files[i].inode);
    set_field (&set, policy, 1 + (uint32_t)rng_below (&w->rng, 2));
    op.op_case = DFS__OP__OP_SETATTR;
    op.setattr = &set;
    int code = ns_code (ns_apply (w->fx, &op));
    assert_ok (code);
}

static void run (uint64_t seed, uint64_t steps)
{
    ns_fixture_t fx;
    world_t *w = calloc (1, sizeof *w);
    w->fx = &fx;
    rng_seed (&w->rng, seed);
    ns_make (&fx);
    ns_seed (&fx);
    for (char tag = 'A'; tag <= 'Z'; tag++)
        ns_digest (tag, w->digests[tag - 'A']);
    for (size_t i = 0; i < FILES; i++)
        make_file (w, i);
    for (uint64_t step = 0; step < steps; step++) {
        size_t i = rng_below (&w->rng, FILES);
        arena_reset (fx.arena);
        switch (rng_below (&w->rng, 60)) {
        case 0:
            copy_file (w, i, rng_below (&w->rng, FILES));
            break;
        case 1:
            change_policy (w, i);
            break;
        case 2: /* pruning must not damage the remaining versions */
            assert_ok (ns_code (ns_prune (&fx, fx.time, 10000)));
            w->n_past = 0;
            break;
        case 3:
            ns_reopen (&fx, false);
            break;
        default:
            random_write (w, &w->files[i]);
        }
        compare (w, &w->files[i]);
        if (step % 16 == 0 && w->n_past >= VERSIONS)
            compare (w, &w->past[rng_below (&w->rng, VERSIONS)]);
    }
    for (size_t i = 0; i < FILES; i++)
        compare (w, &w->files[i]);
    assert_int_equal (ns_faults (&fx), 0);
    /* Deleting and pruning all files leaves no pages or references. */
    for (size_t i = 0; i < FILES; i++) {
        char path[8];
        snprintf (path, sizeof path, "/%zu", i);
        assert_ok (ns_rm (&fx, path));
    }
    while (namespace_oldest_past (fx.ns) != UINT64_MAX)
        assert_ok (ns_code (ns_prune (&fx, fx.time, 10000)));
    assert_int_equal (fx.ns->counters[C_PAGES], 0);
    for (char tag = 'A'; tag <= 'Z'; tag++)
        assert_int_equal (ns_refs (&fx, tag), 0);
    assert_int_equal (ns_faults (&fx), 0);
    ns_unmake (&fx);
    free (w);
}

static void random_writes_are_as_in_an_array (void **state)
{
    (void)state;
    FOR_SEEDS (4)
    {
        run (seed, seeds_setting ("NS_STEPS", 1200));
    }
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (random_writes_are_as_in_an_array),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("namespace write", tests, NULL, NULL);
}
