/* SPDX-License-Identifier: MPL-2.0 */
#include "broker/core/chunks/convert.h"
#include "t/unit/broker/core/core_cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static uint64_t sequences[65];

const action_t *cluster_action (const cluster_core_t *self, enum action_type type,
                                size_t i)
{
    for (size_t k = 0; k < actions_count (self->actions); k++)
        if (actions_at (self->actions, k)->type == type && i-- == 0)
            return actions_at (self->actions, k);
    return NULL;
}

size_t cluster_count (const cluster_core_t *self, enum action_type type)
{
    size_t n = 0;

    while (cluster_action (self, type, n))
        n++;
    return n;
}

const action_t *cluster_want (const cluster_core_t *self, enum action_type type)
{
    const action_t *action = cluster_action (self, type, 0);

    if (!action)
        print_error ("no action of type %d\n", (int)type);
    assert_non_null (action);
    return action;
}

core_status_t cluster_status (const cluster_core_t *self)
{
    core_status_t status;

    core_status (self->core, &status);
    return status;
}

/* --- the tables --- */

/* Where KEY is, or would be. */
static size_t position (const cluster_core_t *self, const copykey_t *key)
{
    size_t low = 0, high = self->n_chunks;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (copykey_cmp (&self->chunks[middle]->key, key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static core_chunk_t *find (const cluster_core_t *self, const copykey_t *key)
{
    size_t at = position (self, key);

    return at < self->n_chunks && copykey_cmp (&self->chunks[at]->key, key) == 0
               ? self->chunks[at]
               : NULL;
}

static core_chunk_t *get (cluster_core_t *self, const copykey_t *key)
{
    size_t at = position (self, key);

    if (find (self, key))
        return self->chunks[at];
    if (self->n_chunks == self->cap_chunks) {
        self->cap_chunks = self->cap_chunks ? 2 * self->cap_chunks : 16;
        self->chunks = realloc (self->chunks, self->cap_chunks * sizeof *self->chunks);
        self->numbered =
            realloc (self->numbered, self->cap_chunks * sizeof *self->numbered);
        assert_true (self->chunks && self->numbered);
    }
    memmove (self->chunks + at + 1, self->chunks + at,
             (self->n_chunks++ - at) * sizeof *self->chunks);
    self->chunks[at] = calloc (1, sizeof *self->chunks[at]);
    self->chunks[at]->key = *key;
    self->numbered[self->n_chunks - 1] = self->chunks[at];
    sim_groups_touch (self->groups, self->n_chunks - 1);
    return self->chunks[at];
}

core_chunk_t *cluster_know (cluster_core_t *self, uint64_t number, uint64_t length,
                            uint64_t refs, uint32_t replicas, uint64_t copies)
{
    copykey_t key = cluster_key (number);
    core_chunk_t *chunk = get (self, &key);

    *chunk = (core_chunk_t){.key = key,
                            .refs = refs,
                            .length = length,
                            .replicas = replicas,
                            .recorded = refs > 0};
    for (uint32_t id = 1; id < 64; id++)
        if (copies >> id & 1)
            chunk->copies[chunk->n_copies++] = (core_replica_t){id, 50, false, 0};
    return chunk;
}

void cluster_know_many (cluster_core_t *self, uint64_t first, size_t n, uint64_t length,
                        uint32_t replicas, uint64_t copies)
{
    for (uint64_t i = 0; i < n; i++)
        cluster_know (self, first + i, length, 1, replicas, copies);
}

uint64_t cluster_copies (const cluster_core_t *self, uint64_t number)
{
    copykey_t key = cluster_key (number);
    const core_chunk_t *chunk = find (self, &key);
    uint64_t bits = 0;

    for (uint32_t i = 0; chunk && i < chunk->n_copies; i++)
        bits |= chunk->copies[i].damaged ? 0 : 1ULL << chunk->copies[i].worker;
    return bits;
}

static int find_chunk (void *arg, const copykey_t *key, core_chunk_t *out)
{
    cluster_core_t *self = arg;
    const core_chunk_t *chunk = find (self, key);

    self->looked++;
    *out = chunk ? *chunk : (core_chunk_t){.key = *key};
    return DFS_OK;
}

/* Inodes are numbers of chunks. */
static void find_extents (void *arg, const event_piece_t *pieces, size_t n,
                          event_extent_t *out)
{
    for (size_t i = 0; i < n; i++) {
        copykey_t key = cluster_key (pieces[i].inode);

        out[i].code = find_chunk (arg, &key, &out[i].chunk);
    }
}

static void read_chunk (void *arg, size_t number, core_chunk_t *out)
{
    *out = *((const cluster_core_t *)arg)->numbered[number];
}

static bool read_fails (cluster_core_t *self)
{
    if (self->failures == 0)
        return false;
    self->failures -= self->stepping;
    return true;
}

static int find_rows (void *arg, enum chunk_list list, uint32_t group,
                      const reclaim_row_t *after, reclaim_row_t *out, size_t max)
{
    cluster_core_t *self = arg;
    int n = 0;

    assert_int_not_equal (list, LIST_CHUNKS);
    if (list == LIST_GROUP)
        return sim_groups_rows (self->groups, group, after, out, max);
    for (size_t i = 0; i < self->n_lists[list] && (size_t)n < max; i++)
        if (!after || self->lists[list][i].index > after->index)
            out[n++] = self->lists[list][i];
    self->rows += (size_t)n;
    return n;
}

static int find_group (void *arg, uint32_t from, core_group_t *out)
{
    cluster_core_t *self = arg;

    self->listed |= self->stepping && from == 1;
    self->pages += self->stepping && from == 1;
    return read_fails (self) ? DFS_EIO : sim_groups_next (self->groups, from, out);
}

static bool is_exact (void *arg)
{
    return !((const cluster_core_t *)arg)->recounting;
}

static bool is_held (void *arg, uint64_t *index)
{
    *index = 0;
    return ((const cluster_core_t *)arg)->held;
}

static uint64_t count_bytes (void *arg, uint32_t worker)
{
    return ((const cluster_core_t *)arg)->bytes[worker];
}

static void apply_change (cluster_core_t *self, uint32_t worker,
                          const core_change_t *change)
{
    core_chunk_t *chunk = get (self, &change->key);
    uint32_t at = 0;

    while (at < chunk->n_copies && chunk->copies[at].worker != worker)
        at++;
    if (change->kind == CHANGE_STORED || change->kind == CHANGE_RENEWED) {
        chunk->n_copies += at == chunk->n_copies;
        chunk->copies[at] = (core_replica_t){worker, change->birth, false, 0};
        chunk->length = change->length;
    } else if (at < chunk->n_copies && change->kind == CHANGE_DAMAGED) {
        chunk->copies[at].damaged = true;
    } else if (at < chunk->n_copies) {
        chunk->copies[at] = chunk->copies[--chunk->n_copies];
    }
}

static int keep_stores (void *arg, uint32_t worker, const core_store_t *stores,
                        size_t n, core_mark_t *marks)
{
    const cluster_core_t *self = arg;

    for (size_t i = 0; i < n; i++) {
        marks[i].incarnation = stores[i].incarnation;
        memcpy (marks[i].id, stores[i].id, sizeof marks[i].id);
        marks[i].seq = self->forgotten >> worker & 1 ? 0
                       : self->marks[worker]         ? self->marks[worker]
                                                     : sequences[worker];
    }
    return DFS_OK;
}

static int apply (void *arg, const event_changes_t *said, uint64_t *mark)
{
    cluster_core_t *self = arg;

    sim_groups_touch_all (self->groups, self->n_chunks);
    self->said = *said;
    self->n_said++;
    for (size_t i = 0; self->refuse == DFS_OK && i < said->n; i++)
        apply_change (self, said->worker, &said->items[i]);
    if (said->inventory)
        *mark = said->inventory_end ? said->first_seq : 0;
    else
        *mark = self->refuse == DFS_OK ? said->first_seq + said->n - 1 : 0;
    return self->refuse;
}

/* --- steps --- */

static void quiet_step (cluster_core_t *self, event_t event)
{
    event.now = self->now;
    event.log_time = cluster_log_time (self);
    event.log_index = self->index;
    event.tentative = self->tentative;
    self->stepping = true;
    core_step (self->core, &event, self->actions);
    self->stepping = false;
}

void cluster_step (cluster_core_t *self, event_t event)
{
    sim_groups_touch_all (self->groups, self->n_chunks);
    actions_reset (self->actions);
    self->n_said = 0;
    quiet_step (self, event);
}

static event_t beat_event (const cluster_core_t *self, uint32_t id)
{
    event_t event = {.type = EVENT_HEARTBEAT};

    event.u.heartbeat.worker = id;
    event.u.heartbeat.incarnation = id + 1000;
    event.u.heartbeat.capacity = 100 * GIB;
    event.u.heartbeat.used = self->used[id];
    event.u.heartbeat.bytes_in = self->bytes_in[id];
    event.u.heartbeat.disk_permille = self->disk_permille;
    return event;
}

void cluster_pass (cluster_core_t *self, uint64_t after, uint64_t alive)
{
    uint64_t end = self->now + after, beat = self->now;

    sim_groups_touch_all (self->groups, self->n_chunks);
    actions_reset (self->actions);
    for (;;) {
        uint64_t wake = core_wake (self->core);

        if (wake < self->now)
            wake = self->now;
        if (beat > end && wake > end)
            break;
        if (beat <= wake) {
            self->now = beat;
            for (uint32_t id = 1; id <= self->workers; id++)
                if (alive >> id & 1)
                    quiet_step (self, beat_event (self, id));
            beat += 500 * MS;
        } else {
            self->now = wake;
            quiet_step (self, (event_t){.type = EVENT_TICK});
        }
    }
    self->now = end;
}

void cluster_member (cluster_core_t *self, uint32_t id, const char *location,
                     bool draining, bool removed)
{
    event_t event = {.type = EVENT_MEMBER};
    core_member_t *member = &event.u.member;

    member->id = id;
    snprintf (member->name, sizeof member->name, "w%u", id);
    snprintf (member->host, sizeof member->host, "host%u", id);
    if (location)
        snprintf (member->location, sizeof member->location, "%s", location);
    else
        snprintf (member->location, sizeof member->location, "local/w%u", id);
    member->port = 7000 + id;
    member->draining = draining;
    member->removed = removed;
    cluster_step (self, event);
}

void cluster_hello (cluster_core_t *self, uint32_t id, uint64_t conn, uint64_t process,
                    uint64_t capacity)
{
    core_store_t store = {.incarnation = 1, .capacity = capacity};
    event_t event = {.type = EVENT_WORKER_HELLO};

    store.id[0] = (uint8_t)id;
    store.last_seq = sequences[id];
    event.u.hello.worker = id;
    event.u.hello.conn = conn;
    event.u.hello.incarnation = process;
    event.u.hello.stores = &store;
    event.u.hello.n_stores = 1;
    cluster_step (self, event);
}

void cluster_join (cluster_core_t *self, uint32_t id, uint64_t capacity)
{
    cluster_hello (self, id, id, id + 1000, capacity ? capacity : 100 * GIB);
}

void cluster_beat (cluster_core_t *self, uint32_t id, int condition, uint64_t used,
                   uint64_t queued)
{
    event_t event = beat_event (self, id);

    event.u.heartbeat.condition = condition;
    event.u.heartbeat.used = used;
    event.u.heartbeat.stream_queued = queued;
    cluster_step (self, event);
}

void cluster_stop (cluster_core_t *self, uint32_t id)
{
    event_t event = beat_event (self, id);

    event.u.heartbeat.away_ns = 60 * SEC;
    cluster_step (self, event);
    cluster_closed (self, id);
}

void cluster_closed (cluster_core_t *self, uint32_t id)
{
    cluster_step (self, (event_t){.type = EVENT_WORKER_CLOSED, .u.worker = {id, id}});
}

int cluster_state (const cluster_core_t *self, uint32_t id)
{
    return core_worker_state (self->core, id);
}

void cluster_make (cluster_core_t *self, const core_config_t *config, size_t n,
                   uint32_t replicas, uint32_t min, const char *const *locations)
{
    core_config_t mine = config ? *config : (core_config_t){.seed = 1};
    event_t event = {.type = EVENT_POLICY,
                     .u.policy = {.id = 1, .replicas = replicas, .min_replicas = min}};

    memset (self, 0, sizeof *self);
    memset (sequences, 0, sizeof sequences);
    mine.facts = (core_facts_t){.arg = self,
                                .chunk = find_chunk,
                                .extents = find_extents,
                                .rows = find_rows,
                                .group = find_group,
                                .exact = is_exact,
                                .held = is_held,
                                .bytes = count_bytes,
                                .keep = keep_stores,
                                .apply = apply};
    self->now = mine.now = SEC;
    self->index = 100;
    self->workers = n;
    self->groups = sim_groups_new (16, read_chunk, self);
    self->core = core_new (&mine);
    self->actions = actions_new ();
    cluster_step (self, event);
    cluster_step (self, (event_t){.type = EVENT_ROLE, .u.role = {true, 3, 9}});
    for (uint32_t id = 1; id <= n; id++)
        cluster_member (self, id, locations ? locations[id - 1] : NULL, false, false);
    for (uint32_t id = 1; id <= n; id++)
        cluster_join (self, id, 0);
    cluster_step (self, (event_t){.type = EVENT_SESSION_OPEN, .u.session = {.id = 1}});
}

void cluster_look (cluster_core_t *self)
{
    self->core->any_lost = true;
    convert_wake (self->core);
    cluster_step (self, (event_t){.type = EVENT_TICK});
}

void cluster_free (cluster_core_t *self)
{
    core_destroy (&self->core);
    actions_destroy (&self->actions);
    for (size_t i = 0; i < self->n_chunks; i++)
        free (self->chunks[i]);
    free (self->chunks);
    free (self->numbered);
    sim_groups_destroy (&self->groups);
}

copykey_t cluster_key (uint64_t number)
{
    copykey_t key = {0};

    for (int i = 0; i < 8; i++)
        key.digest[i] = (uint8_t)(number * 0x9e3779b97f4a7c15ULL >> (8 * i));
    return key;
}

void cluster_place (cluster_core_t *self, uint64_t seq, uint64_t number,
                    uint64_t length, uint32_t avoid)
{
    event_place_item_t item = {.key = cluster_key (number),
                               .length = length,
                               .avoid = {avoid},
                               .n_avoid = avoid ? 1 : 0};
    event_t event = {.type = EVENT_PLACE, .u.place = {1, seq, 7, 0, &item, 1}};

    cluster_step (self, event);
}

core_commit_t cluster_commit (const cluster_core_t *self, uint64_t first, size_t n,
                              uint64_t length)
{
    static uint32_t missing[8];
    copykey_t keys[8];
    uint64_t lengths[8];
    core_commit_t ask = {.session = 1, .keys = keys, .n = n, .missing = missing};

    for (size_t i = 0; i < n; i++) {
        keys[i] = cluster_key (first + i);
        lengths[i] = length;
    }
    ask.lengths = length > 0 ? lengths : NULL;
    core_commit (self->core, &ask);
    ask.keys = NULL;
    ask.lengths = NULL;
    return ask;
}

const core_placed_t *cluster_put (cluster_core_t *self, uint64_t number,
                                  uint64_t length)
{
    const action_placed_t *placed;

    cluster_place (self, number, number, length, 0);
    placed = &cluster_want (self, ACTION_PLACED)->u.placed;
    assert_int_equal (placed->n, 1);
    assert_true (placed->last);
    assert_int_equal (placed->seq, number);
    return &placed->items[0];
}

void cluster_change (cluster_core_t *self, uint32_t worker, int kind, uint64_t number,
                     uint64_t length)
{
    core_change_t change = {kind, cluster_key (number), self->index, length, 7, 0, {0}};
    event_t event = {.type = EVENT_CHANGES};

    event.u.changes.worker = worker;
    event.u.changes.conn = worker;
    event.u.changes.store[0] = (uint8_t)worker;
    event.u.changes.incarnation = 1;
    event.u.changes.first_seq = ++sequences[worker];
    event.u.changes.items = &change;
    event.u.changes.n = 1;
    cluster_step (self, event);
}
