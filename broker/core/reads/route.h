/* SPDX-License-Identifier: MPL-2.0 */
/* Routing of reads: each piece of a Fetch goes to the live replica with the least
 * outstanding work, near ones first; one order per worker. */
#ifndef BROKER_CORE_READS_ROUTE_H
#define BROKER_CORE_READS_ROUTE_H

#include "broker/core/cluster/members.h"
#include "broker/core/cluster/sessions.h"

core_event_f route_fetch, route_cancel;
/* Who sends PIECE of CHUNK to SESSION: the live copy with the least to do, near ones
 * first; NULL and why not. */
worker_t *route_pick (core_t *core, const core_session_t *session,
                      const event_piece_t *piece, const core_chunk_t *chunk, int *code);
/* Orders the N PIECES for SESSION, each from the worker in TO (0: from nobody), by one
 * order to each worker. */
void route_order (core_t *core, core_session_t *session,
                  const core_send_piece_t *pieces, const uint32_t *to, size_t n);
void route_session_gone (core_t *core, core_session_t *session);

/* route_steal.c: a worker with little to send gets some of what waits at a busy one.
 * The busy one gives back what it has not begun, the last first; each piece goes to the
 * least busy holder of its chunk, once, and its client hears who sends it now. */
extern const core_part_t steal_part;
core_event_f steal_heartbeat, steal_yielded;

#endif
