/* SPDX-License-Identifier: MPL-2.0 */
/* Reports the directories that a recursive command omits because the user may not read
 * them, or because their history has expired. Every omission makes the command's exit
 * status nonzero. The functions run on the main thread. */
#ifndef CLIENT_CLI_UTIL_OMITTED_H
#define CLIENT_CLI_UTIL_OMITTED_H

#include "client/lib/internal.h"

/* Reports the unreadable directory REL below TOP, and notes it in *STATUS. */
void omitted_report (const char *top, const char *rel, int *status);
/* Lists PATH recursively, and notes each unreadable directory in *STATUS. */
int omitted_list (dfs_t *dfs, const char *path, list_with_extra_f *each, void *arg,
                  int *status, dfs_error_t *err);
/* Lists TOP recursively, and notes each subdirectory whose names have expired or were
 * erased in *STATUS. */
int omitted_list_retained (dfs_t *dfs, const char *top, list_with_extra_f *each,
                           void *arg, int *status, dfs_error_t *err);

#endif
