/* SPDX-License-Identifier: MPL-2.0 */
/* The checks of preflight.h that run on a node's own host. */
#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "client/cluster/process.h"
#include "client/cluster/program.h"
#include "client/cluster/seed.h"
#include "client/cluster/service/address.h"
#include "client/cluster/service/host_mode.h"
#include "client/cluster/service/layout.h"
#include "client/cluster/service/preflight.h"
#include "common/clock.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/net/listen.h"
#include "common/net/resolve.h"
#include "common/net/tcp_probe.h"
#include "common/units.h"
#include "config.h"
#include "msgs/config/cluster_settings.h"
#include "msgs/config/disk_guard.h"
#include "msgs/mark.h"

enum {
    PROBE_MS = 4000,
    UNREACHABLE_MAX = 5,
    FREE_MIN_MIB = 64,
    UNPRIVILEGED_PORT = 1024
};

json_t *host_finding (json_t *findings, const char *kind, const char *format, ...)
{
    char text[1024];
    va_list args;

    va_start (args, format);
    vsnprintf (text, sizeof text, format, args);
    va_end (args);
    json_t *finding =
        json_pack ("{s:s, s:o}", "kind", kind, "text", json_string_nocheck (text));
    json_array_append_new (findings, finding);
    return finding;
}

static bool is_ours (const node_t *node)
{
    return node->chosen && node->local;
}

static void check_ports (const cluster_t *cluster, const node_t *node, bool running,
                         bool service, json_t *findings)
{
    const cluster_node_t *config = node->config;
    const unsigned n = strcmp (node->role, "broker") == 0    ? LAYOUT_BROKER_PORTS
                       : strcmp (node->role, "gateway") == 0 ? LAYOUT_GATEWAY_PORTS
                                                             : 1;
    cluster_ready_t held = {0};

    if (service && n != LAYOUT_GATEWAY_PORTS && config->port < UNPRIVILEGED_PORT &&
        (config->port || n == LAYOUT_BROKER_PORTS))
        host_finding (
            findings, running ? "warning" : "error",
            "%s: a service has no privileges, and needs a fixed port of %d or "
            "higher",
            config->name, UNPRIVILEGED_PORT);
    if (running && cluster_ready_read (cluster, config->name, &held, NULL) < 0)
        return;
    for (unsigned port = config->port; port > 0 && port < config->port + n; port++) {
        dfs_error_t err = {0};
        uint16_t actual;
        if (port >= held.ports[0] && port < held.ports[0] + held.n_ports)
            continue;
        const int fd = listen_on (config->bind, (uint16_t)port, &actual, &err);
        if (fd < 0) {
            host_finding (findings, "error", "%s cannot use port %u: %s", config->name,
                          port, err.text);
            return;
        }
        close (fd);
    }
}

static void check_new_directory (const char *path, json_t *findings)
{
    char *parent = memory_strdup (path);
    struct statvfs space;
    struct stat st;

    while (stat (parent, &st) < 0 && parent[1]) {
        char *slash = strrchr (parent, '/');
        slash[slash == parent] = 0;
    }
    if (access (parent, W_OK) < 0)
        host_finding (findings, "error", "cannot create %s: %s: %m", path, parent);
    else if (statvfs (parent, &space) == 0 &&
             space.f_bavail * space.f_frsize < FREE_MIN_MIB * MIB)
        host_finding (findings, "error",
                      "cannot create %s: %s has less than %d MiB of free space", path,
                      parent, FREE_MIN_MIB);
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
                         unsigned guard, json_t *findings)
{
    const bool service = guard & DISK_GUARD_SERVICE;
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
            host_finding (findings, "used", "%s", node->role);
        if (moved)
            continue;
        if (service && host_mode_is_hidden (path) &&
            !node_path_below (cluster->dir, path))
            host_finding (findings, "error",
                          "a service cannot use %s: choose a path such as /srv/disk1",
                          path);
        else if (rc < 0 && ((known && running) ||
                            seed_is_dead (cluster, node->role, node->config, i)))
            host_finding (findings, "warning", "%s", err.text);
        else if (rc < 0)
            host_finding (findings, "error", "%s", err.text);
        else if (disk_guard_mounted (cluster, node->config, path, guard, &err) < 0)
            host_finding (findings, rc == 1 || (known && running) ? "warning" : "error",
                          "%s", err.text);
        else if (rc == 0 && known)
            host_finding (findings, running ? "warning" : "label",
                          "%s has lost its label: mount its disk, or run 'dfs-cluster "
                          "replace' for %s",
                          path, node->config->name);
        else if (rc == 0)
            check_new_directory (path, findings);
        else if (disk_has_file (path, DISK_DRAIN))
            host_finding (findings, "warning",
                          "%s is being removed: repeat 'dfs-cluster disk remove'",
                          path);
    }
    const char *index = node->config->index;
    if (service && index && host_mode_is_hidden (index) &&
        !node_path_below (cluster->dir, index))
        host_finding (findings, "error",
                      "a service cannot use %s: choose a path such as /srv/ssd/dfs",
                      index);
    if (abandons)
        host_finding (findings, "abandon",
                      "%s would lose all of its data directories: stop it, and move "
                      "them to the new paths first",
                      node->config->name);
}

