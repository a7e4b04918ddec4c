/* SPDX-License-Identifier: MPL-2.0 */
/* Shared by the two files that implement history_reader.h. */
#ifndef CLIENT_MOUNT_HANDLERS_HISTORY_PRIVATE_H
#define CLIENT_MOUNT_HANDLERS_HISTORY_PRIVATE_H

#include "client/mount/request/history_reader.h"

#define PAST_DOOR ".at"

extern struct fuse_lowlevel_ops past_now; /* what serves the nodes of today */

static inline bool is_past (fuse_req_t req, fuse_ino_t id)
{
    return node_of (fuse_req_userdata (req), id)->origin.moment != 0;
}

void past_fill_refused (struct fuse_lowlevel_ops *ops);

#endif
