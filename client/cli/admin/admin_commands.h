/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the constant table of the admin subcommands. The table supplies their help,
 * and decides which options and how many operands each accepts, so that no subcommand
 * silently ignores one. An option that several subcommands share must take a value in
 * all of them or in none. */
#ifndef CLIENT_CLI_ADMIN_ADMIN_COMMANDS_H
#define CLIENT_CLI_ADMIN_ADMIN_COMMANDS_H

#include "client/tool/tool.h"

/* The structure of the subcommands whose only option is --recovery-key. */
typedef struct recovery_args {
    const char *recovery_key;
} recovery_args_t;

extern const tool_topic_t admin_topics[];
/* These topics have files of their own. */
extern const tool_verb_t admin_access_commands[], admin_policy_commands[],
    admin_health_commands[], admin_file_server_commands[], admin_lock_commands[],
    admin_maintenance_commands[], admin_webhook_commands[];

#endif
