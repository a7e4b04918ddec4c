/* SPDX-License-Identifier: MPL-2.0 */
/* Asks the kernel about the disks and the memory of this host. Any thread that may wait
 * for a disk can call these functions. */
#ifndef COMMON_HOST_H
#define COMMON_HOST_H

#include <stdint.h>
#include <sys/types.h>

/* Returns the block device that holds PATH, or the first device of a btrfs. Returns 0
 * if the kernel names none, as for tmpfs and ZFS. */
dev_t host_block_device (const char *path);
/* Returns 1 if the block device that holds PATH rotates, and 0 if it does not. Returns
 * -1 if that is not known. */
int host_disk_rotates (const char *path);
/* Returns the bytes of page cache that this process can use, within the memory of the
 * host and the limits of its cgroups. Returns UINT64_MAX if that is not known. */
uint64_t host_cache_available (void);

#endif
