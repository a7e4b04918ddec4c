/* SPDX-License-Identifier: MPL-2.0 */
/* The location table and the chunk records, which a core asks and changes in its step.
 */
#include <stdlib.h>
#include <string.h>

#include "common/dfs_error.h"
#include "t/sim/core/world_private.h"

/* --- location tables --- */

static size_t cell (const world_t *self, size_t chunk, size_t worker)
{
    return chunk * self->config.workers + worker;
}

void table_make (const world_t *self, sim_table_t *table)
{
    size_t all = (self->n_chunks + 1) * self->config.workers;
    size_t disks = self->config.workers * WORLD_DISKS;

    table->disk = calloc (all, sizeof *table->disk);
    table->birth = calloc (all, sizeof *table->birth);
    table->bytes = calloc (self->config.workers, sizeof *table->bytes);
    table->mark = calloc (disks, sizeof *table->mark);
    table->incarnation = calloc (disks, sizeof *table->incarnation);
}

void table_copy (const world_t *self, sim_table_t *to, const sim_table_t *from)
{
    size_t all = (self->n_chunks + 1) * self->config.workers;
    size_t disks = self->config.workers * WORLD_DISKS;

    memcpy (to->disk, from->disk, all * sizeof *to->disk);
    memcpy (to->birth, from->birth, all * sizeof *to->birth);
    memcpy (to->bytes, from->bytes, self->config.workers * sizeof *to->bytes);
    memcpy (to->mark, from->mark, disks * sizeof *to->mark);
    memcpy (to->incarnation, from->incarnation, disks * sizeof *to->incarnation);
}

void table_free (sim_table_t *table)
{
    sim_groups_destroy (&table->groups);
    free (table->disk);
    free (table->birth);
    free (table->bytes);
    free (table->mark);
    free (table->incarnation);
    memset (table, 0, sizeof *table);
}

sim_table_t *world_table (world_t *self, uint64_t core)
{
    if (self->leader.id == core)
        return &self->leader.table;
    return self->old.core && self->old.id == core ? &self->old.table : NULL;
}

/* Records that WORKER has CHUNK on DISK, or nowhere if that is 0. */
static void set_disk (const world_t *self, sim_table_t *table, size_t chunk,
                      uint32_t worker, uint8_t disk)
{
    uint8_t *at = &table->disk[cell (self, chunk, worker - 1)];

    table->bytes[worker - 1] -= *at ? self->chunks[chunk].length : 0;
    table->bytes[worker - 1] += disk ? self->chunks[chunk].length : 0;
    *at = disk;
    sim_groups_touch (table->groups, chunk);
}

/* Everything that TABLE has of the disk is gone. */
static void forget (const world_t *self, sim_table_t *table, uint32_t worker,
                    uint8_t disk)
{
    for (size_t i = 0; i < self->n_chunks; i++)
        if (table->disk[cell (self, i, worker - 1)] == disk)
            set_disk (self, table, i, worker, 0);
    table->mark[(worker - 1) * WORLD_DISKS + disk - 1] = 0;
}

static void apply_one (world_t *self, sim_table_t *table, uint32_t worker, uint8_t disk,
                       const core_change_t *change)
{
    size_t chunk = world_chunk (self, &change->key), at = cell (self, chunk, worker - 1);

    if (change->kind == CHANGE_STORED || change->kind == CHANGE_RENEWED) {
        set_disk (self, table, chunk, worker, disk);
        table->birth[at] = change->birth;
    } else if (table->disk[at] == disk) {
        set_disk (self, table, chunk, worker, 0);
    }
}

/* --- answers --- */

static void fill (world_t *self, const sim_table_t *table, size_t id, core_chunk_t *out)
{
    const sim_chunk_t *chunk = &self->chunks[id];

    memset (out, 0, sizeof *out);
    out->key = world_key (id);
    out->refs = chunk->refs;
    out->length = chunk->length;
    out->replicas = chunk->refs > 0 ? self->config.replicas : 0;
    out->recorded = chunk->recorded;
    out->condemned = chunk->recorded ? chunk->condemned : self->forgotten;
    for (int dropped = 0; dropped < 2; dropped++)
        for (size_t w = 0; w < self->config.workers; w++) {
            uint64_t birth = table->birth[cell (self, id, w)];

            if (table->disk[cell (self, id, w)] == 0 ||
                (birth < chunk->limit[w]) != dropped ||
                out->n_copies + out->n_dropped == CORE_REPLICAS)
                continue;
            out->copies[out->n_copies + out->n_dropped] =
                (core_replica_t){(uint32_t)w + 1, birth, false, 0};
            out->n_dropped += (uint32_t)dropped;
            out->n_copies += !dropped;
        }
}

static void read_chunk (void *arg, size_t number, core_chunk_t *out)
{
    const sim_asker_t *asker = arg;

    fill (asker->world, world_table (asker->world, asker->core), number, out);
}

void table_group (sim_table_t *table, sim_asker_t *asker)
{
    table->groups = sim_groups_new (64, read_chunk, asker);
    sim_groups_set_seed (table->groups, asker->world->config.seed);
    sim_groups_touch_all (table->groups, asker->world->n_chunks);
}

void world_touch (world_t *self, const sim_chunk_t *chunk)
{
    if (self->leader.core)
        sim_groups_touch (self->leader.table.groups, (size_t)(chunk - self->chunks));
    if (self->old.core)
        sim_groups_touch (self->old.table.groups, (size_t)(chunk - self->chunks));
}

void world_discard_table (world_t *self)
{
    for (uint32_t worker = 1; worker <= self->config.workers; worker++)
        for (uint8_t disk = 1; disk <= WORLD_DISKS; disk++)
            forget (self, &self->leader.table, worker, disk);
    world_feed (self, &(event_t){.type = EVENT_TABLE_LOST});
}

