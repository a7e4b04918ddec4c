/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "admin maintenance", which announces planned work, on the main thread. */
#ifndef CLIENT_CLI_ADMIN_ADMIN_MAINTENANCE_H
#define CLIENT_CLI_ADMIN_ADMIN_MAINTENANCE_H

#include <stdint.h>

#include "client/tool/tool.h"

extern const tool_verb_t admin_maintenance_commands[];

/* Runs the subcommand in the N OPERANDS, and returns an exit status. FOR_NS is the
 * value of --for, or 0. */
int admin_maintenance (char **operands, int n, uint64_t for_ns);

#endif
