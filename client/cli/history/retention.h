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

/* The option values as typed. NULL means that the option was not given. */
typedef struct retention_options {
    const char *history, *history_max, *keep, *lock, *older;
} retention_options_t;

/* These are the option keys. retention_parse_option records one option, and exits with
 * a usage error if VALUE is invalid. */
enum {
    RETENTION_HISTORY = 300,
    RETENTION_HISTORY_MAX,
    RETENTION_KEEP,
    RETENTION_LOCK,
    RETENTION_OLDER
};
void retention_parse_option (retention_options_t *args, int key, const char *value);
/* Returns whether ARGS has an option that retention_set stores. */
bool retention_is_given (const retention_options_t *args);
/* Applies the given settings to POLICY. Returns the exit status. */
int retention_set (dfs_t *dfs, const dfs_policy_t *policy,
                   const retention_options_t *args);
/* Add the retention settings of POLICY to the last four columns of TABLE, or to
 * OBJECT. */
void retention_add_columns (dfs_t *dfs, const dfs_policy_t *policy, table_t *table);
void retention_add_json (dfs_t *dfs, const dfs_policy_t *policy, json_t *object);
/* Warns in a preview if the cluster cannot spare the files that have left PATH. */
void retention_warn_of_moved (dfs_t *dfs, const char *path);
/* Runs "history prune OPERAND". Returns the exit status. */
int retention_prune (const char *operand, const retention_options_t *args,
                     bool dry_run);
/* Sets the retention period of a new POLICY. Exits with a usage error if the history
 * lock is longer than that period. */
void retention_init_policy (dfs_policy_t *policy, const retention_options_t *args);
/* Returns the settings in ARGS. A duration that was not given is UINT64_MAX. */
dfs_policy_past_t retention_parse (const retention_options_t *args);

#endif
