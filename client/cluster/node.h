/* SPDX-License-Identifier: MPL-2.0 */
/* The nodes of a cluster as dfs-cluster handles them: loaded from DIR/cluster.cfg,
 * chosen by name. Main thread. */
#ifndef CLUSTER_NODE_H
#define CLUSTER_NODE_H

#include <stdbool.h>
#include <sys/types.h>

#include "msgs/config/cluster.h"

typedef struct node {
    const cluster_node_t *config; /* borrowed from the cluster */
    const char *role;             /* as cluster_member has it */
    bool local;                   /* see node_runs_here */
    bool chosen;                  /* named by the user, or all were meant */
    pid_t child;                  /* started by this run of the program, else 0 */
    off_t log_start;              /* where its log stood then */
    bool started;                 /* by this run, on another host or under systemd */
    bool missing;                 /* started, and no broker counts it as up */
} node_t;

typedef struct nodes {
    cluster_t *cluster;
    node_t *all; /* brokers first, then workers, gateways and links */
    size_t n;
    bool named; /* the user named some */
    bool fresh; /* brokers were told just now of who is started: a refusal may pass */
    bool here;  /* we run for another host's dfs-cluster: all of them are ours */
} nodes_t;

/* The option with which a dfs-cluster is run by that of another host. */
#define NODE_HERE_HELP                                                                 \
    "treat the nodes as local, regardless of their host in cluster.cfg"

/* The structure of a command whose only option is --here. */
typedef struct here_args {
    bool here;
} here_args_t;

enum { NODE_WAIT_MAX_MS = 100000000 }; /* the limit of --wait */

/* DIR/cluster.cfg, or the file itself. Ends the program with a message on failure. */
cluster_t *node_cluster (const char *dir);
/* NAMES (N of them; none: all) choose. Unknown names end the program with 2. HERE:
 * whatever their `host` says, they are on this machine. */
nodes_t *nodes_new (const char *dir, char **names, int n, bool here);
/* Takes CLUSTER, which may be a draft from seed_try, and chooses all of its nodes. */
nodes_t *nodes_of (cluster_t *cluster);
/* Loads the file CONFIG, and treats all of its nodes as local. May return NULL. */
nodes_t *nodes_here (const char *config, dfs_error_t *err);
void nodes_destroy (nodes_t **self_p);
/* Whether HOST is this machine. */
bool node_is_local (const char *host);
/* Returns true if the nodes of HOST run on this machine, and from the directory of
 * CLUSTER. Nodes in a separate service directory are reached like those of other hosts.
 */
bool node_runs_here (const cluster_t *cluster, const char *host);
/* Lists the files that cluster.cfg names for NODE, such as a certificate. Returns their
 * number. */
enum { NODE_FILES = 5 + 2 * CLUSTER_WEBHOOKS };
size_t node_files (const cluster_t *cluster, const node_t *node,
                   const char *files[NODE_FILES]);
/* Returns the part of PATH after DIR and a slash, or NULL if PATH is not below DIR. */
const char *node_path_below (const char *dir, const char *path);
/* "127.0.0.1:9000": the port from the config or the ready file, "?" when it is not
 * known; of a link its host alone. Returns BUF. */
char *node_endpoint (const cluster_t *cluster, const node_t *node, char *buf,
                     size_t cap);
/* DIR/NAME + SUFFIX. Returns owned. */
char *node_path (const char *dir, const char *name, const char *suffix);

#endif
