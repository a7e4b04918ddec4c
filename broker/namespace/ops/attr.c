/* SPDX-License-Identifier: MPL-2.0 */
/* OpSetattr, and attributes that come with other operations. */
#include <sys/stat.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/version_path.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/content/page.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/history/lock.h"
#include "broker/namespace/history/object_lock.h"
#include "broker/namespace/ops/inherit.h"
#include "broker/namespace/ops/ops.h"
#include "broker/namespace/ops/version_ops.h"
#include "broker/namespace/records/dirkey.h"
#include "broker/namespace/records/object_headers.h"
#include "broker/namespace/records/recent_changes.h"
#include "broker/namespace/records/recount.h"
#include "broker/namespace/records/setid.h"
#include "broker/namespace/records/xattrs.h"
#include "msgs/features.h"
#include "msgs/path.h"
#include "msgs/xattr_set.h"

int remake_pages (op_t *op, Dfs__RecInode *rec, uint32_t policy, dfs_error_t *err)
{
    rec->recount_from = 0;
    rec->has_recount_from =
        rec->extents > REMAKE_EXTENTS && namespace_level (op->ns) >= FEATURE_RECOUNT;
    if (rec->has_recount_from)
        return page_share (op, rec->root, 1, err);
    if (rec->extents > REMAKE_EXTENTS)
        return fail_reason (err, DFS_ETOOBIG, REASON_ASSIGN_EXTENT_LIMIT);
    Dfs__RecExtent **list;
    size_t n, n_leaves = 0;
    uint64_t offset;
    int rc = page_extents (op->view, op->scratch, rec->root, PAGE_BY_NUMBER, 0,
                           REMAKE_EXTENTS, &list, &n, &offset, err);
    branch_t leaves[REMAKE_EXTENTS / PAGE_EXTENTS], whole = {0};
    if (rc == 0)
        rc = page_leaves (op, policy, list, n, leaves, &n_leaves, err);
    if (rc == 0)
        rc = page_build (op, leaves, n_leaves, &whole, err);
    rec->root = whole.page;
    return rc;
}

/* Stores the IDs that REC has only through its owner, so that they stay when that owner
 * or the set-ID bits change. */
static void store_ids (const op_t *op, Dfs__RecInode *rec)
{
    const inode_ids_t ids = inode_ids (&op->ns->catalog, rec);

    if (ids.uid != UINT32_MAX)
        set_field (rec, uid, ids.uid);
    if (ids.gid != UINT32_MAX)
        set_field (rec, gid, ids.gid);
}

/* A file belongs to the user who has its UID. A file that is given to an unmapped UID
 * passes to the owner of the key. */
static void change_uid (const op_t *op, uint32_t uid, Dfs__RecInode *rec)
{
    const catalog_t *catalog = &op->ns->catalog;
    const uint32_t user = principal_of_uid (catalog, op->user, uid);

    if (user || inode_ids (catalog, rec).mapped)
        inode_set_owner (op, rec, user ? user : principal_owner (catalog, op->user));
    set_field (rec, uid, uid);
}

static int change_attributes (op_t *op, const Dfs__OpSetattr *set, Dfs__RecInode *rec,
                              dfs_error_t *err)
{
    bool gives = principal_may_chown (&op->ns->catalog, op->user);
    inode_part_owner (op, rec);
    if (gives && (set->has_uid || (set->has_mode && set->mode & (S_ISUID | S_ISGID))))
        store_ids (op, rec);
    if ((set->has_uid || set->has_gid) && rec->type != DFS__FILE_TYPE__FILE_DIRECTORY &&
        xattrs_drop_capability (op, rec, err) < 0)
        return DFS_ENOMEM;
    if (set->clear_setid || set->has_uid || set->has_gid)
        setid_clear_executable (op, rec);
    if (set->has_mode && !op->not_owner)
        inherit_set_mode (rec, set->mode, set->setuid);
    else if (inode_is_implicit (rec) &&
             namespace_level (op->ns) >= FEATURE_IMPLICIT_SETTINGS &&
             (set->has_uid || set->has_gid || set->n_xattrs))
        rec->mode &= ~(uint32_t)DIR_IMPLICIT; /* it must outlive its objects now */
    if (set->has_uid && gives)
        change_uid (op, set->uid, rec);
    if (set->has_gid && gives)
        set_field (rec, gid, set->gid);
    if (set->has_mtime_ns)
        rec->mtime_ns = set->mtime_ns;
    if (set->has_atime_ns)
        set_field (rec, atime_ns, set->atime_ns);
    const Dfs__RecXattr *acl = xattrs_public_acl (rec);
    const int rc = xattrs_change (op, set->xattrs, set->n_xattrs, rec, err);
    return rc < 0 ? rc : access_record_acl (op, acl, rec, err);
}

