/* SPDX-License-Identifier: MPL-2.0 */
/* The steps that the commands for nodes and for hosts share. They run on the main
 * thread, act on the chosen NODES, and return an exit status. No step deletes data, and
 * each can be repeated after an interruption. */
#ifndef CLIENT_CLUSTER_MEMBERSHIP_CHANGE_H
#define CLIENT_CLUSTER_MEMBERSHIP_CHANGE_H

#include "client/cluster/membership/draft.h"
#include "client/lib/dfs.h"

#define CHANGE_POLL_MS 300
/* The file run/HOST.stolen exists until that host has left the cluster. */
#define CHANGE_STOLEN ".stolen"
#define CHANGE_TAKE_OVER                                                               \
    "%s only reads its bucket until you run 'dfs-cluster replace --take-over --apply " \
    "DIR %s'\n"
#define EACH_CHOSEN(node, nodes)                                                       \
    for (node_t * (node) = NULL; ((node) = change_next (nodes, node));)

typedef struct change {
    const char *dir;
    bool force, dry_run, stolen, take_over;
    bool relabel;       /* as in "mark --new" */
    cluster_t *cluster; /* the configuration before the change */
    int lock;
    unsigned passed; /* the guards that have run */
    dfs_t *dfs;
    dfs_status_t status; /* as of the last change_refresh */
} change_t;

/* Pass the guards of the row COMMAND in change.c. Call change_end in any case. */
int change_begin (change_t *self, const char *command);
int change_guard (change_t *self, const char *command);
void change_end (change_t *self);
/* Reads the status of the cluster, and connects first if necessary. */
int change_refresh (change_t *self);
/* Returns the worker NAME in the status, or NULL. */
const dfs_worker_info_t *change_worker (const change_t *self, const char *name);
bool change_in_service (const change_t *self, const char *name);
/* Passes the guards for taking NODES away. With SUCCESSORS, new brokers join first. */
int change_may_drop (const change_t *self, const nodes_t *nodes, bool successors);

/* Returns the chosen node after NODE, the first one for NULL, or NULL at the end. */
node_t *change_next (const nodes_t *nodes, node_t *node);
bool change_is (const node_t *node, const char *role);
/* Loads the current nodes, and chooses those on HOST, which may be none. */
nodes_t *change_nodes_on (const change_t *self, const char *host);

/* Labels the disks of deployed nodes, starts them, and gives brokers their vote. */
int change_join (change_t *self, nodes_t *nodes);
/* Stops and disables nodes of one host, unless that host is unreachable. */
int change_retire (nodes_t *nodes);

/* --- removal.c --- */

/* Removes nodes of one host from the cluster and from cluster.cfg. With DRAIN, it first
 * waits until no data depends on the workers. */
int change_remove (change_t *self, nodes_t *nodes, bool drain);
/* Performs the part of a removal that follows the edit of cluster.cfg. */
int change_finish_removal (const change_t *self);

/* --- renewal.c --- */

/* Starts nodes of one host on the machine that DRAFT names, with new keys, so that the
 * cluster refuses the previous machine. */
int change_renew (change_t *self, nodes_t *nodes, draft_t *draft);
/* Replaces the keys that the gateways and links among NODES share with others, and
 * restarts those others. */
int change_renew_users (change_t *self, const nodes_t *nodes);

#endif
