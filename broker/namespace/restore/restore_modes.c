/* SPDX-License-Identifier: MPL-2.0 */
/* Applies enforced modes to a restore, on the storage thread. A user restores only what
 * that user could also copy back by hand. */
#include "broker/namespace/access/access.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/xattrs.h"
#include "broker/namespace/restore/restore_private.h"

static bool same_acl (const view_t *view, const Dfs__RecInode *a,
                      const Dfs__RecInode *b, const char *name)
{
    return posix_acl_equal (xattrs_acl (view, a, name), xattrs_acl (view, b, name));
}

bool restore_same_access (const view_t *view, const Dfs__RecInode *a,
                          const Dfs__RecInode *b)
{
    return a->mode == b->mode && a->has_uid == b->has_uid && a->uid == b->uid &&
           a->has_gid == b->has_gid && a->gid == b->gid &&
           same_acl (view, a, b, XATTR_ACL_ACCESS) &&
           same_acl (view, a, b, XATTR_ACL_DEFAULT);
}

/* From FEATURE_RESTORE_READERS on, restore_check_transfer has checked a file. */
static int may_read_source (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    if (r->then.level >= FEATURE_RESTORE_READERS && !side_is_directory (&pair->want))
        return 1;
    return access_decide (&r->then, r->arena, SUBJECT (r->state->user),
                          SOURCE_OF (pair), ACCESS_READ | ACCESS_ONLY_MODES, NULL, err);
}

static int has (restore_t *r, const pair_t *pair, unsigned action, dfs_error_t *err)
{
    const place_t at = {.parent = pair->dir, .inode = pair->have.id};

    return access_decide (r->op->view, r->arena, SUBJECT (r->state->user), &at,
                          ACCESS_ONLY_MODES | action, NULL, err);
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
    return has (r, pair, ACCESS_REPLACE, err);
}

/* A user who could read and replace a file may also restore it. */
static int may_update (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    const bool same = !pair->new_owner &&
                      restore_same_access (r->op->view, pair->want.rec, pair->have.rec);
    int rc = has (r, pair, same ? ACCESS_MODE_WRITE : ACCESS_OWN, err);

    /* With another owner, the later passes could deny what the check has allowed. */
    if (rc > 0 && side_is_directory (&pair->have) && !same)
        return access_decide (&r->then, r->arena, SUBJECT (r->state->user),
                              &(place_t){.inode = pair->want.id}, ACCESS_OWN, NULL,
                              err);
    if (rc != 0 || side_is_directory (&pair->have) || pair->have.rec->nlink > 1)
        return rc;
    return may_replace (r, pair, err);
}

/* A partial restore must not remove a moved file that it may not bring back. */
static int check_moved (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    int rc = r->state->partial && r->state->in_place && pair->have.id
                 ? acl_enforces (r->op->view, r->arena, pair->dir, err)
                 : 0;

    if (rc > 0 && (rc = restore_is_newer (r, pair->have.id, err)) == 0)
        return fail_reason (err, DFS_EPERM, REASON_RESTORE_KEEPS_MOVED);
    return rc < 0 ? rc : 0;
}

int restore_check_modes (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    /* The modes that the restore sets must not overturn a check that has passed. */
    const bool passed = r->then.level >= FEATURE_RESTORE_READERS && r->state->index &&
                        !r->state->first_code;

    if (passed ||
        access_everywhere (r->op->view, r->arena, SUBJECT (r->state->user), ACCESS_OWN))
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
        rc = has (r, pair, directory ? ACCESS_MODE_LIST : ACCESS_MODE_READ, err);
    if (rc > 0 && !same)
        rc = keep ? may_update (r, pair, err) : may_replace (r, pair, err);
    if (rc <= 0)
        return rc < 0 ? rc : fail_reason (err, DFS_EPERM, REASON_MODE_DENIES);
    return keep ? 0 : check_moved (r, pair, err);
}

int restore_keep_enforcing (restore_t *r, uint64_t source, uint64_t target,
                            dfs_error_t *err)
{
    op_t *op = r->op;
    Dfs__RecAcl row;

    /* The copy of a restricted user has only files that this user can read. */
    if (target == ROOT_INODE ||
        (!r->state->in_place &&
         !access_everywhere (op->view, r->arena, SUBJECT (r->state->user), ACCESS_OWN)))
        return 0;
    int rc = acl_enforces (op->view, r->arena, source, err);
    if (rc <= 0 || (rc = acl_enforces (op->view, r->arena, target, err)) != 0 ||
        (rc = acl_read (op, target, &row, err)) < 0)
        return rc < 0 ? rc : 0;
    set_field (&row, enforce_modes, true);
    rc = acl_write (op, target, &row, err);
    return rc < 0 ? rc : acl_note_revoked (op, err);
}
