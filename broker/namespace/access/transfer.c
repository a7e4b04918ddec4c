/* SPDX-License-Identifier: MPL-2.0 */
/* Checks the operations that change which protection covers a file. */
#include "broker/namespace/access/decision.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_settings.h"

int access_check_move (op_t *op, const place_t *from, uint64_t to, dfs_error_t *err)
{
    Dfs__RecAcl row;

    if (from->parent == to || !acl_any_enforces (op->view, op->scratch))
        return 0;
    int rc = acl_read (op, from->inode, &row, err);
    if (rc >= 0)
        rc = row.enforce_modes
                 ? 0
                 : modes_cover (
                       op->view, op->scratch,
                       &(place_t){.parent = from->parent, .inode = from->inode}, err);
    if (rc > 0 && (rc = acl_enforces_or (op->view, op->scratch, to, false, err)) == 0)
        return fail_reason (err, DFS_EXDEV, REASON_LEAVES_MODES);
    return rc < 0 ? rc : 0;
}

int access_check_arrival (view_t *view, arena_t *arena, uint32_t user, uint64_t dir,
                          uint64_t parent, dfs_error_t *err)
{
    int rc = dir_settings_has_permissions (view, arena, dir, err);

    if (rc > 0 && (rc = access_decide (view, arena, SUBJECT (user), INSIDE (parent),
                                       ACCESS_MANAGE_IN, NULL, err)) == 0)
        return fail_reason (err, DFS_EPERM, REASON_PERMISSIONS_ENTER_BUCKET);
    return rc < 0 ? rc : 0;
}
