/* SPDX-License-Identifier: MPL-2.0 */
/* The state that the files of the members module share: members.c (the table), hello.c
 * (connections), liveness.c (failure detection), absence.c (workers that are expected
 * back), space.c (free space), eligible.c (workers that accept new chunks) and
 * directory.c (announcements). Only the storage thread uses it. */
#ifndef BROKER_CORE_CLUSTER_MEMBERS_PRIVATE_H
#define BROKER_CORE_CLUSTER_MEMBERS_PRIVATE_H

#include "broker/core/cluster/members.h"
#include "broker/core/internal_event.h"

typedef struct members {
    map_t *by_id;
    worker_t **all;
    size_t n_all;
    bool several_hosts;
    size_t cap_all;
    worker_t *removed;   /* removed in this step, and freed at its end */
    worker_t **eligible; /* sorted by location (eligible.c) */
    size_t n_eligible;
    size_t cap_eligible;
    size_t in_state[WORKER_REMOVED + 1];
    size_t n_damped;   /* workers that are up but damped */
    size_t n_awaited;  /* dead workers that repair waits for */
    uint64_t directory;
    bool directory_changed; /* an address changed: send the directory at once */
    bool states_changed; /* only states changed: send it with the next announcement */
    bool announce;
    domains_t eligible_domains; /* the domains of the eligible workers */
    domains_t member_domains;   /* the domains of the members that are not draining */
    tolerance_cluster_t sites;  /* of the same members */
    map_t *verdicts;            /* caches members_keep_tolerance */
    bool stale;                 /* these three must be computed again */
    uint64_t round_at;          /* the time of the next check of the live workers */
    uint64_t announcement;
    uint64_t changed_at; /* the last change of the role or of a worker's state */
} members_t;

void members_set_state (core_t *core, worker_t *worker, int state);
/* Schedules an announcement within one heartbeat interval, and several repetitions. */
void members_schedule_announce (core_t *core);
/* Raises an INTERNAL_WORKER event. */
void members_notify (core_t *core, worker_t *worker, int before);
void members_free_removed (members_t *self);
/* Schedules the next check of WORKER for the time at which its state may change. */
void members_set_timer (core_t *core, worker_t *worker);
/* Probes the ingest port of WORKER now. */
void members_send_probe (core_t *core, worker_t *worker);
/* Updates the eligibility of WORKER for new chunks, and returns whether it changed. */
bool members_update_eligible (core_t *core, worker_t *worker);
/* Updates whether repair waits for WORKER, and returns whether that changed. */
bool members_update_awaited (core_t *core, worker_t *worker);
/* Returns the time at which the wait for WORKER must be checked, or UINT64_MAX. */
uint64_t worker_wait_check (const core_t *core, const worker_t *worker);
/* Returns whether WORKER has the spare space for new chunks with USED bytes in use. */
bool worker_has_spare (const worker_t *worker, uint64_t used);
/* These functions add WORKER to the eligible workers and remove it. Its path must not
 * change between the two calls. */
void eligible_add (core_t *core, worker_t *worker);
void eligible_remove (core_t *core, worker_t *worker);
/* These update the paths of all workers: the first after a change to WORKER's member
 * record, and the second after a removal. The eligible workers are sorted and counted
 * by path, so no other function may change a path. */
void members_set_location (core_t *core, worker_t *worker);
void members_derive_domains (core_t *core);
/* Makes WORKER count as synced only after all changes that it has announced so far are
 * applied. */
void worker_must_sync (worker_t *worker);

#endif
