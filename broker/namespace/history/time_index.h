/* SPDX-License-Identifier: MPL-2.0 */
/* Which log index a time means: the table `moment` has the first entry of each second
 * that had one, and of each minute where that is more than a week ago. */
#ifndef BROKER_NAMESPACE_HISTORY_TIME_INDEX_H
#define BROKER_NAMESPACE_HISTORY_TIME_INDEX_H

#include "broker/namespace/db/state.h"

/* Notes the entry that is applied; the one before was of log time BEFORE. */
int time_index_add (op_t *op, uint64_t before, dfs_error_t *err);
/* The last index of log time TIME_NS or before, up to APPLIED. 1 with *INDEX, 0 when
 * nobody knows, negative. */
int time_index_find (view_t *view, uint64_t time_ns, uint64_t applied, uint64_t *index,
                     dfs_error_t *err);
/* Log time of INDEX to the second, or to the minute; 0: not known. */
uint64_t time_index_time (view_t *view, uint64_t index);
/* Log time of the first entry of which it is known, and its INDEX; 0: of none. */
uint64_t time_index_first (view_t *view, uint64_t *index);

#endif
