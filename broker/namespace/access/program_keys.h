/* SPDX-License-Identifier: MPL-2.0 */
/* Programs: users that belong to somebody. Each comes in by one key, and may at most
 * what its owner may, below one directory. What it makes is its owner's. */
#ifndef BROKER_NAMESPACE_ACCESS_PROGRAM_KEYS_H
#define BROKER_NAMESPACE_ACCESS_PROGRAM_KEYS_H

#include "broker/namespace/db/state.h"

int op_key_edit (op_t *op, const Dfs__OpKeyEdit *request, dfs_error_t *err);
/* The operation is that of WHO (0: of who asks), a program with a key of access or a
 * person who logged in. Who asks may speak for them: else DFS_EPERM. */
int program_keys_impersonate (op_t *op, uint32_t who, dfs_error_t *err);
/* OWNER is removed: so are their programs. The catalog is as before until it is loaded
 * again. */
int program_keys_remove_all (op_t *op, uint32_t owner, dfs_error_t *err);

#endif
