/* SPDX-License-Identifier: MPL-2.0 */
/* The only state of a move is RecInode.twin_of. doc/design/versions.md has the reasons.
 */
#include "broker/namespace/ops/twin.h"

#include <string.h>
#include <sys/stat.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/history/heir_table.h"
#include "broker/namespace/ops/ops.h"
#include "broker/namespace/ops/version_ops.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/xattrs.h"
#include "msgs/transport/envelope.h"

/* Refuses a twin that lacks a protection which its SOURCE has got since. */
static int check_protection (op_t *op, uint64_t source, uint64_t id,
                             const Dfs__RecInode *twin, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    Dfs__RecAcl acl;
    int rc = inode_must (op->view, op->scratch, source, &rec, err);

    if (rc < 0 || (rc = acl_read (op, source, &acl, err)) < 0)
        return rc;
    const posix_acl_t old = xattrs_acl (op->view, rec, XATTR_ACL_ACCESS),
                      new = xattrs_acl (op->view, twin, XATTR_ACL_ACCESS);
    rc = twin->mode & ~rec->mode & 0777 || rec->mode & ~twin->mode & S_ISVTX ||
         twin->uid != rec->uid || inode_owner (twin) != inode_owner (rec) ||
         twin->gid != rec->gid || old.len != new.len ||
         (old.len && memcmp (old.data, new.data, old.len) != 0);
    if (rc == 0 && acl.closed)
        rc = access_exposes (op->view, op->scratch, source, id, err);
    return rc > 0 ? fail_reason (err, DFS_ECONFLICT, REASON_MOVE_NOT_TWIN) : rc;
}

/* A name enters the twin DEST of SOURCE without a write mode, so the modes must still
 * allow this user to rename the top of the tree. */
static int check_top (op_t *op, uint64_t source, uint64_t dest, dfs_error_t *err)
{
    place_t top = {.parent = source, .type = DFS__FILE_TYPE__FILE_DIRECTORY};
    const size_t mark = arena_mark (op->scratch);
    Dfs__RecInode *twin;
    Dfs__RecAcl acl;
    int rc;

    while ((rc = inode_must (op->view, op->scratch, dest, &twin, err)) == 0 &&
           twin->twin_of == top.parent) {
        top.inode = top.parent;
        dest = twin->parent;
        if ((rc = acl_read (op, top.inode, &acl, err)) < 0 ||
            (rc = inode_to_parent (op->view, op->scratch, INODE_MUST, &top.parent,
                                   err)) < 0)
            return rc;
        if (acl.enforce_modes && !principal_is_admin (op->view->catalog, op->user))
            return refuse (err, DFS_EPERM);
        arena_rewind (op->scratch, mark);
    }
    if (rc == 0)
        rc = access_require (op->view, op->scratch, SUBJECT_OF (op), &top,
                             ACCESS_REMOVE | ACCESS_ONLY_MODES, err);
    if (rc < 0 || dest == top.parent ||
        (rc = access_require (op->view, op->scratch, SUBJECT_OF (op), &top,
                              ACCESS_MODE_WRITE, err)) < 0)
        return rc;
    return access_require (op->view, op->scratch, SUBJECT_OF (op),
                           &(place_t){.parent = dest}, ACCESS_ADD | ACCESS_ONLY_MODES,
                           err);
}

int twin_check (op_t *op, const Dfs__OpRename *rename, const place_t *from,
                const place_t *to, dfs_error_t *err)
{
    const bool directory = from->type == DFS__FILE_TYPE__FILE_DIRECTORY,
               whole = rename->step < DFS__RENAME_STEP__RENAME_BEGIN,
               same_name = from->name_len == to->name_len &&
                           memcmp (from->name, to->name, to->name_len) == 0;
    Dfs__RecInode *parent, *target = NULL;

    if (whole && !rename->inner && (!directory || rename->exchange))
        return 0;
    int rc = inode_must (op->view, op->scratch, to->parent, &parent, err);
    if (rc == 0 && to->inode)
        rc = inode_must (op->view, op->scratch, to->inode, &target, err);
    if (rc < 0)
        return rc;
    const bool paired = target && target->twin_of == from->inode;
    if (whole && paired)
        return fail_reason (err, DFS_ENOTEMPTY, REASON_MOVE_UNFINISHED);
    if (same_name && parent->twin_of == from->inode)
        return fail_reason (err, DFS_ENOTEMPTY, REASON_MOVE_UNFINISHED_ABOVE);
    if (rename->exchange || (!whole && !directory) ||
        rename->step > DFS__RENAME_STEP__RENAME_END ||
        (rename->step == DFS__RENAME_STEP__RENAME_END && !paired) ||
        (rename->inner &&
         (parent->twin_of != from->parent || !same_name || !rename->no_replace)))
        return fail_reason (err, DFS_ECONFLICT, REASON_MOVE_NOT_TWIN);
    if (rename->inner && (rc = check_top (op, from->parent, to->parent, err)) == 0)
        rc = check_protection (op, from->parent, to->parent, parent, err);
    return rc < 0 ? rc : paired;
}

