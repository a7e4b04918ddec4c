/* SPDX-License-Identifier: MPL-2.0 */
/* Moments as people type them. Plain functions. */
#ifndef CLIENT_LIB_HISTORY_TIME_SPEC_H
#define CLIENT_LIB_HISTORY_TIME_SPEC_H

#include <stdbool.h>

#include "common/error.h"
#include "msgs/control.pb-c.h"

/* Fills OUT from TEXT, typed at NOW_NS in the time zone of the process. DFS_EUSAGE. */
int time_spec_parse (const char *text, uint64_t now_ns, Dfs__Moment *out, dfs_error_t *err);
/* NAME is a day for time_spec_parse: no snapshot can be called so. */
bool time_spec_is_keyword (const char *name);

#endif
