/* SPDX-License-Identifier: MPL-2.0 */
/* A home that was replaced while it was away hears of that when it is back: it takes no more
 * changes, and says where they are made, until what it took in meanwhile is carried over.
 * Plain functions. */
#ifndef CLIENT_LINK_FENCE_H
#define CLIENT_LINK_FENCE_H

#include "client/link/mirror_record.h"

/* TREE of HERE was taken over without its old home, which is told that if it answers; TREE is
 * not `lost` any more then. CONFIG is the path of the own cluster.cfg. */
void fence_old_primary (dfs_t *here, const mirror_record_t *tree, const char *config);

#endif