/* Changes the attributes of REC, which remains the same object version. */
static int change_in_place (op_t *op, const Dfs__OpSetattr *set, Dfs__RecInode *rec,
                            dfs_error_t *err)
{
    const Dfs__RecInode old = *rec;
    const int rc = change_attributes (op, set, rec, err);

    return rc < 0 || !old.lock || xattrs_same_object_metadata (&old, rec)
               ? rc
               : object_lock_check_delete (op, &old, false, err);
}

static bool changes_import_record (const op_t *op, const Dfs__OpSetattr *set)
{
    for (size_t i = 0; i < set->n_xattrs; i++)
        if (xattr_is_import_record (set->xattrs[i]))
            return namespace_level (op->ns) >= FEATURE_IMPORT_RECORD;
    return false;
}

/* The record decides which locks and policies a manager's import replaces. */
static int check_import_record (op_t *op, uint64_t id, const Dfs__RecInode *rec,
                                dfs_error_t *err)
{
    const bool is_dir = rec->type == DFS__FILE_TYPE__FILE_DIRECTORY;
    version_key_t key;
    int rc = is_dir ? 0 : version_key_of_inode (op->view, op->scratch, id, &key, err);

    if (rc > 0)
        rc = version_may_manage (op, &key, err);
    else if (rc == 0)
        rc = access_decide (op->view, op->scratch, SUBJECT_OF (op),
                            INSIDE (is_dir ? id : rec->parent), ACCESS_MANAGE_IN, NULL,
                            err);
    if (rc == 0)
        return fail_reason (err, DFS_EPERM, REASON_IMPORT_DENIED);
    return rc < 0 ? rc : 0;
}

static int check_embedded (const Dfs__OpSetattr *set, dfs_error_t *err)
{
    if (set->path_base || set->path.len || set->has_policy || set->owner ||
        set->has_version_id)
        return fail_reason (err, DFS_EINVAL, REASON_ATTRIBUTES_INVALID);
    return 0;
}

int renew_attributes (op_t *op, const Dfs__OpSetattr *set, bool appends,
                      Dfs__RecInode *rec, dfs_error_t *err)
{
    int rc = object_headers_renew (op, set, appends, rec, err);
    if (rc < 0 || !set)
        return rc;
    /* New content may have any record, because it lacks the source's ID and time. */
    if (rec->type == DFS__FILE_TYPE__FILE_DIRECTORY && changes_import_record (op, set))
        return fail_reason (err, DFS_EINVAL, REASON_ATTRIBUTES_INVALID);
    rc = check_embedded (set, err);
    return rc < 0 ? rc : change_attributes (op, set, rec, err);
}

int amend_attributes (op_t *op, const Dfs__OpSetattr *set, Dfs__RecInode *rec,
                      dfs_error_t *err)
{
    const int rc = set ? check_embedded (set, err) : 0;

    if (set && changes_import_record (op, set))
        return fail_reason (err, DFS_EINVAL, REASON_ATTRIBUTES_INVALID);
    return rc < 0 || !set ? rc : change_in_place (op, set, rec, err);
}

int check_attributes (op_t *op, const Dfs__OpSetattr *set, const Dfs__RecInode *old,
                      dfs_error_t *err)
{
    Dfs__RecInode trial = DFS__REC_INODE__INIT;
    if (old)
        trial = *old;
    return set ? renew_attributes (op, set, true, &trial, err) : 0;
}

/* As on Linux, the owner of REC may choose one of that owner's groups. */
static void choose_own_group (const op_t *op, uint32_t gid, Dfs__RecInode *rec)
{
    const catalog_t *catalog = &op->ns->catalog;
    const inode_ids_t ids = inode_ids (catalog, rec);
    const uint32_t person = principal_creator (op);

    if (namespace_level (op->ns) >= FEATURE_SAFE_SAVES && gid != ids.gid &&
        !principal_may_chown (catalog, op->user) && inode_owner (rec) == person &&
        (ids.mapped || ids.uid == UINT32_MAX) &&
        principal_has_gid (catalog, catalog_user (catalog, person), gid))
        inherit_set_group (rec, gid);
}

