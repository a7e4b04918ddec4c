/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the commands that recover from a disaster. The functions run on the main
 * thread, and return an exit status. */
#ifndef CLIENT_CLUSTER_RECOVERY_COMMANDS_H
#define CLIENT_CLUSTER_RECOVERY_COMMANDS_H

#include "client/cluster/node.h"
#include "client/tool/tool.h"

extern const tool_option_t recover_options[], rescue_options[], fetch_options[],
    rotate_hmac_options[];

tool_run_f verb_recover, verb_rescue, verb_fetch, verb_rotate_hmac;
/* Gives the user admin a new key, through the hosts of the chosen nodes. */
int rescue_admin (nodes_t *nodes);
/* Waits briefly for a leader to accept the local key of admin. Returns true if it does.
 */
bool rescue_await_key (const cluster_t *cluster);
/* Checks the existing key, and copies its public half to hosts that missed a rescue. */
int rescue_confirm (nodes_t *nodes);

#endif
