/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "upgrade", which restarts the nodes with the version of this program while
 * the cluster keeps serving. The main thread restarts one node at a time, and waits for
 * a healthy cluster after each. Brokers and workers that already run the installed
 * program are skipped, so repeating the command resumes a failed upgrade. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cluster/exchange/exchange.h"
#include "client/cluster/lifecycle.h"
#include "client/cluster/process.h"
#include "client/cluster/program.h"
#include "client/cluster/service/preflight.h"
#include "client/cluster/verbs.h"
#include "client/tool/admin/node_versions.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"
#include "config.h"
#include "msgs/config/cluster_settings.h"

#define HOST_MS   60000
#define QUERY_MS  10000
#define WAIT_MS   600000 /* for a node to start, and then for a healthy cluster */
#define REPORT_MS 15000  /* for a running node to report its version */
#define POLL_MS   200

/* The node versions that the brokers know, and the name of the leader. */
typedef struct state {
    node_versions_t versions;
    char leader[64];
} state_t;

static int query (const nodes_t *nodes, state_t *state)
{
    dfs_options_t options = {.config = nodes->cluster->path, .timeout_ms = QUERY_MS};
    dfs_error_t err = {0};
    dfs_status_t status;

    memset (state, 0, sizeof *state);
    memset (&status, 0, sizeof status);
    dfs_t *dfs = dfs_open (&options, &err);
    int rc = dfs ? dfs_status (dfs, &status, &err) : err.code;
    if (rc == 0)
        rc = node_versions_query (dfs, &state->versions, &err);
    for (size_t i = 0; rc == 0 && i < status.n_brokers; i++)
        if (strcmp (status.brokers[i].role, "leader") == 0)
            snprintf (state->leader, sizeof state->leader, "%s",
                      status.brokers[i].name);
    dfs_status_clear (&status);
    dfs_close (&dfs);
    return rc < 0 ? tool_fail (NULL, &err) : 0;
}

/* Returns "" if the version is unknown, as under a leader of release 1. */
static const char *version_of (const state_t *state, const char *name)
{
    for (size_t i = 0; i < state->versions.n; i++)
        if (strcmp (state->versions.all[i].node, name) == 0)
            return state->versions.all[i].version;
    return "";
}

/* Gateways and dfs-link connect as clients. The brokers do not know their versions, so
 * these nodes are always restarted. */
static bool is_client (const node_t *node)
{
    return strcmp (node->role, "gateway") == 0 || strcmp (node->role, "link") == 0;
}

/* Returns the rank of NODE in the upgrade. Workers come first, host by host in the
 * order of cluster.cfg. The followers precede the leader, so that leadership changes
 * only once. Gateways and dfs-link come last. */
static unsigned upgrade_order (const node_t *node, const state_t *state)
{
    if (strcmp (node->role, "worker") == 0)
        return 0;
    if (is_client (node))
        return 3;
    return strcmp (node->config->name, state->leader) != 0 ? 1 : 2;
}

/* Replies with {NAME: true} for each chosen node that runs the installed program. */
int upgrade_compare (const exchange_host_t *host, json_t *request, json_t *reply,
                     dfs_error_t *err)
{
    const nodes_t *nodes = host->nodes;

    (void)request;
    for (const node_t *node = nodes->all; node < nodes->all + nodes->n; node++) {
        const char *name = node->config->name;
        process_t process;
        if (!node->chosen || !process_find (nodes->cluster, node, &process))
            continue;
        process_close (&process);
        char *path = program_find (node->role, err), installed[64];
        if (!path)
            return err->code;
        if (strcmp (settings_recorded (nodes->cluster, name, process.pid).program,
                    settings_program (path, installed)) == 0)
            json_object_set_new (reply, name, json_true ());
        free (path);
    }
    return DFS_OK;
}

/* Sets DONE for the nodes that need no restart. The version alone does not tell,
 * because new packages may have the same one. */
static int find_current (nodes_t *nodes, const state_t *state, bool *done)
{
    size_t n;

    for (node_t *node = nodes->all; node < nodes->all + nodes->n; node++)
        node->chosen =
            strcmp (version_of (state, node->config->name), PACKAGE_VERSION) == 0;
    exchange_t *all = exchange_plan (nodes, NULL, &n);
    exchange_run (nodes->cluster, "programs", all, n, HOST_MS);
    const int status = exchange_report (all, n);
    for (size_t i = 0; i < nodes->n; i++) {
        nodes->all[i].chosen = false;
        for (size_t k = 0; k < n; k++)
            done[i] |= !!json_object_get (all[k].reply, nodes->all[i].config->name);
    }
    exchange_free (all, n);
    return status;
}

static node_t *next_node (nodes_t *nodes, const state_t *state, const bool *done)
{
    node_t *next = NULL;

    for (size_t i = 0; i < nodes->n; i++) {
        node_t *node = &nodes->all[i];
        if (!done[i] &&
            (!next || upgrade_order (node, state) < upgrade_order (next, state)))
            next = node;
    }
    return next;
}

static void print_incomplete (const nodes_t *nodes, const bool *done)
{
    size_t left = 0;

    for (size_t i = 0; i < nodes->n; i++)
        left += !done[i];
    fprintf (stderr,
             "the upgrade is incomplete: %zu of %zu nodes have not been upgraded to "
             "dfs %s\nthe cluster works with mixed versions; when all nodes are "
             "running, run the same command to resume\n",
             left, nodes->n, PACKAGE_VERSION);
}

