/* SPDX-License-Identifier: MPL-2.0 */
/* The state of a grant, which grants.c (its life cycle) and grants_late.c (its speed)
 * share. Only the storage thread uses it. */
#ifndef BROKER_CORE_UPLOADS_GRANTS_PRIVATE_H
#define BROKER_CORE_UPLOADS_GRANTS_PRIVATE_H

#include "broker/core/cluster/inflow.h"
#include "broker/core/uploads/uploads.h"

enum slot_state { SLOT_WAITING, SLOT_STORED, SLOT_LOST };

/* One target of a grant. The slot holds credit while it is in SLOT_WAITING. */
typedef struct grant_slot {
    list_t in_worker; /* linked for the lifetime of the grant */
    struct active_grant *grant;
    uint32_t worker;
    enum slot_state state;
    uint64_t settled_at; /* when it left SLOT_WAITING */
} grant_slot_t;

typedef struct active_grant {
    uint64_t id;
    pin_t *pin;
    uint64_t credit;
    uint64_t load;
    uint64_t session_load; /* the highest load of its session that was seen */
    uint64_t issued_at;
    uint64_t deadline;
    uint64_t timeout;        /* progress sets the deadline this far ahead */
    uint32_t timeout_factor; /* the session's factor when the grant was issued */
    uint64_t consumed;
    uint32_t receiver; /* the first target that still waits, or 0 */
    inflow_t inflow;   /* of that target, since its turn began */
    uint32_t n;
    grant_slot_t slots[];
} active_grant_t;

/* Returns when grants_timer must look at ACTIVE again. */
uint64_t grants_next_check (const core_t *core, const active_grant_t *active);
/* Restarts the timeout of ACTIVE, which has made progress. */
void grants_extend (const core_t *core, active_grant_t *active);
/* Postpones the deadline of ACTIVE if its target is busy with other chunks, or if the
 * chunks of SESSION usually need more time. */
void grants_allow_time (core_t *core, active_grant_t *active,
                        const core_session_t *session);
/* Records the speed of ACTIVE, whose chunk has just become durable. */
void grants_learn (core_t *core, active_grant_t *active, core_session_t *session);
/* Records the hop of ACTIVE that has taken the longest as a slow path. */
void grants_blame (core_t *core, const active_grant_t *active,
                   const core_session_t *session);
/* Returns whether ACTIVE is late, and its chunk can take a better route. */
bool grants_should_move (core_t *core, active_grant_t *active,
                         const core_session_t *session);

#endif
