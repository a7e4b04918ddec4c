/* SPDX-License-Identifier: MPL-2.0 */
/* admin tree: which directories come from other clusters. Main thread. */
#ifndef CLIENT_CLI_REMOTE_MIRROR_ADMIN_H
#define CLIENT_CLI_REMOTE_MIRROR_ADMIN_H

#include <stdbool.h>
#include <stdint.h>

#include "client/lib/dfs.h"

/* As typed; NULL: not said. */
typedef struct trees_wish {
    const char *bandwidth, *hours;
    bool lost;
} trees_wish_t;

/* Options, and taking them: ends the program with a message when VALUE is wrong. */
enum { TREES_BANDWIDTH = 450, TREES_HOURS, TREES_LOST };
void trees_wish (trees_wish_t *wish, int key, const char *value);
/* Makes the user of dfs-link, unless it is there: nobody else changes what that brings. */
int admin_tree_user (dfs_t *dfs, dfs_error_t *err);
/* OPERANDS behind "tree", N of them. Returns the exit status. */
int admin_tree (const trees_wish_t *wish, char **operands, int n);

#endif
