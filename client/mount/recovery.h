/* SPDX-License-Identifier: MPL-2.0 */
/* Rebuilds the open files and the handles of a previous server from shared memory. Each
 * step can be repeated after another crash. */
#ifndef CLIENT_MOUNT_RECOVERY_H
#define CLIENT_MOUNT_RECOVERY_H

#include "client/mount/mount.h"

/* Ends the broker session of a dead server, if there is one, and opens a new one. */
dfs_t *recovery_connect (const dfs_options_t *options, dfs_error_t *err);
/* Runs in the main thread before the FUSE loop. It loads and closes the STATE of an
 * upgrade. If that is NULL, the previous server has crashed, and the handles of its
 * dirty and locked files are lost. */
void recovery_restore (mount_t *mount, handover_t *state);

#endif
