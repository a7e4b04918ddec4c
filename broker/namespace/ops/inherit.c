/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the rules in inherit.h. The functions that take an op_t check the format
 * level themselves. */
#include "broker/namespace/ops/inherit.h"

#include <sys/stat.h>

#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/setid.h"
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

void inherit_group (const Dfs__RecInode *dir, Dfs__RecInode *rec)
{
    if (!(dir->mode & S_ISGID))
        return;
    rec->has_gid = dir->has_gid;
    rec->gid = dir->gid;
    if (rec->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        rec->mode |= S_ISGID;
}

int inherit_from_directory (op_t *op, place_t *at, Dfs__RecInode *rec, dfs_error_t *err)
{
    if (!rules_apply (op))
        return 0;
    int rc =
        at->dir ? 0 : inode_must (op->view, op->scratch, at->parent, &at->dir, err);
    if (rc < 0)
        return rc;
    inherit_group (at->dir, rec);
    setid_revoke (op, rec);
    message_tell (rec, key_id, at->dir->key_id);
    return 0;
}

void inherit_from_replaced (const op_t *op, const Dfs__RecInode *old, bool keep_mode,
                            Dfs__RecInode *rec)
{
    Dfs__RecInode before = *old;

    if (!rules_apply (op))
        return;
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
}

bool inherit_breaks_link (const op_t *op, const place_t *at, const Dfs__RecInode *old)
{
    return rules_apply (op) && at->name_len > 0 && old->nlink > 1;
}
