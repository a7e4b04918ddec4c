/* SPDX-License-Identifier: MPL-2.0 */
/* Each public function edits the text, and then parses it again. */
#include "client/cluster/membership/draft.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cluster/config_edit.h"
#include "client/cluster/hosts.h"
#include "client/cluster/membership/reconfigure.h"
#include "client/cluster/seed.h"
#include "client/cluster/service/layout.h"
#include "client/cluster/service/preflight.h"
#include "client/cluster/service/tls_files.h"
#include "client/tool/tool.h"
#include "common/config/zpl.h"
#include "common/memory.h"
#include "msgs/config/disk_guard.h"

enum { BROKERS_MAX = 15, WORKER_OFFSET = 10, NAME_SIZE = 64 };

draft_t draft_open (const char *dir)
{
    draft_t self = {.before = node_cluster (dir), .cluster = node_cluster (dir)};

    self.text = zpl_text (self.before->path, &self.err);
    return self;
}

void draft_clear (draft_t *self)
{
    cluster_destroy (&self->before);
    cluster_destroy (&self->cluster);
    free (self->text);
    self->text = NULL;
}

static void discard (draft_t *self)
{
    free (self->text);
    self->text = NULL;
}

static cluster_t *parse (draft_t *self)
{
    return self->text ? seed_try (self->before->path, self->text, NULL, &self->err)
                      : NULL;
}

static void validate (draft_t *self)
{
    cluster_t *cluster = parse (self);

    if (cluster) {
        cluster_destroy (&self->cluster);
        self->cluster = cluster;
    } else
        discard (self);
}

/* Replaces the entry at the DEPTH KEYS. VALUE is "" for a section, and NULL deletes. */
static void set_entry (draft_t *self, const char *const *keys, int depth,
                       const char *value)
{
    char *line = NULL;
    size_t len;
    FILE *file = open_memstream (&line, &len);

    assert (file);
    if (value) {
        fprintf (file, "%*s%s%s", 4 * (depth - 1), "", keys[depth - 1],
                 *value ? " = " : "");
        if (*value)
            zpl_print (file, value);
        fputc ('\n', file);
    }
    fclose (file);
    if (value && strpbrk (value, "\r\n")) {
        fail (&self->err, DFS_ECONFIG, "%s: must not contain a line break",
              keys[depth - 1]);
        discard (self);
    }
    self->text = config_edit (self->text, keys, line, &self->err);
    free (line);
}

void draft_set (draft_t *self, const char *role, const char *name, const char *key,
                const char *value)
{
    char section[16];

    snprintf (section, sizeof section, "%ss", role);
    set_entry (self, (const char *[]){section, name, key, NULL}, key ? 3 : 2, value);
}

static const cluster_node_t *find (const cluster_t *cluster, const char *name)
{
    const cluster_node_t *node;

    for (size_t i = 0; (node = cluster_member (cluster, i, NULL)); i++)
        if (strcasecmp (node->name, name) == 0)
            break;
    return node;
}

/* --- names and ports --- */

bool draft_is_retired (const cluster_t *cluster, const char *name)
{
    char *path = node_path (cluster->run_dir, name, DRAFT_RETIRED);
    const bool retired = access (path, F_OK) == 0;

    free (path);
    return retired;
}

static const char *choose_name (const draft_t *self, const char *role,
                                char name[NAME_SIZE])
{
    for (unsigned number = 1;; number++) {
        snprintf (name, NAME_SIZE, "%c%u", *role, number);
        if (!find (self->cluster, name) && !draft_is_retired (self->cluster, name))
            return name;
    }
}

static bool is_taken (const cluster_t *cluster, const char *host, unsigned port,
                      unsigned count)
{
    const cluster_node_t *node;
    const char *role;

    for (size_t i = 0; (node = cluster_member (cluster, i, &role)); i++) {
        const unsigned used = strcmp (role, "broker") == 0    ? LAYOUT_BROKER_PORTS
                              : strcmp (role, "gateway") == 0 ? LAYOUT_GATEWAY_PORTS
                                                              : 1;
        if ((strcasecmp (node->host, host) == 0 || cluster_is_loopback (node->host)) &&
            ((port < node->port + used && node->port < port + count) ||
             (port <= node->stream_hi && node->stream_lo < port + count)))
            return true;
    }
    return false;
}

