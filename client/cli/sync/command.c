/* SPDX-License-Identifier: MPL-2.0 */
/* Runs the steps of "dfs-client sync". */
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/remote/copy_remote.h"
#include "client/cli/sync/sync.h"
#include "client/cli/verbs.h"
#include "client/tool/progress.h"
#include "common/memory.h"

static int run (sync_t *self, const char **operands, size_t n, dfs_error_t *err)
{
    const spool_t *plan = self->plan;

    if (sync_open (self, operands, n, err) < 0 || sync_examine_dest (self, err) < 0 ||
        sync_scan (self, err) < 0)
        return err->code;
    sync_plan (self);
    uint64_t deleted =
        plan[SYNC_REPLACE].count + plan[SYNC_DELETE].count + plan[SYNC_RMDIR].count;
    int rc = self->delete_extra ? copy_check_deletions (self->delete_max, deleted,
                                                        self->dest.entries.count, err)
                                : 0;
    if (rc < 0 && !self->dry_run)
        return rc;
    sync_report_begin ();
    sync_apply (self);
    if (rc < 0) /* the dry run has shown which deletions exceed the limit */
        tool_worst (&self->status, tool_fail (NULL, err));
    sync_report_losses (self);
    sync_report_end (self);
    return 0;
}

static void clear (sync_t *self)
{
    for (int i = 0; i < SYNC_PHASES; i++)
        spool_clear (&self->plan[i]);
    for (int i = 0; i < SYNC_LOSS_KINDS; i++)
        spool_clear (&self->losses.paths[i]);
    for (size_t i = 0; i < self->n_operands; i++)
        sync_tree_clear (&self->operands[i]);
    free (self->operands);
    sync_tree_clear (&self->source);
    sync_tree_clear (&self->dest);
    hard_links_clear (&self->links);
    free (self->name);
    free (self->missing_parent);
    map_destroy (&self->renames, free);
    filter_clear (&self->filter);
    dfs_close (&self->dfs);
}

int verb_sync (tool_call_t *call)
{
    sync_t self = *TOOL_ARGS (call, sync_t);
    dfs_error_t err = {0};

    if (self.help && call->n == 0)
        tool_help ();
    if (self.checksum + self.size_only + self.ignore_times > 1)
        tool_usage ("use only one of --checksum, --size-only and --ignore-times");
    tool_operands (call, 2, INT_MAX);
    const size_t n = (size_t)call->n;
    const char **operands = memory_zalloc (n * sizeof *operands);
    memcpy (operands, call->operands, n * sizeof *operands);
    if (run (&self, operands, n, &err) < 0)
        tool_worst (&self.status, tool_fail (NULL, &err));
    free (operands);
    clear (&self);
    fflush (stdout);
    progress_finish_signal ();
    return self.status;
}
