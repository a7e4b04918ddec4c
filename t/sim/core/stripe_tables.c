/* SPDX-License-Identifier: MPL-2.0 */
/* The location table, the chunk records and the log of the world in stripe_world.h.
 * Entries are checked when they are applied, by the rules of the real namespace. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/list.h"
#include "common/memory.h"
#include "t/sim/core/stripe_world.h"

copykey_t site_key (uint32_t chunk, uint16_t part)
{
    return (copykey_t){.digest = {(uint8_t)chunk, 1}, .part = part};
}

uint32_t site_chunk_of (const copykey_t *key)
{
    return key->digest[0];
}

int site_find (const site_copies_t *copies, uint32_t worker, uint16_t part)
{
    for (uint32_t i = 0; i < copies->n; i++)
        if (copies->of[i].worker == worker && copies->of[i].part == part)
            return (int)i;
    return -1;
}

void site_put (site_copies_t *copies, const site_copy_t *copy)
{
    site_remove (copies, copy->worker, copy->part);
    assert (copies->n < SITE_COPIES);
    copies->of[copies->n++] = *copy;
}

void site_remove (site_copies_t *copies, uint32_t worker, int part)
{
    for (uint32_t i = copies->n; i-- > 0;)
        if (copies->of[i].worker == worker && (part < 0 || copies->of[i].part == part))
            copies->of[i] = copies->of[--copies->n];
}

static reclaim_row_t *find_drop (site_t *self, uint32_t chunk, uint16_t part,
                                 uint32_t worker)
{
    for (size_t i = 0; i < self->n_drops; i++)
        if (site_chunk_of (&self->drops[i].key) == chunk &&
            self->drops[i].key.part == part && self->drops[i].worker == worker)
            return &self->drops[i];
    return NULL;
}

/* --- facts --- */

static int find_chunk (void *arg, const copykey_t *key, core_chunk_t *out)
{
    site_t *self = arg;
    uint32_t c = site_chunk_of (key);
    const site_chunk_t *chunk = &self->chunks[c];

    REQUIRE (self, key->part == 0);
    *out = (core_chunk_t){.key = *key,
                          .refs = chunk->refs,
                          .length = chunk->length,
                          .recorded = chunk->recorded,
                          .carried = chunk->carried,
                          .carried_replicas = chunk->carried_replicas,
                          .condemned =
                              chunk->recorded ? chunk->condemned : self->forgotten};
    if (chunk->refs > 0) {
        out->replicas = self->config.replicas;
        out->code = self->config.code;
    }
    for (uint32_t dropped = 0; dropped < 2; dropped++)
        for (uint32_t i = 0; i < chunk->table.n; i++) {
            const site_copy_t *copy = &chunk->table.of[i];
            const reclaim_row_t *drop = find_drop (self, c, copy->part, copy->worker);

            if ((drop && copy->birth < drop->limit) != dropped)
                continue;
            if (copy->part == 0) {
                out->copies[out->n_copies + out->n_dropped] = (core_replica_t){
                    copy->worker, copy->birth, copy->damaged, (uint32_t)chunk->stored};
                ++*(dropped ? &out->n_dropped : &out->n_copies);
                continue;
            }
            REQUIRE (self, out->n_shards + out->n_shards_dropped < CORE_SHARDS);
            out->shards[out->n_shards + out->n_shards_dropped] = (core_shard_t){
                copy->worker, copy->part, copy->damaged, copy->birth, copy->stripe};
            ++*(dropped ? &out->n_shards_dropped : &out->n_shards);
        }
    return DFS_OK;
}

static void find_extents (void *arg, const event_piece_t *pieces, size_t n,
                          event_extent_t *out)
{
    for (size_t i = 0; i < n; i++) {
        const copykey_t key = site_key ((uint32_t)pieces[i].inode, 0);

        out[i].code = find_chunk (arg, &key, &out[i].chunk);
    }
}

static int compare_rows (const void *a, const void *b)
{
    const reclaim_row_t *x = a, *y = b;
    int order = (x->index > y->index) - (x->index < y->index);

    if (order == 0)
        order = copykey_cmp (&x->key, &y->key);
    return order ? order : (int)x->worker - (int)y->worker;
}

static int find_rows (void *arg, enum chunk_list list, uint32_t group,
                      const reclaim_row_t *after, reclaim_row_t *out, size_t max)
{
    static reclaim_row_t all[SITE_DROPS];
    const site_t *self = arg;
    size_t n = 0, n_out = 0;

    if (list == LIST_GROUP)
        return sim_groups_rows (self->groups, group, after, out, max);
    for (; list == LIST_DROPS && n < self->n_drops; n++)
        all[n] = self->drops[n];
    for (uint32_t c = 0; c < self->config.chunks; c++) {
        const site_chunk_t *chunk = &self->chunks[c];
        uint64_t index = list == LIST_FREE        ? chunk->freed
                         : list == LIST_CONDEMNED ? chunk->condemned
                                                  : 0;

        if (index > 0 || (list == LIST_CHUNKS && chunk->refs > 0) ||
            (list == LIST_CARRIED && chunk->carried))
            all[n++] = (reclaim_row_t){
                .key = site_key (c, 0), .index = index, .time_ns = chunk->since};
    }
    qsort (all, n, sizeof *all, compare_rows);
    for (size_t i = 0; i < n && n_out < max; i++)
        if (!after || compare_rows (&all[i], after) > 0)
            out[n_out++] = all[i];
    return (int)n_out;
}

