/* SPDX-License-Identifier: MPL-2.0 */
/* Applies each change to both the namespace and the model. The model records the
 * interval of log indexes in which each file existed. */
#include "t/sim/namespace/history_model.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/state.h"
#include "common/dfs_error.h"
#include "t/sim/core/reclaim_sim.h"
#include "t/unit/broker/namespace/ns_fixture.h"

enum {
    CHUNKS = 64, /* the maximum for one file */
    LIVES = 1024,
    SNAPSHOTS = 1024,
};

/* One period in which a file existed, from log index FROM until before TO. */
typedef struct life {
    size_t client;
    uint64_t from, to; /* TO is 0 while the file exists */
    uint64_t ended;    /* log time */
} life_t;

typedef struct file {
    copykey_t keys[CHUNKS];
    size_t n;
} file_t;

struct history_model {
    ns_fixture_t fx;
    rng_t rng;
    world_files_t files;
    file_t client[WORLD_CLIENTS];
    life_t lives[LIVES];
    size_t n_lives;
    uint64_t snapshots[SNAPSHOTS]; /* log index of each; 0 if removed */
    size_t n_snapshots;
    uint64_t pruned; /* versions replaced up to this time may be gone */
    history_model_stats_t stats;
};

/* --- the model --- */

static bool is_kept (const history_model_t *self, const life_t *life)
{
    if (life->to == 0 || life->ended > self->pruned)
        return true;
    for (size_t i = 0; i < self->n_snapshots; i++)
        if (self->snapshots[i] >= life->from && self->snapshots[i] < life->to)
            return true;
    return false;
}

static bool has (const file_t *file, const copykey_t *key)
{
    for (size_t i = 0; i < file->n; i++)
        if (copykey_cmp (&file->keys[i], key) == 0)
            return true;
    return false;
}

static bool needs (void *arg, const copykey_t *key)
{
    history_model_t *self = arg;
    bool past = false;

    for (size_t i = 0; i < self->n_lives; i++) {
        const life_t *life = &self->lives[i];

        if (!has (&self->client[life->client], key) || !is_kept (self, life))
            continue;
        if (life->to == 0)
            return true;
        past = true;
    }
    self->stats.needed += past;
    return past;
}

static void begin_life (history_model_t *self, size_t client)
{
    assert_true (self->n_lives < LIVES);
    self->lives[self->n_lives++] =
        (life_t){.client = client, .from = namespace_applied (self->fx.ns)};
}

/* Returns the latest period of CLIENT's file, or NULL. */
static life_t *last_life (history_model_t *self, size_t client)
{
    for (size_t i = self->n_lives; i-- > 0;)
        if (self->lives[i].client == client)
            return &self->lives[i];
    return NULL;
}

/* --- the namespace --- */

static const char *path_of (history_model_t *self, size_t client)
{
    char *path = arena_alloc (self->fx.arena, 32);

    snprintf (path, 32, "/file-%zu", client);
    return path;
}

/* Copies the reference counts of all chunks from the namespace to WORLD. */
static void tell (history_model_t *self, world_t *world)
{
    for (size_t c = 0; c < WORLD_CLIENTS; c++)
        for (size_t i = 0; i < self->client[c].n; i++) {
            chunk_facts_t facts = {0};
            const copykey_t *key = &self->client[c].keys[i];

            assert_true (namespace_chunk (self->fx.ns, key, &facts, NULL) >= 0);
            world_refer (world, key, facts.refs);
        }
    arena_reset (self->fx.arena);
}

static void commit (void *arg, world_t *world, size_t client, const copykey_t *keys,
                    size_t n)
{
    history_model_t *self = arg;
    file_t *file = &self->client[client];
    Dfs__OpCommit *what = ns_commit_op (&self->fx, "c", path_of (self, client), "");
    Dfs__Extent *extents = arena_alloc (self->fx.arena, n * sizeof *extents);

    assert_true (n <= CHUNKS);
    file->n = n;
    memcpy (file->keys, keys, n * sizeof *keys);
    what->extents = arena_alloc (self->fx.arena, n * sizeof *what->extents);
    what->n_extents = n;
    what->size = n * 1000;
    for (size_t i = 0; i < n; i++) {
        Dfs__Extent *e = what->extents[i] = &extents[i];

        dfs__extent__init (e);
        e->kind = DFS__EXTENT_KIND__EXTENT_CHUNK;
        e->offset = i * 1000;
        e->length = 1000;
        set_field (e, chunk_length, 1000);
        set_field (e, digest, ((ProtobufCBinaryData){32, file->keys[i].digest}));
    }
    assert_ok (ns_code (ns_commit (&self->fx, what)));
    begin_life (self, client);
    tell (self, world);
}

static void end_life (void *arg, world_t *world, size_t client)
{
    history_model_t *self = arg;
    life_t *life = last_life (self, client);

    assert_ok (ns_rm (&self->fx, path_of (self, client)));
    life->to = namespace_applied (self->fx.ns);
    life->ended = self->fx.time;
    tell (self, world);
}

