/* SPDX-License-Identifier: MPL-2.0 */
/* Simulates brokers that support different format levels and share one log. The brokers
 * are upgraded and downgraded, fall behind, crash, and copy each other's state, and at
 * some point the level is raised. Brokers that have applied the same entries must have
 * equal states before, at and after the raise.
 *
 * A level 1 broker behaves like release 1: it skips unknown fields, and exits at the
 * raise. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/state.h"
#include "msgs/level.h"
#include "t/lib/seeds.h"
#include "t/unit/broker/namespace/ns_random_ops.h"

enum { BROKERS = 3, STEPS = 900, PLANTED_AT = 100 };

typedef struct broker {
    ns_fixture_t fx;
    uint32_t program; /* the highest level that it supports */
    bool ended;       /* it exited: the log or its disk has a higher level */
} broker_t;

typedef struct logged {
    uint8_t *data;
    size_t len;
    uint8_t hash[16]; /* the state hash after this entry */
    bool applied;
} logged_t;

typedef struct world {
    rng_t rng;
    uint64_t time;
    broker_t brokers[BROKERS];
    logged_t log[STEPS + 3]; /* by index; 1 is the seed */
    uint64_t last;
    uint64_t raised; /* index of the raise; 0: not yet */
    unsigned mixed;  /* entries logged while both releases ran */
    unsigned refused, replaced, ended, taken;
    uint64_t differs; /* index after which two states differed */
} world_t;

static bool one_in (world_t *w, uint64_t n)
{
    return rng_below (&w->rng, n) == 0;
}

static bool all_know (const world_t *w, uint32_t level)
{
    for (int i = 0; i < BROKERS; i++)
        if (w->brokers[i].program < level || w->brokers[i].ended)
            return false;
    return true;
}

/* --- the log --- */

static void append (world_t *w, Dfs__Op *op)
{
    Dfs__Entry entry = DFS__ENTRY__INIT;
    logged_t *at = &w->log[++w->last];

    entry.version = 1;
    entry.time_ns = w->time += SECOND / 4;
    entry.op = op;
    at->len = dfs__entry__get_packed_size (&entry);
    at->data = malloc (at->len);
    assert_non_null (at->data);
    dfs__entry__pack (&entry, at->data);
}

/* Returns in *DATA the part of an entry that broker B understands. Returns false if B
 * must exit at this entry. */
static bool read_as (broker_t *b, const logged_t *at, const uint8_t **data, size_t *len)
{
    *data = at->data;
    *len = at->len;
    if (b->program == LEVEL_MAX)
        return true;
    const Dfs__Entry *entry =
        dfs__entry__unpack (arena_allocator (b->fx.arena), at->len, at->data);
    assert_non_null (entry);
    if (entry->op->op_case == DFS__OP__OP_LEVEL)
        return false;
    const ProtobufCMessage *known =
        level_downgrade (b->program, &entry->base, b->fx.arena);
    uint8_t *packed = arena_alloc (b->fx.arena, at->len + 1);
    *len = protobuf_c_message_pack (known, packed);
    *data = packed;
    return true;
}

static void apply_next (world_t *w, broker_t *b)
{
    uint64_t index = namespace_applied (b->fx.ns) + 1;
    logged_t *at = &w->log[index];
    const uint8_t *data;
    size_t len;
    uint8_t hash[16];
    Dfs__OpResult *result;
    dfs_error_t err = {0};

    arena_reset (b->fx.arena);
    if (!read_as (b, at, &data, &len)) {
        b->ended = true;
        w->ended++;
        return;
    }
    int rc =
        namespace_apply (b->fx.ns, index, 1, data, len, b->fx.arena, &result, &err);
    if (rc < 0)
        print_message ("# entry %" PRIu64 ": %s\n", index, err.text);
    assert_int_equal (rc, 0);
    namespace_hash (b->fx.ns, hash);
    if (at->applied && memcmp (hash, at->hash, sizeof hash) != 0 && !w->differs)
        w->differs = index;
    at->applied = true;
    memcpy (at->hash, hash, sizeof hash);
}

static void catch_up (world_t *w, broker_t *b, uint64_t most)
{
    while (!b->ended && most-- > 0 && namespace_applied (b->fx.ns) < w->last)
        apply_next (w, b);
}

/* --- events --- */

/* Submits a client's change with B as the leader. A new release refuses features of the
 * next level. An old release logs unknown fields unchanged. */
static void change (world_t *w, broker_t *b)
{
    Dfs__Op op = DFS__OP__INIT;
    dfs_error_t err;

    catch_up (w, b, UINT64_MAX);
    if (b->ended)
        return;
    arena_reset (b->fx.arena);
    b->fx.time = w->time;
    ns_random_op (&b->fx, &w->rng, &op);
    if (op.op_case == DFS__OP__OP_MKDIR && one_in (w, 2))
        set_field (op.mkdir, mode, 0700);
    bool refuses = b->program == LEVEL_MAX
                       ? level_check (namespace_level (b->fx.ns), &op.base, &err) < 0
                       : op.op_case == DFS__OP__OP_SYMLINK; /* clients know this */
    w->refused += refuses;
    if (refuses)
        return;
    w->mixed += !w->raised && !all_know (w, LEVEL_MAX);
    append (w, &op);
}