/* What is made by others than these has no uid: it is theirs where they are. */
static int check_ids (const op_t *op, const Dfs__OpSetattr *set,
                      const Dfs__RecInode *rec, dfs_error_t *err)
{
    const inode_ids_t ids = inode_ids (&op->ns->catalog, rec);
    bool same =
        (!set->has_uid || (rec->has_uid && rec->uid == set->uid) ||
         (ids.mapped && ids.uid == set->uid)) &&
        (!set->has_gid ||
         ((rec->has_gid || ids.mapped ||
           (rec->has_owner_gid && namespace_level (op->ns) >= FEATURE_SAFE_SAVES)) &&
          ids.gid == set->gid));

    if (op->not_owner && set->has_mode &&
        (set->mode ^ rec->mode) &
            (rec->type == DFS__FILE_TYPE__FILE_DIRECTORY ? 03777 : 01777))
        return fail_reason (err, DFS_EPERM, REASON_MODE_NEEDS_OWNER);
    return same || principal_may_chown (&op->ns->catalog, op->user)
               ? 0
               : fail_reason (err, DFS_EPERM, REASON_CHOWN_IDS_DENIED);
}

/* As on other file systems, an administrator may exceed the quota of the new owner. */
static int change_owner (const op_t *op, const char *name, Dfs__RecInode *rec,
                         dfs_error_t *err)
{
    const Dfs__User *owner = principal_find_user (&op->ns->catalog, name);

    if (!owner)
        return fail_reason (err, DFS_EINVAL, REASON_OWNER_NOT_USER, name);
    if (owner->uid && rec->has_uid && rec->uid != owner->uid) {
        setid_revoke (op, rec);
        rec->uid = owner->uid;
    }
    inode_set_owner (op, rec, owner->id);
    return 0;
}

static int find_target (op_t *op, const Dfs__OpSetattr *set, place_t *at,
                        Dfs__RecInode **rec, dfs_error_t *err)
{
    version_key_t key;
    version_t version;

    if (!set->has_version_id) {
        const int rc = walk_existing (op->view, op->scratch, WHERE (set), 0, at, err);
        return rc < 0 ? rc : inode_must (op->view, op->scratch, at->inode, rec, err);
    }
    const int rc =
        version_path_find (op->view, op->scratch, WHERE (set), set->version_id.data,
                           set->version_id.len, &key, &version, err);
    if (rc < 0)
        return rc;
    *at = (place_t){.inode = version.inode, .name = ""};
    *rec = version.rec;
    return version.rec->marker ? fail_reason (err, DFS_EINVAL, REASON_NOT_REGULAR) : 0;
}

int op_setattr (op_t *op, const Dfs__OpSetattr *setattr, dfs_error_t *err)
{
    place_t at;
    Dfs__RecInode *rec;
    int rc = find_target (op, setattr, &at, &rec, err);
    if (rc == 0)
        rc = check_overtaken (op, rec, err);
    if (rc == 0 && setattr->has_gid)
        choose_own_group (op, setattr->gid, rec);
    if (rc == 0)
        rc = check_ids (op, setattr, rec, err);
    if (rc == 0 && changes_import_record (op, setattr))
        rc = check_import_record (op, at.inode, rec, err);
    if (rc == 0 && setattr->has_mode)
        rc = setid_check_mode (op, rec, setattr->mode, err);
    if (rc == 0)
        rc = change_in_place (op, setattr, rec, err);
    if (rc == 0 && setattr->owner)
        rc = access_transfer_op (op, TRANSFER_OWNER, &at, 0, err);
    if (rc == 0 && setattr->owner)
        rc = change_owner (op, setattr->owner, rec, err);
    if (rc < 0)
        return rc;
    bool remake = false;
    if (setattr->has_policy) {
        rc = catalog_assign (&op->ns->catalog, setattr->policy, err);
        if (rc == 0)
            rc = lock_check_reassign (op, rec->policy, setattr->policy, err);
        if (rc == 0)
            rc = lock_check_version_reassign (op, rec, setattr->policy, err);
        if (rc < 0)
            return rc;
        remake = rec->root && setattr->policy != rec->policy;
    }
    rc = 0;
    if (remake)
        rc = remake_pages (op, rec, setattr->policy, err);
    else if (rec->root)
        rc = page_share (op, rec->root, 1, err); /* the past record keeps its own */
    if (rc == 0 && setattr->has_policy)
        rc = dirkey_add_policy (op, rec->key_id, setattr->policy, err);
    if (rc < 0)
        return rc;
    if (setattr->has_policy)
        set_field (rec, policy, setattr->policy);
    answer (op, at.inode, rec);
    recent_changes_add (op, at.parent, at.name, at.name_len, at.inode);
    op->shares =
        namespace_level (op->ns) >= FEATURE_RECOUNT; /* the content does not change */
    rc = inode_replace (op, at.inode, rec, err);
    return rc == 0 && remake ? recount_share_tree (op, at.inode, rec, err) : rc;
}
