/* SPDX-License-Identifier: MPL-2.0 */
/* Scans chunks to find those that need a repair job. The module sweeps the replicas of
 * a worker that has died or is draining. It sweeps all chunks at the start of a term,
 * when replicas may have been lost anywhere, and periodically. It also checks single
 * chunks after a change. Sweeps wait until the workers have caught up. The module runs
 * on the leader's storage thread. */
#ifndef BROKER_CORE_CHUNKS_SWEEP_H
#define BROKER_CORE_CHUNKS_SWEEP_H

#include "broker/core/cluster/members.h"

extern const core_part_t sweep_part;

void sweep_worker_changed (core_t *core, worker_t *worker, int before);
/* Schedules the sweeps of a new leader: those that the states of the workers require,
 * and a full sweep once the workers have caught up. */
void sweep_begin (core_t *core);
/* Queues KEY for a check in a batch at the end of the step. */
void sweep_check (core_t *core, const copykey_t *key);
/* Checks newly committed chunks. They may have replicas on a draining worker, or a
 * policy that requires more replicas than the upload created. */
core_event_f sweep_committed;
/* Ends a pause of repair. The workers that are dead now cannot cause another one. */
core_event_f sweep_resume;
/* Performs a bounded amount of checking and sweeping. It runs at the end of each
 * step. */
void sweep_flush (core_t *core);
/* Returns whether no sweep or check is pending. */
bool sweep_idle (const core_t *core);
void sweep_status (const core_t *core, core_status_t *out);

#endif