/* Starts at the port of the first node of ROLE, so that all hosts use the same ports.
 * A second broker skips a hundred ports, which leaves space for workers. */
static unsigned choose_port (const cluster_t *cluster, const char *role,
                             const char *host)
{
    const bool broker = strcmp (role, "broker") == 0;
    unsigned port = cluster->brokers[0].port;

    if (!broker && cluster->n_workers > 0)
        port = cluster->workers[0].port;
    else if (!broker && port)
        port += WORKER_OFFSET;
    if (!port && !cluster_is_loopback (host))
        port = LAYOUT_BASE_PORT + (broker ? 0 : WORKER_OFFSET);
    while (port && is_taken (cluster, host, port, broker ? LAYOUT_BROKER_PORTS : 1))
        port += broker ? 100 : 1;
    return port;
}

static void set_port (draft_t *self, const char *role, const char *name, unsigned port)
{
    char text[16];

    snprintf (text, sizeof text, "%u", port);
    draft_set (self, role, name, "port", text);
}

static void set_stream_ports (draft_t *self, const char *name, const char *host)
{
    const cluster_t *cluster = self->cluster;
    unsigned port = LAYOUT_STREAM_FIRST, count = LAYOUT_STREAM_PORTS;
    char text[32];

    if (cluster->n_workers > 0 && cluster->workers[0].stream_lo) {
        port = cluster->workers[0].stream_lo;
        count = cluster->workers[0].stream_hi - port + 1;
    }
    while (is_taken (cluster, host, port, count))
        port += count;
    snprintf (text, sizeof text, "%u-%u", port, port + count - 1);
    draft_set (self, "worker", name, "stream-ports", text);
}

/* --- adding and removing --- */

/* Returns the host of a cluster on one machine, or NULL. */
static const char *only_host (const cluster_t *cluster)
{
    const char *host = cluster->brokers[0].host;

    if (cluster_is_loopback (host))
        return "127.0.0.1";
    for (size_t i = 0; i < cluster->n_brokers + cluster->n_workers; i++)
        if (strcasecmp (cluster_member (cluster, i, NULL)->host, host) != 0)
            return NULL;
    return host;
}

static int check_host (const cluster_t *cluster, const char *host, dfs_error_t *err)
{
    const char *broker = cluster->brokers[0].host;

    if (!host)
        return fail (err, DFS_EINVAL,
                     "the cluster has several hosts: choose one with --host");
    if (*host == '-')
        return fail (err, DFS_EINVAL, "'%s' is not a valid host name", host);
    if (cluster_is_loopback (host) && !only_host (cluster))
        return fail (err, DFS_EINVAL,
                     "the other hosts cannot reach a node at %s: use the machine's "
                     "network name",
                     host);
    if (cluster_is_loopback (broker) && !node_is_local (host))
        return fail (err, DFS_EINVAL,
                     "%s cannot reach the brokers at %s: give this machine's network "
                     "name with 'dfs-cluster host add --this-host NAME'",
                     host, broker);
    return 0;
}

static int check_new (const cluster_t *cluster, const draft_node_t *node,
                      dfs_error_t *err)
{
    if (cluster_check_name (node->name, err) < 0)
        return err->code;
    if (find (cluster, node->name))
        return fail (err, DFS_EEXIST, "%s: a node with this name already exists in %s",
                     node->name, cluster->path);
    if (strcmp (node->role, "broker") == 0 && cluster->n_brokers >= BROKERS_MAX)
        return fail (err, DFS_ETOOBIG, "a cluster can have at most %d brokers",
                     BROKERS_MAX);
    return check_host (cluster, node->host, err);
}

/* Workers that "init --host" has created are in the domain "local". */
static char *default_location (const cluster_t *cluster, const draft_node_t *node)
{
    bool local = cluster_is_loopback (node->host);

    for (size_t i = 0; i < cluster->n_workers; i++)
        local |= strcasecmp (cluster->workers[i].host, node->host) == 0 &&
                 strncmp (cluster->workers[i].location, "local/", 6) == 0;
    return node_path (local ? "local" : node->host, node->name, "");
}

