/* SPDX-License-Identifier: MPL-2.0 */
/* Computes the free space of workers. Uploads may use all of it. Background work stops
 * at the fill limit, so that the loss of a worker does not stop writes. This file is
 * part of the members module and runs on the storage thread. */
#include "broker/core/cluster/members_private.h"

#define SPARE_MAX      (64 * MIB) /* free space that a worker needs for new chunks */
#define SPARE_PART     64         /* of the capacity, if that is less */
#define PADDING        (4 * KIB)  /* the most that a volume adds to a record */
#define UNREPORTED_MAX (8 * GIB)  /* that may arrive between two heartbeats */
/* Less than the 5% below which a worker shortens its quarantine. */
#define HEADROOM_PERCENT 4
/* A nearly full worker frees a quarantined replica after one minute. */
#define QUARANTINE_WAIT (75 * SEC)

static uint64_t excess (uint64_t a, uint64_t b)
{
    return a > b ? a - b : 0;
}

static uint64_t spare (const worker_t *worker)
{
    const uint64_t part = worker->beat.capacity / SPARE_PART;

    return part < SPARE_MAX ? part : SPARE_MAX;
}

bool worker_has_spare (const worker_t *worker, uint64_t used)
{
    return worker->beat.capacity > used + spare (worker);
}

uint64_t worker_free_space (const worker_t *worker)
{
    return excess (worker->beat.capacity, worker->beat.used + worker->granted);
}

uint64_t worker_stored (const core_t *core, const worker_t *worker)
{
    const core_facts_t *facts = &core->config.facts;
    const uint64_t bytes = facts->bytes (facts->arg, worker->member.id);
    const uint64_t other = excess (worker->beat.used, bytes);

    return bytes + (other / PADDING < worker->beat.chunks
                        ? other
                        : worker->beat.chunks * PADDING);
}

static uint64_t share (const worker_t *worker, uint32_t percent)
{
    return worker->beat.capacity / 100 * percent;
}

static uint64_t space_below (const core_t *core, const worker_t *worker,
                             uint32_t percent)
{
    return excess (share (worker, percent),
                   worker_stored (core, worker) + worker->granted);
}

/* The quarantine does not count toward the limit, but writes cannot use its space. Some
 * real space therefore stays free too. */
static uint64_t headroom (const worker_t *worker, uint32_t percent)
{
    const uint64_t half = share (worker, 100 - percent) / 2;

    return half < share (worker, HEADROOM_PERCENT) ? half
                                                   : share (worker, HEADROOM_PERCENT);
}

bool worker_fits_below (const core_t *core, const worker_t *worker, uint64_t bytes,
                        uint32_t percent)
{
    /* Far below the limit, the last heartbeat is exact enough, and is cheaper. */
    if (worker->beat.used + worker->granted + bytes + UNREPORTED_MAX <
        share (worker, percent))
        return true;
    return worker->copied + bytes + headroom (worker, percent) <=
               worker_free_space (worker) &&
           (percent == 100 || bytes <= space_below (core, worker, percent));
}

uint64_t worker_repair_space (const core_t *core, const worker_t *worker)
{
    return space_below (core, worker, core->config.max_fill_percent);
}

uint32_t members_freeing (const core_t *core, uint64_t length)
{
    const members_t *self = core->members;
    uint32_t n = 0;

    for (size_t i = 0; i < self->n_all; i++) {
        const worker_t *worker = self->all[i];
        const bool full = worker->condition == CONDITION_FULL ||
                          (worker->eligible && worker_free_space (worker) < length);
        /* After a refused chunk, only the next heartbeat shows the quarantine. */
        const bool unreported = worker->condition != worker->beat.condition;

        n +=
            full && worker->state == WORKER_UP && !worker->member.bucket &&
            worker->deleted_at > 0 &&
            core->now < worker->deleted_at + QUARANTINE_WAIT &&
            (unreported || worker_stored (core, worker) + length < worker->beat.used) &&
            worker_has_spare (worker, worker_stored (core, worker) + length);
    }
    return n;
}
