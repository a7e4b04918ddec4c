/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "admin user" and "admin group", which manage the users and groups of the
 * cluster. "remote invite" shares the options. The commands run on the main thread. */
#ifndef CLIENT_CLI_ACCESS_USERS_H
#define CLIENT_CLI_ACCESS_USERS_H

#include <stdbool.h>
#include <stdint.h>

#include "client/lib/dfs.h"

/* The parsed options. NULL or 0 means that the option was not given. */
typedef struct users_options {
    const char *write, *read, *key, *external;
    uint64_t for_ns;
    bool admin, gateway, here, web, key_files, keep_keys, dry_run, local;
} users_options_t;

/* Converts the values of --read and --write to paths. Call it after the last option. */
void users_resolve_paths (users_options_t *args);
/* Prints the command with which NAME joins, unless TOKEN is NULL. */
void users_show_invitation (const char *name, const char *token, uint64_t for_ns);
/* Prints the link with which NAME sets a password. With ADD, it first creates NAME. */
int users_invite_to_web (dfs_t *dfs, const users_options_t *args, bool add,
                         const char *name, dfs_error_t *err);
/* Gives NAME the external ID, which must be unused. NAME must be an existing local user
 * with ADOPT, and must be new otherwise. */
int users_make_external (dfs_t *dfs, const char *name, const char *id, bool adopt,
                         dfs_error_t *err);

#endif
