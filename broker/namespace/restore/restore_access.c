/* SPDX-License-Identifier: MPL-2.0 */
/* Enforces one rule, on the storage thread: a user restores only content that this user
 * may read, unless the content returns to its own directory, with its own permissions.
 *
 * Below FEATURE_RESTORE_READERS, the result of an entry is frozen, so the rule applies
 * only in the leader's preview. */
#include "broker/namespace/access/access.h"
#include "broker/namespace/history/planted.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/restore/restore_private.h"
#include "msgs/features.h"

/* Returns 1 if the permissions allow the action NEEDED in DIR, which may be deleted. */
static int has_permission (restore_t *r, uint64_t dir, unsigned needed,
                           dfs_error_t *err)
{
    return access_decide (&r->then, r->arena, SUBJECT (r->state->user), INSIDE (dir),
                          needed | ACCESS_NO_MODES, NULL, err);
}

/* A source that was named by its inode number has no known parent, but has been checked
 * as that inode. */
static int parent_allows (restore_t *r, unsigned needed, dfs_error_t *err)
{
    return r->state->source_parent
               ? has_permission (r, r->state->source_parent, needed, err)
               : 1;
}

/* Replaces *DIR by the nearest private directory, itself or above, or by 0. */
static int find_private (restore_t *r, uint64_t *dir, dfs_error_t *err)
{
    int rc = 0;

    for (unsigned depth = 0; rc == 0 && *dir && *dir != ROOT_INODE && depth < DEPTH_MAX;
         depth++) {
        rc = dir_settings_resolve (r->op->view, dir, err);
        if (rc == 0)
            rc = dir_settings_is_private (r->op->view, r->arena, *dir, err);
        if (rc == 0)
            rc = inode_to_parent (r->op->view, r->arena, INODE_LATEST, dir, err);
    }
    *dir = rc > 0 ? *dir : 0;
    return rc < 0 ? rc : 0;
}

/* Returns 1 if a directory that returns from the parent FROM to the parent TO stays in
 * the same private directory, and stays unreadable for the user. */
static int stays_private (restore_t *r, uint64_t from, uint64_t to, dfs_error_t *err)
{
    int rc = has_permission (r, to, ACCESS_READ_IN, err);

    if (rc != 0 || (rc = find_private (r, &from, err)) < 0 ||
        (rc = find_private (r, &to, err)) < 0)
        return rc < 0 ? rc : 0;
    return from && from == to;
}

/* Returns 1 if the user may restore the source directory of PAIR. */
static int may_restore_directory (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    view_t *now = r->op->view;
    uint64_t dir = pair->want.id, old_parent = pair->source_dir, deleted_at = 0;
    Dfs__RecInode *latest;
    int rc = dir_settings_resolve (now, &dir, err);

    if (rc < 0 ||
        (rc = inode_latest (now, r->arena, dir, &latest, &deleted_at, err)) <= 0)
        return rc;
    uint64_t parent = latest->parent;
    if ((rc = dir_settings_resolve (now, &parent, err)) < 0 ||
        (rc = dir_settings_resolve (now, &old_parent, err)) < 0)
        return rc;
    if (!pair->top && !pair->private && (!parent || parent == old_parent))
        return 1; /* it inherits from a directory that has passed this check */
    const bool returns = r->state->in_place && deleted_at;
    /* At the restore point, a symbolic link may have led the path to another parent. */
    if (pair->top && returns && (rc = parent_allows (r, ACCESS_ADD_IN, err)) <= 0)
        return rc;
    if ((rc = has_permission (r, dir, ACCESS_READ_IN, err)) != 0)
        return rc;
    if (pair->decision == DECISION_KEEP)
        return pair->have.id == dir;
    return !returns || pair->private ? returns
                                     : stays_private (r, parent, old_parent, err);
}

static int require (restore_t *r, int allowed, dfs_error_t *err)
{
    if (allowed != 0)
        return allowed < 0 ? allowed : 0;
    r->denied = true;
    return fail_reason (err, DFS_EPERM, REASON_RESTORE_UNREADABLE);
}

int restore_check_access (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    /* The restore's own changes must not overturn a check that all names have passed.
     */
    const bool passed = r->state->index && !r->state->first_code;

    if (r->reads_all || passed || PLANTED_HISTORY (ACCESS_BUG_RESTORES_UNREADABLE) ||
        (!r->preview && namespace_level (r->op->ns) < FEATURE_RESTORE_READERS))
        return 0;
    if (side_is_directory (&pair->want))
        return require (r, may_restore_directory (r, pair, err), err);
    /* A file that returns in place keeps its owner, and takes its history along. */
    const unsigned needed = r->state->in_place && pair->have.id != pair->want.id
                                ? ACCESS_ADD_IN
                                : ACCESS_READ_IN;
    return pair->top ? require (r, parent_allows (r, needed, err), err) : 0;
}

/* The check pass skips a directory that has failed. If the user removes the cause in
 * time, the add pass enters that directory, and would fill the target's subdirectories
 * without a preview. */
bool restore_preview_refuses (restore_t *r, const pair_t *pair)
{
    r->denied |= side_is_directory (&pair->want) && side_is_directory (&pair->have) &&
                 pair->want.id != pair->have.id && pair->why.code != DFS_EPRUNED;
    return r->denied;
}

/* That restore copies each directory with its permissions, so only the top matters. */
int restore_check_level2_access (restore_t *r, dfs_error_t *err)
{
    const Dfs__RecRestore *state = r->state;

    if (state->source_type != DFS__FILE_TYPE__FILE_DIRECTORY)
        return require (r, parent_allows (r, ACCESS_READ_IN, err), err);
    int rc = has_permission (r, state->source, ACCESS_READ_IN, err);
    if (rc == 0 && state->in_place)
        rc = parent_allows (r, ACCESS_ADD_IN, err);
    return require (r, rc, err);
}
