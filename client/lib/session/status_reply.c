/* SPDX-License-Identifier: MPL-2.0 */
/* Requests the status for callers that need fields which dfs_status_t lacks. Any thread
 * may call the function. */
#include "client/lib/internal.h"
#include "client/lib/session/client.h"

int client_status_reply (dfs_t *dfs, Dfs__Envelope **reply, dfs_error_t *err)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__ClusterStatus body = DFS__CLUSTER_STATUS__INIT;

    *reply = NULL;
    env.body_case = DFS__ENVELOPE__BODY_CLUSTER_STATUS;
    env.cluster_status = &body;
    int rc = client_query (dfs, &env, reply, err);
    if (rc == 0 && (*reply)->body_case == DFS__ENVELOPE__BODY_CLUSTER_STATUS_REPLY)
        return 0;
    dfs__envelope__free_unpacked (*reply, NULL);
    *reply = NULL;
    return rc < 0 ? rc : fail (err, DFS_EPROTO, "unexpected reply type from broker");
}
