/* SPDX-License-Identifier: MPL-2.0 */
/* Finds deleted and lost files for "ls --deleted" and "restore". The functions run on
 * the main thread and only read. */
#ifndef CLIENT_CLI_HISTORY_HISTORY_H
#define CLIENT_CLI_HISTORY_HISTORY_H

#include "client/lib/dfs.h"

/* Lists the deleted entries of the N directories in OPERANDS. Returns the exit
 * status. */
int history_list_deleted (char **operands, int n, bool recursive);
/* Sets *AT to the last version that had the deleted PATH. */
int history_find_removal (dfs_t *dfs, const char *path, uint64_t *at, dfs_error_t *err);
/* Returns the number of files below PATH that need a lost chunk. */
uint64_t history_count_lost (dfs_t *dfs, const char *path);
/* Prints the beginning of an undo COMMAND, with the cluster that the user has named. */
void history_print_undo (const char *command);

#endif