void draft_add (draft_t *self, draft_node_t node, const char *const *settings)
{
    const char *role = node.role;
    const bool worker = strcmp (role, "worker") == 0;
    char chosen[NAME_SIZE];

    node.name = node.name ? node.name : choose_name (self, role, chosen);
    node.host = node.host ? node.host : only_host (self->cluster);
    if (!self->text || check_new (self->cluster, &node, &self->err) < 0) {
        discard (self);
        return;
    }
    char *data = node_path ("data", node.name, "");
    char *location = default_location (self->cluster, &node);
    if (worker && self->cluster->n_workers == 0)
        set_entry (self, (const char *[]){"workers", NULL}, 1, "");
    draft_set (self, role, node.name, NULL, "");
    draft_set (self, role, node.name, "host", node.host);
    set_port (self, role, node.name,
              node.port < 0 ? choose_port (self->cluster, role, node.host)
                            : (unsigned)node.port);
    draft_set (self, role, node.name, "data", node.data ? node.data : data);
    if (cluster_is_loopback (node.host))
        draft_set (self, role, node.name, "bind", seed_bind (node.host));
    else if (worker)
        set_stream_ports (self, node.name, node.host);
    if (worker)
        draft_set (self, role, node.name, "location",
                   node.location ? node.location : location);
    if (node.inherits)
        draft_inherit_disks (self, node.name);
    for (; settings && *settings; settings += 2)
        draft_set (self, role, node.name, settings[0], settings[1]);
    validate (self);
    free (location);
    free (data);
}

void draft_remove (draft_t *self, const node_t *node)
{
    draft_set (self, node->role, node->config->name, NULL, NULL);
    validate (self);
}

/* --- moving --- */

/* Puts the node NAME, which has the settings of NODE, on HOST. */
static void set_host (draft_t *self, const node_t *node, const char *name,
                      const char *host)
{
    const cluster_node_t *old = node->config;
    const size_t len = strlen (old->host);
    const bool from_loopback = cluster_is_loopback (old->host);

    draft_set (self, node->role, name, "host", host);
    /* An address of the old host is useless, but a hidden gateway stays hidden. */
    if (old->bind && (old->n_data > 0 || !cluster_is_loopback (old->bind)))
        draft_set (self, node->role, name, "bind",
                   cluster_is_loopback (host) ? seed_bind (host) : NULL);
    if (old->metrics && !from_loopback && strncmp (old->metrics, old->host, len) == 0 &&
        old->metrics[len] == ':') {
        char *metrics = memory_printf ("%s%s", host, old->metrics + len);
        draft_set (self, node->role, name, "metrics", metrics);
        free (metrics);
    }
    if (strcmp (node->role, "worker") == 0) {
        const bool grows = from_loopback && !cluster_is_loopback (host);
        char *renamed = draft_substitute (old->location, old->name, name);
        char *location = draft_substitute (renamed, grows ? "local" : old->host, host);
        draft_set (self, node->role, name, "location", location);
        free (location);
        free (renamed);
    }
}

void draft_move (draft_t *self, const node_t *node, const char *host,
                 const char *location)
{
    if (self->text && check_host (self->cluster, host, &self->err) < 0)
        discard (self);
    if (strcasecmp (node->config->host, host) != 0)
        set_host (self, node, node->config->name, host);
    if (location)
        draft_set (self, node->role, node->config->name, "location", location);
    validate (self);
}

void draft_clone (draft_t *self, const node_t *node, const char *host)
{
    char name[NAME_SIZE], section[16];
    const draft_node_t added = {
        .role = node->role, .name = choose_name (self, node->role, name), .host = host};
    zpl_t *zpl = self->text && check_new (self->cluster, &added, &self->err) == 0
                     ? zpl_parse (self->text, self->before->path, &self->err)
                     : NULL;

    if (!zpl) {
        discard (self);
        return;
    }
    snprintf (section, sizeof section, "%ss", node->role);
    const zpl_node_t *old =
        zpl_child (zpl_child (zpl_root (zpl), section), node->config->name);
    draft_set (self, node->role, name, NULL, "");
    for (const zpl_node_t *key = old->child; key; key = key->next) {
        char *renamed = draft_substitute (key->value, old->name, name);
        draft_set (self, node->role, name, key->name,
                   strcmp (key->name, "data") == 0 ? renamed : key->value);
        free (renamed);
    }
    set_host (self, node, name, host);
    validate (self);
    zpl_destroy (&zpl);
}

