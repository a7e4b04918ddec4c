/* SPDX-License-Identifier: MPL-2.0 */
/* OpMkdir, OpRmdir, OpUnlink, OpSymlink, OpLink, and what they share. */
#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/restore_gate.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/ops/inherit.h"
#include "broker/namespace/ops/ops.h"
#include "broker/namespace/ops/version_ops.h"
#include "broker/namespace/quota/quota.h"
#include "broker/namespace/records/dirkey.h"
#include "broker/namespace/records/hardlinks.h"
#include "broker/namespace/records/job.h"
#include "broker/namespace/records/open_files.h"
#include "broker/namespace/versions/version_event.h"
#include "msgs/path.h"

void answer (op_t *op, uint64_t id, const Dfs__RecInode *rec)
{
    set_field (op->result, version, rec->version);
    set_field (op->result, inode, id);
    set_field (op->result, size, rec->size);
}

int check_version (const Dfs__RecInode *rec, bool asked, uint64_t version,
                   dfs_error_t *err)
{
    if (asked && rec->version != version)
        return fail_reason (err, DFS_ECONFLICT, REASON_VERSION_DIFFERS, rec->version,
                            version);
    return 0;
}

int check_stale (const op_t *op, const Dfs__RecInode *rec, bool asked, uint64_t version,
                 dfs_error_t *err)
{
    if (asked || !op->late)
        return check_version (rec, asked, version, err);
    const uint64_t saved =
        rec->saved_ns || op->late->version ? rec->saved_ns : inode_written (rec);
    /* The truncation of an empty file makes no version, and alone it is no save. */
    if (rec->version <= op->late->version || saved <= op->late->time_ns ||
        saved > op->time)
        return 0;
    return fail_reason (err, DFS_ESTALE, REASON_FILE_SAVED_AGAIN);
}

int check_overtaken (const op_t *op, const Dfs__RecInode *rec, dfs_error_t *err)
{
    return op->late && !op->late->version && rec->ctime_ns > op->late->time_ns &&
                   rec->ctime_ns <= op->time
               ? fail_reason (err, DFS_ESTALE, REASON_FILE_SAVED_AGAIN)
               : 0;
}

int inherited_policy (op_t *op, place_t *at, uint32_t *policy, dfs_error_t *err)
{
    int rc = 0;
    if (!at->dir)
        rc = inode_must (op->view, op->scratch, at->parent, &at->dir, err);
    if (rc == 0)
        *policy = at->dir->policy;
    return rc;
}

int touch_directory (op_t *op, uint64_t id, Dfs__RecInode *rec, int subdirs,
                     dfs_error_t *err)
{
    int rc = rec ? 0 : inode_must (op->view, op->scratch, id, &rec, err);
    if (rc < 0)
        return rc;
    rec->mtime_ns = op->time;
    inode_stamp (op, rec, false);
    if (rec->has_subdirs)
        rec->subdirs += (uint32_t)subdirs;
    return inode_amend (op, id, rec, err);
}

int make_parents (op_t *op, place_t *at, dfs_error_t *err)
{
    if (at->rest_len == 0)
        return 0;
    uint32_t policy = 0;
    int rc = inherited_policy (op, at, &policy, err);
    if (rc == 0)
        rc = touch_directory (op, at->parent, at->dir, 1, err);
    const char *end = at->rest + at->rest_len;
    while (rc == 0 && at->rest < end) { /* at->dir stays the first parent */
        uint64_t parent = at->parent, id;
        const char *name = at->name, *slash;
        size_t len = at->name_len;
        Dfs__RecInode rec;
        at->name = at->rest;
        slash = memchr (at->rest, '/', (size_t)(end - at->rest));
        at->rest = slash ? slash : end;
        at->name_len = (size_t)(at->rest - at->name);
        while (at->rest < end && *at->rest == '/')
            at->rest++;
        inode_init (op, &rec, DFS__FILE_TYPE__FILE_DIRECTORY,
                    at->passing ? 0755 | DIR_IMPLICIT : 0755, policy, &id);
        hardlinks_set_parent (op, &rec, parent);
        /* The one-day rule must not let its creator rename the file that moves in. */
        if (at->in_way && namespace_level (op->ns) >= FEATURE_TRANSFER_RULES)
            rec.has_born_ns = false;
        if (rec.has_subdirs && at->rest < end)
            rec.subdirs = 1; /* the next one */
        const place_t its = {.parent = parent, .name = name, .name_len = len};
        rc = inherit_from_directory (op, at, DEFAULT_UMASK, &rec, err);
        if (rc == 0)
            rc = bucket_label_at (op, &its, &rec, err);
        if (rc == 0)
            rc = inode_add (op, id, &rec, err);
        if (rc == 0)
            rc = at->in_way ? object_lift (op, at->in_way, &its, id, err)
                            : dentry_add (op, parent, name, len, id, rec.type, err);
        at->in_way = 0;
        at->parent = id;
    }
    at->rest_len = 0;
    at->dir = NULL;
    return rc;
}

