/* SPDX-License-Identifier: MPL-2.0 */
/* Reports to the leader that this gateway or mirroring daemon runs, and which
 * conditions it has found. The reporter has its own thread and connection, so that the
 * load of the daemon does not delay it. A process has one, which its main thread
 * controls. */
#ifndef CLIENT_TOOL_REPORTER_H
#define CLIENT_TOOL_REPORTER_H

#include "common/error.h"
#include "msgs/health/condition.h"

typedef struct reporter_options {
    const char *config, *user; /* all strings are borrowed */
    const char *role, *node;   /* the role is "gateway" or "link" */
    /* adds conditions other than the result of the recheck; may be NULL */
    void (*check) (condition_list_t *list, const char *node);
    const char *address; /* the public address of a gateway, or NULL */
} reporter_options_t;

int reporter_start (const reporter_options_t *options, dfs_error_t *err);
/* Has the form of daemon_module_t.stop, and ignores CTX. */
void reporter_stop (void *ctx);

#endif
