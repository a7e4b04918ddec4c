/* SPDX-License-Identifier: MPL-2.0 */
/* Exports the mount's metrics as the file .dfs-stats in its root, which is never
 * listed. The handlers run in the FUSE threads. */
#ifndef CLIENT_MOUNT_HANDLERS_STATS_H
#define CLIENT_MOUNT_HANDLERS_STATS_H

#include "client/mount/mount.h"

/* Wraps the handlers in OPS to add the file. Its node counts as a history node, so the
 * handlers that keep the history read-only protect this file too. */
void stats_register (struct fuse_lowlevel_ops *ops);
/* Returns the object of a new handle. */
void *stats_render (const mount_t *mount);

#endif
