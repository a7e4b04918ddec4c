/* SPDX-License-Identifier: MPL-2.0 */
/* Requests the status of the cluster. Any thread may call the functions. */
#include "client/lib/internal.h"
#include "client/lib/session/client.h"

int client_status_reply (dfs_t *dfs, Dfs__ClusterStatusReply **reply, dfs_error_t *err)
{
    return client_ask (
        dfs, MESSAGE (ClusterStatus, cluster_status, WITH (detail, true)), reply, err);
}

bool client_has_level (dfs_t *dfs, uint32_t level)
{
    SCOPED Dfs__ClusterStatusReply *reply = NULL;
    const conn_facts_t facts = client_facts (dfs);

    if (facts.level >= level || facts.level_max < level ||
        client_status_reply (dfs, &reply, NULL) < 0)
        return facts.level >= level;
    return reply->level >= level;
}
