/* SPDX-License-Identifier: MPL-2.0 */
/* Users as the log has them: who there is, and by which keys they come in. Brokers let
 * in whom these records name; the records of those who are removed stay, since files
 * and the past go on naming them. */
#ifndef BROKER_NAMESPACE_ACCESS_USERS_H
#define BROKER_NAMESPACE_ACCESS_USERS_H

#include "broker/namespace/db/state.h"

int op_user_edit (op_t *op, const Dfs__OpUserEdit *request, dfs_error_t *err);
int op_logout (op_t *op, const Dfs__OpLogout *request, dfs_error_t *err);
/* What it is told of somebody of another cluster. */
int users_set_remote (op_t *op, const Dfs__OpUserEdit *request, dfs_error_t *err);
/* Writes USER, a new one or a changed copy. */
int users_write (op_t *op, const Dfs__User *user, dfs_error_t *err);
enum { USER_KEYS_MAX = 64 }; /* of each */
int op_join (op_t *op, const Dfs__OpJoin *request, dfs_error_t *err);
/* DFS_EEXIST: somebody has that public key already. */
int users_check_key (const catalog_t *catalog, const ProtobufCBinaryData *key,
                     dfs_error_t *err);
int op_group_edit (op_t *op, const Dfs__OpGroupEdit *request, dfs_error_t *err);

#endif
