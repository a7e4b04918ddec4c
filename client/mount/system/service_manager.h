/* SPDX-License-Identifier: MPL-2.0 */
/* Mounts and unmounts through systemd, or through mount(8) on a machine without
 * systemd. Only the main thread calls these functions. */
#ifndef CLIENT_MOUNT_SYSTEM_SERVICE_MANAGER_H
#define CLIENT_MOUNT_SYSTEM_SERVICE_MANAGER_H

#include <stdbool.h>

#include "common/error.h"

/* Returns true if systemd has started this process for a mount unit. */
bool service_manager_in_mount_unit (void);
/* Moves this process, which serves DIR, out of the control group of a login or a
 * service into its own scope. It then runs until DIR is unmounted, also during a
 * shutdown. */
int service_manager_detach (const char *dir, int supervisor, dfs_error_t *err);
/* Makes systemd read /etc/fstab again. */
int service_manager_reload (dfs_error_t *err);
/* Mounts the entry of /etc/fstab for DIR. */
int service_manager_mount (const char *dir, dfs_error_t *err);
/* Fails if the mount is busy, instead of stopping the units that use it. */
int service_manager_unmount (const char *dir, dfs_error_t *err);

#endif
