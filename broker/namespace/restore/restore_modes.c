/* SPDX-License-Identifier: MPL-2.0 */
/* Applies enforced modes to a restore, on the storage thread. A user restores only what
 * that user could also copy back by hand. */
#include "broker/namespace/access/modes.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/xattrs.h"
#include "broker/namespace/restore/restore_private.h"

static bool same_acl (const view_t *view, const pair_t *pair, const char *name)
{
    return posix_acl_equal (xattrs_acl (view, pair->want.rec, name),
                            xattrs_acl (view, pair->have.rec, name));
}

static bool same_access (const view_t *view, const pair_t *pair)
{
    const Dfs__RecInode *want = pair->want.rec, *have = pair->have.rec;

    return want->mode == have->mode && want->has_uid == have->has_uid &&
           want->uid == have->uid && want->has_gid == have->has_gid &&
           want->gid == have->gid && same_acl (view, pair, XATTR_ACL_ACCESS) &&
           same_acl (view, pair, XATTR_ACL_DEFAULT);
}

static int may_read_source (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    const place_t at = {.parent =
                            pair->top ? r->state->source_parent : pair->source_dir,
                        .inode = pair->want.id,
                        .type = pair->want.type,
                        .name = pair->name,
                        .name_len = pair->top && !r->state->in_place ? 0 : pair->len};

    return modes_allow_use (&r->then, r->arena, r->state->user, &at, USE_READ, err);
}

/* The check pass has not seen the modes that this restore has set, so they must not
 * count in the later passes. */
static int may_replace (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    Dfs__RecInode *dir;
    const int rc =
        pair->dir ? inode_read (r->op->view, r->arena, pair->dir, &dir, err) : 0;

    if (rc <= 0 ||
        (!pair->have.id && dir->restored && dir->restored == r->state->index))
        return rc < 0 ? rc : 1;
    return modes_allow_rename (r->op->view, r->arena, r->state->user, pair->dir,
                               pair->have.id, err);
}

static int has (restore_t *r, const pair_t *pair, unsigned needed, dfs_error_t *err)
{
    return modes_allow (r->op->view, r->arena, r->state->user, pair->dir, pair->have.id,
                        needed, err);
}

/* A user who could read and replace a file may also restore it. */
static int may_update (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    int rc = has (r, pair, same_access (r->op->view, pair) ? MODE_W : MODE_OWNER, err);

    /* With another owner, the later passes could deny what the check has allowed. */
    if (rc > 0 && side_is_directory (&pair->have) && !same_access (r->op->view, pair))
        return modes_allow (&r->then, r->arena, r->state->user, 0, pair->want.id,
                            MODE_OWNER, err);
    if (rc != 0 || side_is_directory (&pair->have) || pair->have.rec->nlink > 1)
        return rc;
    return may_replace (r, pair, err);
}

/* A partial restore must not remove a moved file that it may not bring back. */
static int check_moved (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    int rc = r->state->partial && r->state->in_place && pair->have.id
                 ? modes_enforced (r->op->view, r->arena, pair->dir, err)
                 : 0;

    if (rc > 0 && (rc = restore_is_newer (r, pair->have.id, err)) == 0)
        return fail_reason (err, DFS_EPERM, REASON_RESTORE_KEEPS_MOVED);
    return rc < 0 ? rc : 0;
}

int restore_check_modes (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    if (!modes_restrict (r->op->view, r->arena, r->state->user))
        return 0;
    const bool keep = pair->decision == DECISION_KEEP,
               directory = side_is_directory (&pair->have);
    const bool same =
        keep && restore_same_content (r, pair) && restore_same_attributes (pair);
    if (same && !directory)
        return 0;
    int rc = pair->want.id ? may_read_source (r, pair, err) : 1;
    r->op->records += (unsigned)r->job->n_made / 4; /* each check walks up the tree */
    if (rc > 0 && pair->have.id) /* the user must be able to undo the restore */
        rc = has (r, pair, directory ? MODE_R | MODE_X : MODE_R, err);
    if (rc > 0 && !same)
        rc = keep ? may_update (r, pair, err) : may_replace (r, pair, err);
    return rc > 0 && !keep ? check_moved (r, pair, err) : modes_require (rc, err);
}

int restore_keep_enforcing (restore_t *r, uint64_t source, uint64_t target,
                            dfs_error_t *err)
{
    op_t *op = r->op;
    Dfs__RecAcl row;

    /* The copy of a restricted user has only files that this user can read. */
    if (target == ROOT_INODE ||
        (!r->state->in_place && !modes_exempt (&op->ns->catalog, r->state->user)))
        return 0;
    int rc = modes_enforced (op->view, r->arena, source, err);
    if (rc <= 0 || (rc = modes_enforced (op->view, r->arena, target, err)) != 0 ||
        (rc = acl_read (op, target, &row, err)) < 0)
        return rc < 0 ? rc : 0;
    set_field (&row, enforce_modes, true);
    rc = acl_write (op, target, &row, err);
    return rc < 0 ? rc : permissions_note_revoked (op, err);
}
