/* SPDX-License-Identifier: MPL-2.0 */
/* Counts the chunks that are lost, under-replicated, over-replicated or badly placed.
 * It classifies one sample for each group of chunks (facts.h) and reads no chunk
 * record, so its cost depends on the number of groups alone. A count that finds work
 * starts a round of backlog.h. The module runs on the leader's storage thread. */
#ifndef BROKER_CORE_SCAN_DAMAGE_H
#define BROKER_CORE_SCAN_DAMAGE_H

#include "broker/core/cluster/members.h"

extern const core_part_t damage_part;

/* Schedules the first count of a new leader. */
void damage_begin (core_t *core);
void damage_worker_changed (core_t *core, const worker_t *worker, int before);
core_event_f damage_regrouped;
/* Counts one page of groups if a count is due. It runs at the end of each step. */
void damage_flush (core_t *core);
/* Brings the counts up to date between two steps, if the groups fit in one page. With
 * more groups, the counts are those of the last completed pass. Returns whether it did.
 */
bool damage_refresh (core_t *core);
/* Returns whether the counts include every failure that the leader knows of. */
bool damage_known (const core_t *core);
/* Returns whether chunks wait to be moved off a worker or out of a failure domain. */
bool damage_moves_pending (const core_t *core);
/* Returns the number of chunks that the draining WORKER still has to hand over. */
uint64_t damage_leaving (const core_t *core, uint32_t worker);
/* Implements core_lost with the last counts. */
bool damage_lost (const core_t *core, copykey_t *out, size_t max, size_t *n);
/* Fills in the counts of chunks and the figures of repair. */
void damage_status (const core_t *core, core_status_t *out);

#endif
