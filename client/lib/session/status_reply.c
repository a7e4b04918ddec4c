/* SPDX-License-Identifier: MPL-2.0 */
/* Requests the status of the cluster. Any thread may call the functions. */
#include "client/lib/internal.h"
#include "client/lib/session/client.h"

int client_status_reply (dfs_t *dfs, Dfs__Envelope **reply, dfs_error_t *err)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__ClusterStatus body = DFS__CLUSTER_STATUS__INIT;

    *reply = NULL;
    body.has_detail = body.detail = true;
    env.body_case = DFS__ENVELOPE__BODY_CLUSTER_STATUS;
    env.cluster_status = &body;
    int rc = client_query (dfs, &env, reply, err);
    if (rc == 0 && (*reply)->body_case == DFS__ENVELOPE__BODY_CLUSTER_STATUS_REPLY)
        return 0;
    dfs__envelope__free_unpacked (*reply, NULL);
    *reply = NULL;
    return rc < 0 ? rc : fail (err, DFS_EPROTO, "unexpected reply type from broker");
}

bool client_has_level (dfs_t *dfs, uint32_t level)
{
    Dfs__Envelope *reply = NULL;
    const conn_facts_t facts = client_facts (dfs);

    if (facts.level >= level || facts.level_max < level ||
        client_status_reply (dfs, &reply, NULL) < 0)
        return facts.level >= level;
    const bool supported = reply->cluster_status_reply->level >= level;
    dfs__envelope__free_unpacked (reply, NULL);
    return supported;
}
