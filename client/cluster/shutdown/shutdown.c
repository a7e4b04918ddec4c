/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "shutdown", on the main thread. The power may be about to fail, so every
 * step has a deadline, and a failed step does not prevent the later ones. */
#include <stdio.h>
#include <string.h>

#include "client/cluster/hosts.h"
#include "client/cluster/lifecycle.h"
#include "client/cluster/shutdown/mounts.h"
#include "client/cluster/shutdown/shutdown.h"

enum { WAIT_S = 90, SSH_MS = 20000, STOP_MS = 30000 };

/* Leaves out the nodes of unreachable hosts, so that only this step waits for them.
 * Sets *RUNNING if any node may run. */
static int check_hosts (nodes_t *nodes, bool *running)
{
    size_t n;
    remote_t *hosts = mounts_hosts (
        nodes, remote_script (nodes->cluster, WORDS (SH (list_ready_nodes))), &n);
    int status = 0;

    remote_run (hosts, n, SSH_MS);
    for (const remote_t *host = hosts; host < hosts + n; host++) {
        *running |= host->out_len > 0 || host->status != 0;
        if (host->answered || !host->host)
            continue;
        tool_error (host->host, "continuing without this host");
        status = TOOL_EXIT_FAILED;
        for (node_t *node = nodes->all; node < nodes->all + nodes->n; node++)
            node->chosen &= strcmp (node->config->host, host->host) != 0;
    }
    hosts_free (&hosts, n);
    return status;
}

static int flush_only (const char *dir, unsigned wait_s)
{
    nodes_t *nodes = nodes_new (dir, NULL, 0, true);
    cluster_ready_t ready;
    bool running = false;
    int status = 0;

    for (const node_t *node = nodes->all; node < nodes->all + nodes->n; node++)
        running |=
            cluster_ready_read (nodes->cluster, node->config->name, &ready, NULL) == 0;
    if (running) {
        dfs_t *dfs = mounts_connect (nodes->cluster);
        status = dfs ? mounts_flush (dfs, wait_s) : TOOL_EXIT_FAILED;
        dfs_close (&dfs);
    } else
        tool_say ("no node runs on this host, so the mounts were not flushed\n");
    nodes_destroy (&nodes);
    return status;
}

static int secure_writes (const nodes_t *nodes, unsigned wait_s, bool dry_run)
{
    dfs_t *dfs = mounts_connect (nodes->cluster);

    if (!dfs)
        return TOOL_EXIT_FAILED;
    int status = mounts_stop (dfs, nodes, wait_s, dry_run);
    if (!dry_run)
        tool_worst (&status, mounts_flush (dfs, wait_s));
    dfs_close (&dfs);
    return status;
}

static int power_off (const nodes_t *nodes, bool dry_run)
{
    size_t n;
    char *command =
        remote_script (nodes->cluster, WORDS (SH (power_off), SH_FLAG (dry_run)));
    remote_t *hosts = mounts_hosts (nodes, command, &n);
    const int status = hosts_run (hosts, n, SSH_MS);

    hosts_free (&hosts, n);
    return status;
}

typedef struct shutdown_args {
    bool dry_run, poweroff, flush;
    unsigned wait_ms;
} shutdown_args_t;

const tool_option_t shutdown_options[] = {
    {0, "dry-run", NULL, "only show the mounts, services and nodes",
     TOOL_FLAG (shutdown_args_t, dry_run)},
    {0, "poweroff", NULL, "also power off the hosts of the nodes",
     TOOL_FLAG (shutdown_args_t, poweroff)},
    {0, "wait", "TIME",
     "wait this long for the services, and again for the mounts (default: 90s)",
     TOOL_TIMEOUT (shutdown_args_t, wait_ms, 86400 * 1000)},
    {0, "flush-only", NULL,
     "stop nothing, and only flush the mounts if a node runs on this host",
     TOOL_FLAG (shutdown_args_t, flush)},
    {TOOL_DEFAULTS (shutdown_args_t, .wait_ms = WAIT_S * 1000)},
};

int verb_shutdown (tool_call_t *call)
{
    const shutdown_args_t *args = TOOL_ARGS (call, shutdown_args_t);
    const unsigned wait_s = (args->wait_ms + 999) / 1000;
    bool running = false;

    if (wait_s == 0)
        tool_usage ("--wait needs at least one second");
    if (args->flush && (args->dry_run || args->poweroff))
        tool_usage ("--flush-only excludes --dry-run and --poweroff");
    if (args->flush)
        return flush_only (call->operands[0], wait_s);
    nodes_t *nodes = nodes_new (call->operands[0], NULL, 0, false);
    int status = check_hosts (nodes, &running);
    if (running)
        tool_worst (&status, secure_writes (nodes, wait_s, args->dry_run));
    for (const node_t *node = nodes->all; node < nodes->all + nodes->n; node++)
        if (args->dry_run && node->chosen)
            printf ("%s %s: would stop\n", node->role, node->config->name);
    if (!args->dry_run)
        tool_worst (&status, lifecycle_stop (nodes, STOP_MS));
    if (args->poweroff)
        tool_worst (&status, power_off (nodes, args->dry_run));
    nodes_destroy (&nodes);
    return status;
}
