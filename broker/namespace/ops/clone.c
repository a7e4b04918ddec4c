/* SPDX-License-Identifier: MPL-2.0 */
/* Implements OpClone, which copies a file or one of its old versions without moving
 * data. The copy shares the extent pages of the source. Cloning an old version onto its
 * own file rolls that file back. The functions run on the storage thread. */
#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/content/page.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/history/history_view.h"
#include "broker/namespace/history/lock.h"
#include "broker/namespace/ops/inherit.h"
#include "broker/namespace/ops/ops.h"
#include "broker/namespace/ops/version_ops.h"
#include "broker/namespace/quota/quota.h"
#include "broker/namespace/records/dirkey.h"
#include "broker/namespace/records/hardlinks.h"
#include "broker/namespace/records/recent_changes.h"
#include "broker/namespace/records/setid.h"
#include "broker/namespace/records/usage.h"
#include "broker/namespace/records/xattrs.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"

/* Looks up the source file in VIEW, and checks the expected version. */
static int find_source (op_t *op, view_t *view, const Dfs__OpClone *clone,
                        place_t *from, Dfs__RecInode **rec, dfs_error_t *err)
{
    int rc =
        walk_existing (view, op->scratch, WHERE_FROM (clone), WALK_FOLLOW, from, err);
    if (rc == 0 && from->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        rc = refuse (err, DFS_EISDIR);
    if (rc == 0)
        rc = inode_must (view, op->scratch, from->inode, rec, err);
    if (rc == 0 && (*rec)->marker)
        rc = refuse (err, DFS_ENOENT);
    return rc < 0 ? rc
                  : check_version (*rec, clone->has_expected_version,
                                   clone->expected_version, err);
}

/* Copies the content fields, the modification time and the extended attributes of FROM
 * to TO. The caller must have taken a reference to the extent pages. */
static void copy_content (Dfs__RecInode *to, const Dfs__RecInode *from)
{
    set_field (to, size, from->size);
    set_field (to, extents, from->extents);
    to->has_chunks = from->has_chunks; /* absent after a write in place */
    to->chunks = from->chunks;
    message_tell (to, hole_bytes, from->hole_bytes);
    to->has_root = from->root != 0;
    to->root = from->root;
    to->has_recount_from = from->has_recount_from;
    to->recount_from = from->recount_from;
    to->has_chain = from->has_chain;
    to->chain = from->chain;
    to->has_tree = from->has_tree;
    to->tree = from->tree;
    to->mtime_ns = from->mtime_ns;
    to->n_xattrs = from->n_xattrs;
    to->xattrs = from->xattrs;
}

int file_take_content (op_t *op, Dfs__RecInode *rec, const Dfs__RecInode *then,
                       dfs_error_t *err)
{
    int rc = 0;

    copy_content (rec, then);
    if (rec->root)
        rc = rec->policy == then->policy ? page_share (op, rec->root, 1, err)
                                         : remake_pages (op, rec, rec->policy, err);
    rec->version = op->index;
    set_field (rec, generation, op->index);
    set_field (rec, saved_ns, SAVED_NS (op));
    return rc;
}

int file_go_back (op_t *op, uint64_t id, const Dfs__RecInode *version, dfs_error_t *err)
{
    Dfs__RecInode *rec, restored = *version, *then = &restored;
    const place_t at = {.inode = id, .type = version->type};
    version_change_t change = {.type = version->type, .in_place = true};
    int rc = inode_must (op->view, op->scratch, id, &rec, err);
    if (rc == 0 && namespace_level (op->ns) >= FEATURE_RESTORE_IN_PLACE)
        rc = xattrs_keep_settings (op->scratch, rec, then, err);
    if (rc == 0 &&
        namespace_level (op->ns) <
            FEATURE_RESTORE_IN_PLACE) { /* level 2 rolls the policy back too */
        rc = lock_check_reassign (op, rec->policy, then->policy, err);
        rec->policy = then->policy;
    }
    if (rc == 0 && op->not_owner)
        rc = xattrs_keep_privileged (op, rec, then, err);
    if (rc == 0 && namespace_level (op->ns) >= FEATURE_RESTORE_READERS)
        rc = hardlinks_enforce (op->view, op->scratch, id, rec->parent, err);
    if (rc > 0 || (rc == 0 && op->not_owner))
        rc = inherit_from_replaced (op, rec, true, then, err);
    if (rc == 0)
        rc = version_prepare (op, &at, &change, err);
    if (rc == 0)
        rc = version_check_quota (op, &change, then->size, usage_owner (rec), err);
    if (rc == 0)
        rc = quota_check_size (op, rec, then->size, err);
    if (rc == 0)
        rc = file_take_content (op, rec, then, err);
    if (rc < 0)
        return rc;
    rec->mode = then->mode;
    if (!then->has_user || rec->has_uid != then->has_uid || rec->uid != then->uid ||
        rec->has_gid != then->has_gid || rec->gid != then->gid)
        setid_revoke (op, rec);
    answer (op, id, rec);
    return version_replace (op, &change, &at, rec, err);
}

/* Gives COPY, which replaces OLD (or NULL) at TO, its owner, mode and ACL. If both the
 * source and the destination prescribe an ACL, it admits only users whom both admit. */
static int protect_copy (op_t *op, const Dfs__RecInode *source, place_t *to,
                         const Dfs__RecInode *old, bool object, Dfs__RecInode *copy,
                         dfs_error_t *err)
{
    const posix_acl_t own = xattrs_acl (op->view, copy, XATTR_ACL_ACCESS);
    int rc = old ? inherit_keeps_mode (op, old, copy->mode, err) : 0;
    const bool keep = old && (object || rc > 0);

    if (rc >= 0)
        rc = old ? inherit_from_replaced (op, old, keep, copy, err)
                 : inherit_from_directory (op, to, 0, copy, err);
    if (rc < 0 || keep || own.len == 0 ||
        namespace_level (op->ns) < FEATURE_TRANSFER_RULES)
        return rc;
    posix_acl_t acl = old ? xattrs_acl (op->view, old, XATTR_ACL_ACCESS)
                          : xattrs_acl (op->view, to->dir, XATTR_ACL_DEFAULT);
    if (acl.len == 0)
        return 0;
    uint8_t *data = memcpy (arena_need (op->scratch, acl.len), acl.data, acl.len);
    const inode_ids_t from = inode_ids (op->view->catalog, source),
                      ids = inode_ids (op->view->catalog, copy);
    acl.data = data;
    copy->mode &= posix_acl_mode (acl) | 07700;
    copy->mode =
        posix_acl_intersect ((posix_file_t){ids.uid, ids.gid, copy->mode, acl}, data,
                             (posix_file_t){from.uid, from.gid, source->mode, own});
    return xattrs_put_acl (op, copy, XATTR_ACL_ACCESS,
                           posix_acl_is_minimal (acl) ? (posix_acl_t){0} : acl, err);
}

/* Gives the file OLD at TO the content of SOURCE. As after an upload, it keeps its
 * inode, and so its locks. It also keeps its policy if a history lock demands that. */
static int overwrite (op_t *op, const Dfs__RecInode *source, place_t *to,
                      const Dfs__RecInode *old, bool object, version_change_t *change,
                      dfs_error_t *err)
{
    Dfs__RecInode copy = *old;

    copy.mode = source->mode & 07777;
    message_tell (&copy, serial, 0);
    if (lock_check_reassign (op, old->policy, source->policy, &(dfs_error_t){0}) == 0)
        set_field (&copy, policy, source->policy);
    int rc = quota_check_size (op, old, source->size, err);
    if (rc == 0)
        rc = file_take_content (op, &copy, source, err);
    if (rc == 0)
        rc = xattrs_keep_privileged (op, old, &copy, err);
    if (rc == 0)
        rc = protect_copy (op, source, to, old, object, &copy, err);
    if (rc < 0)
        return rc;
    answer (op, to->inode, &copy);
    recent_changes_add (op, to->parent, to->name, to->name_len, to->inode);
    return version_replace (op, change, to, &copy, err);
}

int op_clone (op_t *op, const Dfs__OpClone *clone, dfs_error_t *err)
{
    place_t from, to;
    view_t view = *op->view;
    Dfs__RecInode *rec;
    int rc =
        clone->at ? history_view (op->view, clone->at, op->index - 1, &view, err) : 0;
    if (rc == 0)
        rc = find_source (op, clone->at ? &view : op->view, clone, &from, &rec, err);
    if (rc == 0)
        rc = clone->object
                 ? object_walk (op, WHERE_TO (clone), true, &to, err)
                 : walk (op->view, op->scratch, WHERE_TO (clone), 0, &to, err);
    if (rc < 0)
        return rc;
    if (to.type == DFS__FILE_TYPE__FILE_DIRECTORY)
        return refuse (err, DFS_EISDIR);
    if (to.inode && clone->no_replace)
        return refuse (err, DFS_EEXIST);
    if ((rc = access_transfer_op (op, TRANSFER_COPY, &from, to.parent, err)) < 0)
        return rc;
    if (to.inode == from.inode && clone->at && !clone->lock && !clone->imported)
        return file_go_back (op, to.inode, rec, err);
    version_change_t change = {.hint = WHERE_TO (clone),
                               .lock = clone->lock,
                               .imported = clone->imported,
                               .type = rec->type};
    if ((rc = version_prepare (op, &to, &change, err)) < 0)
        return rc;
    if (to.inode == from.inode && !change.versioned)
        return fail_reason (err, DFS_EINVAL, REASON_SAME_FILE);
    if ((clone->imported || clone->lock) && rec->type != DFS__FILE_TYPE__FILE_REGULAR)
        return fail_reason (err, DFS_EINVAL, REASON_NOT_REGULAR);
    if ((rc = dirkey_check_name (op, rec, 0, &to, err)) < 0)
        return rc;
    if ((rc = xattrs_drop_public_acl (op, rec, err)) < 0)
        return rc;
    const sums_t growth = sums_of (rec);
    Dfs__RecInode *old = NULL;
    if (to.inode && to.type == DFS__FILE_TYPE__FILE_REGULAR && !clone->imported &&
        namespace_level (op->ns) >= FEATURE_MODE_RULES)
        rc = inode_must (op->view, op->scratch, to.inode, &old, err);
    if (rc == 0 && old)
        rc = check_stale (op, old, false, 0, err);
    const uint32_t owner = old ? usage_owner (old) : principal_creator (op);
    if (rc == 0)
        rc = version_check_quota (op, &change, rec->size, owner, err);
    if (rc == 0 && old && old->nlink == 1 && to.name_len > 0 &&
        rec->type == old->type && namespace_level (op->ns) >= FEATURE_LOCK_FENCING)
        return overwrite (op, rec, &to, old, clone->object, &change, err);
    if (rc == 0 && !change.older)
        rc = quota_check_new_for (op, &to, &growth, owner, err);
    if (rc == 0)
        rc = check_named (&to, err);
    if (rc == 0 && !change.older)
        rc = make_parents (op, &to, err);
    if (rc == 0 && rec->root)
        rc = page_share (op, rec->root, 1, err);
    if (rc < 0)
        return rc;
    Dfs__RecInode copy;
    uint64_t id;
    inode_init (op, &copy, rec->type, rec->mode, rec->policy, &id);
    copy_content (&copy, rec);
    hardlinks_set_parent (op, &copy, to.parent);
    answer (op, id, &copy);
    rc = xattrs_keep_privileged (op, old, &copy, err);
    if (rc == 0)
        rc = protect_copy (op, rec, &to, old, clone->object, &copy, err);
    return rc < 0 ? rc : version_place (op, &change, &to, id, &copy, err);
}
