/* SPDX-License-Identifier: MPL-2.0 */
/* Manages program keys, on the storage thread. A program key is a principal that
 * belongs to a user and authenticates with exactly one public key or access key. It is
 * restricted to its grants, and never has more permissions than its owner. The
 * files that it creates belong to its owner. */
#ifndef BROKER_NAMESPACE_ACCESS_PROGRAM_KEYS_H
#define BROKER_NAMESPACE_ACCESS_PROGRAM_KEYS_H

#include "broker/namespace/db/state.h"

int op_key_edit (op_t *op, const Dfs__OpKeyEdit *request, dfs_error_t *err);
/* Works like op_key_edit, without the rules of download links. */
int program_keys_edit (op_t *op, const Dfs__OpKeyEdit *request, dfs_error_t *err);
/* Checks that the owner of KEY can get another key, and that its access key ID is free.
 */
int program_keys_check_new (const op_t *op, const Dfs__User *key, dfs_error_t *err);
/* Makes WHO the user of OP. WHO is an access key, a user who has logged in to a
 * gateway, or 0 to keep the user of the session. Returns DFS_EPERM if the user of the
 * session may not act on behalf of WHO. */
int program_keys_impersonate (op_t *op, uint32_t who, dfs_error_t *err);
/* Removes all program keys of OWNER, who is being removed. The catalog in memory does
 * not change until the caller reloads it. */
int program_keys_remove_all (op_t *op, uint32_t owner, dfs_error_t *err);
/* Works likewise for the one key PROGRAM. */
int program_keys_remove (op_t *op, const Dfs__User *program, dfs_error_t *err);

#endif
