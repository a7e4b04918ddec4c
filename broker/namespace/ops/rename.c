/* SPDX-License-Identifier: MPL-2.0 */
/* OpRename: two names change, whatever hangs below them. */
#include "broker/namespace/access/access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/content/page.h"
#include "broker/namespace/ops/inherit.h"
#include "broker/namespace/ops/ops.h"
#include "broker/namespace/ops/twin.h"
#include "broker/namespace/ops/version_ops.h"
#include "broker/namespace/quota/quota.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/dirkey.h"
#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/hardlinks.h"
#include "broker/namespace/records/usage.h"
#include "broker/namespace/records/xattrs.h"
#include "broker/namespace/versions/version_event.h"
#include "msgs/features.h"

/* DFS_ELOOP when directory ID is DIR or above it. */
static int check_above (op_t *op, uint64_t id, uint64_t dir, dfs_error_t *err)
{
    for (unsigned depth = 0; depth < DEPTH_MAX; depth++) {
        if (dir == id)
            return fail_reason (err, DFS_ELOOP, REASON_MOVE_INTO_ITSELF);
        if (dir == ROOT_INODE)
            return 0;
        int rc = inode_to_parent (op->view, op->scratch, INODE_MUST, &dir, err);
        if (rc < 0)
            return rc;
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
    if (rc <= 0)
        return rc < 0 ? rc : refuse (err, DFS_ENOTEMPTY);
    rc = access_transfer_op (op, TRANSFER_REMOVE, to, 0, err);
    return rc < 0 ? rc : bucket_check_rmdir (op, to, err);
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

/* The versions of the old key and of the new one. */
typedef struct keys {
    version_change_t from, to;
} keys_t;

/* The versions that stay behind add to the totals of their buckets and above. */
static int check_version_quota (op_t *op, const keys_t *keys, const place_t *from,
                                const Dfs__RecInode *rec, const place_t *to,
                                dfs_error_t *err)
{
    const sums_t its = sums_of (rec);
    const uint64_t bucket = keys->to.key.bucket.dir;
    sums_t by = its;

    if (!keys->from.saves && !keys->to.saves)
        return 0;
    int rc = keys->to.saves ? 0 : quota_subtract_replaced (op, to, &by, err);
    if (rc == 0)
        rc = quota_check (op, bucket ? bucket : to->parent,
                          keys->from.saves ? 0 : from->parent, &by, err);
    return rc < 0 || !keys->from.saves
               ? rc
               : quota_check_user (op, usage_owner (rec), &its, err);
}

static int plan_versions (op_t *op, keys_t *keys, const place_t *from,
                          const Dfs__RecInode *rec, const place_t *to, dfs_error_t *err)
{
    keys->from.type = keys->to.type = from->type;
    int rc = version_prepare (op, from, &keys->from, err);
    if (rc == 0)
        rc = version_prepare (op, to, &keys->to, err);
    if (rc < 0)
        return rc;
    if (from->type == DFS__FILE_TYPE__FILE_DIRECTORY) {
        rc = bucket_check_move (op, from, keys->from.key.bucket.dir,
                                keys->to.key.bucket.dir, err);
        /* Its permissions would cover the versions of keys that were deleted there. */
        return rc < 0 || !bucket_is_versioned (&keys->to.key.bucket)
                   ? rc
                   : access_transfer_op (op, TRANSFER_SETTINGS, from, to->parent, err);
    }
    if (keys->to.key.bucket.dir && rec->nlink > 1)
        return fail_reason (err, DFS_EXDEV, REASON_BUCKET_LINK);
    return check_version_quota (op, keys, from, rec, to, err);
}

/* Gives the old key its marker, and saves the outgoing versions of both keys. */
static int save_versions (op_t *op, keys_t *keys, const place_t *to, dfs_error_t *err)
{
    int rc = version_save (op, &keys->from, err);

    if (rc == 0)
        rc = version_add_marker (op, &keys->from, err);
    op->result->object = NULL;
    if (rc == 0 && to->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        rc = bucket_forget (op, to->inode, err);
    return rc < 0 ? rc : version_save (op, &keys->to, err);
}

/* Writes REC of the moved inode ID. The history must keep the version that it was. */
static int write_moved (op_t *op, const keys_t *keys, const place_t *to, uint64_t id,
                        Dfs__RecInode *rec, dfs_error_t *err)
{
    int rc = version_stamp (op, &keys->to, to, id, rec, err);

    if (rc == 0)
        rc = xattrs_drop_public_acl (op, rec, err);
    inode_stamp (op, rec, true);
    if (rc < 0 || rec->type != DFS__FILE_TYPE__FILE_REGULAR ||
        (!keys->from.versioned && !keys->to.versioned))
        return rc < 0 ? rc : inode_amend (op, id, rec, err);
    rc = rec->root ? page_share (op, rec->root, 1, err) : 0;
    return rc < 0 ? rc : inode_supersede (op, id, rec, err);
}

/* Removes the name FROM, and accounts for its inode REC at TO. */
static int leave (op_t *op, const keys_t *keys, const place_t *from, Dfs__RecInode *rec,
                  const place_t *to, dfs_error_t *err)
{
    int subdirs = from->type == DFS__FILE_TYPE__FILE_DIRECTORY;
    bool elsewhere = from->parent != to->parent;
    op->to = to;
    int rc = dentry_remove (op, from->parent, from->name, from->name_len, err);
    op->to = NULL;
    if (rc == 0 && (elsewhere || subdirs))
        rc = touch_directory (op, from->parent, NULL, -subdirs, err);
    if (rc == 0 && subdirs &&
        (rc = version_event_tree (op, from, from->inode, err)) == 0)
        rc = version_event_tree (op, to, from->inode, err);
    if (rc == 0 && subdirs)
        rc = bucket_note_move (op, from->inode, to, err);
    if (rc == 0 && subdirs)
        rc = acl_note_move (op, from->parent, to->parent, err);
    if (rc == 0 && subdirs) /* a bucket policy is for one bucket name */
        rc = acl_unpublish (op, from->inode, err);
    if (rc == 0)
        rc = subdirs
                 ? dirstat_move (op, from->inode, from->parent, to->parent, err)
                 : hardlinks_move (op, from->inode, rec, from->parent, to->parent, err);
    if (rc == 0 && ((elsewhere && subdirs) ||
                    namespace_level (op->ns) >= FEATURE_POSIX_ATTRIBUTES)) {
        dir_settings_note_move (op, rec, to->parent);
        if (subdirs)
            set_field (rec, parent, to->parent);
        rc = write_moved (op, keys, to, from->inode, rec, err);
    }
    return rc;
}

/* Gives the inode that has left FROM the name TO. */
static int arrive (op_t *op, const place_t *from, const place_t *to, dfs_error_t *err)
{
    op->from = from;
    const int rc = place_inode (op, to, from->inode, from->type, err);
    op->from = NULL;
    return rc;
}

/* --- an exchange: two moves in one entry, which replace nothing --- */

typedef struct side {
    place_t at;
    Dfs__RecInode *rec;
    version_change_t key;
} side_t;

/* Checks that the inode of SELF may take the name of OTHER. */
static int check_side (op_t *op, const side_t *self, const side_t *other,
                       dfs_error_t *err)
{
    const place_t *from = &self->at, *to = &other->at;
    int rc;

    if (from->type == DFS__FILE_TYPE__FILE_DIRECTORY &&
        ((rc = check_above (op, from->inode, to->parent, err)) < 0 ||
         (rc = bucket_check_move (op, from, false, false, err)) < 0))
        return rc;
    if ((self->key.key.bucket.dir || other->key.key.bucket.dir) &&
        (from->type != DFS__FILE_TYPE__FILE_REGULAR || self->rec->nlink > 1))
        return fail_reason (err, DFS_EXDEV, REASON_BUCKET_EXCHANGE);
    rc = dirkey_check_name (op, self->rec, from->parent, to, err);
    return rc < 0 ? rc : check_quota (op, from, self->rec, to, err);
}

/* Checks the quotas for the version that stays behind at SELF. The saved versions of
 * both sides are counted together, which can be too strict if they have different
 * buckets. */
static int check_saved (op_t *op, const side_t *self, const side_t *other,
                        dfs_error_t *err)
{
    const sums_t own = sums_of (self->rec), incoming = sums_of (other->rec);
    const uint64_t bucket = self->key.key.bucket.dir;
    const uint32_t owner = usage_owner (self->rec);
    sums_t saved = own;

    if (!self->key.saves)
        return 0;
    for (int i = 0; other->key.saves && i < D_SUMS; i++)
        saved.n[i] += incoming.n[i];
    int rc = quota_check (op, bucket, other->at.parent, &incoming, err);
    if (rc == 0)
        rc = quota_check (op, bucket, 0, &saved, err);
    return rc < 0 ? rc
                  : quota_check_user (op, owner,
                                      owner == usage_owner (other->rec) ? &saved : &own,
                                      err);
}

static int exchange (op_t *op, side_t sides[2], dfs_error_t *err)
{
    int rc = inode_must (op->view, op->scratch, sides[1].at.inode, &sides[1].rec, err);

    for (int i = 0; rc == 0 && i < 2; i++) {
        sides[i].key.type = sides[!i].at.type;
        rc = version_prepare (op, &sides[i].at, &sides[i].key, err);
    }
    for (int i = 0; rc == 0 && i < 2; i++)
        rc = check_side (op, &sides[i], &sides[!i], err);
    for (int i = 0; rc == 0 && i < 2; i++)
        rc = check_saved (op, &sides[i], &sides[!i], err);
    for (int i = 0; rc == 0 && i < 2; i++)
        rc = version_save (op, &sides[i].key, err);
    for (int i = 0; rc == 0 && i < 2; i++)
        rc = leave (op, &(keys_t){sides[i].key, sides[!i].key}, &sides[i].at,
                    sides[i].rec, &sides[!i].at, err);
    for (int i = 0; rc == 0 && i < 2; i++) {
        place_t vacant = sides[!i].at;
        vacant.inode = 0;
        rc = arrive (op, &sides[i].at, &vacant, err);
    }
    op->result->object = NULL;
    return rc;
}

/* --- the operation --- */

/* The first twin needs space for the whole tree, and for the versions that will stay.
 */
static int begin_twin (op_t *op, bool inner, const place_t *from,
                       const Dfs__RecInode *rec, const place_t *to, dfs_error_t *err)
{
    tracked_t source = {0}, dest;
    int rc = check_quota (op, from, rec, to, err);

    if (rc == 0 && !inner)
        rc = bucket_find (op->view, op->scratch, from->parent, &source, err);
    if (rc > 0 && bucket_is_versioned (&source) &&
        (rc = bucket_find (op->view, op->scratch, to->parent, &dest, err)) >= 0)
        rc = check_quota (op, &(place_t){.inode = from->inode, .type = from->type}, rec,
                          INSIDE (dest.dir ? dest.dir : to->parent), err);
    const sums_t own = sums_of (rec);
    if (rc >= 0)
        rc = quota_check (op, to->parent, 0, &own, err);
    return rc < 0 ? rc : twin_begin (op, from, rec, to, err);
}

int op_rename (op_t *op, const Dfs__OpRename *rename, dfs_error_t *err)
{
    keys_t keys = {.from.hint = WHERE_FROM (rename), .to.hint = WHERE_TO (rename)};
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
    if (!to.inode && rename->exchange)
        return refuse (err, DFS_ENOENT);
    if (rename->step == DFS__RENAME_STEP__RENAME_COPY && !rename->inner)
        return twin_expect_copy (op, &from, &to, err);
    const int paired = twin_check (op, rename, &from, &to, err);
    if (paired < 0)
        return paired;
    if (to.inode && rename->no_replace && !paired)
        return refuse (err, DFS_EEXIST);
    if (from.type == DFS__FILE_TYPE__FILE_DIRECTORY && to.inode != from.inode &&
        (rc = check_above (op, from.inode, to.parent, err)) < 0)
        return rc;
    answer (op, from.inode, rec);
    if (to.inode == from.inode) /* the same name, or two names of one file */
        return 0;
    rc = access_transfer (op, op->scratch, SUBJECT_OF (op),
                          &(transfer_t){TRANSFER_MOVE, &from, to.parent, rename->inner},
                          err);
    /* The later steps of a move by names check each name. */
    if (rc == 0 && !paired)
        rc = access_check_keys (op, &from, &to, err);
    if (rc == 0 && rename->exchange &&
        (rc = access_transfer_op (op, TRANSFER_MOVE, &to, from.parent, err)) == 0)
        rc = access_check_keys (op, &to, &from, err);
    if (rc < 0)
        return rc;
    if (rename->exchange)
        return exchange (op, (side_t[]){{from, rec, keys.from}, {to, NULL, keys.to}},
                         err);
    if (paired) {
        set_field (op->result, inode, to.inode);
        return rename->step == DFS__RENAME_STEP__RENAME_END
                   ? twin_end (op, &from, &to, err)
                   : 0;
    }
    if (to.inode && (rc = check_target (op, &from, &to, err)) < 0)
        return rc;
    if (rename->step == DFS__RENAME_STEP__RENAME_BEGIN)
        return begin_twin (op, rename->inner, &from, rec, &to, err);
    if ((rc = dirkey_check_name (op, rec, from.parent, &to, err)) < 0 ||
        (rc = plan_versions (op, &keys, &from, rec, &to, err)) < 0 ||
        (rc = check_quota (op, &from, rec, &to, err)) < 0 ||
        (rc = inherit_group_of_name (op, &to, true, rec, err)) < 0 ||
        (rc = save_versions (op, &keys, &to, err)) < 0)
        return rc;

    op->keep = rename->keep;
    op->n_keep = op->session ? rename->n_keep : 0;
    rc = leave (op, &keys, &from, rec, &to, err);
    return rc < 0 ? rc : arrive (op, &from, &to, err);
}
