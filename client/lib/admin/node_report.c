/* SPDX-License-Identifier: MPL-2.0 */
/* Sends the health report of a gateway or a mirroring daemon, from any thread. */
#include "client/lib/internal.h"
#include "client/lib/session/client.h"
#include "msgs/features.h"

int node_report_send (dfs_t *dfs, Dfs__NodeReport *report, dfs_error_t *err)
{
    if (client_facts (dfs).level_max >= FEATURE_NODE_REPORTS)
        return client_ask (dfs, report, NULL, err);
    /* With an old leader, a request that it knows makes the handle notice a new one. */
    return client_ask (dfs, MESSAGE (ClusterStatus, cluster_status), NULL, err);
}
