/* SPDX-License-Identifier: MPL-2.0 */
/* What a policy says of its past, and what is to be said of it. Main thread. */
#ifndef CLIENT_CLI_HISTORY_RETENTION_H
#define CLIENT_CLI_HISTORY_RETENTION_H

#include <jansson.h>

#include "client/lib/dfs.h"
#include "client/tool/table.h"

/* As typed; NULL: not said. */
typedef struct past_wish {
    const char *history, *history_max, *keep, *lock, *older;
} past_wish_t;

/* Options, and taking them: ends the program with a message when VALUE is wrong. */
enum { PAST_HISTORY = 300, PAST_MAX, PAST_KEEP, PAST_LOCK, PAST_OLDER };
void admin_past_wish (past_wish_t *wish, int key, const char *value);
/* WISH has an option that admin_past_set stores. */
bool admin_past_given (const past_wish_t *wish);
/* Returns the exit status. */
int admin_past_set (dfs_t *dfs, const dfs_policy_t *policy, const past_wish_t *wish);
/* What POLICY says of it, in the last four columns of TABLE, or in OBJECT. */
void admin_past_row (dfs_t *dfs, const dfs_policy_t *policy, table_t *table);
void admin_past_json (dfs_t *dfs, const dfs_policy_t *policy, json_t *object);
/* Runs "history prune OPERAND". Returns the exit status. */
int admin_history (const char *operand, const past_wish_t *wish, bool dry_run);
/* A policy is taken as it is: workers may be added later. */
void admin_warn_few (dfs_t *dfs, const dfs_policy_t *policy);
/* Gives a new POLICY its history. Ends the program with a message if WISH contradicts
 * itself. */
void admin_past_prepare (dfs_policy_t *policy, const past_wish_t *wish);

#endif
