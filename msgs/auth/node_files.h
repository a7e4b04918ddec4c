/* SPDX-License-Identifier: MPL-2.0 */
/* Checks the files that a running node needs for its next start. Any thread may call
 * the function. */
#ifndef MSGS_AUTH_NODE_FILES_H
#define MSGS_AUTH_NODE_FILES_H

#include "msgs/config/cluster.h"
#include "msgs/health/condition.h"

/* Reads the configuration of RUNNING again, and checks that the secret key of NAME in
 * ROLE and the public keys of the brokers are readable. Returns the owned
 * configuration, or NULL. */
cluster_t *node_files_check (const cluster_t *running, const char *role,
                             const char *name, dfs_error_t *err);

#define NODE_FILES_STALLED "%s: the check of the files for the next start hangs"

/* Adds the result of the recheck of this process, which is NODE, to LIST. */
void node_files_conditions (condition_list_t *list, const char *node);

#endif
