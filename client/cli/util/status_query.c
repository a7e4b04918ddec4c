/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the status requests, and the estimates that derive from their replies. */
#include "client/cli/util/status_query.h"

#include <stdlib.h>
#include <string.h>

#include "client/tool/tool.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/config/cluster.h"
#include "msgs/flush.h"

#define LEADER_MS     6000 /* default timeout for finding the leader */
#define ANY_BROKER_MS 3000

dfs_t *status_need (dfs_status_t *status)
{
    dfs_error_t err = {0};
    memset (status, 0, sizeof *status);
    dfs_t *dfs = tool_open ();
    if (dfs_status (dfs, status, &err) < 0)
        exit (tool_fail (NULL, &err));
    return dfs;
}

dfs_t *status_of (const dfs_options_t *where, dfs_status_t *status, dfs_error_t *err)
{
    dfs_options_t options = *where;
    uint32_t timeout_ms = options.timeout_ms ? options.timeout_ms : LEADER_MS;
    uint64_t begun = clock_mono ();

    options.timeout_ms = timeout_ms;
    dfs_t *dfs = dfs_open (&options, err);

    memset (status, 0, sizeof *status);
    if (dfs && dfs_status (dfs, status, err) == 0)
        return dfs;
    dfs_close (&dfs);
    if (err->code != DFS_EUNAVAIL && err->code != DFS_ETIMEOUT)
        return NULL;
    /* libdfs gives up before the timeout if no broker is reachable at all. */
    if (clock_mono () - begun < timeout_ms * MS)
        return NULL;
    dfs_error_t why = {0};
    options.timeout_ms = ANY_BROKER_MS;
    options.stale = true;
    dfs = dfs_open (&options, &why);
    if (dfs && dfs_status (dfs, status, &why) < 0)
        dfs_close (&dfs);
    return dfs;
}

dfs_t *status_ask (dfs_status_t *status, dfs_error_t *err)
{
    dfs_options_t options = tool_options (tool_common.timeout_ms);

    options.config = tool_common.config;
    options.user = tool_common.user;
    dfs_t *dfs = status_of (&options, status, err);
    const char *chosen = options.user ? options.user : getenv ("DFS_USER");
    if (dfs || err->code != DFS_ECONFIG || (chosen && *chosen))
        return dfs;
    /* A server has no user key, but the key of a node may request the status. */
    dfs_error_t why = {0};
    options.user = FLUSH_NODE_USER;
    dfs = status_of (&options, status, &why);
    char *path = dfs ? NULL : cluster_find (options.config, NULL);
    cluster_t *cluster = path ? cluster_load_client (path, &(dfs_error_t){0}) : NULL;
    for (size_t i = 0;
         cluster && i <= cluster->n_gateways && !dfs && why.code == DFS_ECONFIG; i++) {
        options.user = i < cluster->n_gateways ? cluster->gateways[i].gateway.user
                                               : CLUSTER_LINK_USER;
        dfs = status_of (&options, status, &why);
    }
    cluster_destroy (&cluster);
    free (path);
    if (!dfs && why.code != DFS_ECONFIG)
        *err = why;
    return dfs;
}

static int larger_first (const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return x < y ? 1 : x > y ? -1 : 0;
}

/* The replicas of a chunk must be on different workers, so free space on the largest
 * workers counts only as far as the other workers can match it. */
uint64_t df_room (const dfs_status_t *s)
{
    uint64_t *left = memory_calloc (s->n_workers + 1, sizeof *left), sum = 0;
    size_t n = 0, replicas = s->replicas ? s->replicas : 1;

    for (size_t i = 0; i < s->n_workers; i++) {
        const dfs_worker_info_t *w = &s->workers[i];
        if (strcmp (w->state, "up") == 0 && strcmp (w->condition, "ok") == 0)
            sum += left[n++] = w->bytes_free;
    }
    qsort (left, n, sizeof *left, larger_first);
    uint64_t available = sum / replicas;
    /* Each of the I + 1 largest workers can hold at most one replica of every chunk. */
    for (size_t i = 0; i + 1 < replicas; i++) {
        sum -= i < n ? left[i] : 0;
        if (sum / (replicas - i - 1) < available)
            available = sum / (replicas - i - 1);
    }
    free (left);
    return available;
}

int status_count_workers (dfs_t *dfs, size_t *count, dfs_error_t *err)
{
    dfs_status_t status;
    size_t n = 0;

    if (dfs_status (dfs, &status, err) < 0)
        return err->code;
    for (size_t i = 0; i < status.n_workers; i++)
        n += strcmp (status.workers[i].state, "removed") != 0 &&
             strcmp (status.workers[i].state, "draining") != 0 &&
             !dfs_worker_storage (&status, &status.workers[i])->bucket;
    dfs_status_clear (&status);
    *count = n;
    return 0;
}

void status_warn_few_workers (dfs_t *dfs, const dfs_policy_t *policy)
{
    size_t n = 0;

    if (status_count_workers (dfs, &n, &(dfs_error_t){0}) == 0 && policy->replicas > n)
        tool_error (
            policy->name,
            "warning: the policy requires %u replicas, but the cluster has only %zu "
            "worker%s; until you add workers, its writes fail and its chunks stay "
            "under-replicated",
            policy->replicas, n, n == 1 ? "" : "s");
}
