/* SPDX-License-Identifier: MPL-2.0 */
/* The object: opening, the transaction and its commit, totals. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/format_level.h"
#include "broker/namespace/db/readers.h"
#include "broker/namespace/db/state_hash.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/events/event_watch.h"
#include "broker/namespace/records/recent_changes.h"
#include "common/clock.h"
#include "common/kv_file/wipe.h"
#include "common/memory.h"
#include "msgs/level.h"

#define SCRATCH_BUDGET (256 << 20) /* several times what the largest entry takes */
#define ITEM_BUDGET    (16 << 20)  /* of one inode with the most attributes */
#define LEAF_BUDGET    (4 << 20)   /* of one page of extents */

static int load (namespace_t *self, dfs_error_t *err)
{
    Dfs__RecState *state;
    int rc = state_read (&self->view, self->scratch, &state, err);
    if (rc < 0)
        return rc;
    self->counters[C_NEXT_INODE] = ROOT_INODE;
    self->counters[C_NEXT_PAGE] = 1;
    self->counters[C_NEXT_JOB] = 1;
    if (rc > 0) {
        self->applied = self->durable = self->loaded = state->applied;
        self->term = state->term;
        self->sum = (unsigned __int128)get_be64 (state->hash.data) << 64 |
                    get_be64 (state->hash.data + 8);
        memcpy (self->counters, state->counters,
                state->n_counters * sizeof *self->counters);
    }
    rc = state_load_seed (self, err);
    view_follow (&self->view, namespace_level (self), self->counters, C_COUNT);
    if (rc == 0)
        state_hash_remember (self);
    if (rc == 0)
        rc = catalog_load (&self->catalog, &self->view, self->counters[C_CATALOG], err);
    return rc;
}

/* Pages without a checksum are taken on trust, so only the state hash can vouch for
 * them. A large namespace leaves that to the daily check, which then begins at once. */
static int check_adopted (namespace_t *self, dfs_error_t *err)
{
    unsigned __int128 sum = self->sum;
    dfs_error_t why = {0};

    if (!kv_adopted (self->view.kv))
        return DFS_OK;
    char *progress = memory_printf ("%s/" RECORD_SCAN_FILE, self->dir);
    unlink (progress);
    free (progress);
    if (namespace_size (self) <= KV_SMALL &&
        state_hash_sum (&self->view, &sum, &why) == 0 && sum != self->sum) {
        fail (&why, DFS_EDAMAGED,
              "the hash of the records differs from the stored hash");
        kv_forget (self->dir, NULL); /* the next start must not trust the pages */
    }
    return why.code < 0 ? fail_from (err, why.code, &why) : DFS_OK;
}

namespace_t *namespace_open (const char *dir, dfs_error_t *err)
{
    namespace_t *self = calloc (1, sizeof *self);
    assert (self);
    int n = asprintf (&self->dir, "%s/namespace", dir);
    assert (n > 0);
    pthread_mutex_init (&self->lock, NULL);
    self->scratch = arena_new (SCRATCH_BUDGET);
    self->item = arena_new (ITEM_BUDGET);
    self->leaf = arena_new (LEAF_BUDGET);
    self->seed_arena = arena_new (256 * 1024);
    self->digest = digest_new ();
    self->ring = calloc (HASH_RING, sizeof *self->ring);
    assert (self->ring);
    self->view.catalog = &self->catalog;
    self->view.cursors = self->cursors;
    self->view.kv = kv_open (self->dir, table_names, T_COUNT, KV_MAP_DISK, 0, err);
    if (!self->view.kv || state_begin (self, err) < 0 || load (self, err) < 0 ||
        check_adopted (self, err) < 0) {
        namespace_abandon (&self);
        wrap (err, "cannot open the metadata database");
    } else {
        self->changed = recent_changes_new (self->applied);
        self->changed_versions = recent_changes_new (self->applied);
        kv_abort (&self->view.txn); /* the first use begins one, on its own thread */
    }
    return self;
}

void namespace_abandon (namespace_t **self_p)
{
    namespace_t *self = *self_p;
    if (!self)
        return;
    assert (!self->readers);
    kv_abort (&self->view.txn);
    kv_close (&self->view.kv);
    catalog_clear (&self->catalog);
    uncommitted_clear (&self->uncommitted);
    recent_changes_destroy (&self->changed);
    recent_changes_destroy (&self->changed_versions);
    event_watch_destroy (self);
    free (self->moves);
    free (self->undo.data);
    arena_destroy (&self->scratch);
    arena_destroy (&self->item);
    arena_destroy (&self->leaf);
    arena_destroy (&self->seed_arena);
    digest_destroy (&self->digest);
    pthread_mutex_destroy (&self->lock);
    for (size_t i = 0; i < WAYS_KEPT; i++)
        free (self->ways[i].dirs);
    free (self->ring);
    free (self->effects);
    free (self->changed_chunks);
    free (self->pack);
    free (self->dir);
    free (self);
    *self_p = NULL;
}

void namespace_close (namespace_t **self_p)
{
    if (*self_p && !(*self_p)->view.broken)
        namespace_commit (*self_p, NULL);
    namespace_abandon (self_p);
}

bool namespace_dirty (const namespace_t *self)
{
    return self->dirty;
}

uint64_t namespace_dirty_bytes (const namespace_t *self)
{
    return kv_dirty_bytes (self->view.kv);
}

