/* SPDX-License-Identifier: MPL-2.0 */
/* Client sessions that are connected: what each has out and which workers serve it. */
#ifndef BROKER_CORE_CLUSTER_SESSIONS_H
#define BROKER_CORE_CLUSTER_SESSIONS_H

#include "broker/core/cluster/domains.h"
#include "broker/core/state.h"

typedef struct core_session {
    uint64_t id;
    uint8_t client_key[32];
    domain_path_t path;
    /* uploads (place.c, grants.c) */
    list_t uploads;
    list_t requests;   /* Place */
    list_t waiting[2]; /* pins that wait, by enum credit_class */
    list_t ring;       /* in the round of sessions with waiting pins */
    size_t n_waiting;
    size_t n_grants;
    uint64_t outstanding;    /* bytes of credit */
    uint32_t timeout_factor; /* factor of its grants' deadlines, 1 … 64 */
    bool busy;               /* counted as active */
    /* what became of its chunks in this step (grants.c) */
    core_durable_t *durables;
    size_t n_durables;
    size_t cap_durables;
    list_t notify;
    /* reads (route.c): workers that have orders of it */
    uint32_t *readers;
    size_t n_readers;
    size_t cap_readers;
} core_session_t;

extern const core_part_t sessions_part; /* core_session_t by id */
core_event_f sessions_open;
/* Returns borrowed, valid until it is gone; NULL. */
core_session_t *sessions_find (const core_t *core, uint64_t id);

#endif
