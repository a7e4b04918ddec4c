/* SPDX-License-Identifier: MPL-2.0 */
/* Parses, stores and prints the retention settings of policies, and implements "admin
 * history prune". The functions run on the main thread. Values are validated while the
 * options are parsed, before the cluster is changed. */
#ifndef CLIENT_CLI_HISTORY_RETENTION_H
#define CLIENT_CLI_HISTORY_RETENTION_H

#include <jansson.h>

#include "client/lib/dfs.h"
#include "client/lib/dfs_past.h"
#include "client/tool/table.h"

/* Initializes a dfs_policy_past_t that changes no setting. */
#define RETENTION_UNCHANGED                                                            \
    .history_ns = UINT64_MAX, .history_max_ns = UINT64_MAX, .lock_ns = UINT64_MAX

/* Parses a snapshot schedule, such as "hourly=24,daily=14" or "none". Exits with a
 * usage error if TEXT is invalid. */
void retention_parse_keep (const char *text, dfs_policy_past_t *retention);
/* Returns whether ARGS has an option that retention_set stores. */
bool retention_is_given (const dfs_policy_past_t *args);
/* Applies the given settings to POLICY. Returns the exit status. */
int retention_set (dfs_t *dfs, const dfs_policy_t *policy,
                   const dfs_policy_past_t *args);
/* Add the retention settings of POLICY to the last four columns of TABLE, or to
 * OBJECT. */
void retention_add_columns (dfs_t *dfs, const dfs_policy_t *policy, table_t *table);
void retention_add_json (dfs_t *dfs, const dfs_policy_t *policy, json_t *object);
/* Warns in a preview if the cluster cannot spare the files that have left PATH. */
void retention_warn_of_moved (dfs_t *dfs, const char *path);
/* Gives the settings ARGS of a new policy the schedule of the default policy, unless
 * they have their own. */
int retention_inherit_schedule (dfs_t *dfs, dfs_policy_past_t *args, dfs_error_t *err);
/* Warns, and returns true, if AFTER keeps fewer snapshots than BEFORE in any period
 * from hourly to yearly. SUBJECT precedes the words "fewer snapshots". */
bool retention_warn_of_fewer (const char *place, const char *subject,
                              const uint32_t before[5], const uint32_t after[5]);
/* Warns if the policy TO, which PATH has got, keeps fewer snapshots than FROM. Each
 * pair of policies is checked once. */
void retention_warn_of_schedule (dfs_t *dfs, const char *path, uint32_t from,
                                 uint32_t to);
/* Sets the retention period of a new POLICY. Exits with a usage error if the history
 * lock is longer than that period. */
void retention_init_policy (dfs_policy_t *policy, const dfs_policy_past_t *args);

#endif
