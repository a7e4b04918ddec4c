/* SPDX-License-Identifier: MPL-2.0 */
/* What a policy says of its past, and what is to be said of it. Main thread. */
#ifndef CLIENT_CLI_HISTORY_RETENTION_H
#define CLIENT_CLI_HISTORY_RETENTION_H

#include <jansson.h>

#include "client/lib/dfs.h"
#include "client/tool/table.h"

/* As typed; NULL: not said. */
typedef struct retention_options {
    const char *history, *history_max, *keep, *lock, *older;
} retention_options_t;

/* Options, and taking them: ends the program with a message when VALUE is wrong. */
enum { RETENTION_HISTORY = 300, RETENTION_HISTORY_MAX, RETENTION_KEEP, RETENTION_LOCK, RETENTION_OLDER };
void retention_parse_option (retention_options_t *wish, int key, const char *value);
/* WISH has an option that retention_set stores. */
bool retention_is_given (const retention_options_t *wish);
/* Returns the exit status. */
int retention_set (dfs_t *dfs, const dfs_policy_t *policy, const retention_options_t *wish);
/* What POLICY says of it, in the last four columns of TABLE, or in OBJECT. */
void retention_add_columns (dfs_t *dfs, const dfs_policy_t *policy, table_t *table);
void retention_add_json (dfs_t *dfs, const dfs_policy_t *policy, json_t *object);
/* Runs "history prune OPERAND". Returns the exit status. */
int retention_prune (const char *operand, const retention_options_t *wish, bool dry_run);
/* Gives a new POLICY its history. Ends the program with a message if WISH contradicts
 * itself. */
void retention_init_policy (dfs_policy_t *policy, const retention_options_t *wish);

#endif
