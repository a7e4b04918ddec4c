/* SPDX-License-Identifier: MPL-2.0 */
/* The command "host", and the options of its subcommands. */
#ifndef CLIENT_CLUSTER_MEMBERSHIP_HOST_H
#define CLIENT_CLUSTER_MEMBERSHIP_HOST_H

#include "client/tool/tool.h"

extern const tool_option_t host_add_options[], host_replace_options[],
    host_remove_options[];

int verb_host (int argc, char **argv);

#endif
