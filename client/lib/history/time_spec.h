/* SPDX-License-Identifier: MPL-2.0 */
/* Parses the points in time that users type; dfs_moment lists the forms. The functions
 * keep no state, so any thread may call them. */
#ifndef CLIENT_LIB_HISTORY_TIME_SPEC_H
#define CLIENT_LIB_HISTORY_TIME_SPEC_H

#include <stdbool.h>

#include "common/error.h"
#include "msgs/control.pb-c.h"

/* Parses TEXT into OUT, relative to NOW_NS and in the time zone of the process. OUT may
 * borrow TEXT as the name of a snapshot. Returns DFS_EUSAGE if TEXT is invalid. */
int time_spec_parse (const char *text, uint64_t now_ns, Dfs__Moment *out,
                     dfs_error_t *err);
/* Returns true if time_spec_parse reads NAME as "today" or "yesterday", so that no
 * snapshot may have this name. */
bool time_spec_is_keyword (const char *name);

#endif
