/* SPDX-License-Identifier: MPL-2.0 */
/* Entries of the log that the core itself wants. Rows are collected; of each kind, one
 * entry is under way at a time. Whoever wants them hears what became of each entry. */
#ifndef BROKER_CORE_PROPOSALS_H
#define BROKER_CORE_PROPOSALS_H

#include "broker/core/state.h"

/* An entry was applied (DFS_OK), or was not taken: its rows are forgotten. */
typedef void proposals_done_f (core_t *core, int code);

extern const core_part_t entries_part;

/* ROW goes with the next entry of that kind; NULL: there shall be one, if an empty one.
 */
void proposals_add (core_t *core, enum core_proposal what, const core_reclaim_t *row,
                    proposals_done_f *done);
/* Reclaim shall be held, because of WHY (copied). */
void proposals_hold (core_t *core, const char *why, proposals_done_f *done);
/* Rows, and entries, of which DECIDED has not heard. */
size_t proposals_pending (const core_t *core, proposals_done_f *done);
core_event_f proposals_result;
/* Proposes what can be proposed; at the end of each step. */
void proposals_flush (core_t *core);

#endif
