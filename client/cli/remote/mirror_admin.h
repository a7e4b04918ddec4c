/* SPDX-License-Identifier: MPL-2.0 */
/* admin tree: which directories come from other clusters. Main thread. */
#ifndef CLIENT_CLI_REMOTE_MIRROR_ADMIN_H
#define CLIENT_CLI_REMOTE_MIRROR_ADMIN_H

#include <stdbool.h>
#include <stdint.h>

#include "client/lib/dfs.h"

/* As typed; NULL: not said. */
typedef struct mirror_admin_parse_option {
    const char *bandwidth, *hours;
    bool lost;
} mirror_admin_options_t;

/* Options, and taking them: ends the program with a message when VALUE is wrong. */
enum { MIRROR_ADMIN_BANDWIDTH = 450, MIRROR_ADMIN_HOURS, MIRROR_ADMIN_LOST };
void mirror_admin_parse_option (mirror_admin_options_t *wish, int key, const char *value);
/* Makes the user of dfs-link, unless it is there: nobody else changes what that brings. */
int mirror_admin_ensure_user (dfs_t *dfs, dfs_error_t *err);
/* OPERANDS behind "tree", N of them. Returns the exit status. */
int mirror_admin_run (const mirror_admin_options_t *wish, char **operands, int n);

#endif
