/* SPDX-License-Identifier: MPL-2.0 */
/* What a mount has done so far, as figures: the file .dfs-stats in its root, which is
 * never listed. */
#ifndef CLIENT_MOUNT_HANDLERS_STATS_H
#define CLIENT_MOUNT_HANDLERS_STATS_H

#include "client/mount/mount.h"

/* Puts the file before what OPS serve. It is above the nodes of the past, so that what
 * refuses changes of those refuses it as well. */
void stats_register (struct fuse_lowlevel_ops *ops);

#endif