void draft_leave_loopback (draft_t *self, const char *host)
{
    node_t node = {0};

    for (size_t i = 0; (node.config = cluster_member (self->before, i, &node.role));
         i++) {
        const char *name = node.config->name;
        if (!cluster_is_loopback (node.config->host))
            continue;
        set_host (self, &node, name, host);
        if (node.config->n_data > 0 && !node.config->port)
            set_port (self, node.role, name,
                      choose_port (self->cluster, node.role, host));
        if (strcmp (node.role, "worker") == 0 && !node.config->stream_lo)
            set_stream_ports (self, name, host);
        validate (self);
    }
    const char *service = seed_service_directory (self->before->dir, true);
    if (service && !self->before->service_dir)
        set_entry (self, (const char *[]){"cluster", "service-directory", NULL}, 2,
                   service);
    validate (self);
}

/* --- the result --- */

bool draft_changes (const draft_t *self, const cluster_node_t *node)
{
    const cluster_node_t *old = find (self->before, node->name);

    return !old || strcmp (old->host, find (self->cluster, node->name)->host) != 0;
}

int draft_check (const draft_t *self)
{
    return self->text ? 0 : tool_fail (NULL, &self->err);
}

int draft_preflight (draft_t *self, unsigned flags)
{
    cluster_t *cluster = parse (self);

    if (!cluster)
        return tool_fail (NULL, &self->err);
    nodes_t *nodes = nodes_of (cluster);
    for (node_t *node = nodes->all; node < nodes->all + nodes->n; node++)
        if ((node->chosen = draft_changes (self, node->config)))
            tls_files_warn (cluster, node->config, NULL);
    const int status = hosts_any (nodes) ? preflight_hosts (nodes, flags) : 0;
    nodes_destroy (&nodes);
    return status;
}

void draft_print (const draft_t *self)
{
    const cluster_node_t *node;
    const char *role;

    for (size_t i = 0; (node = cluster_member (self->cluster, i, &role)); i++) {
        if (!draft_changes (self, node))
            continue;
        tool_say ("  %s %s %s to %s", find (self->before, node->name) ? "move" : "add",
                  role, node->name, node->host);
        if (node->port)
            tool_say (", port %u", node->port);
        if (node->stream_lo)
            tool_say (", stream ports %u-%u", node->stream_lo, node->stream_hi);
        if (strcmp (role, "worker") == 0)
            tool_say (", location %s", node->location);
        tool_say ("\n");
        for (size_t k = 0; k < node->n_data; k++)
            tool_say ("    data in %s\n",
                      disk_portable_path (self->cluster, node->data[k]));
        if (node->index)
            tool_say ("    indexes in %s\n",
                      disk_portable_path (self->cluster, node->index));
    }
}

int draft_commit (draft_t *self)
{
    cluster_t *cluster = parse (self);
    int rc = 0;

    if (!cluster)
        return tool_fail (NULL, &self->err);
    nodes_t *nodes = nodes_of (cluster);
    for (node_t *node = nodes->all; rc == 0 && node < nodes->all + nodes->n; node++) {
        const char *name = node->config->name;
        if (find (self->before, name))
            continue;
        reconfigure_drop_keys (cluster, node->role, name); /* of an earlier attempt */
        rc = seed_keys (cluster, node->role, name, &self->err);
        if (rc == 0 && node->local)
            rc = seed_marks (cluster, node->role, node->config, false, &self->err);
    }
    if (rc == 0)
        rc = seed_commit (cluster->path, self->text, true, &self->err);
    nodes_destroy (&nodes);
    return rc < 0 ? tool_fail (NULL, &self->err) : 0;
}
