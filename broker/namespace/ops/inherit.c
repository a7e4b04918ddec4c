/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the rules in inherit.h. The functions that take an op_t check the format
 * level themselves. */
#include "broker/namespace/ops/inherit.h"

#include <string.h>
#include <sys/stat.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/last_name.h"
#include "broker/namespace/records/setid.h"
#include "broker/namespace/records/xattrs.h"
#include "common/units.h"
#include "msgs/config/cluster.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"

#define VACANT_NS   (60ULL * SEC)   /* between the two steps of a save */
#define NEW_FILE_NS (3600ULL * SEC) /* for writing a temporary file */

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

void inherit_set_group (Dfs__RecInode *rec, uint32_t gid)
{
    rec->has_gid = false; /* a stored GID would activate a set-group-ID bit */
    rec->gid = 0;
    set_field (rec, owner_gid, gid);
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

/* Returns 1 if enforced modes restrict the user of OP in DIR, 0 or a negative code. */
static int is_restricted (op_t *op, uint64_t dir, dfs_error_t *err)
{
    return !access_everywhere (op->view, op->scratch, SUBJECT (op->user), ACCESS_OWN)
               ? acl_enforces (op->view, op->scratch, dir, err)
               : 0;
}

/* The other exempt users are mirrors and backup programs, which copy modes exactly. */
static bool is_privileged_uploader (const op_t *op)
{
    const catalog_t *catalog = &op->ns->catalog;
    const uint32_t person = principal_owner (catalog, op->user);

    return (principal_is_admin (catalog, person) ||
            principal_may_chown (catalog, op->user)) &&
           strcmp (principal_name (catalog, person), CLUSTER_LINK_USER) != 0;
}

int inherit_keeps_mode (op_t *op, const Dfs__RecInode *old, uint32_t mode,
                        dfs_error_t *err)
{
    if (namespace_level (op->ns) >= FEATURE_SAFE_SAVES && is_privileged_uploader (op) &&
        !(old->mode & ~mode & (S_IRGRP | S_IROTH)))
        return acl_enforces (op->view, op->scratch, old->parent, err);
    return op->not_owner ? 1 : is_restricted (op, old->parent, err);
}

static bool same_acl (const op_t *op, const Dfs__RecInode *a, const Dfs__RecInode *b,
                      const char *name)
{
    return posix_acl_equal (xattrs_acl (op->view, a, name),
                            xattrs_acl (op->view, b, name));
}

int inherit_group_of_name (op_t *op, const place_t *at, bool renamed,
                           Dfs__RecInode *rec, dfs_error_t *err)
{
    Dfs__RecInode *old;
    last_name_t last;

    if (namespace_level (op->ns) < FEATURE_SAFE_SAVES ||
        rec->type != DFS__FILE_TYPE__FILE_REGULAR || rec->nlink > 1 ||
        inode_owner (rec) != principal_creator (op) ||
        op->time - rec->born_ns >= NEW_FILE_NS)
        return 0;
    int rc = is_restricted (op, at->parent, err);
    if (rc <= 0 ||
        (rc = last_name_in_dir (op->view, op->scratch, 0, at->parent, at->name,
                                at->name_len, &last, err)) <= 0 ||
        (rc = inode_read (op->view, op->scratch, last.dentry->inode, &old, err)) <= 0)
        return rc;
    const uint32_t gid = inode_ids (&op->ns->catalog, old).gid;
    if (old->type != rec->type || !((old->mode >> 3 ^ old->mode) & S_IRWXO) ||
        gid == inode_ids (&op->ns->catalog, rec).gid ||
        (!at->inode &&
         (old->parent != at->parent || op->time - old->ctime_ns > VACANT_NS)))
        return 0;
    /* Other permissions show that this is no save, unless they admit only the owner. */
    if (renamed && rec->mode & (S_IRWXG | S_IRWXO) &&
        (rec->mode != old->mode || !same_acl (op, rec, old, XATTR_ACL_ACCESS)))
        return 0;
    inherit_set_group (rec, gid);
    return 0;
}

int inherit_is_narrower (op_t *op, const place_t *at, const Dfs__RecInode *rec,
                         dfs_error_t *err)
{
    Dfs__RecInode fresh = {.type = rec->type, .mode = 0755};
    int rc = acl_enforces (op->view, op->scratch, at->inode, err);

    if (rc <= 0 || (rc = inherit_acl (op, at->dir, DEFAULT_UMASK, &fresh, err)) < 0 ||
        (rc = xattrs_settle (op, &fresh, err)) < 0)
        return rc;
    inherit_group (op, at->dir, &fresh);
    return fresh.mode & ~rec->mode & 0055 ||
           (!(rec->mode & S_IROTH) && fresh.gid != rec->gid) ||
           !same_acl (op, &fresh, rec, XATTR_ACL_ACCESS) ||
           !same_acl (op, &fresh, rec, XATTR_ACL_DEFAULT);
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
    /* A mode such as 644 comes from the umask of another machine. */
    if ((rec->mode & 0244) == 0244 && !(masked_bits & S_IWGRP) &&
        at->dir->n_xattrs > 0 && (rc = is_restricted (op, at->parent, err)) > 0)
        masked_bits |= S_IWGRP;
    return rc < 0 ? rc : inherit_acl (op, at->dir, masked_bits, rec, err);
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
    rec->has_owner_gid = before.has_owner_gid;
    rec->owner_gid = before.owner_gid;
    /* A new age would restart the one-day rule for the owner. */
    if (old->has_born_ns && namespace_level (op->ns) >= FEATURE_TRANSFER_RULES)
        rec->born_ns = old->born_ns;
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
