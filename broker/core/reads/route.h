/* SPDX-License-Identifier: MPL-2.0 */
/* Routes reads. Each piece of a Fetch goes to the live replica whose worker has the
 * least outstanding work, with a preference for workers near the client. A Fetch yields
 * at most one order for each worker. The module runs on the storage thread. */
#ifndef BROKER_CORE_READS_ROUTE_H
#define BROKER_CORE_READS_ROUTE_H

#include "broker/core/cluster/members.h"
#include "broker/core/cluster/sessions.h"

core_event_f route_fetch, route_cancel;
/* Returns the worker that should send PIECE of CHUNK to SESSION. If there is none, it
 * returns NULL and sets *CODE to the reason. */
worker_t *route_pick (core_t *core, const core_session_t *session,
                      const event_piece_t *piece, const core_chunk_t *chunk, int *code);
/* Orders the N PIECES for SESSION, with one order for each worker. TO holds the worker
 * of each piece, or 0 to skip the piece. */
void route_order (core_t *core, core_session_t *session,
                  const core_send_piece_t *pieces, const uint32_t *to, size_t n);
void route_session_gone (core_t *core, core_session_t *session);

/* The orders that serve one piece. */
typedef struct read_plan {
    core_send_piece_t pieces[STRIPE_DATA_MAX];
    worker_t *workers[STRIPE_DATA_MAX];
    size_t n;
} read_plan_t;

/* Fills the empty PLAN from the shards of FOUND, and may order a gather. STORED means
 * that the client accepts data shards. *CODE becomes DFS_OK if there is a plan. It is
 * left unchanged if too few shards are readable. */
extern const core_part_t gathers_part;
void route_stripe (core_t *core, const event_piece_t *piece, const core_chunk_t *found,
                   bool stored, read_plan_t *plan, int *code);
/* Forgets the gather for a read whose result EVENT is a failure. */
void route_gather_ended (core_t *core, const event_order_t *event);

/* Work stealing (route_steal.c) moves queued pieces from a busy worker to idle ones.
 * The busy worker yields pieces that it has not started, the last one first. Each piece
 * is rerouted at most once, to the least busy holder of its chunk, and the client is
 * told the new sender. */
extern const core_part_t steal_part;
core_event_f steal_heartbeat, steal_yielded;

#endif
