/* SPDX-License-Identifier: MPL-2.0 */
/* Inspects and prepares the local directory of a mount. A DIR is a result of
 * fstab_resolve. Only the main thread calls these functions. */
#ifndef CLIENT_MOUNT_SYSTEM_MOUNT_POINT_H
#define CLIENT_MOUNT_SYSTEM_MOUNT_POINT_H

#include "client/mount/options.h"
#include "client/mount/system/fstab.h"

/* Returns true if a file system is mounted on DIR, and describes it in ENTRY. */
bool mount_point_find (const char *dir, fstab_entry_t *entry);
/* Fails if dfs is mounted on DIR. A mount whose process has died is detached instead.
 */
int mount_point_check (const char *dir, dfs_error_t *err);
/* Disconnects the FUSE descriptor DEVICE, and unmounts DIR if it still has that device
 * number. libfuse can unmount only in the process that has mounted. */
void mount_point_unmount (const char *dir, int device, unsigned major, unsigned minor);
/* Returns true if DIR is a directory that is not empty. */
bool mount_point_has_files (const char *dir);
/* Makes the bare directory DIR immutable, so that not even root can create files in it.
 * Prints a warning if that is impossible. */
void mount_point_protect (const char *dir);
int mount_point_unprotect (const char *dir, dfs_error_t *err);
/* Protects the directories of all dfs entries in /etc/fstab, even below a mount, and
 * has their mounts watched. The process moves to a private mount namespace. */
int mount_point_protect_all (dfs_error_t *err);
/* Changes the kernel's flags of an existing mount, such as ro. */
int mount_point_remount (const options_t *options, dfs_error_t *err);

#endif
