/* SPDX-License-Identifier: MPL-2.0 */
/* Declarations that history.c shares with history_readonly.c. history_live_ops is set
 * once, before the FUSE threads start. */
#ifndef CLIENT_MOUNT_HANDLERS_HISTORY_PRIVATE_H
#define CLIENT_MOUNT_HANDLERS_HISTORY_PRIVATE_H

#include "client/mount/request/entry.h"

#define HISTORY_DIR_NAME ".at"

extern struct fuse_lowlevel_ops history_live_ops; /* the handlers of the live tree */

static inline bool is_history_node (fuse_req_t req, fuse_ino_t id)
{
    return node_of (fuse_req_userdata (req), id)->origin.time_id != 0;
}

void history_readonly_register (struct fuse_lowlevel_ops *ops);

#endif
