/* SPDX-License-Identifier: MPL-2.0 */
/* Inside of members, shared by its files: members.c (who is one), hello.c
 * (connections), liveness.c (states), directory.c (what others are told). */
#ifndef BROKER_CORE_CLUSTER_MEMBERS_PRIVATE_H
#define BROKER_CORE_CLUSTER_MEMBERS_PRIVATE_H

#include "broker/core/cluster/members.h"
#include "broker/core/internal_event.h"

typedef struct members {
    map_t *by_id;
    worker_t **all;
    size_t n_all;
    size_t cap_all;
    worker_t *removed;   /* in this step: others let go of them before it ends */
    worker_t **eligible; /* in order of where they stand (eligible.c) */
    size_t n_eligible;
    size_t cap_eligible;
    size_t in_state[WORKER_REMOVED + 1];
    size_t n_damped;   /* up, and get nothing new for a while */
    size_t n_draining; /* are to be emptied */
    uint64_t directory;
    bool directory_changed; /* an address: sent at once, others send there */
    bool states_changed;    /* only states: sent with the next announcement */
    bool announce;
    domains_t eligible_domains; /* where those stand that take new chunks... */
    domains_t member_domains;   /* ...and where those do that are to stay; unless... */
    bool stale;                 /* ...that is to be counted anew */
    uint64_t round_at;          /* when those that are well are looked at next */
    uint64_t announcement;
    uint64_t changed_at; /* a role or a worker's state changed */
} members_t;

void members_set_state (core_t *core, worker_t *worker, int state);
/* Something to be announced with the next heartbeat's interval, and a few times more.
 */
void members_schedule_announce (core_t *core);
/* A INTERNAL_WORKER. */
void members_notify (core_t *core, worker_t *worker, int before);
void members_free_removed (members_t *self);
/* Looks at the worker again when its state may have to change. */
void members_set_timer (core_t *core, worker_t *worker);
/* Probes its ingest port now. */
void members_send_probe (core_t *core, worker_t *worker);
/* True when it has begun or ceased to take new chunks. */
bool members_update_eligible (core_t *core, worker_t *worker);
/* eligible.c: WORKER takes new chunks from now on, or no more. Its path is what it was.
 */
void eligible_add (core_t *core, worker_t *worker);
void eligible_remove (core_t *core, worker_t *worker);
/* LOCATION of its member record is new. The domains count those that take new chunks:
 * a path never changes but here. */
void members_set_location (core_t *core, worker_t *worker);
/* What it has announced so far is to come before it counts as synced. */
void worker_must_sync (worker_t *worker);

#endif
