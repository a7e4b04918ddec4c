/* SPDX-License-Identifier: MPL-2.0 */
/* Holds the state of a membership command, and starts and retires nodes. */
#include "client/cluster/membership/change.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "client/cluster/deploy.h"
#include "client/cluster/hosts.h"
#include "client/cluster/lifecycle.h"
#include "client/cluster/membership/brokers.h"
#include "client/cluster/membership/reconfigure.h"
#include "client/tool/tool.h"

int change_begin (change_t *self)
{
    dfs_error_t err = {0};

    setvbuf (stdout, NULL, _IOLBF, 0); /* a pipe gets the progress at once */
    self->cluster = node_cluster (self->dir);
    self->lock = reconfigure_lock (self->cluster, &err);
    return self->lock < 0 ? tool_fail (NULL, &err) : deploy_check (self->dir);
}

void change_end (change_t *self)
{
    if (self->lock >= 0)
        close (self->lock);
    dfs_status_clear (&self->status);
    dfs_close (&self->dfs);
    cluster_destroy (&self->cluster);
}

int change_refresh (change_t *self)
{
    dfs_error_t err = {0};

    dfs_status_clear (&self->status);
    if (!self->dfs)
        self->dfs = brokers_connect (self->cluster, &self->status);
    else if (dfs_status (self->dfs, &self->status, &err) < 0)
        return tool_fail (NULL, &err);
    return 0;
}

const dfs_worker_info_t *change_worker (const change_t *self, const char *name)
{
    for (size_t i = 0; i < self->status.n_workers; i++) {
        const dfs_worker_info_t *worker = &self->status.workers[i];
        if (strcmp (worker->name, name) == 0 && strcmp (worker->state, "removed") != 0)
            return worker;
    }
    return NULL;
}

bool change_in_service (const change_t *self, const char *name)
{
    const dfs_broker_info_t *broker = brokers_find (&self->status, name);
    const dfs_worker_info_t *worker = change_worker (self, name);

    if (worker)
        return strcmp (worker->state, "up") == 0 ||
               strcmp (worker->state, "draining") == 0;
    return broker && broker->voter && strcmp (broker->role, "down") != 0;
}

int change_check_lost (const change_t *self, const nodes_t *nodes)
{
    if (self->force || self->status.chunks_lost == 0)
        return 0;
    EACH_CHOSEN (node, nodes)
        if (change_is (node, "worker") && !node->config->bucket.url) {
            tool_error (node->config->name,
                        "%" PRIu64
                        " chunks have no reachable replica, and the old disk "
                        "may hold them; 'dfs-client analyze' lists their files, and "
                        "--force continues without them",
                        self->status.chunks_lost);
            return dfs_error_status (DFS_ELOST);
        }
    return 0;
}

node_t *change_next (const nodes_t *nodes, node_t *node)
{
    for (node = node ? node + 1 : nodes->all; node < nodes->all + nodes->n; node++)
        if (node->chosen)
            return node;
    return NULL;
}

bool change_is (const node_t *node, const char *role)
{
    return strcmp (node->role, role) == 0;
}

nodes_t *change_nodes_on (const change_t *self, const char *host)
{
    nodes_t *nodes = nodes_new (self->dir, NULL, 0, false);

    EACH_CHOSEN (node, nodes)
        node->chosen = strcasecmp (node->config->host, host) == 0;
    return nodes;
}

/* The nodes start one at a time, so that new brokers never form a majority. Gateways
 * and links come last, so that a missing certificate delays nothing else. */
int change_join (change_t *self, nodes_t *nodes)
{
    int status = deploy_mark (nodes, self->relabel);

    EACH_CHOSEN (node, nodes) {
        char *name = node->config->name;
        if (status != 0 || (self->dfs && (status = change_refresh (self)) != 0))
            break;
        nodes_t *one = nodes_new (self->dir, &name, 1, false);
        one->fresh = true;
        status = change_is (node, "broker") &&
                         (self->relabel || !change_in_service (self, name))
                     ? brokers_admit (self->dfs, one, name)
                     : lifecycle_ensure (one);
        nodes_destroy (&one);
    }
    return status;
}

int change_retire (nodes_t *nodes)
{
    const char *host = change_next (nodes, NULL)->config->host;

    if (!reconfigure_host_answers (host)) {
        tool_say (
            nodes->cluster->secure
                ? "%s is unreachable; the cluster will refuse its old nodes\n"
                : "%s is unreachable; keep its old nodes from starting, because a "
                  "cluster with 'security = none' cannot refuse them\n",
            host);
        return 0;
    }
    /* After an interrupted addition, the host may not know the nodes yet. */
    const int status =
        hosts_any (nodes) ? deploy_files (nodes, &(deploy_plan_t){0}) : 0;
    return status ? status : lifecycle_retire (nodes);
}
