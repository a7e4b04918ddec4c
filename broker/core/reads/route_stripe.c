/* SPDX-License-Identifier: MPL-2.0 */
/* Routes reads of chunks that have no usable replica to their shards. A direct read
 * orders each range from the holder of its data shard. Any other read makes one worker
 * gather and decode the chunk. This file runs on the storage thread. */
#include "broker/core/reads/route.h"

#include "broker/core/chunks/gather_load.h"
#include "broker/core/chunks/recode.h"

#define RECENT         64
#define RECENT_NS      (5 * SEC) /* a worker is assumed to keep a chunk so long */
#define GATHER_TIMEOUT (15 * SEC)

/* The recent gathers. An outdated entry only costs a refusal, after which the client
 * avoids that worker. */
typedef struct gathers {
    struct recent_gather {
        copykey_t key;
        uint64_t order;
        uint32_t worker;
        uint64_t process; /* the worker's incarnation */
        uint64_t until;
    } recent[RECENT];
    size_t next;
} gathers_t;

const core_part_t gathers_part = {.size = sizeof (gathers_t)};

static bool is_avoided (const event_piece_t *piece, const worker_t *worker)
{
    return is_among (worker->member.id, piece->avoid, piece->n_avoid);
}

/* Returns the least busy holder of shard INDEX that PIECE may use, or NULL. */
static worker_t *pick_holder (const core_t *core, const event_piece_t *piece,
                              const core_chunk_t *found, const stripe_view_t *view,
                              uint32_t index)
{
    worker_t *best = NULL;

    for (uint32_t i = 0; i < found->n_shards; i++) {
        const core_shard_t *shard = &found->shards[i];
        worker_t *holder = health_shard (core, found, shard, FOR_READ);

        if (holder && health_in_stripe (view, shard) && !is_avoided (piece, holder) &&
            shard_index (shard) == index &&
            (!best || worker_read_backlog (holder) < worker_read_backlog (best)))
            best = holder;
    }
    return best;
}

/* Splits PIECE at the boundaries of the data shards. Returns false if that fails. */
static bool route_direct (const core_t *core, const event_piece_t *piece,
                          const core_chunk_t *found, const stripe_view_t *view,
                          read_plan_t *plan)
{
    const stripe_t stripe = {view->k, view->stripe.length};
    uint64_t from = piece->offset, to = piece->offset + piece->length;

    if (view->stripe.encoding != 0 && (from > 0 || to < found->length))
        return false;
    if (view->stripe.encoding != 0)
        to = stripe.length;
    for (uint32_t i = 0; i < view->k && from < to; i++) {
        uint64_t end = stripe_shard_offset (&stripe, i + 1);
        core_send_piece_t *range = &plan->pieces[plan->n];

        if (end <= from)
            continue;
        plan->workers[plan->n] = pick_holder (core, piece, found, view, i);
        if (!plan->workers[plan->n++])
            return false;
        *range = (core_send_piece_t){.piece = piece->piece,
                                     .key = found->key,
                                     .offset = from,
                                     .length = (end < to ? end : to) - from,
                                     .keep = true};
        range->key.part = stripe_part (view->k, i);
        from += range->length;
    }
    return from == to;
}

static worker_t *find_recent (const core_t *core, const event_piece_t *piece,
                              const copykey_t *key)
{
    for (size_t i = 1; i <= RECENT; i++) {
        const struct recent_gather *entry =
            &core->gathers->recent[(core->gathers->next - i) % RECENT];
        worker_t *worker;

        if (core->now >= entry->until)
            break; /* the remaining entries are older */
        worker = copykey_cmp (&entry->key, key) == 0
                     ? members_find (core, entry->worker)
                     : NULL;
        if (worker && worker_live (worker) && worker->incarnation == entry->process &&
            !is_avoided (piece, worker))
            return worker;
    }
    return NULL;
}

/* Returns the holder with the fewest gathers that PIECE may use, or else any such
 * worker. Returns NULL if PIECE avoids all workers. */
static worker_t *pick_gatherer (const core_t *core, const event_piece_t *piece,
                                const core_chunk_t *found)
{
    worker_t *best = NULL;
    size_t n;
    worker_t *const *all = members_all (core, &n);

    for (uint32_t i = 0; i < found->n_shards; i++) {
        worker_t *holder = health_shard (core, found, &found->shards[i], FOR_READ);

        if (holder && !is_avoided (piece, holder) &&
            (!best || gather_load (core, holder) + worker_read_backlog (holder) <
                          gather_load (core, best) + worker_read_backlog (best)))
            best = holder;
    }
    for (size_t i = 0; !best && i < n; i++)
        if (worker_live (all[i]) && !is_avoided (piece, all[i]))
            best = all[i];
    return best;
}

/* Orders WORKER to gather the chunk. Returns false if it is too busy. */
static bool gather (core_t *core, const event_piece_t *piece, const core_chunk_t *found,
                    const stripe_view_t *view, worker_t *worker)
{
    /* After a failure or a delay, any holder may be at fault, so all send their shards.
     */
    uint32_t sources =
        piece->second || piece->n_avoid > 0 ? STRIPE_SHARDS_MAX : view->k;
    recode_t recode = {
        .worker = worker, .memory = gather_bytes (view, sources), .keep = true};

    if (!gather_fits (core, worker, recode.memory, true)) {
        gather_await (core, worker);
        return false;
    }
    recode.transfer =
        (chunk_transfer_t){core_id (core), found->key, found->length, GATHER_TIMEOUT};
    recode_choose_sources (core, found, view, 0, sources, &recode);
    recode_send (core, &recode);
    core->gathers->recent[core->gathers->next++ % RECENT] =
        (struct recent_gather){found->key, recode.transfer.order, worker->member.id,
                               worker->incarnation, core->now + RECENT_NS};
    return true;
}

void route_gather_ended (core_t *core, const event_order_t *event)
{
    for (size_t i = 0; event->code != DFS_OK && i < RECENT; i++) {
        struct recent_gather *entry = &core->gathers->recent[i];

        if (entry->order == event->order && entry->worker == event->worker)
            entry->worker = 0;
    }
}

void route_stripe (core_t *core, const event_piece_t *piece, const core_chunk_t *found,
                   bool stored, read_plan_t *plan, int *code)
{
    const stripe_view_t view = health_stripe (core, found, FOR_READ);
    /* A client blames one worker for a failed piece, and cannot know which of several
     * was at fault. A repeated read is therefore gathered, if this broker can order it.
     */
    bool repeated = piece->second || piece->n_avoid > 0;
    worker_t *worker;

    if (stored && view.k > 0 && (!repeated || !core->leader) &&
        route_direct (core, piece, found, &view, plan)) {
        *code = DFS_OK;
        return;
    }
    plan->n = 0;
    if (view.worth == 0)
        return;
    *code = core->leader ? DFS_EUNAVAIL : DFS_ENOTLEADER;
    if (!core->leader)
        return;
    worker = find_recent (core, piece, &found->key);
    if (!worker) {
        worker = pick_gatherer (core, piece, found);
        *code = worker ? DFS_EAGAIN : DFS_EUNAVAIL;
        if (!worker || !gather (core, piece, found, &view, worker))
            return;
    }
    *code = DFS_OK;
    plan->workers[0] = worker;
    plan->pieces[plan->n++] = (core_send_piece_t){.piece = piece->piece,
                                                  .key = found->key,
                                                  .offset = piece->offset,
                                                  .length = piece->length,
                                                  .keep = true,
                                                  .gathered = true};
}