static int write_state (namespace_t *self, dfs_error_t *err)
{
    uint8_t hash[16];
    put64 (put64 (hash, (uint64_t)(self->sum >> 64)), (uint64_t)self->sum);
    Dfs__RecState state = DFS__REC_STATE__INIT;
    state.format = namespace_level (self);
    if (state.format > LEVEL_FIRST)
        state.needs = (char *)(uintptr_t)level_version (state.format);
    state.applied = self->applied;
    state.term = self->term;
    state.hash.data = hash;
    state.hash.len = sizeof hash;
    state.n_counters = format_level_n_counters (state.format);
    state.counters = self->counters;
    uint8_t packed[128 + 10 * C_COUNT];
    size_t len = dfs__rec_state__get_packed_size (&state);
    assert (len <= sizeof packed);
    dfs__rec_state__pack (&state, packed);
    return kv_put (self->view.kv, self->view.txn, T_META, "state", 5, packed, len, err);
}

int namespace_commit (namespace_t *self, dfs_error_t *err)
{
    if (self->view.broken)
        return fail (err, DFS_EINTERNAL,
                     "the metadata database is unusable after an earlier error");
    if (!self->dirty)
        return 0;
    int rc = write_state (self, err);
    if (rc == 0)
        rc = kv_commit (self->view.kv, &self->view.txn, err);
    if (rc < 0) {
        self->view.broken = true;
        return rc;
    }
    self->durable = self->applied;
    self->ways_durable = self->view.ways_epoch;
    self->dirty = false;
    uncommitted_clear (&self->uncommitted);
    readers_tidy (self, clock_mono ());
    return 0;
}

int namespace_confirm (namespace_t *self, dfs_error_t *err)
{
    view_t *view = &self->view;
    const int rc = view->txn ? kv_confirm (view->txn, err) : kv_damage (view->kv, err);

    view->broken |= rc < 0;
    return rc;
}

uint64_t namespace_ahead (namespace_t *self, uint64_t want)
{
    return kv_ahead (self->view.kv, want);
}

int namespace_damage (const namespace_t *self, dfs_error_t *err)
{
    return kv_damage (self->view.kv, err);
}

bool namespace_broken (const namespace_t *self)
{
    return self->view.broken;
}

uint64_t namespace_size (const namespace_t *self)
{
    return kv_size (self->view.kv);
}

uint64_t namespace_term (const namespace_t *self)
{
    return self->term;
}

uint64_t namespace_applied (const namespace_t *self)
{
    return self->applied;
}

uint64_t namespace_durable (const namespace_t *self)
{
    return self->durable;
}

bool namespace_seeded (const namespace_t *self)
{
    return self->seeded;
}

void namespace_hash (const namespace_t *self, uint8_t hash[16])
{
    state_hash_whole (self, hash);
}

uint64_t namespace_time (const namespace_t *self)
{
    return self->counters[C_TIME];
}

uint64_t namespace_cleared (const namespace_t *self)
{
    return self->counters[C_CLEARED];
}

int namespace_begin_wipe (namespace_t *self, dfs_error_t *err)
{
    assert (!self->readers && !self->dirty);
    kv_abort (&self->view.txn);
    kv_close (&self->view.kv);
    self->view.kv = kv_open (self->dir, table_names, T_COUNT, KV_MAP_DISK, 0, err);
    if (!self->view.kv || kv_wipe_begin (self->view.kv, err) < 0)
        return err->code;
    self->dirty = true; /* the pass waits for a commit */
    return state_begin (self, err);
}

uint64_t namespace_erased (namespace_t *self)
{
    if (!self->counters[C_ERASED] || state_begin (self, NULL) < 0)
        return 0;
    return table_size (&self->view, T_REAP) ? 0 : self->counters[C_ERASED];
}

uint64_t namespace_inline_max (const namespace_t *self)
{
    if (!self->seeded)
        return 0;
    /* What is in flight needs some room, too. */
    uint64_t budget = self->seed->inline_budget;
    return self->counters[C_INLINE_BYTES] < budget - budget / 16
               ? self->seed->inline_max
               : 0;
}

bool namespace_has_quotas (const namespace_t *self)
{
    return self->counters[C_QUOTAS] > 0;
}

bool namespace_leads (const namespace_t *self)
{
    return self->seeded && self->seed->leads;
}

void namespace_identity (const namespace_t *self, uint8_t cluster_id[16],
                         uint32_t *incarnation)
{
    memset (cluster_id, 0, 16);
    *incarnation = 0;
    if (!self->seeded)
        return;
    memcpy (cluster_id, self->seed->cluster_id.data, 16);
    *incarnation = self->seed->incarnation;
}

void namespace_totals (const namespace_t *self, namespace_totals_t *out)
{
    const uint64_t *c = self->counters;
    *out = (namespace_totals_t){
        .files = c[C_FILES],
        .directories = c[C_DIRECTORIES],
        .symlinks = c[C_SYMLINKS],
        .bytes_logical = c[C_BYTES_LOGICAL],
        .chunks = c[C_CHUNKS],
        .bytes_unique = c[C_CHUNK_BYTES] + c[C_INLINE_BYTES],
        .inline_bytes = c[C_INLINE_BYTES],
        .carried_chunks = c[C_CARRIED],
        .carried_bytes = c[C_CARRIED_BYTES],
        .past_records = c[C_PAST],
        .history_bytes = c[C_HISTORY_BYTES],
        .snapshot_bytes = c[C_KEPT_BYTES],
        .jobs = c[C_JOBS],
        .job_step_ns = self->job_step_ns,
        .job_futile_ns = self->job_futile_ns,
        .sessions = c[C_SESSIONS],
        .condemned = c[C_CONDEMNED],
        .drops = c[C_DROPS],
        .reclaimed = self->reclaimed,
        .reclaimed_bytes = self->reclaimed_bytes,
    };
}