/* A leader of release 1 collects no versions. A node then counts as upgraded, and is
 * checked again when all brokers are upgraded. */
static bool is_upgraded (const state_t *state, const node_t *node)
{
    return is_client (node) || state->versions.level.next == 0 ||
           strcmp (version_of (state, node->config->name), PACKAGE_VERSION) == 0;
}

/* Polls until the brokers know the new version of NODE, which happens shortly after the
 * node starts to serve. */
static int confirm (const nodes_t *nodes, const node_t *node, state_t *state)
{
    const char *name = node->config->name;
    uint64_t end = clock_mono () + REPORT_MS * MS;
    state_t now;

    do {
        int status = query (nodes, &now);
        if (status != 0)
            return status;
        node_versions_clear (&state->versions);
        *state = now;
        if (is_upgraded (state, node))
            return 0;
        process_pause (POLL_MS);
    } while (clock_mono () < end);
    const char *version = version_of (state, name);
    if (version[0])
        tool_error (
            name,
            "the node still runs dfs %s after its restart: install dfs %s on %s first",
            version, PACKAGE_VERSION, node->config->host);
    else
        tool_error (name, "the node has not reported its version to the brokers");
    return TOOL_EXIT_FAILED;
}

/* Restarts one node, and then requires a healthy cluster and the new version. */
static int upgrade_node (nodes_t *nodes, node_t *node, state_t *state, unsigned wait_ms)
{
    const char *name = node->config->name, *old = version_of (state, name);

    tool_say ("%s on %s: upgrading %s%s%s%s\n", name, node->config->host,
              old[0] ? "from dfs " : "", old, old[0] ? " to " : "to dfs ",
              PACKAGE_VERSION);
    int status = lifecycle_again (nodes, node, LIFECYCLE_STOP_MS, wait_ms);
    if (status == 0)
        status = lifecycle_whole (nodes, wait_ms);
    return status == 0 ? confirm (nodes, node, state) : status;
}

static int print_plan (nodes_t *nodes)
{
    bool *done = memory_calloc (nodes->n, sizeof *done);
    state_t state;
    int status = query (nodes, &state);

    if (status == 0)
        status = find_current (nodes, &state, done);
    for (const node_t *node; status == 0 && (node = next_node (nodes, &state, done));) {
        printf ("%s on %s: would restart with dfs %s\n", node->config->name,
                node->config->host, PACKAGE_VERSION);
        done[node - nodes->all] = true;
    }
    node_versions_clear (&state.versions);
    free (done);
    return status;
}

static int upgrade_all (nodes_t *nodes, unsigned wait_ms)
{
    bool *done = memory_calloc (nodes->n, sizeof *done);
    state_t state;
    node_t *node;

    int status = lifecycle_resume (nodes);
    if (status == 0)
        status = lifecycle_whole (nodes, wait_ms);
    if (status == 0)
        status = query (nodes, &state);
    if (status != 0) {
        free (done);
        return status;
    }
    status = find_current (nodes, &state, done);
    while (status == 0 && (node = next_node (nodes, &state, done))) {
        status = upgrade_node (nodes, node, &state, wait_ms);
        done[node - nodes->all] = status == 0;
    }
    for (size_t i = 0; i < nodes->n && status == 0; i++)
        if (!is_upgraded (&state, &nodes->all[i])) {
            done[i] = false;
            status = confirm (nodes, &nodes->all[i], &state);
        }
    if (status != 0)
        print_incomplete (nodes, done);
    else {
        tool_say ("all %zu nodes run dfs %s\n", nodes->n, PACKAGE_VERSION);
        if (state.versions.level.next > state.versions.level.now)
            tool_say ("to raise the format level to %u, run 'dfs-client admin "
                      "upgrade'; after that, you cannot downgrade\n",
                      state.versions.level.next);
    }
    node_versions_clear (&state.versions);
    free (done);
    return status;
}

typedef struct upgrade_args {
    unsigned wait_ms;
    bool dry_run;
} upgrade_args_t;

const tool_option_t upgrade_options[] = {
    {0, "wait", "TIME",
     "wait at most this long for a healthy cluster after each node (default: 10m)",
     TOOL_TIMEOUT (upgrade_args_t, wait_ms, NODE_WAIT_MAX_MS)},
    {0, "dry-run", NULL, "only check the hosts, and list the nodes in order",
     TOOL_FLAG (upgrade_args_t, dry_run)},
    {TOOL_DEFAULTS (upgrade_args_t, .wait_ms = WAIT_MS)},
};

int verb_upgrade (tool_call_t *call)
{
    const upgrade_args_t *args = TOOL_ARGS (call, upgrade_args_t);
    nodes_t *nodes = nodes_new (call->operands[0], NULL, 0, false);
    int status = preflight_hosts (nodes, PREFLIGHT_SERVING);
    for (size_t i = 0; i < nodes->n; i++)
        nodes->all[i].chosen = false;
    if (status == 0)
        status =
            args->dry_run ? print_plan (nodes) : upgrade_all (nodes, args->wait_ms);
    nodes_destroy (&nodes);
    return status;
}
