/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "mark", which labels data directories, on the main thread. */
#include <stdio.h>

#include "client/cluster/deploy.h"
#include "client/cluster/membership/change.h"
#include "client/cluster/membership/disks.h"
#include "client/cluster/seed.h"
#include "client/cluster/verbs.h"
#include "msgs/config/disk_guard.h"

int disks_show_handler (const exchange_host_t *host, json_t *request, json_t *reply,
                        dfs_error_t *err)
{
    const cluster_t *cluster = host->nodes->cluster;
    bool has_new = false;
    int result = DFS_OK;

    (void)request;
    EACH_CHOSEN (node, host->nodes)
        for (size_t i = 0; i < node->config->n_data; i++) {
            const char *dir = node->config->data[i];
            dfs_error_t why;
            int rc = seed_has_mark (cluster, node->role, node->config, i, &why);

            if (rc == 0)
                rc = disk_guard_mounted (cluster, node->config, dir,
                                         host->systemd ? DISK_GUARD_SERVICE : 0, &why);
            if (rc < 0 && !seed_is_dead (cluster, node->role, node->config, i))
                result = fail_from (err, rc, &why);
            else
                tool_say ("%s: %s\n", dir,
                          rc < 0   ? "has I/O errors, and stays out of use"
                          : rc > 0 ? "has its label, and is kept"
                                   : "is empty or missing, and needs a label");
            has_new |= rc == 0;
        }
    json_object_set_new (reply, "has_new", json_boolean (has_new));
    EACH_CHOSEN (node, host->nodes)
        if (result == DFS_OK)
            result = disk_guard_kept (cluster, node->config, err);
    return result;
}

int disks_show (const nodes_t *nodes, bool *has_new)
{
    size_t n;
    exchange_t *all = exchange_plan (nodes, NULL, &n);
    int found = 0;

    for (size_t i = 0; nodes->here && i < n; i++)
        all[i].host = "localhost";
    exchange_run (nodes->cluster, "disks", all, n, DISKS_MS);
    for (exchange_t *host = all; host < all + n; host++)
        if (host->reply &&
            exchange_read (host->reply, &host->err, "{s:b}", "has_new", &found) == 0)
            *has_new |= found != 0;
    const int status = exchange_report (all, n);
    exchange_free (all, n);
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
    change_t change = {.dir = call->operands[0], .lock = -1};
    int status = args->here || args->dry_run ? 0 : change_begin (&change, "label");
    if (status == 0)
        status = args->dry_run ? disks_show (nodes, &(bool){false})
                               : deploy_mark (nodes, args->again);
    change_end (&change);
    nodes_destroy (&nodes);
    return status;
}
