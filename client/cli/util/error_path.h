/* SPDX-License-Identifier: MPL-2.0 */
/* Which of the paths of a failed operation stands in the way: that is the one to name.
 * Main thread. */
#ifndef CLIENT_CLI_UTIL_ERROR_PATH_H
#define CLIENT_CLI_UTIL_ERROR_PATH_H

#include "client/lib/dfs.h"

/* CODE is about what is at the new name of something, not about the thing itself. */
bool error_path_is_target (int code);
/* As tool_fail, for what should have come from FROM (NULL: it is new) to TO: names
 * FROM, TO, or what is missing or no directory above TO. DFS NULL: TO is local, FROM
 * NULL. */
int error_path_report (dfs_t *dfs, const char *from, const char *to,
                   const dfs_error_t *err);

#endif
