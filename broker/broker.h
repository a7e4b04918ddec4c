/* SPDX-License-Identifier: MPL-2.0 */
/* The parts of a broker put together: namespace, links, journal, in the order in which
 * they start, and what each calls of the others. Owned by the main thread. */
#ifndef BROKER_BROKER_H
#define BROKER_BROKER_H

#include "broker/restore.h"
#include "common/daemon/daemon.h"
#include "common/daemon/fatal.h"
#include "msgs/auth/keys.h"
#include "msgs/config/cluster.h"

typedef struct broker broker_t;

/* CLUSTER and NODE (one of its brokers) are borrowed; ZMQ is the ZeroMQ context. LEVEL
 * (enum log_level) overrides what the config says of the log, -1: does not. */
broker_t *broker_new (void *zmq, const cluster_t *cluster, const cluster_node_t *node,
                      int level);
void broker_destroy (broker_t **self_p);

/* Table for daemon_run; the context of its functions is the broker. */
extern const daemon_module_t broker_modules[];
/* Text of the ready file; a function for daemon_run. */
const char *broker_ready (void *self);
/* Reads the config again: log level, brokers and their keys; for daemon_run. */
void broker_reload (void *self);
/* Where its threads say that they give up. */
fatal_t *broker_fatal (const broker_t *self);

/* Restarts the broker that ERR has stopped. If that would not help, it returns true
 * when only a backup can replace the metadata. */
bool broker_restart (broker_t *self, dfs_error_t *err);

/* Loads the keys of the broker NAME. A missing key is DFS_ECONFIG. */
int broker_load_keys (const cluster_t *cluster, const char *name, uint8_t master[32],
                      uint64_t *hmac_id, keypair_t *keys, dfs_error_t *err);
/* Looks at the keys and the mark of its data directory, if that is on this host. */
int broker_check (const cluster_t *cluster, const cluster_node_t *node,
                  dfs_error_t *err);
/* Verifies the namespace of a broker that does not run, and prints each fault; returns
 * how many there are. */
int broker_fsck (const cluster_t *cluster, const cluster_node_t *node,
                 dfs_error_t *err);
/* Fails if the journal would keep the broker from starting. Prints damage that the
 * broker can repair, and returns 1 for it. ARCHIVED includes the archived segments. */
int broker_check_journal (const cluster_node_t *node, bool archived, dfs_error_t *err);
/* Restores SOURCE into the data directory. If SOURCE is NULL, only sets the metadata
 * aside. */
int broker_restore (const cluster_t *cluster, const cluster_node_t *node,
                    const restore_source_t *source, restore_result_t *found,
                    dfs_error_t *err);
/* Prints how recent the metadata is, for dfs-cluster. The broker may be running.
 * With REPLAY, the version is the one that restore_replay reaches. */
int broker_inspect (const cluster_t *cluster, const cluster_node_t *node, bool replay,
                    uint64_t before, dfs_error_t *err);
/* Checks that the data directory belongs to NODE, and locks it. Returns the descriptor
 * of the lock, or a negative code. */
int broker_take_directory (const cluster_t *cluster, const cluster_node_t *node,
                           mark_t *mark, dfs_error_t *err);

#endif
