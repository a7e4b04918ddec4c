/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "admin backup", which writes the metadata of the cluster to a local file,
 * and "admin backup check", which verifies such a file. The commands run on the main
 * thread. A new backup replaces an existing file only when it is complete. */
#ifndef CLIENT_CLI_ADMIN_ADMIN_BACKUP_H
#define CLIENT_CLI_ADMIN_ADMIN_BACKUP_H

#include <stdbool.h>

/* Runs the command with the N OPERANDS that follow "backup". Returns the exit
 * status. */
int admin_backup (char **operands, bool add, bool follow, const char *recovery_key);

#endif
