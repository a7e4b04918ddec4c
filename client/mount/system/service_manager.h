/* SPDX-License-Identifier: MPL-2.0 */
/* Mounts and unmounts through systemd, or through mount(8) on a machine without
 * systemd. Only the main thread calls these functions. */
#ifndef CLIENT_MOUNT_SYSTEM_SERVICE_MANAGER_H
#define CLIENT_MOUNT_SYSTEM_SERVICE_MANAGER_H

#include <stdbool.h>

#include "common/error.h"

/* Runs the shell code SCRIPT with ARGUMENT as $1, and returns true if it succeeds. */
bool service_manager_run (const char *script, const char *argument);
/* Returns true if systemd has started this process for a mount unit. */
bool service_manager_in_mount_unit (void);
/* Moves this process, which serves DIR, out of the control group of a login or a
 * service into its own scope. It then runs until DIR is unmounted, also during a
 * shutdown. */
int service_manager_detach (const char *dir, int supervisor, dfs_error_t *err);
/* Starts the service that replaces the permanent mount on DIR if it dies. SUPERVISOR
 * is the process of a new mount, or 0 for a mount that may already be running. */
void service_manager_watch (const char *dir, int supervisor);
/* Makes this machine a file server for DIR on ADDRESS. NULL undoes that. */
int service_manager_serve (const char *dir, const char *address, dfs_error_t *err);
/* Makes systemd read /etc/fstab again. */
int service_manager_reload (dfs_error_t *err);
/* Mounts the entry of /etc/fstab for DIR. */
int service_manager_mount (const char *dir, dfs_error_t *err);
/* Fails if the mount is busy, instead of stopping the units that use it. */
int service_manager_unmount (const char *dir, dfs_error_t *err);

#endif
