/* SPDX-License-Identifier: MPL-2.0 */
/* Exports the listing of deleted files to "ls --deleted". The function runs on the main
 * thread and only reads. */
#ifndef CLIENT_CLI_HISTORY_HISTORY_H
#define CLIENT_CLI_HISTORY_HISTORY_H

#include <stdbool.h>

/* Lists the deleted entries of the N directories in OPERANDS. Returns the exit
 * status. */
int history_list_deleted (char **operands, int n, bool recursive);

#endif
