/* SPDX-License-Identifier: MPL-2.0 */
/* start, stop, restart, kill and env. */
#include <ctype.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cluster/hosts.h"
#include "client/cluster/lifecycle.h"
#include "client/cluster/node.h"
#include "client/cluster/process.h"
#include "client/cluster/service/preflight.h"
#include "client/cluster/shutdown/mounts.h"
#include "client/cluster/verbs.h"

#define WAIT_OPTIONS                                                                   \
    {0, "wait", "TIME", "wait at most this long (default: 2m to start, 1m to stop)",   \
     TOOL_TIMEOUT (control_t, wait_ms, NODE_WAIT_MAX_MS)},                             \
        {0, "here", NULL, NODE_HERE_HELP, TOOL_FLAG (control_t, here)},                \
    {                                                                                  \
        0, "named", NULL,                                                              \
            "with --here: treat the nodes as explicitly named (for internal use)",     \
            TOOL_FLAG (control_t, named)                                               \
    }

const tool_option_t here_options[] = {
    {0, "here", NULL, NODE_HERE_HELP, TOOL_FLAG (here_args_t, here)},
    {0},
};

typedef struct control {
    unsigned wait_ms; /* 0: the default */
    bool here, named, rolling, dry_run;
} control_t;

const tool_option_t start_options[] = {
    WAIT_OPTIONS,
    {0},
};

const tool_option_t restart_options[] = {
    {0, "rolling", NULL,
     "restart one node at a time, and wait for a healthy cluster after each",
     TOOL_FLAG (control_t, rolling)},
    {0, "dry-run", NULL, "only check the hosts, and list the nodes",
     TOOL_FLAG (control_t, dry_run)},
    WAIT_OPTIONS,
    {0},
};

static nodes_t *choose_nodes (tool_call_t *call)
{
    const control_t *args = TOOL_ARGS (call, control_t);
    nodes_t *nodes =
        nodes_new (call->operands[0], call->operands + 1, call->n - 1, args->here);

    if (args->here)
        nodes->named = args->named;
    return nodes;
}

int verb_start (tool_call_t *call)
{
    const control_t *args = TOOL_ARGS (call, control_t);
    nodes_t *nodes = choose_nodes (call);
    int status =
        lifecycle_start (nodes, args->wait_ms ? args->wait_ms : LIFECYCLE_START_MS);
    if (!nodes->named)
        mounts_resume (nodes->cluster);
    nodes_destroy (&nodes);
    return status;
}

int verb_stop (tool_call_t *call)
{
    const control_t *args = TOOL_ARGS (call, control_t);
    nodes_t *nodes = choose_nodes (call);
    int status =
        lifecycle_stop (nodes, args->wait_ms ? args->wait_ms : LIFECYCLE_STOP_MS);
    nodes_destroy (&nodes);
    return status;
}

int verb_restart (tool_call_t *call)
{
    const control_t *args = TOOL_ARGS (call, control_t);
    nodes_t *nodes = choose_nodes (call);
    unsigned stop_ms = args->wait_ms ? args->wait_ms : LIFECYCLE_STOP_MS;
    unsigned start_ms = args->wait_ms ? args->wait_ms : LIFECYCLE_START_MS;
    int status = preflight_hosts (nodes, args->rolling || args->dry_run
                                             ? PREFLIGHT_ANY_VERSION | PREFLIGHT_SERVING
                                             : PREFLIGHT_ONLY_KEPT | PREFLIGHT_LOCAL);
    if (status || args->dry_run) {
        for (size_t i = 0; status == 0 && i < nodes->n; i++)
            if (nodes->all[i].chosen)
                printf ("%s on %s: would restart\n", nodes->all[i].config->name,
                        nodes->all[i].config->host);
    } else if (args->rolling)
        status = lifecycle_roll (nodes, stop_ms, start_ms);
    else {
        status = lifecycle_stop (nodes, stop_ms);
        tool_worst (&status, lifecycle_start (nodes, start_ms));
    }
    nodes_destroy (&nodes);
    return status;
}

/* "9", "KILL" or "SIGKILL" as number; ends the program when it is none. */
static int signal_number (const char *name)
{
    const char *bare = strncasecmp (name, "SIG", 3) == 0 ? name + 3 : name;
    if (isdigit ((unsigned char)*name)) {
        int number = (int)tool_number ("SIGNAL", name, NSIG - 1);
        if (number > 0)
            return number;
    }
    for (int i = 1; i < NSIG; i++) {
        const char *abbreviation = sigabbrev_np (i);
        if (abbreviation && strcasecmp (abbreviation, bare) == 0)
            return i;
    }
    tool_usage ("'%s' is not a signal name or number", name);
}

static int kill_here (const nodes_t *nodes, const node_t *node, int number)
{
    const char *name = node->config->name;
    dfs_error_t err = {0};
    process_t p;
    int status = 0;
    if (!process_find (nodes->cluster, node, &p)) {
        tool_error (name, "the node is not running");
        return TOOL_EXIT_FAILED;
    }
    if ((number == SIGHUP ? process_reload (nodes->cluster, node, &p, &err)
                          : process_signal (&p, number, &err)) < 0)
        status = tool_fail (name, &err);
    else if (number == SIGKILL) {
        /* The next command must not find it half there. */
        if (process_wait_gone (nodes->cluster, node, &p, LIFECYCLE_GONE_MS))
            process_forget (nodes->cluster, node);
        else {
            tool_error (name, "process %d is still running after SIGKILL", (int)p.pid);
            status = TOOL_EXIT_FAILED;
        }
    }
    if (status == 0)
        tool_say ("%s %s: sent SIG%s to process %d\n", node->role, name,
                  sigabbrev_np (number) ? sigabbrev_np (number) : "?", (int)p.pid);
    process_close (&p);
    return status;
}

int verb_kill (tool_call_t *call)
{
    const bool here = TOOL_ARGS (call, here_args_t)->here;
    const char *signal_name = call->n > 2 ? call->operands[2] : "KILL";
    int number = signal_number (signal_name);
    nodes_t *nodes = nodes_new (call->operands[0], call->operands + 1, 1, here);
    const node_t *node = nodes->all;
    while (!node->chosen)
        node++;
    int status = node->local ? kill_here (nodes, node, number)
                             : hosts_do (nodes, NULL, "kill", "", signal_name,
                                         LIFECYCLE_GONE_MS);
    nodes_destroy (&nodes);
    return status;
}

int verb_env (tool_call_t *call)
{
    cluster_t *cluster = node_cluster (call->operands[0]);
    char *path = tool_quoted (cluster->path);
    printf ("export DFS_CONFIG=%s\n", path);
    free (path);
    cluster_destroy (&cluster);
    return 0;
}