bool world_table_is_true (world_t *self)
{
    for (size_t i = 0; i < self->n_chunks; i++)
        for (size_t w = 0; w < self->config.workers; w++)
            if (self->chunks[i].stored[w] !=
                !!self->leader.table.disk[cell (self, i, w)])
                return false;
    return true;
}

static bool find_digest (void *arg, uint32_t worker, const uint8_t store[16],
                         uint64_t *digest)
{
    const sim_asker_t *asker = arg;
    const sim_table_t *table = world_table (asker->world, asker->core);

    *digest = 0;
    for (size_t i = 0; i < asker->world->n_chunks; i++) {
        const size_t at = cell (asker->world, i, worker - 1);

        if (table->disk[at] != store[1])
            continue;
        const copykey_t key = world_key (i);
        *digest += copykey_summand (&key, table->birth[at]);
    }
    return true;
}

static int keep_stores (void *arg, uint32_t worker, const core_store_t *stores,
                        size_t n, core_mark_t *marks)
{
    const sim_asker_t *asker = arg;
    sim_table_t *table = world_table (asker->world, asker->core);

    memset (marks, 0, n * sizeof *marks);
    for (uint8_t disk = 1; disk <= WORLD_DISKS; disk++) {
        size_t at = (worker - 1) * WORLD_DISKS + disk - 1, i = 0;

        while (i < n && stores[i].id[1] != disk)
            i++;
        /* Copies on disks that are not named, or in another incarnation, are gone. */
        if (i == n || table->incarnation[at] != stores[i].incarnation)
            forget (asker->world, table, worker, disk);
        if (i == n)
            continue;
        memcpy (marks[i].id, stores[i].id, sizeof marks[i].id);
        marks[i].incarnation = stores[i].incarnation;
        marks[i].seq = table->mark[at];
    }
    return DFS_OK;
}

static int apply (void *arg, const event_changes_t *said, uint64_t *mark)
{
    const sim_asker_t *asker = arg;
    world_t *self = asker->world;
    sim_table_t *table = world_table (self, asker->core);
    uint8_t disk = said->store[1];
    size_t at = (said->worker - 1) * WORLD_DISKS + disk - 1;
    int code = DFS_OK;

    if (table->incarnation[at] != said->incarnation) {
        forget (self, table, said->worker, disk);
        table->incarnation[at] = said->incarnation;
    }
    if (said->inventory_begin)
        forget (self, table, said->worker, disk);
    if (!said->inventory && said->first_seq != table->mark[at] + 1) {
        code = DFS_ESTALE;
    } else {
        for (size_t i = 0; i < said->n; i++)
            apply_one (self, table, said->worker, disk, &said->items[i]);
        if (!said->inventory)
            table->mark[at] = said->first_seq + said->n - 1;
        else if (said->inventory_end)
            table->mark[at] = said->first_seq;
    }
    *mark = table->mark[at];
    return code;
}

/* --- facts --- */

static int find_chunk (void *arg, const copykey_t *key, core_chunk_t *out)
{
    const sim_asker_t *asker = arg;

    fill (asker->world, world_table (asker->world, asker->core),
          world_chunk (asker->world, key), out);
    return DFS_OK;
}

static void find_extents (void *arg, const event_piece_t *pieces, size_t n,
                          event_extent_t *out)
{
    const sim_asker_t *asker = arg;

    for (size_t i = 0; i < n; i++) {
        const sim_client_t *client = &asker->world->clients[pieces[i].inode];

        out[i].code = DFS_OK;
        fill (asker->world, world_table (asker->world, asker->core),
              client->chunks[pieces[i].extent_offset], &out[i].chunk);
    }
}

static int find_rows (void *arg, enum chunk_list list, uint32_t group,
                      const reclaim_row_t *after, reclaim_row_t *out, size_t max)
{
    const sim_asker_t *asker = arg;
    const world_t *self = asker->world;
    const sim_table_t *table = world_table (asker->world, asker->core);
    size_t n = 0;

    if (list < LIST_CHUNKS)
        return world_reclaim_rows (self, (int)list, after, out, max);
    if (list == LIST_GROUP)
        return sim_groups_rows (table->groups, group, after, out, max);
    for (size_t i = after ? world_chunk (self, &after->key) + 1 : 0;
         i < self->n_chunks && n < max; i++)
        if (self->chunks[i].refs > 0)
            out[n++] = (reclaim_row_t){.key = world_key (i)};
    return (int)n;
}

static int find_group (void *arg, uint32_t from, core_group_t *out)
{
    const sim_asker_t *asker = arg;

    return sim_groups_next (world_table (asker->world, asker->core)->groups, from, out);
}

static bool is_exact (void *arg)
{
    (void)arg;
    return true;
}

static bool is_held (void *arg, uint64_t *index)
{
    const sim_asker_t *asker = arg;

    *index = asker->world->hold_index;
    return asker->world->held;
}

static uint64_t count_bytes (void *arg, uint32_t worker)
{
    const sim_asker_t *asker = arg;

    return world_table (asker->world, asker->core)->bytes[worker - 1];
}

core_facts_t world_facts (sim_asker_t *asker)
{
    return (core_facts_t){.arg = asker,
                          .chunk = find_chunk,
                          .extents = find_extents,
                          .rows = find_rows,
                          .group = find_group,
                          .exact = is_exact,
                          .held = is_held,
                          .bytes = count_bytes,
                          .digest = find_digest,
                          .keep = keep_stores,
                          .apply = apply};
}
