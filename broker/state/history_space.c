/* SPDX-License-Identifier: MPL-2.0 */
#include "broker/state/history_space.h"

#include <stdlib.h>

#include "common/units.h"

#define FULL       0.8 /* of the disks */
#define LOOK_EVERY (10 * SEC)

/* The part of what is stored that does not fit below FULL. Chunks that nothing refers
 * to any more are on their way out, or what was pruned last would be pruned for again.
 */
static double too_much (namespace_t *ns, locations_t *locations, const core_t *core,
                        const namespace_totals_t *totals)
{
    double used = 0, room = 0, needed = (double)totals->chunks;
    size_t n;
    core_worker_status_t *workers = core_all_workers (core, &n);

    for (size_t i = 0; i < n; i++) {
        uint64_t copies, bytes;
        if (workers[i].state != WORKER_UP)
            continue;
        locations_count (locations, workers[i].member.id, &copies, &bytes);
        used += (double)bytes;
        room += (double)workers[i].beat.capacity * FULL;
    }
    free (workers);
    if (needed > 0)
        used *= needed /
                (needed + (double)(totals->condemned + namespace_free_chunks (ns)));
    return used > room ? (used - room) / used : 0;
}

void history_space_update (history_space_t *self, namespace_t *ns, locations_t *locations,
                     const core_t *core, uint64_t now)
{
    namespace_totals_t totals;

    if (now < self->look_at)
        return;
    self->look_at = now + LOOK_EVERY;
    self->down_to = UINT64_MAX;
    if (!namespace_keeps_more (ns))
        return;
    namespace_totals (ns, &totals);
    double part = too_much (ns, locations, core, &totals);
    uint64_t over =
        (uint64_t)(part * (double)(totals.bytes_logical + totals.history_bytes +
                                   totals.snapshot_bytes));
    if (over > 0)
        self->down_to = totals.history_bytes > over ? totals.history_bytes - over : 0;
}
