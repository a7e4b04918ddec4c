/* SPDX-License-Identifier: MPL-2.0 */
/* Decides which chunks are erasure-coded or moved to a bucket, and when. The module
 * finds cold chunks, and stripes that are due for their periodic check. It hands them
 * to repair, which does the work. It deletes nothing, and runs on the leader's storage
 * thread. */
#ifndef BROKER_CORE_CHUNKS_CONVERT_H
#define BROKER_CORE_CHUNKS_CONVERT_H

#include "broker/core/cluster/members.h"

extern const core_part_t convert_part;

/* Requests a scan, because a term has begun or the code of a policy has changed. */
void convert_wake (core_t *core);
/* Requests a scan if the change of WORKER may allow a conversion that was blocked. */
void convert_worker_changed (core_t *core, const worker_t *worker);
/* Requests a scan if a log entry has changed the policies of stored chunks. */
core_event_f convert_regrouped;
/* Queues the committed chunks whose policies ask for a conversion at once. */
core_event_f convert_committed;
/* Converts a cold chunk back to replicas, unless its policies ignore reads. */
core_event_f convert_hot;
/* Returns whether uploads under POLICY must wait for conversion to catch up. */
bool convert_congested (const core_t *core, const core_policy_t *policy);
/* Continues the scan and starts conversions. It runs at the end of each step. */
void convert_flush (core_t *core);
void convert_status (const core_t *core, core_status_t *out);

#endif
