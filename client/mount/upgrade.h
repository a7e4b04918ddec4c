/* SPDX-License-Identifier: MPL-2.0 */
/* Replaces the server of a running mount by the installed program, its successor
 * (doc/design/mount-upgrade.md). The main thread calls these functions. */
#ifndef CLIENT_MOUNT_UPGRADE_H
#define CLIENT_MOUNT_UPGRADE_H

#include "client/lib/handover.h"
#include "client/mount/mount.h"

/* Adds the handler for the request of dfs-mount --upgrade. */
void upgrade_register (struct fuse_lowlevel_ops *ops);
/* Waits until an upgrade has noticed the end of the FUSE loop. */
void upgrade_stop (void);

/* Reports that the successor has connected DFS, and waits for the end of the old
 * server. Returns the state to load, or NULL if this process must exit. */
handover_t *upgrade_take_over (dfs_t *dfs, dfs_error_t *err);

#endif
