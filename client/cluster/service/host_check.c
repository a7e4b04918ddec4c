/* SPDX-License-Identifier: MPL-2.0 */
/* The checks of preflight.h that run on a node's own host. */
#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "client/cluster/process.h"
#include "client/cluster/program.h"
#include "client/cluster/seed.h"
#include "client/cluster/service/host_mode.h"
#include "client/cluster/service/layout.h"
#include "client/cluster/service/preflight.h"
#include "common/memory.h"
#include "common/net/listen.h"
#include "common/net/resolve.h"
#include "common/net/tcp_probe.h"
#include "common/units.h"

enum {
    PROBE_MS = 4000,
    UNREACHABLE_MAX = 5,
    FREE_MIN_MIB = 64,
    UNPRIVILEGED_PORT = 1024
};

static bool is_ours (const node_t *node)
{
    return node->chosen && node->local;
}

static void check_ports (const cluster_t *cluster, const node_t *node, bool running,
                         bool service, FILE *findings)
{
    const cluster_node_t *config = node->config;
    const unsigned n = strcmp (node->role, "broker") == 0    ? LAYOUT_BROKER_PORTS
                       : strcmp (node->role, "gateway") == 0 ? LAYOUT_GATEWAY_PORTS
                                                             : 1;
    cluster_ready_t held = {0};

    if (service && config->port < UNPRIVILEGED_PORT &&
        (config->port || n == LAYOUT_BROKER_PORTS))
        fprintf (findings,
                 "%s %s: a service has no privileges, and needs a fixed port of %d or "
                 "higher\n",
                 running ? "warning" : "error", config->name, UNPRIVILEGED_PORT);
    if (running && cluster_ready_read (cluster, config->name, &held, NULL) < 0)
        return;
    for (unsigned port = config->port; port > 0 && port < config->port + n; port++) {
        dfs_error_t err = {0};
        uint16_t actual;
        if (port >= held.ports[0] && port < held.ports[0] + held.n_ports)
            continue;
        const int fd = listen_on (config->bind, (uint16_t)port, &actual, &err);
        if (fd < 0) {
            fprintf (findings, "error %s cannot use port %u: %s\n", config->name, port,
                     err.text);
            return;
        }
        close (fd);
    }
}

static void check_new_directory (const char *path, bool service, FILE *findings)
{
    char *parent = memory_strdup (path);
    struct statvfs space;
    struct stat st, root;

    while (stat (parent, &st) < 0 && parent[1]) {
        char *slash = strrchr (parent, '/');
        slash[slash == parent] = 0;
    }
    if (access (parent, W_OK) < 0)
        fprintf (findings, "error cannot create %s: %s: %m\n", path, parent);
    else if (statvfs (parent, &space) == 0 &&
             space.f_bavail * space.f_frsize < FREE_MIN_MIB * MIB)
        fprintf (findings,
                 "error cannot create %s: %s has less than %d MiB of free space\n",
                 path, parent, FREE_MIN_MIB);
    else if (service &&
             (node_path_below ("/mnt", path) || node_path_below ("/media", path)) &&
             stat ("/", &root) == 0 && root.st_dev == st.st_dev)
        fprintf (findings,
                 "error %s would be on the system disk: mount its disk first\n", path);
    free (parent);
}

/* An interrupted move may have taken the data directory PATH to its new place. */
static bool has_moved (const cluster_t *cluster, const char *path)
{
    const char *name = node_path_below (cluster->dir, path);

    if (!name || !cluster->service_dir ||
        strcmp (cluster->service_dir, cluster->dir) == 0)
        return false;
    char *moved = node_path (cluster->service_dir, name, "");
    const bool found = access (moved, F_OK) == 0;
    free (moved);
    return found;
}

static bool has_content (const char *path)
{
    DIR *dir = opendir (path);
    bool found = false;

    for (const struct dirent *entry; dir && !found && (entry = readdir (dir));)
        found = *entry->d_name != '.' && strcmp (entry->d_name, "dfs-mark") != 0 &&
                strcmp (entry->d_name, "lost+found") != 0;
    if (dir)
        closedir (dir);
    return found;
}

