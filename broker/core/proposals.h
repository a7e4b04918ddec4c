/* SPDX-License-Identifier: MPL-2.0 */
/* Batches the metadata log entries that the core itself proposes. A caller queues rows
 * and receives the result of each entry through a callback. At most one entry is in
 * flight for each pair of entry kind and callback. The module runs on the storage
 * thread. */
#ifndef BROKER_CORE_PROPOSALS_H
#define BROKER_CORE_PROPOSALS_H

#include "broker/core/state.h"

/* Reports that an entry was applied (DFS_OK) or rejected. Its rows are discarded in
 * either case. */
typedef void proposals_done_f (core_t *core, int code);

extern const core_part_t entries_part;

/* Queues ROW for the next entry of kind WHAT. If ROW is NULL, an entry is proposed even
 * if it has no rows. */
void proposals_add (core_t *core, enum core_proposal what, const core_reclaim_t *row,
                    proposals_done_f *done);
/* Queues an entry that suspends reclaim for the reason WHY, which is copied. */
void proposals_hold (core_t *core, const dfs_error_t *why, proposals_done_f *done);
/* Returns the number of rows and entries whose result DONE has not yet received. */
size_t proposals_pending (const core_t *core, proposals_done_f *done);
core_event_f proposals_result;
/* Proposes an entry for each queue that needs one and has none in flight. It runs at
 * the end of each step. */
void proposals_flush (core_t *core);

#endif
