/* SPDX-License-Identifier: MPL-2.0 */
/* Requests the status of a cluster for commands, and estimates its capacity. The module
 * has no state. Any thread may call status_of and df_room; the other functions belong
 * to the main thread. The caller closes a returned handle and clears *STATUS. */
#ifndef CLIENT_CLI_UTIL_STATUS_QUERY_H
#define CLIENT_CLI_UTIL_STATUS_QUERY_H

#include <stdint.h>

#include "client/lib/dfs.h"

/* Opens the cluster and reads its status. Exits with a message on failure. */
dfs_t *status_need (dfs_status_t *status);
/* Reads the status from the leader, or from any broker if there is no leader. Returns
 * NULL on failure. */
dfs_t *status_ask (dfs_status_t *status, dfs_error_t *err);
/* Works like status_ask for the cluster that WHERE selects. A timeout of 0 in WHERE
 * means 6 seconds. */
dfs_t *status_of (const dfs_options_t *where, dfs_status_t *status, dfs_error_t *err);
/* Returns how many bytes of file data still fit, with the default number of replicas on
 * different workers that accept new chunks. */
uint64_t df_room (const dfs_status_t *status);
/* Counts the workers that can hold replicas, whether or not they are running. */
int status_count_workers (dfs_t *dfs, size_t *count, dfs_error_t *err);
/* Warns if POLICY requires more replicas than the cluster has workers. Such a policy is
 * valid, because workers can be added later. */
void status_warn_few_workers (dfs_t *dfs, const dfs_policy_t *policy);

#endif
