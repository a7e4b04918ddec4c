/* SPDX-License-Identifier: MPL-2.0 */
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "client/cluster/service/survey.h"
#include "client/cluster/verbs.h"
#include "client/lib/dfs.h"
#include "client/tool/admin/node_versions.h"
#include "client/tool/output.h"
#include "client/tool/table.h"
#include "common/clock.h"
#include "common/units.h"

#define ASK_MS 5000

static void print_json (const nodes_t *nodes, const node_view_t *views,
                        const dfs_status_t *status, const node_versions_t *programs,
                        const char *reason)
{
    json_t *o = survey_json (nodes, views);
    json_t *health = status ? out_status_json (status) : json_null ();
    if (status)
        node_versions_add_json (programs, health);
    json_object_set_new (o, "status", health);
    if (!status && reason)
        json_object_set_new (o, "reason", out_text (reason));
    out_json (o);
}

static void print_text (const nodes_t *nodes, const node_view_t *views,
                        const dfs_status_t *status, const node_versions_t *programs,
                        const char *reason)
{
    table_t *table = table_new ("llllr", stdout);
    table_row (table, "NODE", "ROLE", "STATE", "ENDPOINT", "PID", NULL);
    for (size_t i = 0; i < nodes->n; i++) {
        const node_view_t *view = &views[i];
        if (!nodes->all[i].chosen)
            continue;
        table_row (table, nodes->all[i].config->name, nodes->all[i].role, view->state,
                   view->endpoint, NULL);
        if (view->pid)
            table_add (table, "%ld", view->pid);
        else
            table_add (table, "-");
    }
    table_destroy (&table);
    for (size_t i = 0; i < nodes->n; i++) {
        const cluster_node_t *node = nodes->all[i].config;
        size_t first = 0;
        while (strcmp (nodes->all[first].config->host, node->host))
            first++;
        if (views[i].bare && i == first)
            printf ("%s has no configuration: install dfs there, and run 'dfs-cluster "
                    "apply' if the host is new, or 'dfs-cluster host replace DIR %s' "
                    "if it was reinstalled\n",
                    node->host, node->host);
        else if (views[i].differs && i == first)
            printf ("the configuration on %s differs from %s: run 'dfs-cluster apply' "
                    "to update it\n",
                    node->host, nodes->cluster->path);
        if (nodes->all[i].chosen && survey_need (&views[i]))
            printf ("node %s needs a %s: run 'dfs-cluster apply'\n", node->name,
                    survey_need (&views[i]));
    }
    printf ("\n");
    if (status) {
        out_status (status);
        node_versions_print (programs);
    } else
        printf ("cluster %s: %s\n", nodes->cluster->name, reason);
}

/* Asks the brokers, when one of them may run. */
static bool ask (const nodes_t *nodes, const node_view_t *views, dfs_status_t *status,
                 node_versions_t *programs, dfs_error_t *err)
{
    dfs_options_t options = {.config = nodes->cluster->path, .timeout_ms = ASK_MS};
    bool runs = false;
    for (size_t i = 0; i < nodes->n; i++)
        if (strcmp (nodes->all[i].role, "broker") == 0 &&
            strcmp (views[i].state, "stopped"))
            runs = true;
    if (!runs) {
        fail (err, DFS_EUNAVAIL, "no broker is running");
        return false;
    }
    uint64_t begun = clock_mono ();
    dfs_t *dfs = dfs_open (&options, err);
    bool answered = dfs && dfs_status (dfs, status, err) == 0 &&
                    node_versions_query (dfs, programs, err) == 0;
    dfs_close (&dfs);
    /* When none leads, any broker tells what it knows, if there is one. */
    if (!answered && clock_mono () - begun >= ASK_MS * MS &&
        nodes->cluster->n_brokers > 1) {
        dfs_error_t why = {0};
        options.stale = true;
        dfs = dfs_open (&options, &why);
        answered = dfs && dfs_status (dfs, status, &why) == 0 &&
                   node_versions_query (dfs, programs, &why) == 0;
        dfs_close (&dfs);
    }
    return answered;
}

int verb_cluster_status (tool_call_t *call)
{
    const bool here = TOOL_ARGS (call, here_args_t)->here;
    tool_operands (call, 1, here ? INT_MAX : 1);
    nodes_t *nodes =
        nodes_new (call->operands[0], call->operands + 1, call->n - 1, here);
    dfs_error_t err = {0};
    dfs_status_t status;
    node_versions_t programs = {0};
    memset (&status, 0, sizeof status);
    int rc = 0;
    node_view_t *views = survey_take (nodes, &rc);
    bool answered = !here && ask (nodes, views, &status, &programs, &err);
    const char *reason = here ? NULL : err.text;
    if (tool_common.json)
        print_json (nodes, views, answered ? &status : NULL, &programs, reason);
    else
        print_text (nodes, views, answered ? &status : NULL, &programs,
                    here ? "" : reason);
    if (!here && !answered)
        tool_worst (&rc, dfs_error_status (err.code));
    node_versions_clear (&programs);
    dfs_status_clear (&status);
    survey_free (nodes, views);
    nodes_destroy (&nodes);
    return rc;
}
