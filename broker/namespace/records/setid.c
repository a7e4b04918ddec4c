/* SPDX-License-Identifier: MPL-2.0 */
/* A file without a stored owner keeps its bits, because no mount shows them. */
#include "broker/namespace/records/setid.h"

#include <sys/stat.h>

#include "broker/namespace/db/principal.h"
#include "msgs/features.h"

static bool rules_apply (const op_t *op)
{
    return namespace_level (op->ns) >= FEATURE_SETID_RULES;
}

static uint32_t guarded_bits (const Dfs__RecInode *rec)
{
    const bool has_uid = rec->has_user && rec->has_uid;
    const bool device =
        rec->has_special && (rec->special == DFS__SPECIAL_KIND__SPECIAL_CHARACTER ||
                             rec->special == DFS__SPECIAL_KIND__SPECIAL_BLOCK);

    if (rec->type == DFS__FILE_TYPE__FILE_REGULAR)
        return (has_uid ? S_ISUID : 0) | (rec->has_gid ? S_ISGID : 0);
    return device && has_uid ? S_IRWXG | S_IRWXO : 0;
}

/* Returns the bits of MODE that USER may not grant on REC. */
static uint32_t forbidden_bits (const catalog_t *catalog, uint32_t user,
                                const Dfs__RecInode *rec, uint32_t mode)
{
    const uint32_t bits = mode & guarded_bits (rec);

    return bits && !principal_may_chown (catalog, user) ? bits : 0;
}

void setid_revoke (const op_t *op, Dfs__RecInode *rec)
{
    if (rules_apply (op))
        rec->mode &= ~guarded_bits (rec);
}

void setid_restrict (const op_t *op, Dfs__RecInode *rec)
{
    if (forbidden_bits (&op->ns->catalog, op->user, rec, rec->mode))
        setid_revoke (op, rec);
}

int setid_check_mode (const op_t *op, const Dfs__RecInode *rec, uint32_t mode,
                      dfs_error_t *err)
{
    if (!rules_apply (op) ||
        !forbidden_bits (&op->ns->catalog, op->user, rec, mode & ~rec->mode))
        return 0;
    return fail_reason (err, DFS_EPERM, REASON_SETID_DENIED);
}

void setid_clear_executable (const op_t *op, Dfs__RecInode *rec)
{
    if (rules_apply (op) && rec->type == DFS__FILE_TYPE__FILE_REGULAR)
        rec->mode &= ~(uint32_t)(S_ISUID | (rec->mode & S_IXGRP ? S_ISGID : 0));
}

uint32_t setid_visible_mode (const view_t *view, const Dfs__RecInode *rec)
{
    return view->level >= FEATURE_SETID_RULES
               ? rec->mode
               : rec->mode & ~forbidden_bits (view->catalog, rec->by, rec, rec->mode);
}