/* Files in the keys directory are deployed. A broker runs without its master key. */
static void check_files (const cluster_t *cluster, const node_t *node, json_t *findings)
{
    const char *files[NODE_FILES];

    for (size_t i = node_files (cluster, node, files); i-- > 0;)
        if (!node_path_below (cluster->keys_dir, files[i]) &&
            files[i] != cluster->master_key_file && access (files[i], R_OK) < 0)
            host_finding (findings, "error",
                          "%s needs %s: %m (only files in the keys directory are "
                          "copied to the hosts)",
                          node->config->name, files[i]);
}

/* A node starts only on its own disks. If it runs although all of them have the label
 * of another cluster, then the ID in the configuration has changed. */
static void check_cluster_id (const cluster_t *cluster, const node_t *node,
                              json_t *findings)
{
    char id[2 * sizeof cluster->id + 1] = "";
    process_t process;
    mark_t mark;

    for (size_t i = 0; i < node->config->n_data; i++) {
        if (mark_read (node->config->data[i], &mark, NULL) < 0)
            continue;
        if (memcmp (mark.cluster_id, cluster->id, sizeof cluster->id) == 0)
            return;
        digest_hex (mark.cluster_id, sizeof mark.cluster_id, id);
    }
    if (!*id || !process_find (cluster, node, &process))
        return;
    process_close (&process);
    host_finding (
        findings, "fatal",
        "cannot change the 'id' in cluster.cfg, because the data of %s belongs "
        "to the cluster %s",
        node->config->name, id);
}

void host_check_kept (const nodes_t *nodes, json_t *findings)
{
    dfs_error_t err;

    for (const node_t *node = nodes->all; node < nodes->all + nodes->n; node++) {
        if (!is_ours (node))
            continue;
        check_cluster_id (nodes->cluster, node, findings);
        if (disk_guard_kept (nodes->cluster, node->config, &err) < 0)
            host_finding (findings, "fatal", "%s", err.text);
    }
}

void host_check_service (const char *obstacle, bool occupied, json_t *findings)
{
    if (obstacle && *obstacle)
        host_finding (findings, "error", "cannot use systemd, because %s%s", obstacle,
                      occupied ? ""
                               : "; to run the nodes without systemd, delete "
                                 "'service-directory' in cluster.cfg");
}

