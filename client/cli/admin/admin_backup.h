/* SPDX-License-Identifier: MPL-2.0 */
/* admin backup: all names of the cluster in a file, and what such a file holds. Main
 * thread. */
#ifndef CLIENT_CLI_ADMIN_ADMIN_BACKUP_H
#define CLIENT_CLI_ADMIN_ADMIN_BACKUP_H

#include <stdbool.h>

/* OPERANDS: N words behind "backup". Returns the exit status. */
int admin_backup (char **operands, int n, bool add, bool follow);

#endif
