/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the steps of "recover" that run on the host of a node. They run on the
 * main thread, and act only on chosen nodes of this machine. */
#ifndef CLUSTER_RECOVER_H
#define CLUSTER_RECOVER_H

#include "client/cluster/node.h"
#include "client/lib/dfs.h"
#include "msgs/crypto/key_list.h"

/* Each function prints its errors on stderr, and returns an exit status. */
/* Prints "NODE names INDEX" for each worker that has a metadata backup, "NODE previous
 * INDEX" for its earlier generation, and "NODE log 0" for each broker that has files.
 */
int recover_scan (const nodes_t *nodes);
/* Verifies the backup NAME of the chosen worker, and prints the output of "dfs-broker
 * --check-backup". Here and below, BEFORE is the first log entry to leave out, or 0. */
int recover_check (const nodes_t *nodes, const char *name, uint64_t before);
/* Writes the backup NAME of the chosen worker to stdout. */
int recover_read (const nodes_t *nodes, const char *name);
/* Labels the data directory of the chosen broker as new, and restores the backup on
 * stdin into it. The backup must end at the log entry INDEX. With WITH_KEYS, a key
 * record precedes it. SET_ASIDE accepts existing metadata. */
int recover_write (const nodes_t *nodes, uint64_t index, bool with_keys, bool set_aside,
                   uint64_t before);
/* Runs dfs-broker for the chosen broker, with the already quoted OPTIONS. */
int recover_run_broker (const nodes_t *nodes, const char *options, uint64_t before);

/* The recovery keys travel to the broker's host as a *key record* of a fixed length,
 * and are never written to a disk. The next two functions return the path of a file in
 * memory with such a record, which the caller frees, or NULL. */
char *recover_record_of_keys (const key_list_t *keys, dfs_error_t *err);
char *recover_record_from_stdin (dfs_error_t *err);
/* Gives the chosen brokers a new master key, if no broker has the old one. */
int recover_master_key (dfs_t *dfs, nodes_t *nodes, const key_list_t *recovery_keys);

#endif
