/* SPDX-License-Identifier: MPL-2.0 */
/* Other clusters that this one knows, and admin cluster. Main thread. */
#ifndef CLIENT_CLI_REMOTE_CLUSTERS_H
#define CLIENT_CLI_REMOTE_CLUSTERS_H

#include "client/cli/access/users.h"
#include "client/lib/dfs.h"

/* The cluster NAME, which must be known; ends the program with a message. */
dfs_t *clusters_open (const char *name);
/* Where the cluster.cfg of NAME is, or that of this cluster (NULL). Returns owned. */
char *clusters_config (const char *name);
/* What this cluster calls itself; ends the program when there is none. Returns owned. */
char *clusters_own_name (void);
/* Its id, or that of cluster NAME, in hexadecimal digits. */
int clusters_id (const char *name, char id[33], dfs_error_t *err);
/* Whether NAME is known, and if not, why not. */
int clusters_check (const char *name, dfs_error_t *err);

/* Of those in NAMES, between spaces, which this cluster knows or is, the one for something
 * new: well, with the most room; of several with nearly as much the nearest. Returns owned;
 * NULL: none answers that has room. */
char *clusters_choose (const char *names);

/* OPERANDS behind "cluster", N of them. Returns the exit status. */
int clusters_run (const users_options_t *wish, char **operands, int n);

#endif
