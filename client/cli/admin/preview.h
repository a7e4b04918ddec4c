/* SPDX-License-Identifier: MPL-2.0 */
/* Implements --dry-run for the admin commands on policies, workers and reclaim. A
 * preview is a list of effects, which preview_end prints. These functions change
 * nothing in the cluster, and run on the main thread. Those that return a number return
 * an exit status. */
#ifndef CLIENT_CLI_ADMIN_PREVIEW_H
#define CLIENT_CLI_ADMIN_PREVIEW_H

#include "client/lib/dfs_admin.h"
#include "client/lib/dfs_past.h"

void preview_add (const char *format, ...) __attribute__ ((format (printf, 1, 2)));
/* Prints the effects if STATUS is 0, and returns STATUS. */
int preview_end (int status);

/* These add the effects of a change of settings. In NEXT, a duration of UINT64_MAX is
 * unchanged. */
void preview_storage (const dfs_policy_storage_t *before,
                      const dfs_policy_storage_t *after);
int preview_policy_set (dfs_t *dfs, const dfs_policy_t *before, uint32_t replicas,
                        const dfs_policy_past_t *next);

int preview_assign (dfs_t *dfs, const char *path, const dfs_policy_t *policy,
                    bool recursive);
int preview_worker_remove (dfs_t *dfs, const char *name, bool force);
int preview_reclaim_resume (dfs_t *dfs);

#endif
