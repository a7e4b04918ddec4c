/* SPDX-License-Identifier: MPL-2.0 */
/* Implements dfs-mount --upgrade, in the main thread. The command sends an ioctl to
 * each mount, so the kernel identifies the caller. All releases share this request. */
#ifndef CLIENT_MOUNT_SYSTEM_UPGRADE_COMMAND_H
#define CLIENT_MOUNT_SYSTEM_UPGRADE_COMMAND_H

#include <stdint.h>
#include <sys/ioctl.h>

typedef struct upgrade_reply {
    uint32_t failed;
    char text[1020];
} upgrade_reply_t;

#define UPGRADE_IOCTL _IOR (0xdf, 1, upgrade_reply_t)

/* Upgrades the mount on DIR or, if DIR is NULL, all mounts that the user may upgrade.
 * Prints a line for each mount, and returns the exit status. */
int upgrade_command_run (const char *dir);

#endif