static void check_disks (const cluster_t *cluster, const node_t *node, bool running,
                         bool service, FILE *findings)
{
    char *marks = node_path (cluster->run_dir, node->config->name, ".marks");
    bool abandons = node->config->n_data > 0 && access (marks, F_OK) == 0;

    free (marks);
    for (size_t i = 0; i < node->config->n_data; i++) {
        const char *path = node->config->data[i];
        dfs_error_t err = {0};
        const int rc = seed_has_mark (cluster, node->role, node->config, i, &err);
        const bool known = seed_was_marked (cluster, node->config, i);
        const bool moved = known && has_moved (cluster, path);
        abandons &= !known && rc != 1;
        if (moved || (rc == 1 && has_content (path)))
            fprintf (findings, "used %s\n", node->role);
        if (moved)
            continue;
        if (service && host_mode_is_hidden (path) &&
            !node_path_below (cluster->dir, path))
            fprintf (
                findings,
                "error a service cannot use %s: choose a path such as /srv/disk1\n",
                path);
        else if (rc < 0)
            fprintf (findings, "%s %s\n", known && running ? "warning" : "error",
                     err.text);
        else if (rc == 0 && known)
            fprintf (findings,
                     "%s %s has lost its label: mount its disk, or run 'dfs-cluster "
                     "replace' for %s\n",
                     running ? "warning" : "label", path, node->config->name);
        else if (rc == 0)
            check_new_directory (path, service, findings);
    }
    const char *index = node->config->index;
    if (service && index && host_mode_is_hidden (index) &&
        !node_path_below (cluster->dir, index))
        fprintf (findings,
                 "error a service cannot use %s: choose a path such as /srv/ssd/dfs\n",
                 index);
    if (abandons)
        fprintf (findings,
                 "abandon %s would lose all of its data directories: stop it, and move "
                 "them to the new paths first\n",
                 node->config->name);
}

/* Files in the keys directory are deployed. A broker runs without its master key. */
static void check_files (const cluster_t *cluster, const node_t *node, FILE *findings)
{
    const char *files[NODE_FILES];

    for (size_t i = node_files (cluster, node, files); i-- > 0;)
        if (!node_path_below (cluster->keys_dir, files[i]) &&
            files[i] != cluster->master_key_file && access (files[i], R_OK) < 0)
            fprintf (findings,
                     "error %s needs %s: %m (only files in the keys directory are "
                     "copied to the hosts)\n",
                     node->config->name, files[i]);
}

void host_check_nodes (const nodes_t *nodes, bool service, FILE *findings)
{
    for (const node_t *node = nodes->all; node < nodes->all + nodes->n; node++) {
        process_t process;
        if (!is_ours (node))
            continue;
        char *program = program_find (node->role, &(dfs_error_t){0});
        if (!program)
            fprintf (
                findings, "error dfs-%s is not installed: install the package dfs-%s\n",
                node->role, strcmp (node->role, "gateway") == 0 ? "gateway" : "server");
        free (program);
        const bool running = process_find (nodes->cluster, node, &process);
        process_close (&process);
        check_ports (nodes->cluster, node, running, service, findings);
        check_disks (nodes->cluster, node, running, service, findings);
        check_files (nodes->cluster, node, findings);
    }
}

static bool runs_role (const nodes_t *nodes, const char *role)
{
    for (const node_t *node = nodes->all; node < nodes->all + nodes->n; node++)
        if (is_ours (node) && strcmp (node->role, role) == 0)
            return true;
    return false;
}

/* A refused connection shows that the path is open, although the node is not running.
 */
static bool reaches (const char *host, unsigned port, FILE *findings)
{
    dfs_error_t err = {0};
    char address[64];

    if (resolve_peer (host, (uint16_t)port, address, sizeof address, RESOLVE_FULL_MS,
                      &err) < 0)
        fprintf (findings,
                 "@%s %s: add the name to DNS or /etc/hosts, because dfs does not read "
                 "the aliases of ssh\n",
                 host, err.text);
    else if (tcp_probe (address, (uint16_t)port, PROBE_MS) == TCP_PORT_UNREACHABLE)
        fprintf (findings, "@%s cannot reach port %u of %s (%s): check the firewall\n",
                 host, port, host, address);
    else
        return true;
    return false;
}

void host_check_peers (const nodes_t *nodes, FILE *findings)
{
    const bool broker = runs_role (nodes, "broker"),
               worker = runs_role (nodes, "worker");
    const bool client = runs_role (nodes, "gateway") || runs_role (nodes, "link");
    const char *failed[UNREACHABLE_MAX];
    size_t n_failed = 0;

    for (size_t i = 0; i < nodes->cluster->n_brokers + nodes->cluster->n_workers &&
                       n_failed < UNREACHABLE_MAX;
         i++) {
        const cluster_node_t *peer = nodes->all[i].config;
        const unsigned port = peer->port;
        const unsigned of_broker[] = {client || !nodes->here ? port : 0,
                                      worker ? port + 1 : 0, broker ? port + 4 : 0};
        const unsigned of_worker[] = {broker || worker || client ? port : 0,
                                      worker || client ? peer->stream_hi : 0, 0};
        const unsigned *ports = i < nodes->cluster->n_brokers ? of_broker : of_worker;
        bool skip = port == 0;
        for (size_t k = 0; k < n_failed; k++)
            skip |= strcmp (failed[k], peer->host) == 0;
        for (size_t k = 0; !skip && k < 3; k++)
            if (ports[k] && !reaches (peer->host, ports[k], findings)) {
                failed[n_failed++] = peer->host;
                skip = true;
            }
    }
}
