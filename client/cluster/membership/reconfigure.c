/* SPDX-License-Identifier: MPL-2.0 */
/* Each host is probed once per command, because a dead one costs a timeout. */
#include "client/cluster/membership/reconfigure.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cluster/deploy.h"
#include "client/cluster/hosts.h"
#include "client/cluster/service/apply.h"
#include "client/tool/tool.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/auth/keys.h"
#include "msgs/config/disk_guard.h"

#define ANSWER_MS 30000

int reconfigure_lock (const cluster_t *cluster, dfs_error_t *err)
{
    char *path = node_path (cluster->run_dir, "dfs-cluster", ".lock");

    io_mkdir (cluster->run_dir, 0755, NULL);
    int fd = io_lock (path, err);
    free (path);
    return fd;
}

void reconfigure_drop_keys (const cluster_t *cluster, const char *role,
                            const char *name)
{
    char *marks = node_path (cluster->run_dir, name, ".marks");
    char *disks = node_path (cluster->run_dir, name, DISK_RECORD);

    unlink (marks);
    unlink (disks);
    free (disks);
    keys_forget (cluster->keys_dir, role, name);
    free (marks);
}

/* --- the running cluster --- */

typedef struct probed_host {
    struct probed_host *next;
    char name[256];
    bool answered;
} probed_host_t;

static probed_host_t *probed;

static const probed_host_t *find_probed (const char *host)
{
    const probed_host_t *known = probed;

    while (known && strcasecmp (known->name, host) != 0)
        known = known->next;
    return known;
}

static void probe (remote_t *hosts, size_t n)
{
    for (size_t i = 0; i < n; i++)
        hosts[i].command = memory_strdup ("true");
    if (n > 0)
        remote_run (hosts, n, ANSWER_MS);
    for (size_t i = 0; i < n; i++) {
        probed_host_t *known = memory_zalloc (sizeof *known);
        *known = (probed_host_t){.next = probed, .answered = hosts[i].answered};
        snprintf (known->name, sizeof known->name, "%s", hosts[i].host);
        probed = known;
    }
}

bool reconfigure_host_answers (const char *host)
{
    const probed_host_t *known = find_probed (host);
    remote_t remote = {.host = host};

    if (known || node_is_local (host))
        return !known || known->answered;
    probe (&remote, 1);
    remote_clear (&remote);
    return probed->answered;
}

static void choose_reachable (nodes_t *nodes)
{
    size_t n;

    for (node_t *node = nodes->all; node < nodes->all + nodes->n; node++)
        node->chosen = !find_probed (node->config->host);
    remote_t *hosts = hosts_script (nodes, NULL, &n);
    probe (hosts, n);
    for (size_t i = 0; i < n; i++)
        if (!hosts[i].answered)
            tool_error (hosts[i].host,
                        "warning: this host keeps the old configuration; "
                        "when it is back, run 'dfs-cluster apply'");
    hosts_free (&hosts, n);
    for (node_t *node = nodes->all; node < nodes->all + nodes->n; node++)
        node->chosen = node->local || reconfigure_host_answers (node->config->host);
}

int reconfigure_spread (const char *dir, size_t *running_brokers)
{
    nodes_t *nodes = nodes_new (dir, NULL, 0, false);
    const cluster_t *cluster = nodes->cluster;

    choose_reachable (nodes);
    if (hosts_any (nodes))
        tool_say ("copying the configuration to the hosts\n");
    int status = hosts_any (nodes) ? deploy_files (nodes, &(deploy_plan_t){0}) : 0;
    node_view_t *views = survey_take (nodes, &status);
    for (size_t i = 0; i < nodes->n; i++) {
        node_t *node = &nodes->all[i];
        node->chosen &= node->config->n_data > 0 && views[i].pid &&
                        strcmp (views[i].state, "starting") != 0;
        if (running_brokers && i < cluster->n_brokers)
            *running_brokers += node->chosen;
    }
    if (status == 0)
        status = apply_reload (nodes);
    survey_free (nodes, views);
    nodes_destroy (&nodes);
    return status;
}