static bool copy_carried (void *arg, const copykey_t *key, void *out, size_t length)
{
    const site_t *self = arg;
    const site_chunk_t *chunk = &self->chunks[site_chunk_of (key)];

    (void)out;
    REQUIRE (self, chunk->carried && length == chunk->length);
    return true;
}

static uint64_t count_carried (void *arg)
{
    const site_t *self = arg;
    uint64_t bytes = 0;

    for (uint32_t c = 0; c < self->config.chunks; c++)
        bytes += self->chunks[c].carried ? self->chunks[c].length : 0;
    return bytes;
}

static int find_group (void *arg, uint32_t from, core_group_t *out)
{
    return sim_groups_next (((site_t *)arg)->groups, from, out);
}

static bool is_exact (void *arg)
{
    (void)arg;
    return true;
}

static bool is_held (void *arg, uint64_t *index)
{
    (void)arg;
    *index = 0;
    return false;
}

static uint64_t count_bytes (void *arg, uint32_t worker)
{
    return site_used (arg, worker);
}

static uint64_t find_index (void *arg, uint64_t time_ns)
{
    const site_t *self = arg;
    uint64_t index = self->index;

    while (index > 0 && self->times[index - 1] > time_ns)
        index--;
    return index;
}

static int keep_stores (void *arg, uint32_t id, const core_store_t *stores, size_t n,
                        core_mark_t *marks)
{
    site_t *self = arg;
    site_worker_t *worker = &self->workers[id];

    REQUIRE (self, n == 1);
    if (worker->marked_incarnation != stores->incarnation) {
        for (uint32_t c = 0; c < self->config.chunks; c++)
            site_remove (&self->chunks[c].table, id, -1);
        sim_groups_touch_all (self->groups, self->config.chunks);
        worker->marked_incarnation = stores->incarnation;
        worker->mark = 0;
    }
    *marks = (core_mark_t){.incarnation = stores->incarnation, .seq = worker->mark};
    memcpy (marks->id, stores->id, sizeof marks->id);
    return DFS_OK;
}

static int apply_changes (void *arg, const event_changes_t *report, uint64_t *mark)
{
    site_t *self = arg;
    site_worker_t *worker = &self->workers[report->worker];

    REQUIRE (self, report->n == 0 || report->first_seq == worker->mark + 1);
    for (size_t i = 0; i < report->n; i++) {
        const core_change_t *change = &report->items[i];
        site_copies_t *table = &self->chunks[site_chunk_of (&change->key)].table;

        sim_groups_touch (self->groups, site_chunk_of (&change->key));
        if (change->kind == CHANGE_GONE)
            site_remove (table, report->worker, change->key.part);
        else
            site_put (table, &(site_copy_t){.worker = report->worker,
                                            .part = change->key.part,
                                            .birth = change->birth,
                                            .stripe = change->stripe,
                                            .damaged = change->kind == CHANGE_DAMAGED});
    }
    *mark = worker->mark += report->n;
    return DFS_OK;
}

static void read_chunk (void *arg, size_t number, core_chunk_t *out)
{
    const copykey_t key = site_key ((uint32_t)number, 0);

    find_chunk (arg, &key, out);
}

core_facts_t site_facts (site_t *self)
{
    if (!self->groups) {
        self->groups = sim_groups_new (16, read_chunk, self);
        sim_groups_set_seed (self->groups, self->config.seed);
    }
    return (core_facts_t){.arg = self,
                          .chunk = find_chunk,
                          .extents = find_extents,
                          .rows = find_rows,
                          .carried = copy_carried,
                          .carried_bytes = count_carried,
                          .group = find_group,
                          .exact = is_exact,
                          .held = is_held,
                          .bytes = count_bytes,
                          .index_at = find_index,
                          .keep = keep_stores,
                          .apply = apply_changes};
}

/* --- the log --- */

void site_append_entry (site_t *self)
{
    ARRAY_GROW (self->times, self->cap_times, self->index);
    self->times[self->index++] = site_log_time (self);
}

/* The namespace cannot see bytes or domains, so the leader alone must get them right.
 */
