/* SPDX-License-Identifier: MPL-2.0 */
/* Users as the log has them: who there is, and by which keys they come in. Brokers let
 * in whom these records name; the records of those who are removed stay, since files and
 * the past go on naming them. */
#ifndef BROKER_NAMESPACE_ACCESS_USERS_H
#define BROKER_NAMESPACE_ACCESS_USERS_H

#include "broker/namespace/db/state.h"

int op_user_edit (op_t *op, const Dfs__OpUserEdit *ask, dfs_error_t *err);
int op_logout (op_t *op, const Dfs__OpLogout *ask, dfs_error_t *err);
/* What it is told of somebody of another cluster. */
int users_set_remote (op_t *op, const Dfs__OpUserEdit *ask, dfs_error_t *err);
/* Writes USER, a new one or a changed copy. */
int users_write (op_t *op, const Dfs__User *user, dfs_error_t *err);
enum { USER_KEYS_MAX = 64 }; /* of each */
int op_join (op_t *op, const Dfs__OpJoin *ask, dfs_error_t *err);
/* NULL: there is none, or not any more. */
const Dfs__User *principal_find (const catalog_t *catalog, const char *name);
/* What is said for WHO is said for USER, too: that is the same, a group with that user,
 * or (0) everyone. */
bool principal_includes (const catalog_t *catalog, uint32_t who, uint32_t user);
/* "everyone" for 0, "?" for one that is not known. */
const char *principal_name (const catalog_t *catalog, uint32_t who);
bool principal_is_everyone (const char *name);
/* DFS_EEXIST: somebody has that public key already. */
int users_check_key (const catalog_t *catalog, const ProtobufCBinaryData *key,
                      dfs_error_t *err);
int op_group_edit (op_t *op, const Dfs__OpGroupEdit *ask, dfs_error_t *err);
/* Entries without a user are a broker's own. */
bool principal_is_admin (const catalog_t *catalog, uint32_t user);
/* USER only speaks for others. */
bool principal_is_gateway (const catalog_t *catalog, uint32_t user);

#endif
