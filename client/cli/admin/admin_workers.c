/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "admin worker" and "admin repair", on the main thread. */
#include "client/cli/admin/preview.h"
#include "client/cli/verbs.h"

int admin_worker_drain (tool_call_t *call)
{
    dfs_t *dfs = tool_cluster (call);
    dfs_error_t err = {0};

    if (dfs_worker_drain (dfs, call->operands[0], true, &err) < 0)
        return tool_fail (call->operands[0], &err);
    tool_say (
        "draining worker %s; 'dfs-client status' reports when it can be removed\n",
        call->operands[0]);
    return 0;
}

int admin_worker_undrain (tool_call_t *call)
{
    dfs_t *dfs = tool_cluster (call);
    dfs_error_t err = {0};

    return dfs_worker_drain (dfs, call->operands[0], false, &err) < 0
               ? tool_fail (call->operands[0], &err)
               : 0;
}

typedef struct remove_args {
    bool force, dry_run;
} remove_args_t;

const tool_option_t worker_remove_options[] = {
    {0, "dry-run", NULL, "show the effect, and change nothing",
     TOOL_FLAG (remove_args_t, dry_run)},
    {0, "force", NULL,
     "remove a dead worker even if it has the only replica of some chunks; those "
     "chunks are lost",
     TOOL_FLAG (remove_args_t, force)},
    {0},
};

int admin_worker_remove (tool_call_t *call)
{
    const remove_args_t *args = TOOL_ARGS (call, remove_args_t);
    dfs_t *dfs = tool_cluster (call);
    dfs_error_t err = {0};

    if (args->dry_run)
        return preview_end (
            preview_worker_remove (dfs, call->operands[0], args->force));
    if ((args->force ? dfs_worker_abandon (dfs, call->operands[0], &err)
                     : dfs_worker_remove (dfs, call->operands[0], &err)) < 0)
        return tool_fail (call->operands[0], &err);
    tool_say ("removed worker %s from the cluster; run 'dfs-cluster worker remove' to "
              "remove it from cluster.cfg too\n",
              call->operands[0]);
    return 0;
}

int admin_worker_scrub (tool_call_t *call)
{
    dfs_t *dfs = tool_cluster (call);
    dfs_error_t err = {0};
    unsigned told = 0;

    if (dfs_scrub (dfs, call->operands[0], &told, &err) < 0)
        return tool_fail (call->operands[0], &err);
    tool_say ("started a scrub on %u worker%s\n", told, told == 1 ? "" : "s");
    return 0;
}

int admin_repair_resume (tool_call_t *call)
{
    dfs_t *dfs = tool_cluster (call);
    dfs_error_t err = {0};

    return dfs_repair_resume (dfs, &err) < 0 ? tool_fail (NULL, &err) : 0;
}
