/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cluster/node.h"
#include "client/cluster/service/host_mode.h"
#include "client/tool/tool.h"
#include "common/net/resolve.h"
#include "msgs/config/cluster_settings.h"

char *node_path (const char *dir, const char *name, const char *suffix)
{
    char *path = NULL;
    if (asprintf (&path, "%s/%s%s", dir, name, suffix) < 0)
        abort ();
    return path;
}

static cluster_t *load (const char *path, dfs_error_t *err)
{
    if (access (path, F_OK) < 0 && errno == ENOENT) {
        fail (err, DFS_ENOENT,
              "%s: no such file (create a cluster with 'dfs-cluster init', or copy it "
              "to this host with 'dfs-cluster deploy')",
              path);
        return NULL;
    }
    /* Daemons are told the absolute path. */
    char *real = realpath (path, NULL);
    cluster_t *cluster = cluster_load (real ? real : path, err);
    free (real);
    if (cluster && cluster_check_created (cluster, err) < 0)
        cluster_destroy (&cluster);
    return cluster;
}

cluster_t *node_cluster (const char *dir)
{
    struct stat st;
    dfs_error_t err = {0};
    const bool found = stat (dir, &st) == 0;
    if (!found && errno != ENOENT)
        exit (tool_fail (dir, (fail_errno (&err, "%s", dir), &err)));
    char *path = found && S_ISDIR (st.st_mode) ? node_path (dir, "cluster", ".cfg")
                                               : strdup (dir);
    assert (path);
    cluster_t *cluster = load (path, &err);
    free (path);
    if (!cluster)
        exit (tool_fail (NULL, &err));
    return cluster;
}

static bool is_local_within (const char *host, int timeout_ms)
{
    char own[256], address[64];
    return (gethostname (own, sizeof own) == 0 && strcasecmp (host, own) == 0) ||
           resolve_local (host, address, sizeof address, timeout_ms, NULL) == DFS_OK;
}

bool node_is_local (const char *host)
{
    return is_local_within (host, RESOLVE_FULL_MS);
}

bool node_runs_here (const cluster_t *cluster, const char *host)
{
    return node_is_local (host) && host_mode_is_own_directory (cluster);
}

const char *node_path_below (const char *dir, const char *path)
{
    const size_t len = strlen (dir);

    return strncmp (path, dir, len) == 0 && path[len] == '/' && !strstr (path, "/../")
               ? path + len + 1
               : NULL;
}

size_t node_files (const cluster_t *cluster, const node_t *node,
                   const char *files[NODE_FILES])
{
    const cluster_node_t *config = node->config;
    const char *const named[NODE_FILES] = {
        config->gateway.certificate, config->gateway.certificate_key,
        config->bucket.credentials, config->bucket.ca,
        strcmp (node->role, "broker") == 0 ? cluster->master_key_file : NULL};
    size_t n = 0;

    for (size_t i = 0; i < NODE_FILES; i++)
        if (named[i])
            files[n++] = named[i];
    for (size_t i = 0; !strcmp (node->role, "gateway") && i < cluster->n_webhooks;
         i++) {
        if (cluster->webhooks[i].token_file)
            files[n++] = cluster->webhooks[i].token_file;
        if (cluster->webhooks[i].ca)
            files[n++] = cluster->webhooks[i].ca;
    }
    return n;
}

static void add (nodes_t *self, const cluster_node_t *config, const char *role)
{
    node_t *node = &self->all[self->n];
    node->config = config;
    node->role = role;
    node->chosen = true;
    /* Often the same host again and again. */
    if (self->here)
        node->local = true;
    else if (self->n && strcmp (node[-1].config->host, config->host) == 0)
        node->local = node[-1].local;
    else
        node->local = node_runs_here (self->cluster, config->host);
    self->n++;
}

static nodes_t *list_nodes (cluster_t *c, bool here)
{
    nodes_t *self = calloc (1, sizeof *self);
    assert (self);
    self->here = here;
    self->cluster = c;
    self->all = calloc (cluster_members (c), sizeof *self->all);
    assert (self->all);
    const char *role;
    /* Slow lookups run in parallel. */
    for (size_t i = 0; !here && i < cluster_members (c); i++)
        is_local_within (cluster_member (c, i, &role)->host, RESOLVE_BRIEF_MS);
    for (const cluster_node_t *at; (at = cluster_member (c, self->n, &role));)
        add (self, at, role);
    return self;
}

nodes_t *nodes_of (cluster_t *cluster)
{
    return list_nodes (cluster, false);
}

nodes_t *nodes_here (const char *config, dfs_error_t *err)
{
    cluster_t *cluster = load (config, err);

    return cluster ? list_nodes (cluster, true) : NULL;
}

nodes_t *nodes_new (const char *dir, char **names, int n, bool here)
{
    cluster_t *c = node_cluster (dir);
    nodes_t *self = list_nodes (c, here);
    self->named = n > 0;
    for (size_t i = 0; i < self->n && self->named; i++)
        self->all[i].chosen = false;
    for (int k = 0; k < n; k++) {
        size_t i = 0;
        while (i < self->n && strcmp (self->all[i].config->name, names[k]))
            i++;
        if (i == self->n) {
            tool_error (
                names[k], "no such node in %s%s", c->path,
                here
                    ? " on this host (run 'dfs-cluster deploy' after you edit the file)"
                    : "");
            exit (TOOL_EXIT_USAGE);
        }
        self->all[i].chosen = true;
    }
    return self;
}

void nodes_destroy (nodes_t **self_p)
{
    if (!self_p || !*self_p)
        return;
    cluster_destroy (&(*self_p)->cluster);
    free ((*self_p)->all);
    free (*self_p);
    *self_p = NULL;
}

char *node_endpoint (const cluster_t *cluster, const node_t *node, char *buf,
                     size_t cap)
{
    cluster_ready_t ready;
    unsigned port = node->config->port;
    const char *host = node->config->host;
    if (!port && cluster_ready_read (cluster, node->config->name, &ready, NULL) == 0)
        port = ready.ports[0];
    bool bare6 = strchr (host, ':') && *host != '[';
    if (!node->config->bind)
        snprintf (buf, cap, "%s", host);
    else if (port)
        snprintf (buf, cap, bare6 ? "[%s]:%u" : "%s:%u", host, port);
    else
        snprintf (buf, cap, bare6 ? "[%s]:?" : "%s:?", host);
    return buf;
}
