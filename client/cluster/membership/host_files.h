/* SPDX-License-Identifier: MPL-2.0 */
/* Compares the files on a host with those that a deployment would put in their place,
 * so that a directory from an old archive cannot undo later changes. The host needs
 * only its shell, because it may not have dfs yet. The functions run on the main
 * thread. */
#ifndef CLIENT_CLUSTER_MEMBERSHIP_HOST_FILES_H
#define CLIENT_CLUSTER_MEMBERSHIP_HOST_FILES_H

#include "client/cluster/node.h"
#include "client/cluster/remote.h"
#include "msgs/crypto/key_list.h"

#define HOST_CLUSTERS "clusters"  /* next to cluster.cfg: the other known clusters */
#define HOST_DEPLOYED ".deployed" /* marks those of them that a deployment brought */

typedef struct host_files {
    const nodes_t *nodes;
    const char *host;
    bool force;   /* accepts every loss except for that of a master key */
    bool dry_run; /* prints the files that would be replaced or deleted */
    /* host_files_check sets these members. */
    char state[65]; /* the digest of the files that were checked */
    bool has_master_key;
} host_files_t;

/* Returns a command that runs WORDS through as_dfs of host.sh. The caller frees it. */
char *host_files_as_dfs (const cluster_t *cluster, bool adopt,
                         const char *const *words);
/* Does the same for a FUNCTION that takes the arguments of open_directory. */
char *host_files_command (const cluster_t *cluster, bool adopt,
                          const char *const *function);
/* Fails if the deployment would destroy something newer. Erases the output of
 * list_files in LISTED. */
int host_files_check (host_files_t *self, remote_t *listed, dfs_error_t *err);
/* Fails if THEIRS has a master key that the local file lacks, unless the running
 * cluster confirms that it has retired that key. */
int host_files_check_master (const cluster_t *cluster, const key_list_t *theirs,
                             dfs_error_t *err);

#endif