static void judge_stripe (site_t *self, const core_reclaim_t *row)
{
    const site_copies_t *disks = &self->chunks[site_chunk_of (&row->key)].disks;
    uint32_t loads[SITE_WORKERS] = {0};
    uint64_t stripe = 0;

    for (uint32_t i = 0; i < row->n_keep; i++) {
        int at = site_find (disks, row->keep[i], stripe_part (row->keep_k, i));

        REQUIRE (self, ++loads[site_domain (self, row->keep[i])] <=
                           row->n_keep - row->keep_k);
        if (at < 0)
            continue; /* its disk has failed since the check */
        REQUIRE (self, !disks->of[at].wrong &&
                           (!stripe || stripe == disks->of[at].stripe.id));
        stripe = disks->of[at].stripe.id;
    }
}

static bool may_trim (site_t *self, const core_reclaim_t *row)
{
    const chunk_code_t *code = &self->config.code;
    uint32_t chunk = site_chunk_of (&row->key), kept = 0;

    for (uint32_t i = 0; i < row->n_keep; i++) {
        uint16_t part = row->keep_k ? stripe_part (row->keep_k, i) : 0;

        REQUIRE (self, row->keep[i] != row->worker || part != row->key.part);
        if (!find_drop (self, chunk, part, row->keep[i]))
            kept += row->keep[i] != self->config.bucket ? 1
                    : code->bucket                      ? BUCKET_WORTH
                                                        : 0;
    }
    if (row->keep_k == 0)
        return self->chunks[chunk].refs > 0 && kept >= self->config.replicas;
    judge_stripe (self, row);
    return self->chunks[chunk].refs > 0 && row->keep_k == code->k &&
           kept == row->n_keep && kept == code->k + code->m;
}

static bool has_drops (const site_t *self, uint32_t chunk)
{
    for (size_t i = 0; i < self->n_drops; i++)
        if (site_chunk_of (&self->drops[i].key) == chunk)
            return true;
    return false;
}

/* Returns the kind of the row's effect, or -1. */
static int apply_row (site_t *self, int what, const core_reclaim_t *row)
{
    uint32_t c = site_chunk_of (&row->key);
    site_chunk_t *chunk = &self->chunks[c];
    reclaim_row_t *drop = find_drop (self, c, row->key.part, row->worker);

    if (what == PROPOSE_OFFLOADED && chunk->carried == row->limit) {
        chunk->carried = chunk->carried_replicas = 0;
        site_check_restorable (self, c);
        site_feed (self,
                   (event_t){.type = EVENT_REGROUPED, .u.regrouped = {&row->key, 1}});
    }
    if (what == PROPOSE_CONDEMN && chunk->refs == 0) {
        REQUIRE (self, row->key.part == 0);
        chunk->recorded = true;
        chunk->freed = 0;
        chunk->condemned = self->index;
        chunk->since = site_log_time (self);
        return EFFECT_CONDEMNED;
    }
    if (what == PROPOSE_DROP && (!drop || drop->limit < row->limit) &&
        (row->trim ? may_trim (self, row) : row->limit <= chunk->condemned)) {
        REQUIRE (self, self->n_drops < SITE_DROPS);
        *(drop ? drop : &self->drops[self->n_drops++]) =
            (reclaim_row_t){.key = row->key,
                            .worker = row->worker,
                            .limit = row->limit,
                            .trim = row->trim};
        return EFFECT_DROP;
    }
    if (what == PROPOSE_DROPPED && drop && drop->limit <= row->limit)
        *drop = self->drops[--self->n_drops];
    if (what == PROPOSE_FORGET && chunk->condemned > 0 && !has_drops (self, c)) {
        if (self->forgotten < chunk->condemned)
            self->forgotten = chunk->condemned;
        chunk->recorded = false;
        chunk->condemned = 0;
    }
    return -1;
}

static void apply_entry (site_t *self, const site_task_t *task)
{
    const action_propose_t *entry = &task->action.u.propose;
    reclaim_effect_t effects[CORE_RECLAIM_ROWS];
    size_t n = 0;

    REQUIRE (self, entry->what != PROPOSE_HOLD);
    self->offloads += entry->what == PROPOSE_OFFLOADED;
    site_append_entry (self);
    self->steps += entry->n > 0;
    for (size_t i = 0; i < entry->n; i++) {
        int kind = apply_row (self, entry->what, &task->rows[i]);

        if (kind >= 0)
            effects[n++] = (reclaim_effect_t){
                .kind = kind, .key = task->rows[i].key, .worker = task->rows[i].worker};
    }
    site_feed (self, (event_t){.type = EVENT_EFFECTS, .u.effects = {effects, n}});
    site_feed (self,
               (event_t){.type = EVENT_PROPOSED, .u.proposed = {entry->token, DFS_OK}});
}

void site_propose (site_t *self, const action_t *action)
{
    const action_propose_t *entry = &action->u.propose;
    site_task_t task = {.fn = apply_entry, .term = self->term, .action = *action};

    task.rows = memory_zalloc (entry->n * sizeof *task.rows + 1);
    for (size_t i = 0; i < entry->n; i++)
        task.rows[i] = entry->items[i];
    self->steps += entry->n > 0;
    site_later (self, 20 * MS, &task);
}
