/* SPDX-License-Identifier: MPL-2.0 */
/* The command "shutdown". It runs on the main thread, and returns an exit status. */
#ifndef CLIENT_CLUSTER_SHUTDOWN_SHUTDOWN_H
#define CLIENT_CLUSTER_SHUTDOWN_SHUTDOWN_H

#include "client/tool/tool.h"

extern const tool_option_t shutdown_options[];
tool_run_f verb_shutdown;

#endif