static void prune (history_model_t *self)
{
    uint64_t up_to = self->fx.time - rng_below (&self->rng, 20) * SECOND;

    if (up_to > self->pruned)
        self->pruned = up_to;
    assert_ok (ns_code (
        ns_prune (&self->fx, up_to, 16 + (uint32_t)rng_below (&self->rng, 200))));
    self->stats.pruned++;
}

/* Creates a snapshot of the present or of a recent log index, which may have been
 * pruned. */
static void make_snapshot (history_model_t *self)
{
    uint64_t applied = namespace_applied (self->fx.ns);
    uint64_t back = self->n_lives ? applied - self->lives[0].from : 0;
    uint64_t at = applied - rng_below (&self->rng, back < 30 ? back + 1 : 30);
    char name[32];
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSnapshot what = DFS__OP_SNAPSHOT__INIT;

    assert_true (self->n_snapshots < SNAPSHOTS);
    snprintf (name, sizeof name, "s%zu", self->n_snapshots);
    op.op_case = DFS__OP__OP_SNAPSHOT;
    op.snapshot = &what;
    what.name = name;
    set_field (&what, at, at);
    int code = ns_code (ns_apply (&self->fx, &op));
    EXPECT (code == DFS_OK || code == DFS_EPRUNED);
    self->snapshots[self->n_snapshots++] = code ? 0 : at;
    self->stats.snapshots += code == 0;
}

static void remove_snapshot (history_model_t *self)
{
    size_t i = self->n_snapshots ? rng_below (&self->rng, self->n_snapshots) : 0;
    char name[32];
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSnapshotRemove what = DFS__OP_SNAPSHOT_REMOVE__INIT;

    if (self->snapshots[i] == 0)
        return;
    snprintf (name, sizeof name, "s%zu", i);
    op.op_case = DFS__OP__OP_SNAPSHOT_REMOVE;
    op.snapshot_remove = &what;
    what.name = name;
    assert_ok (ns_code (ns_apply (&self->fx, &op)));
    self->snapshots[i] = 0;
    self->stats.removed++;
}

/* Restores a deleted file from a snapshot that contains it. */
static void restore (history_model_t *self)
{
    const life_t *life =
        self->n_lives ? &self->lives[rng_below (&self->rng, self->n_lives)] : NULL;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpRestore what = DFS__OP_RESTORE__INIT;
    uint64_t at = 0;

    if (!life || last_life (self, life->client)->to == 0)
        return;
    for (size_t i = 0; i < self->n_snapshots; i++)
        if (self->snapshots[i] >= life->from && self->snapshots[i] < life->to)
            at = self->snapshots[i];
    if (at == 0)
        return;
    op.op_case = DFS__OP__OP_RESTORE;
    op.restore = &what;
    ns_text (&what.path, path_of (self, life->client));
    what.to = what.path;
    what.max_records = 4096;
    set_field (&what, at, at);
    if (ns_code (ns_apply (&self->fx, &op)) != DFS_OK) {
        EXPECT (world_hunts); /* a planted bug */
        return;
    }
    begin_life (self, life->client);
    self->stats.restored++;
}

static void step_jobs (history_model_t *self, uint32_t records)
{
    uint64_t job = namespace_next_job (self->fx.ns, 0);

    if (job)
        assert_ok (ns_code (ns_step (&self->fx, job, records)));
}

void history_model_change (history_model_t *self, world_t *world)
{
    switch (rng_below (&self->rng, 6)) {
    case 0:
    case 1:
        prune (self);
        break;
    case 2:
    case 3:
        make_snapshot (self);
        break;
    case 4:
        remove_snapshot (self);
        break;
    default:
        restore (self);
        break;
    }
    tell (self, world);
    step_jobs (self, 16 + (uint32_t)rng_below (&self->rng, 100));
    tell (self, world);
}

void history_model_settle (history_model_t *self, world_t *world)
{
    while (namespace_next_job (self->fx.ns, 0)) {
        step_jobs (self, 10000);
        tell (self, world);
    }
}

/* --- setup --- */

history_model_t *history_model_new (uint64_t seed)
{
    history_model_t *self = calloc (1, sizeof *self);
    dfs_error_t err;

    rng_seed (&self->rng, seed);
    ns_make (&self->fx);
    ns_seed (&self->fx);
    assert_ok (namespace_commit (self->fx.ns, &err));
    assert_ok (namespace_renew (self->fx.ns, WORLD_FIRST (seed), 2, &err));
    self->files = (world_files_t){self, commit, end_life, needs};
    return self;
}

void history_model_destroy (history_model_t **self_p)
{
    history_model_t *self = *self_p;

    if (!self)
        return;
    assert_int_equal (ns_faults (&self->fx), 0);
    ns_unmake (&self->fx);
    free (self);
    *self_p = NULL;
}

const world_files_t *history_model_files (const history_model_t *self)
{
    return &self->files;
}

const history_model_stats_t *history_model_stats (const history_model_t *self)
{
    return &self->stats;
}
