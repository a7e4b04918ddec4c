/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the metadata that a cluster still has, on its brokers and in the backups on its
 * workers. The functions run on the main thread, and change the choice of nodes. */
#ifndef CLIENT_CLUSTER_RECOVERY_SOURCES_H
#define CLIENT_CLUSTER_RECOVERY_SOURCES_H

#include "client/cluster/node.h"
#include "client/cluster/remote.h"

typedef struct finding {
    node_t *node;
    enum { FOUND_CHECKED, FOUND_UNREACHABLE, FOUND_ERROR } state;
    uint64_t index; /* of the last entry of the log or the backup; 0: there is none */
    /* The other members describe a broker. */
    bool has_files, superseded;
    uint64_t incarnation, term, time_ns;
    char voters[1024];
} finding_t;

typedef struct sources {
    nodes_t *nodes;
    finding_t *all;                   /* in the order of the nodes */
    const finding_t *broker, *backup; /* the newest of each kind, or NULL */
    bool has_leader; /* brokers that could not be checked are serving */
    bool has_quorum; /* among the checked brokers, running or stopped */
} sources_t;

/* Prints the state of each broker. The caller frees SELF->all. */
void sources_find (sources_t *self, nodes_t *nodes);
/* Returns true if A has newer metadata than B. */
bool sources_is_newer (const finding_t *a, const finding_t *b);
/* Verifies the backup on WORKER, and prints a summary. Returns an exit status. */
int sources_check_backup (const sources_t *self, const finding_t *worker);
/* Chooses only NODE, and returns the command that runs the step OPTIONS on its host.
 * The caller passes the result to remote_clear. */
remote_t sources_step (nodes_t *nodes, const node_t *node, const char *options);

#endif
