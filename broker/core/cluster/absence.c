/* SPDX-License-Identifier: MPL-2.0 */
/* Decides which dead workers repair waits for: those that announced a clean stop, and
 * those in maintenance. Every broker receives the announcement and keeps it in memory.
 * Maintenance is part of the member record. This file is part of the members module and
 * runs on the storage thread. */
#include "broker/core/cluster/members_private.h"

/* Maintenance ends at a log time, which may jump relative to the timers. */
#define CHECK_EVERY (10 * SEC)

size_t members_awaited (const core_t *core)
{
    return core->members->n_awaited;
}

uint64_t worker_maintenance_left (const core_t *core, const worker_t *worker)
{
    const uint64_t until = worker->member.maintenance_until;

    return until > core->log_time ? until - core->log_time : 0;
}

uint64_t worker_wait_left (const core_t *core, const worker_t *worker)
{
    const uint64_t maintenance = worker_maintenance_left (core, worker);
    const uint64_t restart =
        worker->restart_deadline > core->now ? worker->restart_deadline - core->now : 0;

    /* The replicas of such a worker need replacements even if it returns. */
    if (worker_evacuating (worker))
        return 0;
    return restart > maintenance ? restart : maintenance;
}

uint64_t worker_wait_check (const core_t *core, const worker_t *worker)
{
    const uint64_t left = worker_wait_left (core, worker);

    if (!worker->awaited)
        return UINT64_MAX;
    return core->now + (left < CHECK_EVERY ? left : CHECK_EVERY);
}

bool members_update_awaited (core_t *core, worker_t *worker)
{
    const bool awaited =
        worker->state == WORKER_DEAD && worker_wait_left (core, worker) > 0;

    if (awaited == worker->awaited)
        return false;
    core->members->n_awaited += awaited;
    core->members->n_awaited -= worker->awaited;
    worker->awaited = awaited;
    if (!awaited && worker->state == WORKER_DEAD)
        core_log (core, LOG_WARN, "worker_not_back", "worker=%s", worker->member.name);
    return true;
}

void members_end_restart_waits (core_t *core, const event_t *event)
{
    const members_t *self = core->members;

    (void)event;
    for (size_t i = 0; i < self->n_all; i++) {
        worker_t *worker = self->all[i];

        worker->restart_deadline = 0;
        if (members_update_awaited (core, worker))
            members_notify (core, worker, worker->state);
    }
}
