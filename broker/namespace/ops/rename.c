/* SPDX-License-Identifier: MPL-2.0 */
/* OpRename: two names change, whatever hangs below them. */
#include "broker/namespace/access/permissions.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/ops/ops.h"
#include "broker/namespace/quota/quota.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dirkey.h"
#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/hardlinks.h"

/* DFS_ELOOP when directory ID is DIR or above it. */
static int check_above (op_t *op, uint64_t id, uint64_t dir, dfs_error_t *err)
{
    for (unsigned depth = 0; depth < DEPTH_MAX; depth++) {
        if (dir == id)
            return fail_reason (err, DFS_ELOOP, REASON_MOVE_INTO_ITSELF);
        if (dir == ROOT_INODE)
            return 0;
        Dfs__RecInode *rec;
        int rc = inode_must (op->view, op->scratch, dir, &rec, err);
        if (rc < 0)
            return rc;
        dir = rec->parent;
    }
    return refuse (err, DFS_ENAMETOOLONG);
}

/* Whether what is at TO may be replaced by what is at FROM. */
static int check_target (op_t *op, const place_t *from, const place_t *to,
                         dfs_error_t *err)
{
    bool from_dir = from->type == DFS__FILE_TYPE__FILE_DIRECTORY;
    bool to_dir = to->type == DFS__FILE_TYPE__FILE_DIRECTORY;
    if (from_dir && !to_dir)
        return refuse (err, DFS_ENOTDIR);
    if (!from_dir && to_dir)
        return refuse (err, DFS_EISDIR);
    if (!to_dir)
        return 0;
    int rc = dentry_none (op->view, to->inode, err);
    return rc == 0 ? refuse (err, DFS_ENOTEMPTY) : rc < 0 ? rc : 0;
}

/* What moves fits where it goes. */
static int check_quota (op_t *op, const place_t *from, const Dfs__RecInode *rec,
                        const place_t *to, dfs_error_t *err)
{
    dirstat_t row = {{0}};
    sums_t by = sums_of (rec);
    int rc = from->type == DFS__FILE_TYPE__FILE_DIRECTORY
                 ? dirstat_read (op->view, from->inode, &row, err)
                 : 0;

    for (int i = 0; i < D_SUMS; i++)
        by.n[i] += row.n[i];
    if (rc >= 0)
        rc = quota_subtract_replaced (op, to, &by, err);
    return rc < 0 ? rc : quota_check (op, to->parent, from->parent, &by, err);
}

int op_rename (op_t *op, const Dfs__OpRename *rename, dfs_error_t *err)
{
    place_t from, to;
    Dfs__RecInode *rec;
    int rc = walk_existing (op->view, op->scratch, WHERE_FROM (rename), 0, &from, err);
    if (rc == 0)
        rc = walk (op->view, op->scratch, WHERE_TO (rename), 0, &to, err);
    if (rc == 0)
        rc = inode_must (op->view, op->scratch, from.inode, &rec, err);
    if (rc < 0)
        return rc;
    if (from.name_len == 0 || to.name_len == 0)
        return fail_reason (err, DFS_EINVAL, REASON_ROOT_MOVE);
    rc = check_version (rec, rename->has_expected_version, rename->expected_version,
                        err);
    if (rc < 0)
        return rc;
    if (to.inode && rename->no_replace)
        return refuse (err, DFS_EEXIST);
    if (from.type == DFS__FILE_TYPE__FILE_DIRECTORY && to.inode != from.inode &&
        (rc = check_above (op, from.inode, to.parent, err)) < 0)
        return rc;
    answer (op, from.inode, rec);
    if (to.inode == from.inode) /* the same name, or two names of one file */
        return 0;
    if (to.inode && (rc = check_target (op, &from, &to, err)) < 0)
        return rc;
    if ((rc = dirkey_check_name (op, rec, from.parent, &to, err)) < 0 ||
        (rc = check_quota (op, &from, rec, &to, err)) < 0)
        return rc;

    op->keep = rename->keep;
    op->n_keep = op->session ? rename->n_keep : 0;
    int subdirs = from.type == DFS__FILE_TYPE__FILE_DIRECTORY;
    bool elsewhere = from.parent != to.parent;
    op->to = &to;
    rc = dentry_remove (op, from.parent, from.name, from.name_len, err);
    op->to = NULL;
    if (rc == 0 && (elsewhere || subdirs))
        rc = touch_directory (op, from.parent, NULL, -subdirs, err);
    if (rc == 0 && subdirs)
        rc = permissions_note_move (op, from.parent, to.parent, err);
    if (rc == 0 && subdirs) /* a bucket policy is for one bucket name */
        rc = acl_unpublish (op, from.inode, err);
    if (rc == 0)
        rc = subdirs
                 ? dirstat_move (op, from.inode, from.parent, to.parent, err)
                 : hardlinks_move (op, from.inode, rec, from.parent, to.parent, err);
    if (rc == 0 && ((elsewhere && subdirs) || namespace_level (op->ns) >= 2)) {
        if (subdirs)
            set_field (rec, parent, to.parent);
        inode_stamp (op, rec, true);
        rc = inode_amend (op, from.inode, rec, err);
    }
    op->from = &from;
    if (rc == 0)
        rc = place_inode (op, &to, from.inode, from.type, err);
    op->from = NULL;
    return rc;
}
