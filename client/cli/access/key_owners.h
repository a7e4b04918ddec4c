/* SPDX-License-Identifier: MPL-2.0 */
/* Reports how a change of a user affects the keys of that user. The functions run on
 * the main thread. */
#ifndef CLIENT_CLI_ACCESS_KEY_OWNERS_H
#define CLIENT_CLI_ACCESS_KEY_OWNERS_H

#include "client/lib/dfs.h"

/* Returns 1 if the user NAME, or the key NAME or its owner, is disabled. */
int key_owners_is_disabled (dfs_t *dfs, const char *name, dfs_error_t *err);
/* Warns of each mount key of the user NAME, who has just been disabled. */
void key_owners_warn_of_mounts (dfs_t *dfs, const char *name);
/* Warns of each user or key that has joined from a machine called MACHINE, except for
 * the user EXCEPT (0: none) and its keys. */
void key_owners_warn_of_machine (dfs_t *dfs, const char *machine, uint32_t except);
/* If NAME is an administrator, warns of the keys of other users that NAME may have. */
void key_owners_warn_of_admin (dfs_t *dfs, const char *name);
/* Works like dfs_program_set, and warns if the key has lost its secret. */
int key_owners_set (dfs_t *dfs, const char *name, const char *owner,
                    uint64_t expires_ns, dfs_error_t *err);

#endif
