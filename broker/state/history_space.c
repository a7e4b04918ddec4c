/* SPDX-License-Identifier: MPL-2.0 */
/* Estimates the share of stored data that exceeds the fill limit, and takes the same
 * share of all logical bytes from the history. */
#include "broker/state/history_space.h"

#include <stdlib.h>

#include "common/units.h"

#define FILL_LIMIT  0.8 /* of the capacity of the workers that are up */
#define CHECK_EVERY (10 * SEC)

/* Returns the fraction of the stored bytes that exceeds FILL_LIMIT. Unreferenced chunks
 * are discounted, because reclaim will free them. Otherwise the same excess would be
 * pruned for twice. */
static double excess_fraction (namespace_t *ns, locations_t *locations,
                               const core_t *core, const namespace_totals_t *totals)
{
    double used = 0, usable = 0, needed = (double)totals->chunks;
    size_t n;
    core_worker_status_t *workers = core_all_workers (core, &n);

    for (size_t i = 0; i < n; i++) {
        uint64_t replicas, bytes;
        if (workers[i].state != WORKER_UP || workers[i].member.bucket)
            continue;
        locations_count (locations, workers[i].member.id, &replicas, &bytes);
        used += (double)bytes;
        usable += (double)workers[i].beat.capacity * FILL_LIMIT;
    }
    free (workers);
    if (needed > 0)
        used *= needed /
                (needed + (double)(totals->condemned + namespace_free_chunks (ns)));
    return used > usable ? (used - usable) / used : 0;
}

void history_space_update (history_space_t *self, namespace_t *ns,
                           locations_t *locations, const core_t *core, uint64_t now)
{
    namespace_totals_t totals;

    if (now < self->check_at && self->check_at - now <= CHECK_EVERY)
        return;
    self->check_at = now + CHECK_EVERY;
    self->down_to = UINT64_MAX;
    if (!namespace_keeps_more (ns))
        return;
    namespace_totals (ns, &totals);
    double part = excess_fraction (ns, locations, core, &totals);
    uint64_t over =
        (uint64_t)(part * (double)(totals.bytes_logical + totals.history_bytes +
                                   totals.snapshot_bytes));
    if (over > 0)
        self->down_to = totals.history_bytes > over ? totals.history_bytes - over : 0;
}
