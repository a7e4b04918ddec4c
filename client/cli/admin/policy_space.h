/* SPDX-License-Identifier: MPL-2.0 */
/* Warns of policy changes that need more space than repair may use. The functions run
 * on the main thread, and print nothing if the cluster does not answer. */
#ifndef CLIENT_CLI_ADMIN_POLICY_SPACE_H
#define CLIENT_CLI_ADMIN_POLICY_SPACE_H

#include "client/lib/dfs_admin.h"

/* Checks the change of POLICY from its stored settings to itself and to STORAGE. It
 * must be called before the change. */
void policy_space_check_set (dfs_t *dfs, const dfs_policy_t *policy,
                             const dfs_policy_storage_t *storage);
/* Checks the assignment of POLICY to the file or tree at PATH, before it is made. */
void policy_space_check_assign (dfs_t *dfs, const char *path,
                                const dfs_policy_t *policy, bool recursive);

#endif
