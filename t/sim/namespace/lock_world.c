/* SPDX-License-Identifier: MPL-2.0 */
/* Applies the entries of one seed, keeps its own account of running time, and records
 * the trace. */
#include <inttypes.h>
#include <stdlib.h>

#include "broker/namespace/db/state.h"
#include "common/bytes.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"
#include "t/sim/namespace/lock_sim.h"
#include "t/unit/broker/any_message.h"

enum { STEPS_MAX = 20000 };

/* Listings need a commit after each entry, but no disk ever fails here. */
static void open_reader (world_t *w)
{
    namespace_t *ns = w->fx.ns;

    assert_ok (state_begin (ns, NULL));
    assert_int_equal (mdb_env_set_flags (kv_env (ns->view.kv), MDB_NOSYNC, 1), 0);
    assert_ok (namespace_commit (ns, NULL));
    w->reader = namespace_reader_new (ns, NULL);
    assert_non_null (w->reader);
}

static void count (world_t *w, const Dfs__Op *op, int code)
{
    const size_t row = (size_t)(operation_of (op) - operations);

    w->tally->drawn[row]++;
    w->tally->succeeded[row] += code == 0;
}

world_t *world_new (uint64_t seed, uint32_t level, tally_t *tally)
{
    world_t *w = calloc (1, sizeof *w);

    assert_non_null (w);
    ns_make (&w->fx);
    w->fx.level = level;
    w->fx.time = 20000 * (24 * HOUR) - SECOND;
    ns_seed (&w->fx);
    open_reader (w);
    w->arena = arena_new (1 << 30);
    w->listing = arena_new (1 << 30);
    w->placed = map_new (0);
    rng_seed (&w->rng, seed);
    w->seed = seed;
    w->tally = tally;
    w->steps = calloc (STEPS_MAX, sizeof *w->steps);
    assert_non_null (w->steps);
    w->index = 1;
    w->time = w->fx.time;
    for (int actor = ADMIN; actor < ACTORS; actor++)
        w->sessions[actor] = (uint64_t)actor;
    count (w, world_op (w, message_new (w->arena, op_seed)), 0);
    w->promises = promises_new ();
    promises_check (w, 0);
    return w;
}

void world_destroy (world_t **self_p)
{
    world_t *w = *self_p;

    namespace_reader_destroy (&w->reader);
    ns_unmake (&w->fx);
    promises_destroy (&w->promises);
    arena_destroy (&w->arena);
    arena_destroy (&w->listing);
    map_destroy (&w->placed, NULL);
    free (w->steps);
    free (w);
    *self_p = NULL;
}

void world_reopen (world_t *w, bool fsck)
{
    namespace_reader_destroy (&w->reader);
    assert_ok (namespace_commit (w->fx.ns, NULL));
    if (!fsck)
        ns_reopen (&w->fx, true);
    else if (ns_faults (&w->fx) != 0)
        world_fail (w, "fsck has found faults");
    open_reader (w);
}

Dfs__Op *world_op (world_t *w, void *body)
{
    Dfs__Op *op = message_new (w->arena, op);
    const unsigned id = envelope_case (&dfs__op__descriptor, body);

    any_put (w->arena, &op->base,
             protobuf_c_message_descriptor_get_field (&dfs__op__descriptor, id),
             (any_value_t){.message = body});
    return op;
}

/* Every other entry carries its chunks. Workers have those of the other entries. */
static void store_chunks (world_t *w, Dfs__Op *op)
{
    const operation_content_t content = operation_content (op);
    const Dfs__Extent *extent;
    copykey_t key;

    if (w->index % 2 && namespace_level (w->fx.ns) >= FEATURE_CARRIED_CHUNKS)
        fast_carry (w->arena, op, true);
    for (size_t i = 0; (extent = content_extent (&content, i)); i++)
        if (extent->kind == DFS__EXTENT_KIND__EXTENT_CHUNK && !extent->carried)
            map_put (w->placed, get_be64 (extent->digest.data), w);
    if (op->op_case != DFS__OP__OP_OFFLOADED)
        return;
    for (size_t i = 0; i < op->offloaded->n_chunks; i++) {
        copykey_unpack (op->offloaded->chunks[i]->key.data, &key);
        map_put (w->placed, get_be64 (key.digest), w);
        w->tally->offloaded++;
    }
}

const Dfs__OpResult *world_apply (world_t *w, enum actor actor, Dfs__Op *op)
{
    static const Dfs__OpResult skipped = DFS__OP_RESULT__INIT;
    Dfs__Entry entry = DFS__ENTRY__INIT;

    if (w->index + 1 == STEPS_MAX)
        world_fail (w, "the leader never runs out of work");
    if (w->failure[0])
        return &skipped;
    entry.version = 1;
    entry.time_ns = w->fx.time;
    entry.op = op;
    if (actor != LEADER) {
        message_set (&entry, user, ADMIN_ID + actor - ADMIN);
        message_set (&entry, session, w->sessions[actor]);
        message_set (&entry, request, w->index);
        message_set (&entry, done_below, w->index);
    }
    const uint64_t passed = w->fx.time > w->time ? w->fx.time - w->time : 0;
    w->time += passed;
    w->running += passed < HOUR ? passed : HOUR;
    if (namespace_level (w->fx.ns) >= FEATURE_CLOCK_LEAPS) {
        message_set (&entry, running_ns, w->running);
        w->time = w->fx.time;
    }
    w->latest = w->time > w->latest ? w->time : w->latest;
    step_t *step = &w->steps[++w->index];
    *step = (step_t){op, actor, 0, w->time, w->running, NULL};

    arena_reset (w->fx.arena);
    store_chunks (w, op);
    const Dfs__OpResult *result = fast_apply (&w->fx, &w->tentative, &entry);
    step->code = ns_code (result);
    count (w, op, step->code);
    if (step->code == DFS_EEXPIRED)
        w->sessions[actor] += ACTORS;
    w->job = result->job > w->job ? result->job : w->job;
    promises_check (w, result->job);
    versions_check (w);
    if (tentative_any (&w->tentative) && step->tree && step[-1].tree) {
        read_tentative (w, step->tree, step[-1].tree);
        read_tentative (w, step[-1].tree, step->tree);
    }
    return result;
}

void world_fail (world_t *w, const char *format, ...)
{
    va_list arguments;

    if (w->failure[0])
        return;
    va_start (arguments, format);
    vsnprintf (w->failure, sizeof w->failure, format, arguments);
    va_end (arguments);
}

void world_print_trace (const world_t *w)
{
    static const char *const names[ACTORS] = {"leader", "admin", "bob", "eve"};

    printf ("# log index, running time in seconds, sender, result and operation:\n");
    for (uint64_t i = 2; i <= w->index; i++) {
        const step_t *step = &w->steps[i];
        printf ("# %4" PRIu64 " %6llu %-6s %-13s ", i, step->running / SECOND,
                names[step->actor], dfs_error_name (step->code));
        any_print (stdout, &step->op->base);
        putchar ('\n');
    }
    printf ("# %s\n# replay with DFS_SEED=%" PRIu64 " DFS_SEEDS=1\n", w->failure,
            w->seed);
    fflush (stdout);
}
