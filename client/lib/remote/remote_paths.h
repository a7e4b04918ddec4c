/* SPDX-License-Identifier: MPL-2.0 */
/* Directories whose files come from another cluster, or are in one. Any thread. */
#ifndef CLIENT_LIB_REMOTE_REMOTE_PATHS_H
#define CLIENT_LIB_REMOTE_REMOTE_PATHS_H

#include "client/lib/dfs.h"

/* Only the user of DFS changes what is in directory PATH from now on, as it comes from
 * HOME, such as "a:/docs"; "": whoever may do so. For administrators. */
int home_set (dfs_t *dfs, const char *path, const char *home, dfs_error_t *err);
/* The new name PATH leads to THERE, such as "b:/plant", in another cluster. */
int home_lead (dfs_t *dfs, const char *path, const char *there, dfs_error_t *err);

#endif
