/* SPDX-License-Identifier: MPL-2.0 */
/* Each edit replaces a range of lines, and is validated before the file is replaced. */
#include "client/cluster/membership/reconfigure.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cluster/config_edit.h"
#include "client/cluster/deploy.h"
#include "client/cluster/hosts.h"
#include "client/cluster/process.h"
#include "client/cluster/seed.h"
#include "client/tool/tool.h"
#include "common/config/zpl.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/auth/keys.h"

#define SIGNAL_MS 10000
#define ANSWER_MS 30000

int reconfigure_lock (const cluster_t *cluster, dfs_error_t *err)
{
    char *path = node_path (cluster->run_dir, "dfs-cluster", ".lock");

    mkdir (cluster->run_dir, 0755);
    int fd = io_lock (path, err);
    free (path);
    return fd;
}

/* --- editing cluster.cfg --- */

static char *edit_node (const cluster_t *cluster, const char *role, const char *name,
                        const char *lines, dfs_error_t *err)
{
    const char *keys[] = {strcmp (role, "broker") == 0 ? "brokers" : "workers", name,
                          NULL};

    return config_edit (zpl_text (cluster->path, err), keys, lines, err);
}

static int seed_node (const cluster_t *cluster, const char *role, const char *name,
                      dfs_error_t *err)
{
    const cluster_node_t *node = strcmp (role, "broker") == 0
                                     ? cluster_broker (cluster, name)
                                     : cluster_worker (cluster, name);

    reconfigure_drop_keys (cluster, role, name); /* of an interrupted attempt */
    int rc = seed_keys (cluster, role, name, err);
    return rc == 0 && node_is_local (node->host)
               ? seed_marks (cluster, role, node, false, err)
               : rc;
}

/* Takes TEXT and writes it. If ADDED is not NULL, that node of ROLE is prepared first.
 */
static int commit (const cluster_t *cluster, char *text, const char *role,
                   const char *added, dfs_error_t *err)
{
    cluster_t *changed = text ? seed_try (cluster->path, text, NULL, err) : NULL;
    int rc = changed ? 0 : err->code;

    if (changed && added)
        rc = seed_node (changed, role, added, err);
    if (changed && rc == 0)
        rc = seed_commit (cluster->path, text, true, err);
    cluster_destroy (&changed);
    free (text);
    return rc;
}

int reconfigure_add (const cluster_t *cluster, const char *role, const char *name,
                     const char *lines, dfs_error_t *err)
{
    /* The caller has read CLUSTER before it took the lock. */
    cluster_t *current = cluster_load (cluster->path, err);
    if (!current)
        return err->code;
    const bool exists = strcmp (role, "broker") == 0 ? cluster_broker (current, name)
                                                     : cluster_worker (current, name);
    cluster_destroy (&current);
    if (exists)
        return fail (err, DFS_EEXIST, "a node with this name already exists in %s",
                     cluster->path);
    return commit (cluster, edit_node (cluster, role, name, lines, err), role, name,
                   err);
}

int reconfigure_remove (const cluster_t *cluster, const char *role, const char *name,
                        dfs_error_t *err)
{
    return commit (cluster, edit_node (cluster, role, name, "", err), NULL, NULL, err);
}

static char *set_worker_key (char *text, const char *name, const char *key,
                             const char *value, dfs_error_t *err)
{
    char *line = memory_printf ("        %s = %s\n", key, value);

    text = config_edit (text, (const char *[]){"workers", name, key, NULL}, line, err);
    free (line);
    return text;
}

int reconfigure_move_worker (const cluster_t *cluster, const char *name,
                             const char *host, const char *location, dfs_error_t *err)
{
    char *text =
        set_worker_key (zpl_text (cluster->path, err), name, "host", host, err);
    const cluster_node_t *node = cluster_worker (cluster, name);

    /* An address of the old host is of no use on the new one. */
    if (strcmp (node->bind, "*") != 0 && strcmp (node->host, host) != 0)
        text = set_worker_key (text, name, "bind", seed_bind (host), err);
    return commit (cluster, set_worker_key (text, name, "location", location, err),
                   NULL, NULL, err);
}

void reconfigure_drop_keys (const cluster_t *cluster, const char *role,
                            const char *name)
{
    char *marks = node_path (cluster->run_dir, name, ".marks");

    unlink (marks);
    keys_forget (cluster->keys_dir, role, name);
    free (marks);
}

/* --- the running cluster --- */

bool reconfigure_host_answers (const char *host)
{
    if (node_is_local (host))
        return true;
    remote_t remote = {.host = host, .command = memory_strdup ("true")};
    remote_run (&remote, 1, ANSWER_MS);
    bool answered = remote.answered;
    remote_clear (&remote);
    return answered;
}

static bool reload_node (const nodes_t *nodes, const node_t *node, int *status)
{
    dfs_error_t err = {0};
    process_t process;

    if (!node->local) {
        node_t chosen = *node;
        chosen.chosen = true;
        return hosts_do (&(nodes_t){.cluster = nodes->cluster, .all = &chosen, .n = 1},
                         NULL, "kill", "", "HUP", SIGNAL_MS) == 0;
    }
    if (!process_find (nodes->cluster, node, &process))
        return false;
    if (process_signal (&process, SIGHUP, &err) < 0)
        tool_worst (status, tool_fail (node->config->name, &err));
    process_close (&process);
    return true;
}

size_t reconfigure_reload (nodes_t *nodes, const char *role, int *status)
{
    size_t n = 0;

    for (size_t i = 0; i < nodes->n; i++)
        if (strcmp (nodes->all[i].role, role) == 0)
            n += reload_node (nodes, &nodes->all[i], status);
    return n;
}

static void skip_unreachable_hosts (nodes_t *nodes)
{
    size_t n;
    remote_t *hosts = hosts_plan (nodes, NULL, "", "", "", &n);

    for (size_t k = 0; k < n; k++) {
        free (hosts[k].command);
        hosts[k].command = memory_strdup ("true");
    }
    if (n > 0)
        remote_run (hosts, n, ANSWER_MS);
    for (size_t k = 0; k < n; k++) {
        if (hosts[k].answered)
            continue;
        tool_error (hosts[k].host,
                    "warning: this host keeps the old configuration; when it is back, "
                    "run 'dfs-cluster deploy' and restart its nodes");
        for (size_t i = 0; i < nodes->n; i++)
            nodes->all[i].chosen &=
                strcmp (nodes->all[i].config->host, hosts[k].host) != 0;
    }
    hosts_free (&hosts, n);
}

int reconfigure_spread (const char *dir, const char *stopped)
{
    nodes_t *nodes = nodes_new (dir, NULL, 0, false);

    skip_unreachable_hosts (nodes);
    int status = hosts_any (nodes) ? deploy_files (nodes, &(deploy_plan_t){0}) : 0;
    for (size_t i = 0; status == 0 && i < nodes->n; i++) {
        const node_t *node = &nodes->all[i];
        if (node->chosen && strcmp (node->config->name, stopped) != 0 &&
            (strcmp (node->role, "broker") == 0 || strcmp (node->role, "worker") == 0))
            reload_node (nodes, node, &status);
    }
    nodes_destroy (&nodes);
    return status;
}
