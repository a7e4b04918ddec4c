/* SPDX-License-Identifier: MPL-2.0 */
#ifndef CLIENT_CLI_ACCESS_QUOTA_H
#define CLIENT_CLI_ACCESS_QUOTA_H

#include "client/lib/dfs.h"

/* df of N places: room under their quotas. Returns the exit status. */
int quota_df (char **operands, int n);
/* Says so when 90 % of a quota that holds at PATH are used. */
void quota_warn (dfs_t *dfs, const char *path);

#endif
