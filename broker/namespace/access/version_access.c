/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the permissions of versions on top of those of files. */
#include "broker/namespace/access/version_access.h"

#include "broker/namespace/access/modes.h"
#include "broker/namespace/access/permissions.h"
#include "broker/namespace/access/version_path.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/inode.h"

int version_permission (view_t *view, arena_t *arena, uint32_t user,
                        const version_key_t *key, int *right, dfs_error_t *err)
{
    place_t at;

    *right = 0;
    if (principal_is_anonymous (view->catalog, user))
        return 0;
    const int rc = version_key_place (view, arena, key, &at, err);
    return rc < 0 ? rc : permissions_at (view, arena, user, at.parent, right, err);
}

/* Where modes are enforced, only the owner may delete a version. */
static int check_modes (op_t *op, const version_key_t *key,
                        const ProtobufCBinaryData *id, bool deletes, dfs_error_t *err)
{
    version_t found;
    int rc =
        modes_restrict (op->view, op->scratch, op->user)
            ? version_find (op->view, op->scratch, key, id->data, id->len, &found, err)
            : 0;

    if (rc <= 0)
        return rc;
    rc = modes_allow (op->view, op->scratch, op->user, 0, found.inode, MODE_OWNER, err);
    op->not_owner = rc == 0;
    if (rc == 0 && !deletes)
        rc = modes_allow (op->view, op->scratch, op->user, 0, found.inode, MODE_W, err);
    return modes_require (rc, err);
}

int version_check_change (op_t *op, const where_t *where, const ProtobufCBinaryData *id,
                          bool deletes, dfs_error_t *err)
{
    view_t *view = op->view;
    version_key_t key;
    version_t found;
    int right;

    if (principal_is_anonymous (view->catalog, op->user))
        return refuse (err, DFS_EPERM);
    view_t asked = *view;
    asked.asker = op->user;
    int rc = version_path_resolve (&asked, op->scratch, where, &key, err);
    if (asked.broken || rc == DFS_EAGAIN) {
        view->broken |= asked.broken;
        return rc;
    }
    if (rc <= 0)
        return permissions_check_change (op, where, WALK_LIFT,
                                         deletes ? USE_REMOVE : USE_CHANGE, err);
    rc = version_permission (view, op->scratch, op->user, &key, &right, err);
    if (rc == 0 && right >= DFS__RIGHT__RIGHT_ADD)
        rc = check_modes (op, &key, id, deletes, err);
    if (rc < 0 || right >= DFS__RIGHT__RIGHT_WRITE)
        return rc;
    /* The add permission covers the user's own recent files. */
    if (right == DFS__RIGHT__RIGHT_ADD &&
        !(deletes && bucket_is_versioned (&key.bucket)))
        rc = version_find (view, op->scratch, &key, id->data, id->len, &found, err);
    if (rc <= 0)
        return rc < 0 ? rc : refuse (err, DFS_EPERM);
    return permissions_check_at (view, op->scratch, op->user,
                                 &(where_t){found.inode, "", 0}, 0, USE_CHANGE,
                                 op->time, err);
}

int version_check_arrival (view_t *view, arena_t *arena, uint32_t user, uint64_t dir,
                           uint64_t parent, dfs_error_t *err)
{
    int right, rc = dir_settings_has_permissions (view, arena, dir, err);

    if (rc <= 0 || (rc = permissions_at (view, arena, user, parent, &right, err)) < 0)
        return rc;
    return right == DFS__RIGHT__RIGHT_MANAGE
               ? 0
               : fail_reason (err, DFS_EPERM, REASON_PERMISSIONS_ENTER_BUCKET);
}

int version_check_old_gateway (view_t *view, arena_t *arena, uint32_t user,
                               const where_t *where, dfs_error_t *err)
{
    const Dfs__User *key = principal_program_key (view->catalog, user);
    tracked_t bucket;
    place_t at;

    if (!key || !key->access || (!where->base && where->len == 0) ||
        table_size (view, T_BUCKET) == 0)
        return 0;
    int rc =
        walk (view, arena, where, WALK_FOLLOW | WALK_PARENTS | WALK_LIFT, &at, err);
    if (rc < 0) /* the request itself reports a bad path */
        return view->broken ? rc : 0;
    const bool is_dir = at.inode && at.type == DFS__FILE_TYPE__FILE_DIRECTORY;
    rc = bucket_find (view, arena, is_dir ? at.inode : at.parent, &bucket, err);
    if (rc <= 0 || !bucket_is_versioned (&bucket))
        return rc < 0 ? rc : 0;
    return fail_reason (err, DFS_EVERSION, REASON_GATEWAY_LACKS_VERSIONS);
}

int version_refuse_hidden (view_t *view, arena_t *arena, const where_t *where,
                           dfs_error_t *err)
{
    Dfs__RecInode *rec;
    uint64_t end;

    if (!where->base || where->len > 0 || table_size (view, T_BUCKET) == 0)
        return 0;
    const int rc = inode_latest (view, arena, where->base, &rec, &end, err);
    if (rc <= 0 || !rec->hidden)
        return rc < 0 ? rc : 0;
    return fail_reason (err, DFS_EPERM, REASON_VERSION_READ_ONLY);
}
