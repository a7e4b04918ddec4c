/* SPDX-License-Identifier: MPL-2.0 */
/* A core with a few workers for unit tests: events by hand, actions looked up by type,
 * and tables that know what the test says, and what workers report. */
#ifndef T_UNIT_BROKER_CORE_CORE_CLUSTER_H
#define T_UNIT_BROKER_CORE_CORE_CLUSTER_H

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>

#include <cmocka.h>

#include "broker/core/core.h"
#include "common/dfs_error.h"
#include "common/units.h"
#include "t/sim/core/groups.h"

typedef struct cluster_core {
    core_t *core;
    actions_t *actions; /* of the last step */
    uint64_t now;
    uint64_t index;
    bool tentative;
    size_t workers;
    /* what the tables know */
    core_chunk_t **chunks; /* in order of their keys; owned */
    size_t n_chunks;
    size_t cap_chunks;
    const reclaim_row_t *lists[3]; /* by enum chunk_list, in order; borrowed */
    size_t n_lists[3];
    bool held;
    uint64_t bytes[65]; /* by worker */
    uint64_t used[65];  /* what their heartbeats report */
    uint64_t bytes_in[65];
    uint32_t disk_permille; /* likewise, for all workers */
    core_chunk_t **numbered; /* the same chunks, in the order of their creation */
    sim_groups_t *groups;
    bool recounting;    /* the groups are not exact */
    size_t failures;    /* so many of the next reads of a group fail */
    int refuse;         /* what workers report is not taken, because of that */
    uint64_t forgotten; /* bits of workers of whose changes nothing is known */
    uint64_t marks[65]; /* else how far they are known; 0: all of them */
    /* what they were asked */
    bool stepping; /* only reads during a step count, and use up FAILURES */
    bool listed; /* the groups were read from the beginning */
    size_t pages;
    size_t looked;        /* chunks */
    size_t rows;          /* of lists */
    event_changes_t said; /* what was last reported; without items */
    size_t n_said;        /* reports of the last step */
} cluster_core_t;

/* N workers "w1"… that are up, each of CAPACITY bytes (0: plenty), policy 1 with
 * REPLICAS and MIN, session 1 open. LOCATIONS may be NULL: each is a domain. */
void cluster_make (cluster_core_t *self, const core_config_t *config, size_t n,
                   uint32_t replicas, uint32_t min, const char *const *locations);
static inline uint64_t cluster_log_time (const cluster_core_t *self)
{
    return 1000000 * SEC + self->now;
}
void cluster_free (cluster_core_t *self);
/* One step; forgets the actions of the one before. */
void cluster_step (cluster_core_t *self, event_t event);
/* Lets AFTER ns pass, with heartbeats of the workers that are set in ALIVE; actions of
 * all steps are kept. */
void cluster_pass (cluster_core_t *self, uint64_t after, uint64_t alive);
/* The I-th action of TYPE of the last step (or pass); NULL. */
const action_t *cluster_action (const cluster_core_t *self, enum action_type type,
                                size_t i);
size_t cluster_count (const cluster_core_t *self, enum action_type type);
/* As cluster_action, must be there. */
const action_t *cluster_want (const cluster_core_t *self, enum action_type type);
core_status_t cluster_status (const cluster_core_t *self);

void cluster_member (cluster_core_t *self, uint32_t id, const char *location,
                     bool draining, bool removed);
void cluster_hello (cluster_core_t *self, uint32_t id, uint64_t conn, uint64_t process,
                    uint64_t capacity);
/* hello, with all that it has known */
void cluster_join (cluster_core_t *self, uint32_t id, uint64_t capacity);
void cluster_beat (cluster_core_t *self, uint32_t id, int condition, uint64_t used,
                   uint64_t queued);
void cluster_closed (cluster_core_t *self, uint32_t id);
/* Worker ID announces a clean stop, and closes its connection. */
void cluster_stop (cluster_core_t *self, uint32_t id);
int cluster_state (const cluster_core_t *self, uint32_t id);

copykey_t cluster_key (uint64_t number);
/* The tables know chunk NUMBER from now on: REFS references under a policy of REPLICAS,
 * copies on the workers of COPIES (bits from 1). Returned to be changed. */
core_chunk_t *cluster_know (cluster_core_t *self, uint64_t number, uint64_t length,
                            uint64_t refs, uint32_t replicas, uint64_t copies);
/* Likewise N chunks from number FIRST on, which have a reference each. */
void cluster_know_many (cluster_core_t *self, uint64_t first, size_t n, uint64_t length,
                        uint32_t replicas, uint64_t copies);
/* Workers that the tables have of chunk NUMBER, as bits. */
uint64_t cluster_copies (const cluster_core_t *self, uint64_t number);
/* An operator has all chunks looked at. */
void cluster_look (cluster_core_t *self);

/* One chunk of LENGTH, session 1, upload 7, request SEQ. */
void cluster_place (cluster_core_t *self, uint64_t seq, uint64_t number,
                    uint64_t length, uint32_t avoid);
/* The one answer to that. */
const core_placed_t *cluster_put (cluster_core_t *self, uint64_t number,
                                  uint64_t length);
/* May session 1 commit the N chunks from number FIRST on, each of LENGTH (0: not said)?
 * The answer without the question; MISSING is valid until the next one. */
core_commit_t cluster_commit (const cluster_core_t *self, uint64_t first, size_t n,
                              uint64_t length);
/* WORKER reports a change of chunk NUMBER, with the right number in its sequence. */
void cluster_change (cluster_core_t *self, uint32_t worker, int kind, uint64_t number,
                     uint64_t length);

#endif
