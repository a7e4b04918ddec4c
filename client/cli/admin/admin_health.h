/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "admin health", which mutes health conditions, on the main thread. */
#ifndef CLIENT_CLI_ADMIN_ADMIN_HEALTH_H
#define CLIENT_CLI_ADMIN_ADMIN_HEALTH_H

#include "client/tool/tool.h"

extern const tool_verb_t admin_health_commands[];

/* Runs the command with the N OPERANDS that follow "health". FOR_NS is the value of
 * --for, or 0. Returns the exit status. */
int admin_health (char **operands, int n, uint64_t for_ns);

#endif
