/* SPDX-License-Identifier: MPL-2.0 */
/* Manages users, groups and their public keys, on the storage thread. The brokers
 * authenticate clients against these records. The record of a removed user stays,
 * because files and the history still refer to it. */
#ifndef BROKER_NAMESPACE_ACCESS_USERS_H
#define BROKER_NAMESPACE_ACCESS_USERS_H

#include "broker/namespace/db/state.h"

int op_user_edit (op_t *op, const Dfs__OpUserEdit *request, dfs_error_t *err);
int op_logout (op_t *op, const Dfs__OpLogout *request, dfs_error_t *err);
/* Adds REQUEST to the ended tokens of USER, which is a copy that the caller writes. */
void logout_record (op_t *op, Dfs__User *user, const Dfs__OpLogout *request);
int op_account (op_t *op, const Dfs__OpAccount *request, dfs_error_t *err);
/* Applies USER_FORGET to the account of USER, which is a copy. Revoking a machine ends
 * the sessions of the password, because any of them may be on that machine. Returns
 * true if LABEL has revoked an invitation link instead. */
bool accounts_revoke (op_t *op, Dfs__User *user, const char *label);
/* Removes all web sessions from USER, which is a copy. */
void accounts_end_sessions (op_t *op, Dfs__User *user);
/* Returns an account that tells only whether USER has a password or an invitation. */
Dfs__WebAccount *accounts_summary (const Dfs__User *user, arena_t *arena);
int op_limit_set (op_t *op, const Dfs__OpLimitSet *request, dfs_error_t *err);
/* Creates or updates a remote user, whose keys are replaced by those in REQUEST. */
int users_set_remote (op_t *op, const Dfs__OpUserEdit *request, dfs_error_t *err);
/* Writes USER, which is a new record or a modified copy, and updates the catalog. */
int users_write (op_t *op, const Dfs__User *user, dfs_error_t *err);
enum { USER_KEYS_MAX = 64 }; /* keys of one user */
/* Adds KEY, if it is not NULL, to USER in memory, and drops obsolete invitations. */
int users_add_key (op_t *op, Dfs__User *user, Dfs__UserKey *key, dfs_error_t *err);
int op_credentials (op_t *op, const Dfs__OpCredentials *request, dfs_error_t *err);
int op_join (op_t *op, const Dfs__OpJoin *request, dfs_error_t *err);
/* Checks that KEY is a valid public key. Returns DFS_EEXIST if a user already has
 * it. */
int users_check_key (const catalog_t *catalog, const ProtobufCBinaryData *key,
                     dfs_error_t *err);
int op_group_edit (op_t *op, const Dfs__OpGroupEdit *request, dfs_error_t *err);
/* Applies the step USER_MAP. */
int users_map (op_t *op, const Dfs__OpUserEdit *request, dfs_error_t *err);
/* Checks the NAME of a new local user or group by the rules of the format level. */
int users_check_name (const op_t *op, const char *name, dfs_error_t *err);
/* Apply the steps USER_RENAME and USER_EXTERNAL. */
int users_rename (op_t *op, const Dfs__OpUserEdit *request, dfs_error_t *err);
int users_set_external (op_t *op, const Dfs__OpUserEdit *request, dfs_error_t *err);
/* Makes ID the valid cluster-hmac, and ends all web sessions. */
int users_set_hmac (op_t *op, uint64_t id, dfs_error_t *err);

#endif
