/* SPDX-License-Identifier: MPL-2.0 */
/* Implements --install and --uninstall, on the main thread. An installed mount consists
 * of a line in /etc/fstab, a protected mount point, and a directory with its own
 * configuration and key. Both commands can be repeated after an interruption. */
#ifndef CLIENT_MOUNT_SYSTEM_INSTALL_H
#define CLIENT_MOUNT_SYSTEM_INSTALL_H

#include "client/mount/options.h"
#include "common/error.h"

int install_add (const options_t *options, dfs_error_t *err);
int install_remove (const options_t *options, dfs_error_t *err);

#endif
