/* SPDX-License-Identifier: MPL-2.0 */
/* Rebalances the workers. The module moves replicas from fuller workers to emptier
 * ones, a few at a time, until the fill of every worker is within a few percentage
 * points of the mean. Each move is a repair job that replicates the chunk, verifies the
 * remaining replicas and drops the source through the log. Automatic rebalancing is
 * slow; an operator's request starts at once and runs faster. The module runs on the
 * leader's storage thread. */
#ifndef BROKER_CORE_CHUNKS_BALANCE_H
#define BROKER_CORE_CHUNKS_BALANCE_H

#include "broker/core/cluster/members.h"

extern const core_part_t balance_part;

/* Schedules the first check when this broker becomes the leader. */
void balance_begin (core_t *core);
/* Handles an operator's request to rebalance. */
core_event_f balance_request;
void balance_flush (core_t *core);
void balance_status (const core_t *core, core_status_t *out);

#endif
