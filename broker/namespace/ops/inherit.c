/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the rules in inherit.h. The functions that take an op_t check the format
 * level themselves. */
#include "broker/namespace/ops/inherit.h"

#include <sys/stat.h>

#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/setid.h"
#include "broker/namespace/records/xattrs.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"

static bool rules_apply (const op_t *op)
{
    return namespace_level (op->ns) >= FEATURE_MODE_RULES;
}

void inherit_set_mode (Dfs__RecInode *rec, uint32_t mode, bool setuid)
{
    rec->mode = mode & 07777;
    message_tell (rec, setuid,
                  setuid && mode & S_ISUID &&
                      rec->type == DFS__FILE_TYPE__FILE_DIRECTORY);
}

void inherit_group (const op_t *op, const Dfs__RecInode *dir, Dfs__RecInode *rec)
{
    if (!(dir->mode & S_ISGID))
        return;
    const uint32_t gid = inode_ids (&op->ns->catalog, dir).gid;
    rec->has_gid = dir->has_gid || gid != UINT32_MAX;
    rec->gid = rec->has_gid ? gid : 0;
    if (rec->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        rec->mode |= S_ISGID;
}

int inherit_acl (op_t *op, const Dfs__RecInode *dir, uint32_t masked_bits,
                 Dfs__RecInode *rec, dfs_error_t *err)
{
    const posix_acl_t acl = xattrs_acl (op->view, dir, XATTR_ACL_DEFAULT);
    int rc = 0;

    if (acl.len == 0 || rec->type == DFS__FILE_TYPE__FILE_SYMLINK)
        return 0;
    if (rec->type == DFS__FILE_TYPE__FILE_DIRECTORY &&
        xattrs_acl (op->view, rec, XATTR_ACL_DEFAULT).len == 0)
        rc = xattrs_put_acl (op, rec, XATTR_ACL_DEFAULT, acl, err);
    if (rc < 0 || xattrs_acl (op->view, rec, XATTR_ACL_ACCESS).len > 0)
        return rc;
    rec->mode = (rec->mode | (masked_bits & 0777)) & (posix_acl_mode (acl) | 07000);
    return posix_acl_is_minimal (acl)
               ? 0
               : xattrs_put_acl (op, rec, XATTR_ACL_ACCESS, acl, err);
}

int inherit_from_directory (op_t *op, place_t *at, uint32_t masked_bits,
                            Dfs__RecInode *rec, dfs_error_t *err)
{
    if (!rules_apply (op))
        return 0;
    int rc =
        at->dir ? 0 : inode_must (op->view, op->scratch, at->parent, &at->dir, err);
    if (rc < 0)
        return rc;
    inherit_group (op, at->dir, rec);
    setid_revoke (op, rec);
    message_tell (rec, key_id, at->dir->key_id);
    return inherit_acl (op, at->dir, masked_bits, rec, err);
}

int inherit_from_replaced (op_t *op, const Dfs__RecInode *old, bool keep_mode,
                           Dfs__RecInode *rec, dfs_error_t *err)
{
    Dfs__RecInode before = *old;

    if (!rules_apply (op))
        return 0;
    inode_part_owner (op, &before);
    message_tell (rec, key_id, old->key_id);
    set_field (rec, user, before.user);
    rec->has_uid = before.has_uid;
    rec->uid = before.uid;
    rec->has_gid = before.has_gid;
    rec->gid = before.gid;
    if (keep_mode)
        rec->mode = before.mode & ~(uint32_t)(S_ISUID | S_ISGID);
    setid_revoke (op, rec);
    return keep_mode || xattrs_acl (op->view, rec, XATTR_ACL_ACCESS).len == 0
               ? xattrs_put_acl (op, rec, XATTR_ACL_ACCESS,
                                 xattrs_acl (op->view, &before, XATTR_ACL_ACCESS), err)
               : 0;
}

bool inherit_breaks_link (const op_t *op, const place_t *at, const Dfs__RecInode *old)
{
    return rules_apply (op) && at->name_len > 0 && old->nlink > 1;
}
