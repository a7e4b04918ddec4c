/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the constant table of the admin subcommands. The table supplies their help,
 * and decides which options and how many operands each accepts, so that no subcommand
 * silently ignores one. An option that several subcommands share must have the same key
 * in all of them. */
#ifndef CLIENT_CLI_ADMIN_ADMIN_COMMANDS_H
#define CLIENT_CLI_ADMIN_ADMIN_COMMANDS_H

#include "client/tool/tool.h"

/* These are option keys. retention.h and users.h define the others. */
enum {
    ADMIN_REPLICAS = 256,
    ADMIN_MIN_REPLICAS,
    ADMIN_CHUNK_SIZE,
    ADMIN_FORCE,
    ADMIN_DRY_RUN,
    ADMIN_APPEND,
    ADMIN_FOLLOW,
    ADMIN_RECOVERY,
    ADMIN_RECOVERY_KEY
};

extern const tool_topic_t admin_topics[];
/* These topics have files of their own. */
extern const tool_verb_t admin_access_commands[], admin_policy_commands[];

#endif
