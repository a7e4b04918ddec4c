/* SPDX-License-Identifier: MPL-2.0 */
/* Invalidates the kernel's caches of a node. Any thread. */
#ifndef CLIENT_MOUNT_REQUEST_INVALIDATE_H
#define CLIENT_MOUNT_REQUEST_INVALIDATE_H

#include "client/mount/mount.h"

/* Makes the kernel ask for the attributes again. Never blocks. */
void invalidate_attr (mount_t *mount, const node_t *node);
/* Makes the kernel drop the attributes and pages of NODE, whose open file is at
 * VERSION, and then replies to REQ with ST, or with success if ST is NULL. A task does
 * this, because the kernel waits for the reads in flight, and those need the serving
 * threads. */
void invalidate_pages (node_t *node, uint64_t version, fuse_req_t req,
                       const struct stat *st);
/* Makes the kernel drop the name FORMER, whose path this call frees. A task does this,
 * because the kernel waits for the requests in that directory. */
void invalidate_name (mount_t *mount, dfs_at_t former);

#endif
