/* SPDX-License-Identifier: MPL-2.0 */
/* Reclaims the chunks that nothing refers to. One log entry marks such a chunk for
 * deletion. After the grace period, further entries drop its replicas and remove its
 * record.
 *
 * Replicas that the namespace does not know take the same route, slowly. If there are
 * many of them, reclaim is suspended until an operator resumes it. Reclaim also waits
 * until the living workers are synced. A dead worker that has not synced in this term
 * delays only the removal of records. The module runs on the leader's storage thread.
 */
#ifndef BROKER_CORE_CHUNKS_RECLAIM_H
#define BROKER_CORE_CHUNKS_RECLAIM_H

#include "broker/core/cluster/members.h"

typedef struct reclaim reclaim_t;

extern const core_part_t reclaim_part;

/* Starts reclaim when this broker becomes the leader. */
void reclaim_begin (core_t *core);
/* Reports that an upload ended without committing KEY, which may thus be unreferenced.
 * IN_FLIGHT means that replicas of the chunk may still arrive. */
void reclaim_abandoned (core_t *core, const copykey_t *key, bool in_flight);
/* Reports that WORKER has changed its state or become synced. */
void reclaim_worker_changed (core_t *core, worker_t *worker);
/* Makes the next round due now, after a log entry has suspended or resumed reclaim. */
void reclaim_wake (core_t *core);
void reclaim_flush (core_t *core);
void reclaim_status (const core_t *core, core_status_t *out);

/* reclaim_unknown.c scans the workers' replicas for chunks that the namespace does not
 * know, which forgotten uploads leave behind. A few such chunks are marked for
 * deletion. Many of them suggest that the namespace has lost data, and suspend
 * reclaim. */
extern const core_part_t unknown_part;
void reclaim_unknown_begin (core_t *core);
/* Continues the scan if it is due, and returns the time at which it is due next. An
 * operator has accepted the replicas that existed at the log index RESUMED. */
uint64_t reclaim_unknown_step (core_t *core, uint64_t resumed);

#endif
