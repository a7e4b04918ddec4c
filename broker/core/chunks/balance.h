/* SPDX-License-Identifier: MPL-2.0 */
/* Evens out how full workers are: copies of chunks go from those that are fuller than
 * the mean to those that are emptier, each as a copy, a hash and a logged drop, a few
 * at a time, until every worker is within a few points of the mean. By itself slowly;
 * at once and faster when an operator asks. */
#ifndef BROKER_CORE_CHUNKS_BALANCE_H
#define BROKER_CORE_CHUNKS_BALANCE_H

#include "broker/core/cluster/members.h"

extern const core_part_t balance_part;

/* This broker leads. */
void balance_begin (core_t *core);
/* An operator asks for it. */
core_event_f balance_request;
void balance_flush (core_t *core);
void balance_status (const core_t *core, core_status_t *out);

#endif