void host_check_nodes (const nodes_t *nodes, unsigned guard, json_t *findings)
{
    const bool service = guard & DISK_GUARD_SERVICE;

    for (const node_t *node = nodes->all; node < nodes->all + nodes->n; node++) {
        process_t process;
        if (!is_ours (node))
            continue;
        char *program = program_find (node->role, &(dfs_error_t){0});
        if (!program)
            host_finding (findings, "error",
                          "dfs-%s is not installed: install the package dfs-%s",
                          node->role,
                          strcmp (node->role, "gateway") == 0 ? "gateway" : "server");
        free (program);
        const bool running = process_find (nodes->cluster, node, &process);
        process_close (&process);
        check_ports (nodes->cluster, node, running, service, findings);
        check_disks (nodes->cluster, node, running, guard, findings);
        check_files (nodes->cluster, node, findings);
        dfs_error_t err = {0};
        if (cluster_check_usable (nodes->cluster, node->config, &err) < 0 ||
            (!running && cluster_check_streams (node->config, &err) < 0) ||
            (strcmp (node->role, "gateway") == 0 &&
             address_check_host (nodes->cluster, service, &err) < 0))
            host_finding (findings, "error", "%s", err.text);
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
static bool reaches (const char *host, unsigned port, json_t *findings)
{
    dfs_error_t err = {0};
    char address[64];
    json_t *finding;

    if (resolve_peer (host, (uint16_t)port, address, sizeof address, RESOLVE_FULL_MS,
                      &err) < 0)
        finding = host_finding (
            findings, "peer",
            "%s: add the name to DNS or /etc/hosts, because dfs does not read "
            "the aliases of ssh",
            err.text);
    else if (tcp_probe (address, (uint16_t)port, PROBE_MS) == TCP_PORT_UNREACHABLE)
        finding = host_finding (findings, "peer",
                                "cannot reach port %u of %s (%s): check the firewall",
                                port, host, address);
    else
        return true;
    json_object_set_new (finding, "peer", json_string_nocheck (host));
    return false;
}

void host_check_peers (const nodes_t *nodes, json_t *findings)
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

/* --- the request of another host --- */

/* Takes PATH. */
static void set_path (char **field, char *path)
{
    free (*field);
    *field = path;
}

static void relocate (char **path, const char *from, const char *to)
{
    const char *rest = *path ? node_path_below (from, *path) : NULL;

    if (rest)
        set_path (path, node_path (to, rest, ""));
}

static cluster_t *load_text (const char *text, dfs_error_t *err)
{
    const int fd = memfd_create ("cluster.cfg", MFD_CLOEXEC);
    char path[64];

    snprintf (path, sizeof path, "/proc/self/fd/%d", fd);
    cluster_t *cluster = io_pwrite (fd, text, strlen (text), 0, err) < 0
                             ? NULL
                             : cluster_load (path, err);
    close (fd);
    return cluster;
}

/* The configuration in the request has the paths of the directory "origin". The
 * environment comes from remote_script. */
int host_check_handler (const exchange_host_t *host, json_t *request, json_t *reply,
                        dfs_error_t *err)
{
    const char *dir = host->dir, *mode = getenv ("mode"), *text, *origin, *name;
    json_t *names, *findings = json_array ();
    int only_kept, inherited;

    json_object_set_new (reply, "findings", findings);
    json_object_set_new (reply, "version", json_string (PACKAGE_VERSION));
    json_object_set_new (reply, "clock",
                         json_integer ((json_int_t)(clock_wall () / SEC)));
    if (exchange_read (request, err, "{s:s, s:s, s:o, s:b, s:b}", "config", &text,
                       "origin", &origin, "nodes", &names, "only_kept", &only_kept,
                       "inherited", &inherited) < 0)
        return err->code;
    cluster_t *cluster = load_text (text, err);
    if (!cluster)
        return err->code == DFS_ECONFIG ? DFS_EVERSION : err->code;
    set_path (&cluster->dir, memory_strdup (dir));
    set_path (&cluster->path, node_path (dir, "cluster.cfg", ""));
    set_path (&cluster->run_dir, node_path (dir, "run", ""));
    relocate (&cluster->keys_dir, origin, dir);
    for (size_t i = 0; i < cluster->n_webhooks; i++) {
        relocate (&cluster->webhooks[i].token_file, origin, dir);
        relocate (&cluster->webhooks[i].ca, origin, dir);
    }
    nodes_t nodes = {.cluster = cluster, .n = cluster_members (cluster), .here = true};
    nodes.all = memory_zalloc (nodes.n * sizeof *nodes.all);
    for (size_t i = 0; i < nodes.n; i++) {
        node_t *node = &nodes.all[i];
        cluster_node_t *config =
            (cluster_node_t *)(uintptr_t)cluster_member (cluster, i, &node->role);
        node->config = config;
        for (size_t k = 0; (name = json_string_value (json_array_get (names, k))); k++)
            node->local = node->chosen |= strcmp (name, config->name) == 0;
        for (size_t k = 0; k < config->n_data; k++)
            relocate (&config->data[k], origin, dir);
        relocate (&config->index, origin, dir);
        relocate (&config->gateway.certificate, origin, dir);
        relocate (&config->gateway.certificate_key, origin, dir);
        relocate (&config->bucket.credentials, origin, dir);
        relocate (&config->bucket.ca, origin, dir);
    }
    host_check_kept (&nodes, findings);
    if (!only_kept) {
        const bool service = mode && strcmp (mode, "plain") != 0;
        const char *occupied = getenv ("occupied");
        host_check_service (getenv ("why"), occupied && *occupied, findings);
        host_check_nodes (&nodes,
                          (service ? DISK_GUARD_SERVICE : 0U) |
                              (inherited ? DISK_GUARD_INHERITED : 0U),
                          findings);
        host_check_peers (&nodes, findings);
    }
    free (nodes.all);
    cluster_destroy (&cluster);
    return 0;
}
