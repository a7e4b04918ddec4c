/* SPDX-License-Identifier: MPL-2.0 */
/* Derives the permissions for multipart uploads from RecInode.by of each upload's
 * directory. No acl row is involved. */
#include "broker/namespace/access/multipart.h"

#include <string.h>

#include "broker/namespace/access/decision.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/inode.h"
#include "common/units.h"
#include "msgs/auth/key_grant.h"
#include "msgs/features.h"
#include "msgs/path.h"

#define WEEK (7ULL * 24 * 3600 * SEC)

bool multipart_is_root (const ProtobufCBinaryData *path, uint64_t base)
{
    return !base && path->len == sizeof PATH_PARTS - 1 &&
           memcmp (path->data, PATH_PARTS, path->len) == 0;
}

/* Returns 1 if USER may continue an upload of CREATOR, else 0 or a negative code. The
 * creator may have been removed, so that an upload survives the rotation of a key. */
static int may_continue (view_t *view, arena_t *arena, uint32_t user, uint32_t creator,
                         dfs_error_t *err)
{
    const Dfs__User *key = principal_program_key (view->catalog, user);
    const Dfs__User *first = principal_program_key (view->catalog, creator);

    if (user == creator)
        return 1;
    if (view->level < FEATURE_SHARED_UPLOADS || !key || !first || !key->access ||
        key->owner != first->owner)
        return 0;
    const decision_t d =
        decision_begin (view, arena, SUBJECT (user), NULL, ACCESS_WRITE_IN, err);
    Dfs__KeyGrant grant;
    int rc = credential_limit (&d, EVERYWHERE);
    if (rc >= WRITE)
        return 1;
    for (size_t i = 0; key_grant_at (first, i, &grant); i++)
        if ((rc = credential_limit (&d, grant.dir)) < WRITE)
            break;
    return rc < 0 ? rc : rc >= WRITE;
}

int multipart_permission (view_t *view, arena_t *arena, uint32_t program, uint64_t dir,
                          int *right, dfs_error_t *err)
{
    int granted = DFS__RIGHT__RIGHT_ADD;
    uint64_t top = 0;

    int rc = walk_to_uploads (view, arena, &top, err);
    if (rc <= 0)
        return rc;
    const size_t mark = arena_mark (arena);
    for (unsigned depth = 0; dir != top; depth++, arena_rewind (arena, mark)) {
        Dfs__RecInode *rec;
        if (dir == ROOT_INODE || dir == 0 || depth >= DEPTH_MAX)
            return 0;
        rc = inode_read (view, arena, dir, &rec, err);
        if (rc <= 0)
            return rc;
        dir = rec->parent;
        rc = dir == top ? may_continue (view, arena, program, rec->by, err) : 0;
        if (rc < 0)
            return rc;
        granted = rc ? DFS__RIGHT__RIGHT_WRITE : 0;
    }
    *right = granted > *right ? granted : *right;
    return 0;
}

int multipart_limit_inherited (view_t *view, arena_t *arena, uint64_t second,
                               unsigned depth, int *right, dfs_error_t *err)
{
    /* Lookups are not replicated, so the rule applies to them at every level. */
    const bool applies = view->ways || view->level >= FEATURE_PRIVATE_PARTS;
    const bool modes = view->ways || view->level >= FEATURE_PART_MODES;
    Dfs__RecAcl *totals;
    uint64_t top = 0;

    if (!applies || !second)
        return 0;
    int rc = acl_get (view, arena, 0, &totals, err);
    if (rc > 0 && (totals->privates > 0 || (modes && totals->enforcing > 0)))
        rc = walk_to_uploads (view, arena, &top, err);
    if (top == second)
        *right = depth == 2 ? DFS__RIGHT__RIGHT_READ : 0;
    return rc < 0 ? rc : 0;
}

int multipart_pins (view_t *view, arena_t *arena, uint64_t dir, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    uint64_t top = 0;

    if (view->level < FEATURE_PRIVATE_PARTS)
        return 0;
    int rc = walk_to_uploads (view, arena, &top, err);
    if (rc <= 0 || dir == top)
        return rc;
    rc = inode_read (view, arena, top, &rec, err);
    return rc <= 0 ? rc : dir == rec->parent;
}

int multipart_may_remove (view_t *view, arena_t *arena, uint32_t user,
                          const place_t *at, uint64_t now, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    uint64_t top = 0;
    int rc = at->inode && at->parent ? walk_to_uploads (view, arena, &top, err) : 0;

    if (rc <= 0 || at->parent != top)
        return rc < 0 ? rc : 0;
    rc = inode_read (view, arena, at->inode, &rec, err);
    if (rc <= 0 || rec->ctime_ns + WEEK < now)
        return rc;
    return may_continue (view, arena, user, rec->by, err);
}
