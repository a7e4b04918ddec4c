/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "quota", and the parts of "df" and "put" that report on quotas. The
 * functions run on the main thread. The broker enforces the quotas. */
#ifndef CLIENT_CLI_ACCESS_QUOTA_H
#define CLIENT_CLI_ACCESS_QUOTA_H

#include "client/lib/dfs.h"

/* Prints the free space at each of the N OPERANDS, as limited by quotas. Returns the
 * exit status. */
int quota_df (char **operands, int n);
/* Prints a warning for each byte quota at PATH that is at least 90% used. */
void quota_warn (dfs_t *dfs, const char *path);

#endif