int check_named (const place_t *at, dfs_error_t *err)
{
    return at->name_len == 0 ? refuse (err, DFS_EINVAL) : 0;
}

int place_inode (op_t *op, const place_t *at, uint64_t id, Dfs__FileType type,
                 dfs_error_t *err)
{
    int rc, subdirs = type == DFS__FILE_TYPE__FILE_DIRECTORY;
    if (at->inode) {
        subdirs -= at->type == DFS__FILE_TYPE__FILE_DIRECTORY;
        rc = dentry_replace (op, at->parent, at->name, at->name_len, id, type, err);
        if (rc == 0)
            rc = inode_unlink (op, at, err);
    } else
        rc = dentry_add (op, at->parent, at->name, at->name_len, id, type, err);
    return rc < 0 ? rc : touch_directory (op, at->parent, at->dir, subdirs, err);
}

int op_mkdir (op_t *op, const Dfs__OpMkdir *mkdir, dfs_error_t *err)
{
    place_t at;
    if (mkdir->object)
        return object_folder (op, mkdir, err);
    int rc = walk (op->view, op->scratch, WHERE (mkdir),
                   mkdir->parents ? WALK_PARENTS | WALK_FOLLOW : 0, &at, err);
    if (rc < 0)
        return rc;
    if (at.inode) {
        if (!mkdir->parents || at.type != DFS__FILE_TYPE__FILE_DIRECTORY)
            return refuse (err, DFS_EEXIST);
        Dfs__RecInode *rec;
        rc = inode_must (op->view, op->scratch, at.inode, &rec, err);
        if (rc == 0)
            answer (op, at.inode, rec);
        return rc;
    }
    uint32_t policy = 0;
    uint64_t id;
    Dfs__RecInode rec;
    version_change_t change = {.hint = WHERE (mkdir),
                               .type = DFS__FILE_TYPE__FILE_DIRECTORY};
    rc = version_prepare (op, &at, &change, err);
    if (rc == 0)
        rc = quota_check_new (op, &at, &(sums_t){.n[D_DIRECTORIES] = 1}, err);
    if (rc == 0)
        rc = make_parents (op, &at, err);
    if (rc == 0)
        rc = inherited_policy (op, &at, &policy, err);
    if (rc < 0)
        return rc;
    inode_init (op, &rec, DFS__FILE_TYPE__FILE_DIRECTORY, 0755, policy, &id);
    if (mkdir->has_mode)
        inherit_set_mode (&rec, mkdir->mode, mkdir->setuid);
    hardlinks_set_parent (op, &rec, at.parent);
    if (mkdir->has_mtime_ns)
        rec.mtime_ns = mkdir->mtime_ns;
    answer (op, id, &rec);
    rc = inherit_from_directory (
        op, &at, mkdir->has_mode ? mkdir->masked_bits : DEFAULT_UMASK, &rec, err);
    return rc < 0 ? rc : version_place (op, &change, &at, id, &rec, err);
}

