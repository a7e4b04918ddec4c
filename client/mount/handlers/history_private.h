/* SPDX-License-Identifier: MPL-2.0 */
/* Shared by the two files that implement history_reader.h. */
#ifndef CLIENT_MOUNT_HANDLERS_HISTORY_PRIVATE_H
#define CLIENT_MOUNT_HANDLERS_HISTORY_PRIVATE_H

#include "client/mount/request/history_reader.h"

#define HISTORY_DIR_NAME ".at"

extern struct fuse_lowlevel_ops history_live_ops; /* what serves the nodes of today */

static inline bool is_history_node (fuse_req_t req, fuse_ino_t id)
{
    return node_of (fuse_req_userdata (req), id)->origin.time_id != 0;
}

void history_readonly_register (struct fuse_lowlevel_ops *ops);

#endif
