/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "mark", which labels data directories, on the main thread. */
#include <getopt.h>
#include <stdio.h>

#include "client/cluster/deploy.h"
#include "client/cluster/hosts.h"
#include "client/cluster/seed.h"
#include "client/cluster/verbs.h"

enum { KEY_NEW = 256, KEY_DRY_RUN };

const tool_option_t mark_options[] = {
    {KEY_NEW, "new", NULL,
     "label empty directories that were labeled before, after a disk was replaced"},
    {KEY_DRY_RUN, "dry-run", NULL,
     "only show which directories have a label and which are empty"},
    {NODE_HERE, "here", NULL, NODE_HERE_HELP},
    {0, NULL, NULL, NULL},
};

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

int verb_mark (int argc, char **argv)
{
    bool here = false, again = false, dry_run = false;
    const char *value;
    int key;
    while ((key = tool_next (argc, argv, &value)) != -1)
        if (key == KEY_NEW)
            again = true;
        else if (key == KEY_DRY_RUN)
            dry_run = true;
        else
            here = true;
    if (optind >= argc)
        tool_usage ("missing operand DIR (the directory that holds cluster.cfg)");
    if (again && argc - optind < 2)
        tool_usage ("--new requires a NODE: name each node whose disks were replaced");
    nodes_t *nodes =
        nodes_new (argv[optind], argv + optind + 1, argc - optind - 1, here);
    int status = dry_run ? show_marks (nodes) : deploy_mark (nodes, again);
    nodes_destroy (&nodes);
    return status;
}
