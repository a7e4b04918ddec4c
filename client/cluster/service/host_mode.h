/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether a host runs its nodes under systemd, and from which directory. The
 * decision is shell code, because the host may not have dfs yet, and because it
 * determines whether commands run through sudo. doc/design/operations.md gives the
 * reasons. The functions run on the main thread. */
#ifndef CLIENT_CLUSTER_SERVICE_HOST_MODE_H
#define CLIENT_CLUSTER_SERVICE_HOST_MODE_H

#include "msgs/config/cluster.h"

#define HOST_SERVICE_DIR "/var/lib/dfs"
/* This shell code makes $want the service directory of the host. It needs root. */
#define HOST_CLAIM                                                                     \
    "umask 022; mkdir -p \"$want\" \"${link%/*}\" && chown dfs:dfs \"$want\" && "      \
    "{ test \"$link\" -ef \"$want\" || { rmdir \"$link\" 2>/dev/null; "                \
    "ln -sT \"$want\" \"$link\"; }; } && sync \"$want\" \"${link%/*}\""

/* `as_owner PATH` sets $sudo to a prefix with which root acts as the owner of PATH, or
 * of a symbolic link on the way there. Files then keep their owner, and that account's
 * links lead nowhere that it could not write itself. If root has run nodes in PATH,
 * their files belong to root, and $sudo stays empty. */
#define HOST_AS_OWNER                                                                  \
    "as_owner () { sudo=; test $(id -u) = 0 || return 0; at=$1; "                      \
    "owner=$(stat -L -c %u:%g \"$1\" 2>/dev/null) || owner=0:0; "                      \
    "test -z \"$(find \"$1/logs\" -maxdepth 1 -name \"*.log\" -type f -uid 0 "         \
    "2>/dev/null)\" || owner=0:0; while test -n \"$at\"; do if test -L \"$at\" && "    \
    "test $(stat -c %u \"$at\") -ne 0; then owner=$(stat -c %u:%g \"$at\"); fi; "      \
    "at=${at%/*}; done; uid=${owner%:*}; test $uid -ne 0 || return 0; cd /; "          \
    "group=\"$(id -g $uid 2>/dev/null) --init-groups\" || "                            \
    "group=\"${owner#*:} --clear-groups\"; sudo=\"setpriv --reuid $uid --regid "       \
    "$group\"; export HOME=\"$(getent passwd $uid | cut -d: -f6)\"; }; "

bool host_mode_has_systemd (void);
/* Returns shell code that runs SCRIPT, which the caller frees. SCRIPT finds the
 * cluster's directory on the host in $dir, and one of these words in $mode:
 *
 *   service  The nodes run under systemd.
 *   new      The host has no nodes yet, and will run them under systemd.
 *   move     The nodes are plain processes, and "apply" will move them to $want.
 *   plain    The nodes are plain processes. If cluster.cfg asks for systemd and the
 *            host has it, $why names the obstacle.
 *
 * SCRIPT runs as root in the first two modes, and also in the third if MOVING is true.
 * Otherwise, root runs it as the owner of $dir. */
char *host_mode_script (const cluster_t *cluster, const char *script, bool moving);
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
