/* SPDX-License-Identifier: MPL-2.0 */
/* Holds the state and the guards of a command, and starts and retires nodes. */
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
#include "client/lib/internal.h"
#include "client/tool/tool.h"
#include "msgs/flush.h"

enum guard {
    LOCK = 1,      /* no other command is changing the directory */
    CURRENT = 2,   /* the hosts have nothing newer than the directory */
    LEADER = 4,    /* the cluster runs with a quorum */
    VERSIONS = 8,  /* all nodes can reload the list of brokers */
    DEPARTED = 16, /* this host has left the cluster */
    QUORUM = 32,   /* the other brokers have a quorum */
    VOTERS = 64,   /* three of them remain, unless --force is given */
    CHUNKS = 128,  /* no chunk is unavailable, unless --force is given */
};

/* change_may_drop runs the last three guards. t/6112-guards.t tests each cell. */
static const struct {
    const char *command;
    unsigned guards;
} table[] = {
    {"host", LOCK | CURRENT}, /* this is all for --this-host, which stops the brokers */
    {"host add", LOCK | CURRENT | LEADER | VERSIONS},
    {"host replace", LOCK | CURRENT | LEADER | VERSIONS | QUORUM | CHUNKS},
    {"host remove", LOCK | CURRENT | LEADER | VERSIONS | QUORUM | VOTERS | CHUNKS},
    {"broker add", LOCK | CURRENT | LEADER | VERSIONS},
    {"broker remove", LOCK | CURRENT | LEADER | VERSIONS | QUORUM | VOTERS},
    {"worker add", LOCK | CURRENT},
    {"worker remove", LOCK | CURRENT}, /* only its last step needs no leader */
    {"disk remove", LOCK | CURRENT},   /* likewise */
    {"replace", LOCK | CURRENT | LEADER | CHUNKS},
    {"label", LOCK}, /* each host uses its own configuration */
    {"apply", LOCK}, /* it compares the files itself */
    {"gateway add", LOCK | CURRENT},
    {"gateway renew", LOCK}, /* it also runs on the gateway's host */
    {"gateway remove", LOCK | CURRENT},
    {"address set", LOCK | CURRENT},
    {"address remove", LOCK | CURRENT},
    {"rotate-hmac", LOCK | CURRENT},
    {"destroy", LOCK | CURRENT},
    {"destroy --force", LOCK},
    {"destroy --here", DEPARTED},
};

/* A replaced host still runs its old broker, so only those of other hosts count. */
static int check_departed (const cluster_t *cluster)
{
    const dfs_options_t options = {
        .config = cluster->path, .user = FLUSH_NODE_USER, .stale = true};
    bool accepted = false, rejected = false;
    dfs_error_t err = {0};

    for (size_t i = 0; !accepted && i < cluster->n_brokers; i++) {
        if (node_runs_here (cluster, cluster->brokers[i].host))
            continue;
        dfs_t *dfs = client_open_broker (&options, cluster->brokers[i].name, &err);
        accepted = dfs != NULL;
        rejected |= err.code == DFS_EAUTH;
        dfs_close (&dfs);
    }
    if (rejected && !accepted)
        return 0;
    tool_error (NULL,
                "%s; the other hosts can lose their quorum or data without it: run "
                "'dfs-cluster host remove' first, or add --force",
                accepted ? "this host is still a member of the cluster"
                         : "no broker confirms that this host has left the cluster");
    return TOOL_EXIT_FAILED;
}

int change_guard (change_t *self, const char *command)
{
    dfs_error_t err = {0};
    unsigned guards = 0;

    for (size_t i = 0; i < sizeof table / sizeof *table; i++)
        if (strcmp (table[i].command, command) == 0)
            guards = table[i].guards & ~self->passed;
    self->passed |= guards;
    if (guards & LOCK && (self->lock = reconfigure_lock (self->cluster, &err)) < 0)
        return tool_fail (NULL, &err);
    int status = guards & CURRENT ? deploy_check (self->dir) : 0;
    if (status == 0 && guards & LEADER)
        status = change_refresh (self);
    if (status == 0 && guards & VERSIONS)
        status = brokers_check_versions (self->dfs);
    return status == 0 && guards & DEPARTED ? check_departed (self->cluster) : status;
}

int change_begin (change_t *self, const char *command)
{
    setvbuf (stdout, NULL, _IOLBF, 0); /* a pipe gets the progress at once */
    self->cluster = node_cluster (self->dir);
    self->lock = -1;
    return change_guard (self, command);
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

int change_may_drop (const change_t *self, const nodes_t *nodes, bool successors)
{
    const bool may_shrink = self->force || !(self->passed & VOTERS);
    int status = 0;

    if (self->passed & QUORUM && !successors)
        status = brokers_check_removal (&self->status, nodes, may_shrink);
    if (status || !(self->passed & CHUNKS) || self->force || !self->status.chunks_lost)
        return status;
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
