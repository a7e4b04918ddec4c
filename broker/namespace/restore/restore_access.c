/* SPDX-License-Identifier: MPL-2.0 */
/* Enforces one rule, on the storage thread: a user restores only content that this user
 * may read, unless the content returns to its own directory, with its own permissions.
 *
 * Below FEATURE_RESTORE_READERS, the result of an entry is frozen, so the rule applies
 * only in the leader's preview. */
#include "broker/namespace/access/permissions.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/restore/restore_private.h"
#include "msgs/features.h"

/* Returns 1 if the user has the permission NEEDED on DIR, which may be deleted. */
static int has_permission (restore_t *r, uint64_t dir, int needed, dfs_error_t *err)
{
    int right;
    const int rc =
        permissions_shared_at (&r->then, r->arena, r->state->user, dir, &right, err);

    return rc < 0 ? rc : right >= needed;
}

/* A source that was named by its inode number has no known parent, but has been checked
 * as that inode. */
static int parent_allows (restore_t *r, int needed, dfs_error_t *err)
{
    return r->state->source_parent
               ? has_permission (r, r->state->source_parent, needed, err)
               : 1;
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
    if ((rc = has_permission (r, dir, DFS__RIGHT__RIGHT_READ, err)) != 0)
        return rc;
    if (pair->decision == DECISION_KEEP)
        return pair->have.id == dir;
    if (!pair->private || !r->state->in_place || !deleted_at)
        return 0;
    /* At the restore point, a symbolic link may have led the path to another parent. */
    return pair->top ? parent_allows (r, DFS__RIGHT__RIGHT_ADD, err) : 1;
}

static int require (restore_t *r, int allowed, dfs_error_t *err)
{
    if (allowed != 0)
        return allowed < 0 ? allowed : 0;
    r->unreadable = true;
    return fail_reason (err, DFS_EPERM, REASON_RESTORE_UNREADABLE);
}

int restore_check_access (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    /* The restore's own changes must not overturn a check that all names have passed.
     */
    const bool passed = r->state->index && !r->state->first_code;

    if (r->reads_all || passed ||
        (!r->preview && namespace_level (r->op->ns) < FEATURE_RESTORE_READERS))
        return 0;
    if (side_is_directory (&pair->want))
        return require (r, may_restore_directory (r, pair, err), err);
    return pair->top ? require (r, parent_allows (r, DFS__RIGHT__RIGHT_READ, err), err)
                     : 0;
}

/* That restore copies each directory with its permissions, so only the top matters. */
int restore_check_level2_access (restore_t *r, dfs_error_t *err)
{
    const Dfs__RecRestore *state = r->state;

    if (state->source_type != DFS__FILE_TYPE__FILE_DIRECTORY)
        return require (r, parent_allows (r, DFS__RIGHT__RIGHT_READ, err), err);
    int rc = has_permission (r, state->source, DFS__RIGHT__RIGHT_READ, err);
    if (rc == 0 && state->in_place)
        rc = parent_allows (r, DFS__RIGHT__RIGHT_ADD, err);
    return require (r, rc, err);
}
