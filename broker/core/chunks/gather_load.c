/* SPDX-License-Identifier: MPL-2.0 */
/* Each worker has a few slots for its gathers. A slot is free again when the result
 * arrives, when the worker restarts, or when the worker's own timeout has passed. */
#include "broker/core/chunks/gather_load.h"

/* A worker has 64 MiB. The rest is a margin for errors in the estimates. */
#define BUDGET            (56 * MIB)
#define BUDGET_BACKGROUND (32 * MIB)
#define SLOT_TIMEOUT      (25 * SEC)
#define READ_WAIT         (2 * SEC) /* a waiting client asks again within this time */

typedef struct gather_total {
    uint64_t bytes, read_bytes;
    size_t free_slot; /* WORKER_GATHERS: none */
} gather_total_t;

static gather_total_t total_of (const core_t *core, const worker_t *worker)
{
    gather_total_t total = {.free_slot = WORKER_GATHERS};

    for (size_t i = 0; i < WORKER_GATHERS; i++) {
        const struct worker_gather *slot = &worker->gathers[i];

        if (core->now >= slot->until || slot->process != worker->incarnation) {
            total.free_slot = i;
            continue;
        }
        total.bytes += slot->bytes;
        total.read_bytes += slot->for_read ? slot->bytes : 0;
    }
    return total;
}

uint64_t gather_bytes (const stripe_view_t *view, uint32_t n_shards)
{
    return view->stripe.length + (n_shards < view->n ? n_shards : view->n) *
                                     view_shard_length (view, view->k);
}

uint64_t gather_load (const core_t *core, const worker_t *worker)
{
    return total_of (core, worker).bytes;
}

/* The first gather always fits, however large its chunk is. */
bool gather_fits (const core_t *core, const worker_t *worker, uint64_t bytes,
                  bool for_read)
{
    const gather_total_t total = total_of (core, worker);
    const uint64_t background = total.bytes - total.read_bytes;

    if (!for_read && (core->now < worker->read_waits_until ||
                      (background > 0 && background + bytes > BUDGET_BACKGROUND)))
        return false;
    return total.free_slot < WORKER_GATHERS &&
           (total.bytes == 0 || total.bytes + bytes <= BUDGET);
}

void gather_await (const core_t *core, worker_t *worker)
{
    if (total_of (core, worker).read_bytes == 0)
        worker->read_waits_until = core->now + READ_WAIT;
}

void gather_begin (const core_t *core, worker_t *worker, uint64_t order, uint64_t bytes,
                   bool for_read)
{
    const size_t slot = total_of (core, worker).free_slot;

    if (for_read)
        worker->read_waits_until = 0;
    if (slot < WORKER_GATHERS)
        worker->gathers[slot] = (struct worker_gather){
            order, bytes, worker->incarnation, core->now + SLOT_TIMEOUT, for_read};
}

void gather_end (core_t *core, const event_order_t *event)
{
    worker_t *worker = members_find (core, event->worker);

    for (size_t i = 0; worker && i < WORKER_GATHERS; i++)
        if (worker->gathers[i].order == event->order && worker->gathers[i].until > 0) {
            worker->gathers[i].until = 0;
            core_ring (core, TIMER_CARE);
        }
}
