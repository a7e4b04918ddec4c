/* SPDX-License-Identifier: MPL-2.0 */
/* Walks a path one name at a time until it enters a tracked bucket. */
#include "broker/namespace/access/version_path.h"

#include <string.h>

#include "broker/namespace/access/restore_gate.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/inode.h"
#include "msgs/path.h"

int version_path_check_open (view_t *view, arena_t *arena, const version_key_t *key,
                             dfs_error_t *err)
{
    place_t at;

    if (!restore_gate_closed (view))
        return 0;
    const int rc = version_key_place (view, arena, key, &at, err);
    return rc < 0
               ? rc
               : restore_gate_inode (view, arena, at.inode ? at.inode : at.parent, err);
}

int version_path_resolve (view_t *view, arena_t *arena, const where_t *where,
                          version_key_t *out, dfs_error_t *err)
{
    size_t len, position = 0;
    const char *name;
    place_t at;

    *out = (version_key_t){.path = ""};
    if (table_size (view, T_BUCKET) == 0)
        return 0;
    char *path = arena_need (arena, PATH_MAX_LEN + 1);
    const int n = where->base ? path_below (where->path, where->len, path, err)
                              : path_normalise (where->path, where->len, path, err);
    int rc = n < 0 ? n
                   : walk (view, arena,
                           &(where_t){where->base ? where->base : ROOT_INODE, "", 0}, 0,
                           &at, err);
    while (rc == 0 && (len = path_next (path, (size_t)n, &position, &name)) > 0) {
        const uint64_t dir = at.inode;
        tracked_t bucket;
        if (at.type != DFS__FILE_TYPE__FILE_DIRECTORY)
            return 0;
        if ((rc = bucket_find (view, arena, dir, &bucket, err)) > 0) {
            at = (place_t){.parent = dir,
                           .name = name,
                           .name_len = len,
                           .rest = path + position,
                           .rest_len = (size_t)n - position};
            break;
        }
        if (rc == 0 && position == (size_t)n)
            return 0;
        if (rc == 0)
            rc = walk (view, arena, &(where_t){dir, name, len}, WALK_FOLLOW, &at, err);
    }
    if (rc >= 0)
        rc = version_key_of_place (view, arena, &at, where, out, err);
    if (rc <= 0)
        return rc;
    rc = version_path_check_open (view, arena, out, err);
    return rc < 0 ? rc : 1;
}

static int find_untracked (view_t *view, arena_t *arena, const where_t *where,
                           version_t *out, dfs_error_t *err)
{
    place_t at;
    int rc = walk (view, arena, where, WALK_PARENTS | WALK_LIFT, &at, err);

    if (rc == 0 && at.type == DFS__FILE_TYPE__FILE_DIRECTORY)
        rc = walk (view, arena,
                   &(where_t){at.inode, OBJECT_PLAIN, strlen (OBJECT_PLAIN)}, 0, &at,
                   err);
    if (rc < 0 || at.type != DFS__FILE_TYPE__FILE_REGULAR)
        return rc;
    out->inode = at.inode;
    rc = inode_must (view, arena, at.inode, &out->rec, err);
    return rc < 0 ? rc : 1;
}

int version_path_find (view_t *view, arena_t *arena, const where_t *where,
                       const void *id, size_t len, version_key_t *key, version_t *out,
                       dfs_error_t *err)
{
    int rc = version_path_resolve (view, arena, where, key, err);

    if (rc > 0)
        rc = version_find (view, arena, key, id, len, out, err);
    else if (rc == 0 && (len == 0 || version_id_is_null (id, len)))
        rc = find_untracked (view, arena, where, out, err);
    if (rc == 0)
        return fail_reason (err, DFS_ENOENT, REASON_NO_VERSION);
    return rc < 0 ? rc : 0;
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