/* The source keeps its settings for now, so the user must be allowed to create them. */
static int check_settings (op_t *op, const place_t *from, const place_t *to,
                           dfs_error_t *err)
{
    Dfs__RecAcl acl;
    dirstat_t row;
    int rc = acl_read (op, from->inode, &acl, err);

    if (rc < 0 || (rc = dirstat_read (op->view, from->inode, &row, err)) < 0)
        return rc;
    if (row.n[D_BUCKETS] || acl.home || acl.anonymous ||
        (acl.enforce_modes && !principal_is_admin (op->view->catalog, op->user)))
        return refuse (err, DFS_EPERM);
    if (!acl.closed && !acl.n_shares && !row.n[D_QUOTA_BYTES] && !row.n[D_QUOTA_FILES])
        return 0;
    rc = access_require (op->view, op->scratch, SUBJECT_OF (op), to,
                         ACCESS_MANAGE_IN | ACCESS_NO_MODES, err);
    return rc < 0 ? rc
                  : access_require (op->view, op->scratch, SUBJECT_OF (op), from,
                                    ACCESS_MANAGE | ACCESS_NO_MODES, err);
}

int twin_check_key (op_t *op, const Dfs__OpRename *rename, place_t to,
                    const tree_walk_t *walk, Dfs__FileType type, dfs_error_t *err)
{
    version_change_t change = {.type = type, .hint = WHERE_TO (rename)};
    const size_t mark = arena_mark (op->scratch);

    to.inode = 0;
    to.type = DFS__FILE_TYPE__FILE_NONE;
    to.rest = walk->path;
    to.rest_len = walk->len ? walk->len - tree_walk_enters (walk) : 0;
    const int rc = version_plan (op, &to, &change, err);
    arena_rewind (op->scratch, mark);
    return rc;
}

int twin_begin (op_t *op, const place_t *from, const Dfs__RecInode *rec,
                const place_t *to, dfs_error_t *err)
{
    version_change_t change = {.type = from->type};
    Dfs__RecInode twin = *rec, *parent;
    int rc = check_settings (op, from, to, err);

    if (rc < 0 || (rc = version_prepare (op, to, &change, err)) < 0 ||
        (rc = inode_must (op->view, op->scratch, to->parent, &parent, err)) < 0 ||
        (rc = xattrs_drop_public_acl (op, &twin, err)) < 0)
        return rc;
    if (parent->key_id != rec->key_id)
        return fail_reason (err, DFS_EPERM, REASON_ACROSS_KEYS);
    if (to->inode && (rc = bucket_forget (op, to->inode, err)) < 0)
        return rc;
    const uint64_t id = op->ns->counters[C_NEXT_INODE]++;
    twin.version = twin.since = op->index;
    twin.has_origin = twin.has_origin_at = twin.has_restored = twin.has_pruned =
        twin.has_policy_since = false;
    set_field (&twin, parent, to->parent);
    set_field (&twin, subdirs, 0);
    set_field (&twin, twin_of, from->inode);
    set_field (&twin, twin_mtime_ns, rec->mtime_ns);
    inode_stamp (op, &twin, false);
    answer (op, id, &twin);
    rc = version_place (op, &change, to, id, &twin, err);
    if (rc == 0)
        rc = acl_note_move (op, from->parent, to->parent, err);
    return rc < 0 ? rc : dir_settings_copy (op, from->inode, id, true, err);
}

int twin_end (op_t *op, const place_t *from, const place_t *to, dfs_error_t *err)
{
    Dfs__RecInode *twin;
    const int empty = dentry_none (op->view, from->inode, err);
    const int stays = empty > 0   ? bucket_is_guard (op, from, err)
                      : empty < 0 ? empty
                                  : 1;
    int rc =
        stays < 0 ? stays : inode_must (op->view, op->scratch, to->inode, &twin, err);

    if (rc < 0 || (!stays && (rc = bucket_check_rmdir (op, from, err)) < 0))
        return rc;
    set_field (op->result, inode, stays ? from->inode : to->inode);
    message_tell (op->result, size, !empty);
    twin->mtime_ns = twin->twin_mtime_ns;
    twin->has_twin_of = twin->has_twin_mtime_ns = stays;
    inode_stamp (op, twin, false);
    if ((rc = inode_amend (op, to->inode, twin, err)) < 0 || stays)
        return rc;
    rc = bucket_forget (op, from->inode, err);
    return rc < 0 ? rc : take_away (op, from, err);
}

int twin_expect_copy (op_t *op, const place_t *from, const place_t *to,
                      dfs_error_t *err)
{
    const unsigned flags =
        HEIR_COPY | (from->type == DFS__FILE_TYPE__FILE_DIRECTORY ? HEIR_DIRECTORY : 0);
    const int rc = access_transfer_op (op, TRANSFER_MOVE, from, to->parent, err);

    if (rc < 0 && rc != DFS_EXDEV)
        return rc;
    return heir_table_protect (op,
                               heir_table_name (from->inode, to->parent, to->name,
                                                to->name_len, op->index, flags),
                               err);
}
