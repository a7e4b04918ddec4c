/* SPDX-License-Identifier: MPL-2.0 */
/* Checks the user names that a person has typed, for the command line and the web
 * interface. The brokers accept more, because imports and dfs-link need that. */
#ifndef CLIENT_LIB_ACCESS_USER_NAMES_H
#define CLIENT_LIB_ACCESS_USER_NAMES_H

#include "client/lib/dfs.h"

/* Returns DFS_EINVAL if another cluster manages the user NAME. */
int user_names_check_local (dfs_t *dfs, const char *name, dfs_error_t *err);
/* Returns DFS_EEXIST if no user or group has NAME, but one has it in another case. */
int user_names_check_new (dfs_t *dfs, const char *name, dfs_error_t *err);

#endif
