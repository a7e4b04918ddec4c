/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the steps of "recover" that run on the host of a node. They run on the
 * main thread. */
#ifndef CLUSTER_RECOVER_H
#define CLUSTER_RECOVER_H

#include "client/cluster/node.h"
#include "client/lib/dfs.h"
#include "common/process.h"
#include "msgs/crypto/key_list.h"

/* The exchange uses these numbers. */
enum step_kind {
    STEP_NONE,
    /* Prints "NODE names INDEX" for a worker that has a metadata backup, "NODE previous
     * INDEX" for its earlier generation, and "NODE log 0" for a broker that has files.
     * Captured output also has "NODE seen INCARNATION" for a worker. */
    STEP_SCAN,
    STEP_CHECK, /* verifies the backup of a worker */
    STEP_INSPECT,
    STEP_REPLAY,
    STEP_READ, /* writes the backup of a worker to stdout */
    /* Labels the data directory of a broker as new, and restores the backup on stdin.
     */
    STEP_WRITE,
    STEP_SOLE_VOTER,
};

typedef struct step {
    enum step_kind kind;
    uint64_t before; /* the first log entry to leave out, or 0 */
    bool previous;   /* selects the earlier generation of a backup */
    uint64_t index;  /* the last log entry of the backup on stdin */
    bool with_keys;  /* a key record precedes that backup */
    bool set_aside;  /* moves existing metadata away; may be the only action */
} step_t;

/* Runs STEP for a local NODE, and returns an exit status. RUN may capture the output of
 * the steps up to STEP_REPLAY. The caller passes it to process_clear. */
int recover_step (const cluster_t *cluster, const node_t *node, const step_t *step,
                  subprocess_t *run);

/* The recovery keys travel to the broker's host as a *key record* of a fixed length,
 * and are never written to a disk. The next two functions return the path of a file in
 * memory with such a record, which the caller frees, or NULL. */
char *recover_record_of_keys (const key_list_t *keys, dfs_error_t *err);
char *recover_record_from_stdin (dfs_error_t *err);
/* Gives the chosen brokers a new master key, if no broker has the old one. */
int recover_master_key (dfs_t *dfs, nodes_t *nodes, const key_list_t *recovery_keys);

#endif
