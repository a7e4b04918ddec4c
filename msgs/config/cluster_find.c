/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/io.h"
#include "msgs/config/cluster.h"

#ifndef SYSCONFDIR
#define SYSCONFDIR "/etc"
#endif

#define READY_MAX 4096

char *cluster_find (const char *given, dfs_error_t *err)
{
    const char *env = getenv ("DFS_CONFIG");
    const char *from = given ? "--config" : "$DFS_CONFIG";
    if (!given && env && *env)
        given = env;
    if (given) {
        if (access (given, R_OK) < 0) {
            fail (err, DFS_ECONFIG, "%s (%s): %s", given, from, strerror (errno));
            return NULL;
        }
        char *path = strdup (given);
        assert (path);
        return path;
    }
    const char *home = getenv ("HOME");
    char *own = NULL;
    if (home && *home) {
        if (asprintf (&own, "%s/.config/dfs/cluster.cfg", home) < 0)
            abort ();
        if (access (own, R_OK) == 0)
            return own;
    }
    const char *site = SYSCONFDIR "/dfs/cluster.cfg";
    char *path = NULL;
    if (access (site, R_OK) == 0) {
        path = strdup (site);
        assert (path);
    } else
        fail (err, DFS_ECONFIG,
              "cannot find the cluster configuration at %s%s%s: use --config FILE or "
              "set $DFS_CONFIG",
              own ? own : "", own ? " or " : "", site);
    free (own);
    return path;
}

char *cluster_known (const char *config, const char *name)
{
    const char *slash = strrchr (config, '/');
    int len = slash ? (int)(slash - config) : 1;
    char *path = NULL;
    int rc = name ? asprintf (&path, "%.*s/clusters/%.500s/cluster.cfg", len,
                              slash ? config : ".", name)
                  : asprintf (&path, "%.*s/clusters", len, slash ? config : ".");
    if (rc < 0)
        abort ();
    return path;
}

char *cluster_user (const char *path)
{
    cluster_t *cluster = cluster_load_client (path, NULL);
    char *user = cluster ? strdup (cluster->user) : NULL;

    assert (user || !cluster);
    cluster_destroy (&cluster);
    return user;
}

static const cluster_node_t *find (const cluster_node_t *nodes, size_t n,
                                   const char *name)
{
    for (size_t i = 0; i < n; i++)
        if (strcmp (nodes[i].name, name) == 0)
            return &nodes[i];
    return NULL;
}

const cluster_node_t *cluster_broker (const cluster_t *self, const char *name)
{
    return find (self->brokers, self->n_brokers, name);
}

const cluster_node_t *cluster_worker (const cluster_t *self, const char *name)
{
    return find (self->workers, self->n_workers, name);
}

const cluster_node_t *cluster_gateway (const cluster_t *self, const char *name)
{
    return find (self->gateways, self->n_gateways, name);
}

const cluster_node_t *cluster_member (const cluster_t *self, size_t i,
                                      const char **role)
{
    const struct {
        const char *role;
        const cluster_node_t *all;
        size_t n;
    } groups[] = {{"broker", self->brokers, self->n_brokers},
                  {"worker", self->workers, self->n_workers},
                  {"gateway", self->gateways, self->n_gateways},
                  {"link", self->links, self->n_links}};
    for (size_t k = 0; k < sizeof groups / sizeof groups[0]; k++) {
        if (i < groups[k].n) {
            if (role)
                *role = groups[k].role;
            return &groups[k].all[i];
        }
        i -= groups[k].n;
    }
    return NULL;
}

size_t cluster_members (const cluster_t *self)
{
    return self->n_brokers + self->n_workers + self->n_gateways + self->n_links;
}

/* Reads "pid P\nports A B C D E\n", or the first line alone. */
static bool parse_ready (const char *text, cluster_ready_t *ready)
{
    long pid = 0;
    int used = 0;
    memset (ready, 0, sizeof *ready);
    if (sscanf (text, "pid %ld%n", &pid, &used) != 1 || pid <= 0 || pid > INT32_MAX)
        return false;
    ready->pid = (int)pid;
    const char *p = text + used;
    if (strcmp (p, "\n") == 0)
        return true;
    if (strncmp (p, "\nports", 6) != 0)
        return false;
    p += 6;
    while (ready->n_ports < 5 && *p == ' ') {
        char *end;
        unsigned long port = strtoul (p + 1, &end, 10);
        if (end == p + 1 || port == 0 || port > UINT16_MAX)
            return false;
        ready->ports[ready->n_ports++] = (uint16_t)port;
        p = end;
    }
    return ready->n_ports > 0 && *p == '\n';
}

int cluster_ready_read (const cluster_t *self, const char *node, cluster_ready_t *ready,
                        dfs_error_t *err)
{
    char *path = NULL;
    void *text = NULL;
    size_t len = 0;
    if (asprintf (&path, "%s/%s.ready", self->run_dir, node) < 0)
        abort ();
    int rc = io_slurp (path, READY_MAX, &text, &len, err);
    if (rc == DFS_ENOENT)
        rc = fail (err, DFS_EUNAVAIL, "%s is not running (%s does not exist)", node,
                   path);
    else if (rc == 0 && !parse_ready (text, ready))
        rc = fail (err, DFS_EUNAVAIL, "%s: malformed ready file", path);
    free (text);
    free (path);
    return rc;
}

int cluster_broker_port (const cluster_t *self, const cluster_node_t *broker, int i,
                         uint16_t *port, dfs_error_t *err)
{
    assert (i >= 0 && i < 5);
    if (broker->port) {
        *port = (uint16_t)(broker->port + i);
        return 0;
    }
    cluster_ready_t ready;
    int rc = cluster_ready_read (self, broker->name, &ready, err);
    if (rc < 0)
        return rc;
    if ((size_t)i >= ready.n_ports)
        return fail (err, DFS_EUNAVAIL, "%s: the ready file lists only %zu ports",
                     broker->name, ready.n_ports);
    *port = ready.ports[i];
    return 0;
}