int take_away (op_t *op, const place_t *at, dfs_error_t *err)
{
    int rc = dentry_remove (op, at->parent, at->name, at->name_len, err);
    int subdirs = at->type == DFS__FILE_TYPE__FILE_DIRECTORY;
    if (rc == 0)
        rc = touch_directory (op, at->parent, at->dir, -subdirs, err);
    return rc < 0 ? rc : inode_unlink (op, at, err);
}

int op_rmdir (op_t *op, const Dfs__OpRmdir *rmdir, dfs_error_t *err)
{
    place_t at;
    if (rmdir->object)
        return object_remove_folder (op, rmdir, err);
    int rc = walk_existing (op->view, op->scratch, WHERE (rmdir), 0, &at, err);
    if (rc < 0)
        return rc;
    if (at.type != DFS__FILE_TYPE__FILE_DIRECTORY)
        return refuse (err, DFS_ENOTDIR);
    if (at.name_len == 0)
        return fail_reason (err, DFS_EINVAL, REASON_ROOT_REMOVAL);
    rc = dentry_none (op->view, at.inode, err);
    if (rc == 0)
        return refuse (err, DFS_ENOTEMPTY);
    if (rc > 0)
        rc = access_transfer_op (op, TRANSFER_REMOVE, &at, 0, err);
    if (rc == 0)
        rc = bucket_check_rmdir (op, &at, err);
    if (rc == 0)
        rc = bucket_forget (op, at.inode, err);
    return rc < 0 ? rc : take_away (op, &at, err);
}

int op_unlink (op_t *op, const Dfs__OpUnlink *unlink, dfs_error_t *err)
{
    place_t at;
    Dfs__RecInode *rec;
    int rc = unlink->object
                 ? object_walk (op, WHERE (unlink), false, &at, err)
                 : walk_existing (op->view, op->scratch, WHERE (unlink), 0, &at, err);
    if (rc == 0 && unlink->object && !at.inode && !unlink->has_expected_version)
        return version_mark_missing (op, &at, WHERE (unlink), err);
    if (rc == 0 && unlink->object &&
        (!at.inode || at.type == DFS__FILE_TYPE__FILE_DIRECTORY))
        rc = refuse (err, DFS_ENOENT);
    if (rc == 0)
        rc = inode_must (op->view, op->scratch, at.inode, &rec, err);
    if (rc < 0)
        return rc;
    bool directory = at.type == DFS__FILE_TYPE__FILE_DIRECTORY;
    if (at.name_len == 0)
        return fail_reason (err, DFS_EINVAL, REASON_ROOT_REMOVAL);
    if (directory && !unlink->recursive)
        return refuse (err, DFS_EISDIR);
    rc = check_stale (op, rec, unlink->has_expected_version, unlink->expected_version,
                      err);
    if (rc == 0 && directory)
        rc = restore_gate_above (op->view, op->scratch, at.inode, err);
    if (rc == 0 && directory)
        rc = access_transfer_op (op, TRANSFER_REMOVE, &at, 0, err);
    version_change_t change = {.hint = WHERE (unlink), .type = at.type};
    if (rc == 0)
        rc = directory ? bucket_check_remove_tree (op, &at, err)
                       : version_prepare (op, &at, &change, err);
    if (rc < 0)
        return rc;
    answer (op, at.inode, rec);
    op->result->version = op->index;
    op->keep = unlink->keep;
    op->n_keep = op->session ? unlink->n_keep : 0;
    if (!directory) {
        rc = version_take_away (op, &at, &change, err);
        return rc == 0 && unlink->object ? object_prune (op, WHERE (unlink), err) : rc;
    }
    rc = bucket_forget (op, at.inode, err);
    if (rc == 0)
        rc = version_event_tree (op, &at, at.inode, err);
    if (rc == 0)
        rc = dentry_remove (op, at.parent, at.name, at.name_len, err);
    if (rc == 0)
        rc = touch_directory (op, at.parent, at.dir, -1, err);
    return rc < 0 ? rc : job_remove_tree (op, at.inode, err);
}

