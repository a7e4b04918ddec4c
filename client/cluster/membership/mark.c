/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "mark", which labels data directories, on the main thread. */
#include <stdio.h>

#include "client/cluster/deploy.h"
#include "client/cluster/hosts.h"
#include "client/cluster/seed.h"
#include "client/cluster/verbs.h"

static int show_marks (const nodes_t *nodes)
{
    int status = 0;

    for (const node_t *node = nodes->all; node < nodes->all + nodes->n; node++)
        for (size_t i = 0; node->chosen && node->local && i < node->config->n_data;
             i++) {
            dfs_error_t err = {0};
            int rc = seed_has_mark (nodes->cluster, node->role, node->config, i, &err);
            if (rc < 0)
                tool_worst (&status, tool_fail (node->config->name, &err));
            else
                printf ("%s: %s\n", node->config->data[i],
                        rc ? "has its label, and is kept" : DEPLOY_UNLABELED);
        }
    tool_worst (&status,
                hosts_do (nodes, NULL, "mark", "--dry-run", "", DEPLOY_MARK_MS));
    return status;
}

typedef struct mark_args {
    bool here, again, dry_run;
} mark_args_t;

const tool_option_t mark_options[] = {
    {0, "new", NULL,
     "label empty directories that were labeled before, after a disk was replaced",
     TOOL_FLAG (mark_args_t, again)},
    {0, "dry-run", NULL, "only show which directories have a label and which are empty",
     TOOL_FLAG (mark_args_t, dry_run)},
    {0, "here", NULL, NODE_HERE_HELP, TOOL_FLAG (mark_args_t, here)},
    {0},
};

int verb_mark (tool_call_t *call)
{
    const mark_args_t *args = TOOL_ARGS (call, mark_args_t);

    if (args->again && call->n < 2)
        tool_usage ("--new requires a NODE: name each node whose disks were replaced");
    nodes_t *nodes =
        nodes_new (call->operands[0], call->operands + 1, call->n - 1, args->here);
    int status = args->dry_run ? show_marks (nodes) : deploy_mark (nodes, args->again);
    nodes_destroy (&nodes);
    return status;
}
