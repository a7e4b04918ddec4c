/* SPDX-License-Identifier: MPL-2.0 */
/* Decides from the directory totals and the table `link` whether an inode belongs to
 * the tree that is being restored. */
#include "broker/namespace/access/restore_gate.h"

#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/hardlinks.h"
#include "broker/namespace/records/inode.h"
#include "msgs/check.h"
#include "msgs/features.h"

int restore_gate_refuse (dfs_error_t *err)
{
    return fail_reason (err, DFS_EAGAIN, REASON_RESTORE_IN_PROGRESS);
}

/* Refuses inode ID if it lies in the blocked tree or, with ABOVE, if it contains that
 * tree. The check uses the current state, regardless of view->at. */
static int check (view_t *view, arena_t *arena, uint64_t id, bool above,
                  dfs_error_t *err)
{
    view_t now = *view;
    Dfs__RecInode *rec;

    if (!restore_gate_closed (view))
        return 0;
    now.at = 0;
    int rc = inode_read (&now, arena, above ? now.restore_root : id, &rec, err);
    if (rc == 0)
        rc = now.restore_index != 0;
    else if (rc > 0 && rec->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        rc = above ? dirstat_is_within (&now, arena, now.restore_root, id, err)
                   : dirstat_is_within (&now, arena, id, now.restore_root, err);
    else if (rc > 0)
        rc = above ? 0
                   : hardlinks_within (&now, arena, id, rec, now.restore_root,
                                       HARDLINKS_ANY, err);
    view->broken |= now.broken;
    return rc > 0 ? restore_gate_refuse (err) : rc;
}

int restore_gate_inode (view_t *view, arena_t *arena, uint64_t id, dfs_error_t *err)
{
    return check (view, arena, id, false, err);
}

int restore_gate_above (view_t *view, arena_t *arena, uint64_t dir, dfs_error_t *err)
{
    return check (view, arena, dir, true, err);
}

int restore_gate_history (const op_t *op, dfs_error_t *err)
{
    return op->ns->counters[C_RESTORE_JOB] ? restore_gate_refuse (err) : 0;
}

bool restore_gate_is_decided (const op_t *op, const Dfs__OpRestore *request)
{
    return namespace_level (op->ns) >= FEATURE_RESTORE_IN_PLACE &&
           request->job & RESTORE_DECIDED;
}
