/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the commands that configure a cluster. */
#ifndef CLIENT_CLUSTER_SERVICE_COMMANDS_H
#define CLIENT_CLUSTER_SERVICE_COMMANDS_H

#include "client/tool/tool.h"

#define APPLY_DRY_RUN_HELP "only check the hosts, and show the changes"

extern const tool_verb_t configure_verbs[];

tool_run_f verb_apply, verb_check, verb_reload;

#endif
