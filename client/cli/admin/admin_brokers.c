/* SPDX-License-Identifier: MPL-2.0 */
/* admin broker: who they are, another one leads, one that lost its disk comes back. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/util/status_query.h"
#include "client/cli/verbs.h"
#include "client/tool/output.h"
#include "common/units.h"

#define TRANSFERS 3

int admin_broker_list (tool_call_t *call)
{
    dfs_status_t status;
    dfs_error_t err = {0};
    dfs_t *dfs = status_ask (&status, &err);

    (void)call;
    if (!dfs)
        return tool_fail (NULL, &err);
    if (tool_common.json)
        out_json (out_status_part (&status, "brokers"));
    else
        out_brokers (&status);
    dfs_status_clear (&status);
    dfs_close (&dfs);
    return 0;
}

/* The follower that has most; false: there is none. */
static bool pick (dfs_t *dfs, char *name, size_t cap, dfs_error_t *err)
{
    dfs_status_t status;
    const dfs_broker_info_t *best = NULL;

    if (dfs_status (dfs, &status, err) < 0)
        return false;
    for (size_t i = 0; i < status.n_brokers; i++) {
        const dfs_broker_info_t *b = &status.brokers[i];
        if (b->voter && strcmp (b->role, "follower") == 0 &&
            (!best || b->log_index > best->log_index))
            best = b;
    }
    if (best)
        snprintf (name, cap, "%s", best->name);
    dfs_status_clear (&status);
    return best != NULL;
}

/* One with much to do may be too late for the first. */
static int try_transfer (dfs_t *dfs, const char *to, dfs_error_t *err)
{
    int rc = DFS_EUNAVAIL;

    for (int i = 0; i < TRANSFERS && rc == DFS_EUNAVAIL; i++)
        rc = dfs_broker_transfer (dfs, to, err);
    return rc;
}

int admin_broker_transfer (tool_call_t *call)
{
    const char *to = call->operands[0];
    char name[64];
    dfs_error_t err = {0};
    dfs_t *dfs = tool_cluster (call);
    int status = 0;

    if (!to && !pick (dfs, name, sizeof name, &err)) {
        if (err.code == 0) {
            tool_error (
                NULL,
                "cannot transfer leadership: no other voting broker is available");
            status = dfs_error_status (DFS_EUNAVAIL);
        } else
            status = tool_fail (NULL, &err);
    } else if (try_transfer (dfs, to ? to : name, &err) < 0)
        status = tool_fail (to ? to : name, &err);
    else
        tool_say ("broker %s is now the leader\n", to ? to : name);
    return status;
}

static int show_progress (void *arg)
{
    const char *name = arg;

    tool_say ("waiting for broker %s to catch up with the metadata log\n", name);
    return 0;
}

int admin_broker_replace (tool_call_t *call)
{
    char *name = call->operands[0];
    dfs_error_t err = {0};
    dfs_t *dfs = tool_cluster (call);
    int status = 0;

    if (dfs_broker_replace (dfs, name, show_progress, name, &err) < 0)
        status = tool_fail (name, &err);
    else
        tool_say ("broker %s is up to date and is now a voter\n", name);
    return status;
}