static void raise_level (world_t *w)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpLevel what = DFS__OP_LEVEL__INIT;

    op.op_case = DFS__OP__OP_LEVEL;
    op.level = &what;
    what.level = LEVEL_MAX;
    append (w, &op);
    w->raised = w->last;
}

/* Restarts B on its disk with another release. B exits if the disk's level is too high
 * for that release. */
static void replace (world_t *w, broker_t *b, uint32_t program)
{
    ns_reopen (&b->fx, one_in (w, 2));
    b->program = program;
    b->ended = namespace_level (b->fx.ns) > program;
    w->replaced++;
    w->ended += b->ended;
}

/* B has lost its disk, and installs a copy of FROM's namespace. */
static void take_state (world_t *w, broker_t *b, broker_t *from)
{
    char path[128];
    uint64_t index;
    dfs_error_t err;

    assert_ok (namespace_commit (from->fx.ns, &err));
    if (from == b || namespace_level (from->fx.ns) > b->program)
        return;
    snprintf (path, sizeof path, "%s/taken", b->fx.dir);
    assert_ok (namespace_copy (from->fx.ns, path, &index, &err));
    namespace_close (&b->fx.ns);
    assert_ok (namespace_put (b->fx.dir, path, &err));
    b->fx.ns = namespace_open (b->fx.dir, &err);
    assert_non_null (b->fx.ns);
    assert_int_equal (namespace_applied (b->fx.ns), index);
    b->ended = false;
    w->taken++;
}

static void step (world_t *w, unsigned n)
{
    broker_t *b = &w->brokers[rng_below (&w->rng, BROKERS)];

    change (w, b);
    for (int i = 0; i < BROKERS; i++)
        catch_up (w, &w->brokers[i], rng_below (&w->rng, 4));
    b = &w->brokers[rng_below (&w->rng, BROKERS)];
    if (one_in (w, 40))
        assert_ok (namespace_commit (b->fx.ns, NULL));
    if (one_in (w, 60))
        replace (w, b, b->program); /* a restart or a crash */
    /* In the second half, downgrades stop, so that the level can be raised. */
    if (one_in (w, 30))
        replace (w, b, n > STEPS / 2 || one_in (w, 2) ? LEVEL_MAX : LEVEL_FIRST);
    if (one_in (w, 100))
        take_state (w, b, &w->brokers[rng_below (&w->rng, BROKERS)]);
    if (n > STEPS / 2 && !w->raised && all_know (w, LEVEL_MAX)) {
        raise_level (w);
        /* B is downgraded just after it has announced support for the next level. */
        replace (w, b, LEVEL_FIRST);
    }
}

/* --- a run --- */

static void end (world_t *w)
{
    for (int i = 0; i < BROKERS; i++) {
        broker_t *b = &w->brokers[i];
        if (!w->differs) {
            replace (w, b, LEVEL_MAX);
            catch_up (w, b, UINT64_MAX);
            assert_int_equal (namespace_applied (b->fx.ns), w->last);
            assert_int_equal (namespace_level (b->fx.ns), LEVEL_MAX);
            assert_int_equal (ns_faults (&b->fx), 0);
        }
        ns_unmake (&b->fx);
    }
    for (uint64_t i = 1; i <= w->last; i++)
        free (w->log[i].data);
}

/* Returns the index after which the states differ, or 0 if they are equal. With
 * PLANTED, one broker starts to use the next level before the raise. */
static uint64_t run (uint64_t seed, bool planted)
{
    world_t *w = calloc (1, sizeof *w);

    assert_non_null (w);
    rng_seed (&w->rng, seed);
    for (int i = 0; i < BROKERS; i++) {
        ns_fixture_t *fx = &w->brokers[i].fx;
        ns_make (fx);
        fx->level = LEVEL_FIRST;
        ns_seed (fx);
        assert_ok (namespace_commit (fx->ns, NULL));
        w->brokers[i].program = LEVEL_FIRST;
        w->time = fx->time;
    }
    w->last = 1;
    for (unsigned n = 0; n < STEPS && !w->differs; n++) {
        if (planted && n >= PLANTED_AT)
            atomic_store (&w->brokers[0].fx.ns->level, LEVEL_MAX);
        step (w, n);
    }
    uint64_t raised = w->raised, after = w->last - raised;
    end (w);
    uint64_t differs = w->differs;
    print_message (
        "# seed %" PRIu64 ": %" PRIu64 " entries, raised at %" PRIu64
        ", %u with both programs, %u refused, %u programs replaced, %u ended, "
        "%u states taken\n",
        seed, w->last, raised, w->mixed, w->refused, w->replaced, w->ended, w->taken);
    if (!planted && seeds_are_default ())
        assert_true (raised && after > 50 && w->mixed > 50 && w->refused && w->ended);
    free (w);
    return differs;
}

static void states_are_equal_at_every_level (void **state)
{
    (void)state;
    FOR_SEEDS (8)
    {
        assert_int_equal (run (seed, false), 0);
    }
}

static void one_that_does_not_wait_is_found (void **state)
{
    (void)state;
    assert_revealed ("an early use of the next level", 1, 8, run (seed, true));
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (states_are_equal_at_every_level),
        cmocka_unit_test (one_that_does_not_wait_is_found),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("level_sim", tests, NULL, NULL);
}
