/* SPDX-License-Identifier: MPL-2.0 */
/* Gives a copy the mode, numeric owner and modification time of its source. Any thread
 * may call the function. */
#ifndef CLIENT_LINK_ATTRIBUTES_H
#define CLIENT_LINK_ATTRIBUTES_H

#include "client/link/compare.h"

/* Sets the attributes of PLANNED, an entry of the tree FROM, on PATH in DFS. */
int link_set_attributes (const link_tree_t *from, dfs_t *dfs, const char *path,
                         const link_change_t *planned, dfs_error_t *err);

#endif
