/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "client/cluster/hosts.h"
#include "client/cluster/lifecycle.h"
#include "client/cluster/process.h"
#include "client/cluster/service/host_mode.h"
#include "client/cluster/service/unit.h"
#include "client/tool/tool.h"
#include "common/clock.h"
#include "common/units.h"

/* Waits for one; *STATUS is set when it had to be killed or cannot be. */
static void await (const cluster_t *cluster, const node_t *node, process_t *p,
                   uint64_t deadline, int *status)
{
    uint64_t now = clock_mono ();
    unsigned rest = now >= deadline ? 0 : (unsigned)((deadline - now) / MS);
    dfs_error_t err = {0};
    if (process_wait_gone (cluster, node, p, rest))
        tool_say ("%s %s: stopped\n", node->role, node->config->name);
    else {
        tool_error (node->config->name,
                    "the node did not stop in time: sending SIGKILL to process %d",
                    (int)p->pid);
        tool_worst (status, TOOL_EXIT_FAILED);
        if (process_signal (p, SIGKILL, &err) < 0)
            tool_fail (node->config->name, &err);
        else if (!process_wait_gone (cluster, node, p, LIFECYCLE_GONE_MS))
            tool_error (node->config->name, "process %d is still running after SIGKILL",
                        (int)p->pid);
        else
            process_forget (cluster, node);
        return;
    }
    process_forget (cluster, node);
}

static int stop_here (nodes_t *nodes, unsigned timeout_ms)
{
    uint64_t deadline = clock_mono () + timeout_ms * MS;
    process_t *all = calloc (nodes->n, sizeof *all);
    assert (all);
    int status = 0;
    size_t n = 0;
    const bool service = host_mode_is_service (nodes->cluster);
    /* Brokers come first: they would take the workers' leaving for deaths. */
    for (size_t i = 0; i < nodes->n; i++) {
        const node_t *node = &nodes->all[i];
        dfs_error_t err = {0};
        all[i].fd = -1;
        if (!node->chosen)
            continue;
        if (!node->local)
            continue;
        const bool found = process_find (nodes->cluster, node, &all[i]);
        const bool in_unit = service && found && unit_pid (node) == all[i].pid;
        if (service && unit_stop (node, !in_unit, &err) < 0)
            tool_worst (&status, tool_fail (node->config->name, &err));
        if (!found) {
            if (nodes->named)
                tool_say ("%s %s: was not running\n", node->role, node->config->name);
            process_forget (nodes->cluster, node);
            continue;
        }
        n++;
        if (in_unit)
            continue;
        /* One that is frozen takes its SIGTERM when it goes on. */
        if (process_signal (&all[i], SIGTERM, &err) < 0 ||
            process_signal (&all[i], SIGCONT, &err) < 0) {
            tool_worst (&status, tool_fail (node->config->name, &err));
            process_close (&all[i]);
            all[i].pid = 0;
        }
    }
    for (size_t i = 0; i < nodes->n; i++)
        if (all[i].pid) {
            await (nodes->cluster, &nodes->all[i], &all[i], deadline, &status);
            process_close (&all[i]);
            if (service) /* waits for systemd to finish */
                unit_control (&nodes->all[i], "stop", NULL);
        }
    free (all);
    if (n == 0 && !nodes->named && !nodes->here && !hosts_any (nodes))
        tool_say ("no nodes were running\n");
    return status;
}

static int stop_elsewhere (const nodes_t *nodes, const char *role, unsigned timeout_ms)
{
    char options[64];
    snprintf (options, sizeof options, "%s--wait %u", nodes->named ? "--named " : "",
              timeout_ms / 1000);
    return hosts_do (nodes, role, "stop", options, "", timeout_ms);
}

int lifecycle_stop (nodes_t *nodes, unsigned timeout_ms)
{
    /* Those that ask brokers go first: what they have begun would wait for an answer.
     */
    int status = stop_elsewhere (nodes, "link", timeout_ms);
    tool_worst (&status, stop_elsewhere (nodes, "gateway", timeout_ms));
    tool_worst (&status, stop_elsewhere (nodes, "broker", timeout_ms));
    tool_worst (&status, stop_here (nodes, timeout_ms));
    tool_worst (&status, stop_elsewhere (nodes, "worker", timeout_ms));
    return status;
}

int lifecycle_retire (nodes_t *nodes)
{
    int status = lifecycle_stop (nodes, LIFECYCLE_STOP_MS);

    for (const node_t *node = nodes->all; node < nodes->all + nodes->n; node++) {
        if (!node->chosen || status ||
            (node->local && !host_mode_is_service (nodes->cluster)))
            continue;
        remote_t host = {.host = node->local ? NULL : node->config->host,
                         .command = unit_removal (nodes->cluster, node)};
        status = hosts_run (&host, 1, LIFECYCLE_STOP_MS);
        remote_clear (&host);
    }
    return status;
}
