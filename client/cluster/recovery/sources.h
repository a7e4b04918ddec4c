/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the metadata that a cluster still has, on its brokers and in the backups on its
 * workers. The functions run on the main thread, and change the choice of nodes. */
#ifndef CLIENT_CLUSTER_RECOVERY_SOURCES_H
#define CLIENT_CLUSTER_RECOVERY_SOURCES_H

#include "client/cluster/recovery/query.h"
#include "client/cluster/remote.h"

typedef struct finding {
    node_t *node;
    enum { FOUND_CHECKED, FOUND_UNREACHABLE, FOUND_ERROR } state;
    uint64_t index;   /* of the last usable entry of the log or the backup, or 0 */
    uint64_t ends[2]; /* of a worker's backup, and of its earlier generation */
    bool previous;    /* INDEX is that of the earlier generation */
    uint64_t seen;    /* the highest incarnation that a worker has seen, or 0 */
    bool is_old;      /* as in answer_t */
    /* The other members describe a broker. */
    bool has_files, superseded;
    enum {
        FAULT_NONE,
        FAULT_NAMESPACE, /* it is damaged */
        FAULT_TOO_NEW,   /* the namespace includes the entry BEFORE */
        FAULT_LOG,       /* the entry after INDEX cannot be read... */
        FAULT_ENTRY,     /* ...or applied */
    } fault;
    uint64_t incarnation, term, time_ns;
    char voters[1024];
} finding_t;

typedef struct sources {
    nodes_t *nodes;
    finding_t *all;                   /* in the order of the nodes */
    const finding_t *broker, *backup; /* the newest of each kind, or NULL */
    uint64_t before;                  /* the first log entry to leave out, or 0 */
    bool has_leader;                  /* the brokers are serving */
    bool has_quorum; /* among the checked brokers without a fault, running or stopped */
    /* This worker has seen a recovery that no checked broker was part of, or is NULL.
     */
    const finding_t *witness;
} sources_t;

/* Prints the state of each broker. The caller frees SELF->all. */
void sources_find (sources_t *self, nodes_t *nodes, uint64_t before);
/* Drops the backup of WORKER, and returns true, if ANSWER, the result of its check or
 * its restore, means that only another source can help. */
bool sources_reject (sources_t *self, const finding_t *worker, const answer_t *answer);
/* Returns true if A has newer metadata than B. */
bool sources_is_newer (const finding_t *a, const finding_t *b);
/* Verifies the backup on WORKER, and prints a summary. Returns an exit status. Unless
 * REJECTED is NULL, it gets the result of sources_reject. */
int sources_check_backup (sources_t *self, const finding_t *worker, bool *rejected);
/* Chooses only NODE, and returns the command that runs the step OPTIONS on its host.
 * BEFORE is passed on unless it is 0. The caller passes the result to remote_clear. */
remote_t sources_step (nodes_t *nodes, const node_t *node, const char *options,
                       uint64_t before);

#endif
