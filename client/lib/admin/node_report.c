/* SPDX-License-Identifier: MPL-2.0 */
/* Sends the health report of a gateway or a mirroring daemon, from any thread. */
#include "client/lib/internal.h"
#include "client/lib/session/client.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"

int node_report_send (dfs_t *dfs, Dfs__NodeReport *report, dfs_error_t *err)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT, *answer = NULL;
    Dfs__ClusterStatus status = DFS__CLUSTER_STATUS__INIT;

    /* With an old leader, a request that it knows makes the handle notice a new one. */
    envelope_put (&env, client_facts (dfs).level_max >= FEATURE_NODE_REPORTS
                            ? &report->base
                            : &status.base);
    const int rc = client_query (dfs, &env, &answer, err);
    dfs__envelope__free_unpacked (answer, NULL);
    return rc;
}
