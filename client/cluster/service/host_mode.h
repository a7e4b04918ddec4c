/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether a host runs its nodes under systemd, and from which directory. The
 * decision is in host.sh, because the host may not have dfs yet, and because it
 * determines whether commands run through sudo. doc/design/operations.md gives the
 * reasons. The functions run on the main thread. */
#ifndef CLIENT_CLUSTER_SERVICE_HOST_MODE_H
#define CLIENT_CLUSTER_SERVICE_HOST_MODE_H

#include "msgs/config/cluster.h"

#define HOST_SERVICE_DIR "/var/lib/dfs"

bool host_mode_has_systemd (void);
/* Returns the start of a command, for remote_words. The program that follows finds the
 * cluster's directory on the host in $dir, the name of its configuration in $config,
 * and one of these words in $mode:
 *
 *   service  The nodes run under systemd.
 *   new      The host has no nodes yet, and will run them under systemd.
 *   move     The nodes are plain processes, and "apply" will move them to $want.
 *   plain    The nodes are plain processes. If cluster.cfg asks for systemd and the
 *            host has it, $why names the obstacle.
 *
 * It runs as root in the first two modes, and also in the third if MOVING is true.
 * Otherwise, root runs it as the owner of $dir. */
char *host_mode_command (const cluster_t *cluster, bool moving);
/* Returns true if the nodes of this machine run from the directory of CLUSTER. */
bool host_mode_is_own_directory (const cluster_t *cluster);
/* Makes the directory of CLUSTER the service directory, if this machine is new. */
int host_mode_claim (const cluster_t *cluster, dfs_error_t *err);
/* Returns true if systemd runs the nodes in the directory of CLUSTER on this machine.
 */
bool host_mode_is_service (const cluster_t *cluster);
/* Returns true if the sandbox of the units hides PATH, or a reboot deletes it. */
bool host_mode_is_hidden (const char *path);

#endif
