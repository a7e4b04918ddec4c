/* SPDX-License-Identifier: MPL-2.0 */
/* Lets only one machine at a time serve a tree through Samba and NFS. A process that is
 * separate from the mount holds a lock in the cluster, so the lock outlasts a crash of
 * the mount. Only the main thread calls these functions. */
#ifndef CLIENT_MOUNT_SYSTEM_FILE_SERVER_H
#define CLIENT_MOUNT_SYSTEM_FILE_SERVER_H

#include "client/mount/options.h"
#include "common/error.h"

/* Waits for the lock, and runs "PROGRAM up" after each check of it. After SIGTERM or
 * the loss of the lock, runs "PROGRAM down" and only then releases the lock. */
int file_server_hold (const options_t *options, dfs_error_t *err);

#endif
