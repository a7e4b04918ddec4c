/* SPDX-License-Identifier: MPL-2.0 */
/* Creates the repair jobs. A single chunk is checked after it has changed. After a
 * failure, a round takes chunks from the groups that need work, as fast as their jobs
 * complete. It reads no chunk of any other group, and the number of jobs stays bounded.
 * The module runs on the leader's storage thread. */
#ifndef BROKER_CORE_SCAN_BACKLOG_H
#define BROKER_CORE_SCAN_BACKLOG_H

#include "broker/core/cluster/members.h"

extern const core_part_t backlog_part;

/* Queues KEY for a check in a batch at the end of the step. */
void backlog_check (core_t *core, const copykey_t *key);
/* Checks the chunks that a log entry has moved to other groups. */
core_event_f backlog_regrouped;
/* Checks the chunks of running uploads if WORKER may have lost replicas of them. */
void backlog_worker_changed (core_t *core, const worker_t *worker, int before);
/* Starts a round in the place of the running one. URGENCIES has a bit for each urgency
 * that some group has. */
void backlog_start (core_t *core, uint32_t urgencies);
/* Returns true once when chunks were left without a job, and another round is due. */
bool backlog_wants_round (core_t *core);
/* Performs a bounded amount of work. It runs at the end of each step. */
void backlog_flush (core_t *core);

#endif
