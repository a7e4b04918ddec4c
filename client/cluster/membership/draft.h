/* SPDX-License-Identifier: MPL-2.0 */
/* Adds, moves and removes nodes in a copy of cluster.cfg, on the main thread. Comments
 * and the lines of other nodes stay as they are. Every edit is validated. After a
 * failure, further edits do nothing, and draft_check reports the error. */
#ifndef CLIENT_CLUSTER_MEMBERSHIP_DRAFT_H
#define CLIENT_CLUSTER_MEMBERSHIP_DRAFT_H

#include "client/cluster/node.h"

/* The file run/NAME.retired keeps a new node from getting the name, and with it the
 * data directory, of a removed one. */
#define DRAFT_RETIRED ".retired"
bool draft_is_retired (const cluster_t *cluster, const char *name);

typedef struct draft {
    char *text;         /* NULL after a failure */
    cluster_t *before;  /* the file */
    cluster_t *cluster; /* the last valid text */
    dfs_error_t err;
} draft_t;

/* A new broker or worker. Except for ROLE, NULL and -1 select the defaults. */
typedef struct draft_node {
    const char *role, *name, *host, *data, *location;
    int port;
    bool inherits; /* the worker gets the disks of the others instead of DATA */
} draft_node_t;

draft_t draft_open (const char *dir);
void draft_clear (draft_t *self);

/* SETTINGS is NULL, or has further pairs of a key and a value, and ends with NULL. */
void draft_add (draft_t *self, draft_node_t node, const char *const *settings);
void draft_remove (draft_t *self, const node_t *node);
/* LOCATION may be NULL: HOST then takes the place of the old host in the location. */
void draft_move (draft_t *self, const node_t *node, const char *host,
                 const char *location);
/* Adds a node on HOST that has a new name, and the settings of NODE. */
void draft_clone (draft_t *self, const node_t *node, const char *host);
/* Gives all nodes on loopback addresses the network name HOST and fixed ports, and sets
 * the service directory. */
void draft_leave_loopback (draft_t *self, const char *host);

/* The next three edits are validated by the following edit, or by draft_commit. */
/* Sets KEY of the node NAME. Without KEY, it creates or deletes the node's section. */
void draft_set (draft_t *self, const char *role, const char *name, const char *key,
                const char *value);
/* Gives the new worker NAME the layout of disks that most other workers have. */
void draft_inherit_disks (draft_t *self, const char *name);
/* Deletes the disk with this INDEX from each list of the worker NAME. */
void draft_remove_disk (draft_t *self, const char *name, size_t index);
/* Returns the list of paths TEXT with TO in place of each component FROM. */
char *draft_substitute (const char *text, const char *from, const char *to);

/* These return an exit status. The second also checks the hosts of new and moved
 * nodes. */
int draft_check (const draft_t *self);
int draft_preflight (draft_t *self, unsigned flags);
/* Returns whether NODE, of either configuration, is new or has moved. */
bool draft_changes (const draft_t *self, const cluster_node_t *node);
/* Prints a line for each new or moved node. */
void draft_print (const draft_t *self);
/* Creates the keys and the local data directories of new nodes, and replaces the file.
 * Returns an exit status. */
int draft_commit (draft_t *self);

#endif
