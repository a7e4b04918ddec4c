/* SPDX-License-Identifier: MPL-2.0 */
/* The table of the admin subcommands. It supplies their help, and decides which options
 * and how many operands each accepts, so that no subcommand silently ignores one. An
 * option that several subcommands share must have the same key in all of them. */
#ifndef CLI_ADMIN_OPTIONS_H
#define CLI_ADMIN_OPTIONS_H

#include "client/tool/tool.h"

/* Option keys. admin_past.h, admin_tree.h and people.h have the others. */
enum {
    ADMIN_REPLICAS = 256,
    ADMIN_MIN_REPLICAS,
    ADMIN_CHUNK_SIZE,
    ADMIN_FORCE,
    ADMIN_DRY_RUN,
    ADMIN_ADD,
    ADMIN_FOLLOW
};

extern const tool_topic_t admin_topics[];
/* The topics that have files of their own. */
extern const tool_verb_t admin_access_verbs[], admin_mirror_verbs[];

#endif
