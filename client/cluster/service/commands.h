/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the commands that configure a cluster, and the keys of their options. */
#ifndef CLIENT_CLUSTER_SERVICE_COMMANDS_H
#define CLIENT_CLUSTER_SERVICE_COMMANDS_H

#include "client/tool/tool.h"

enum {
    OPTION_DRY_RUN = 256,
    OPTION_FORCE,
    OPTION_NOW,
    OPTION_SKIP_CHECKS,
    OPTION_WAIT,
    OPTION_HOST,
    OPTION_PORT,
    OPTION_CERTIFICATE,
    OPTION_KEY,
    OPTION_PLAIN,
};

extern const tool_verb_t configure_verbs[];

int verb_apply (int argc, char **argv);
int verb_check (int argc, char **argv);
int verb_gateway (int argc, char **argv);
int verb_reload (int argc, char **argv);

#endif
