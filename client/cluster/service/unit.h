/* SPDX-License-Identifier: MPL-2.0 */
/* Controls the systemd units of the nodes on this machine. The functions need root and
 * a cluster for which host_mode_is_service holds. They run on the main thread. */
#ifndef CLIENT_CLUSTER_SERVICE_UNIT_H
#define CLIENT_CLUSTER_SERVICE_UNIT_H

#include <stdio.h>

#include "client/cluster/node.h"
#include "common/process.h"

/* Gives the node's files to the user dfs, writes its drop-in, and enables its unit. */
int unit_install (const cluster_t *cluster, const node_t *node, dfs_error_t *err);
/* Returns a command for the node's host that disables the unit and deletes its drop-in.
 * The caller frees it. */
char *unit_removal (const cluster_t *cluster, const node_t *node);
/* Gives the node's configuration, keys and data to the user dfs. */
void unit_own_files (const cluster_t *cluster, const node_t *node);
/* Waits until the node is ready. ERR has the node's last log message if it fails. */
int unit_start (const node_t *node, unsigned timeout_ms, dfs_error_t *err);
/* Runs "systemctl ACTION UNIT". */
int unit_control (const node_t *node, const char *action, dfs_error_t *err);
/* Stops the unit, and waits for that if WAIT is true. */
int unit_stop (const node_t *node, bool wait, dfs_error_t *err);
/* Returns the main process of the unit, or 0. */
pid_t unit_pid (const node_t *node);
/* Returns true if the unit is enabled and runs the process PID. */
bool unit_supervises (const node_t *node, pid_t pid);
/* Returns the last LINES lines (-1: all) that the chosen local nodes have logged, as a
 * stream from RUN, or NULL if there is no such node. The caller closes the stream, and
 * waits for RUN. */
FILE *unit_journal (const nodes_t *nodes, bool follow, long lines, subprocess_t *run);

#endif