int check_symlink_target (const ProtobufCBinaryData *target, dfs_error_t *err)
{
    if (target->len == 0 || target->len > TARGET_MAX ||
        memchr (target->data, 0, target->len))
        return fail_reason (err,
                            target->len > TARGET_MAX ? DFS_ENAMETOOLONG : DFS_EINVAL,
                            REASON_SYMLINK_TARGET_INVALID);
    return 0;
}

int op_symlink (op_t *op, const Dfs__OpSymlink *symlink, dfs_error_t *err)
{
    place_t at;
    int rc = check_symlink_target (&symlink->target, err);
    if (rc == 0)
        rc = walk (op->view, op->scratch, WHERE (symlink), 0, &at, err);
    if (rc < 0)
        return rc;
    if (at.inode && (!symlink->replace || at.type == DFS__FILE_TYPE__FILE_DIRECTORY))
        return refuse (err, DFS_EEXIST);
    uint32_t policy = 0;
    version_change_t change = {.hint = WHERE (symlink),
                               .type = DFS__FILE_TYPE__FILE_SYMLINK};
    rc = check_named (&at, err);
    if (rc == 0)
        rc = version_prepare (op, &at, &change, err);
    if (rc == 0)
        rc = inherited_policy (op, &at, &policy, err);
    if (rc == 0)
        rc = quota_check_new (op, &at, &(sums_t){.n[D_OTHERS] = 1}, err);
    if (rc < 0)
        return rc;
    Dfs__RecInode rec;
    uint64_t id;
    inode_init (op, &rec, DFS__FILE_TYPE__FILE_SYMLINK, 0777, policy, &id);
    hardlinks_set_parent (op, &rec, at.parent);
    set_field (&rec, target, symlink->target);
    set_field (&rec, size, symlink->target.len);
    if (symlink->has_mtime_ns)
        rec.mtime_ns = symlink->mtime_ns;
    answer (op, id, &rec);
    rc = inherit_from_directory (op, &at, 0, &rec, err);
    return rc < 0 ? rc : version_place (op, &change, &at, id, &rec, err);
}

int op_link (op_t *op, const Dfs__OpLink *link, dfs_error_t *err)
{
    place_t from, to;
    Dfs__RecInode *rec;
    int rc = walk_existing (op->view, op->scratch, WHERE_FROM (link), 0, &from, err);
    if (rc == 0)
        rc = walk (op->view, op->scratch, WHERE_TO (link), 0, &to, err);
    if (rc == 0)
        rc = inode_must (op->view, op->scratch, from.inode, &rec, err);
    if (rc < 0)
        return rc;
    if (from.type == DFS__FILE_TYPE__FILE_DIRECTORY)
        return refuse (err, DFS_EISDIR);
    if (to.inode)
        return refuse (err, DFS_EEXIST);
    const sums_t its = sums_of (rec); /* it may count there one day */
    rc = bucket_check_link (op, rec, &to, err);
    if (rc == 0)
        rc = access_transfer_op (op, TRANSFER_LINK, &from, to.parent, err);
    if (rc == 0)
        rc = access_check_keys (op, &from, &to, err);
    if (rc == 0)
        rc = dirkey_check_name (op, rec, 0, &to, err);
    if (rc == 0)
        rc = quota_check (op, to.parent, rec->parent, &its, err);
    if (rc < 0)
        return rc;
    rc = open_files_adopt (op, from.inode, rec, err);
    if (rc == 0)
        rc = hardlinks_add (op, from.inode, rec, to.parent, err);
    rec->nlink++;
    inode_stamp (op, rec, true);
    answer (op, from.inode, rec);
    if (rc == 0)
        rc = inode_amend (op, from.inode, rec, err);
    if (rc == 0 && from.type == DFS__FILE_TYPE__FILE_REGULAR) /* only for watches */
        rc = version_event (op, &(version_change_t){.hint = WHERE_TO (link), .at = to},
                            OBJECT_PUT, from.inode, rec, err);
    return rc < 0 ? rc : place_inode (op, &to, from.inode, from.type, err);
}
