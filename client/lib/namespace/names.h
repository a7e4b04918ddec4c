/* SPDX-License-Identifier: MPL-2.0 */
/* Builds the request that removes a name. Any thread may call this function. */
#ifndef CLIENT_LIB_NAMESPACE_NAMES_H
#define CLIENT_LIB_NAMESPACE_NAMES_H

#include "client/lib/dfs.h"
#include "common/arena.h"
#include "msgs/entry.pb-c.h"

/* Fills OP for WHAT, which removes a file, a directory or an object. OP borrows from
 * WHAT's path and from ARENA. */
void names_build_remove (const dfs_change_t *what, arena_t *arena, Dfs__Op *op);

#endif
