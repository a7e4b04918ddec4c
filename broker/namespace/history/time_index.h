/* SPDX-License-Identifier: MPL-2.0 */
/* Maps between log times and log indexes. The table `moment` holds the index of the
 * first entry of each second in which there was an entry. For times more than a week
 * ago, it holds only the first entry of each minute. The storage thread adds the rows,
 * and lookups run on the thread that owns the view. */
#ifndef BROKER_NAMESPACE_HISTORY_TIME_INDEX_H
#define BROKER_NAMESPACE_HISTORY_TIME_INDEX_H

#include "broker/namespace/db/state.h"

/* Records the entry that OP applies, if it is the first one in its second. BEFORE is
 * the log time of the previous entry. */
int time_index_add (op_t *op, uint64_t before, dfs_error_t *err);
/* Notes that log time has gone back BY nanoseconds, and dates the entries after the log
 * time *FROM that much earlier. Lowers *FROM to the end of the last second with an
 * entry that keeps its date, or to 0. REVOCABLE says that the clocks may now be behind.
 */
int time_index_rewind (op_t *op, uint64_t by, bool revocable, uint64_t *from,
                       dfs_error_t *err);
/* Takes the last rewind back if it is revocable and about as large as the forward LEAP.
 * Returns how much later the log times from *FROM on are now, 0 or a negative code. */
int64_t time_index_revoke (op_t *op, uint64_t leap, uint64_t *from, dfs_error_t *err);
/* Finds the last log index, up to APPLIED, whose log time is in or before the second of
 * TIME_NS. Returns 1 and sets *INDEX, 0 if the time precedes all rows, or a negative
 * code. */
int time_index_find (view_t *view, uint64_t time_ns, uint64_t applied, uint64_t *index,
                     dfs_error_t *err);
/* Returns the log time of INDEX, rounded down to a second or, for an old entry, to the
 * first entry of its minute. Returns 0 if the time is unknown. */
uint64_t time_index_time (view_t *view, uint64_t index);
/* Returns true if TIME_NS is so old that the table may have only one row for its
 * minute. */
bool time_index_is_coarse (view_t *view, uint64_t time_ns);
/* Returns the earliest log time in the table and sets *INDEX to its log index. Returns
 * 0 if the table is empty. */
uint64_t time_index_first (view_t *view, uint64_t *index);

#endif
