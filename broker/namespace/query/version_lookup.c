/* SPDX-License-Identifier: MPL-2.0 */
/* Looks up one version of an object, on the thread that owns the view. */
#include "broker/namespace/query/version_lookup.h"

#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/version_path.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/versions/version.h"
#include "msgs/features.h"
#include "msgs/path.h"

/* Tells a missing bucket, which is DFS_ENOTDIR, from a missing key. */
static int check_bucket (view_t *view, arena_t *arena, const where_t *where,
                         dfs_error_t *err)
{
    const char *split = where->len ? memmem (where->path, where->len, "//", 2) : NULL;
    place_t at;

    if (!split)
        return 0;
    const where_t top = {where->base, where->path,
                         (size_t)(split - (const char *)where->path)};
    const int rc = walk_existing (view, arena, &top, WALK_FOLLOW, &at, err);
    if (rc == DFS_ENOENT || (rc == 0 && at.type != DFS__FILE_TYPE__FILE_DIRECTORY))
        return refuse (err, DFS_ENOTDIR);
    return rc;
}

/* Finds the file of an object that has no other versions. */
static int find_file (view_t *view, arena_t *arena, uint32_t user, const where_t *where,
                      uint64_t *inode, dfs_error_t *err)
{
    place_t at;
    int rc = access_check (view, arena, SUBJECT (user), where, WALK_LIFT, ACCESS_READ,
                           NULL, err);

    if (rc == 0)
        rc = check_bucket (view, arena, where, err);
    if (rc == 0)
        rc = walk (view, arena, where, WALK_PARENTS | WALK_LIFT, &at, err);
    if (rc == 0 && at.inode && at.type == DFS__FILE_TYPE__FILE_DIRECTORY)
        rc = walk (view, arena,
                   &(where_t){at.inode, OBJECT_PLAIN, strlen (OBJECT_PLAIN)}, 0, &at,
                   err);
    if (rc < 0)
        return rc;
    *inode = at.type == DFS__FILE_TYPE__FILE_REGULAR ? at.inode : 0;
    return 0;
}

int version_lookup_may_read (view_t *view, arena_t *arena, uint32_t user,
                             const version_key_t *key, dfs_error_t *err)
{
    place_t at;
    const int rc = version_key_place (view, arena, key, &at, err);

    return rc < 0 ? rc
                  : access_decide (view, arena, SUBJECT (user), &at,
                                   ACCESS_READ_VERSIONS, NULL, err);
}

static int find_version (view_t *view, arena_t *arena, uint32_t user,
                         const version_key_t *key, const ProtobufCBinaryData *id,
                         uint64_t *inode, dfs_error_t *err)
{
    version_t found;
    int rc = version_lookup_may_read (view, arena, user, key, err);

    if (rc <= 0)
        return rc < 0 ? rc : refuse (err, DFS_EPERM);
    rc = version_find (view, arena, key, id->data, id->len, &found, err);
    *inode = rc > 0 ? found.inode : 0;
    if (rc > 0 && !found.rec->marker)
        rc = access_require (view, arena, SUBJECT (user), &(place_t){.inode = *inode},
                             ACCESS_MODE_READ, err);
    return rc < 0 ? rc : 0;
}

int version_lookup (view_t *view, arena_t *arena, uint32_t user, const where_t *where,
                    const ProtobufCBinaryData *id, uint64_t *inode, dfs_error_t *err)
{
    const bool anonymous = principal_is_anonymous (view->catalog, user);
    version_key_t key;

    if (anonymous && id->len > 0)
        return refuse (err, DFS_EPERM);
    view->asker = user;
    int rc = anonymous ? 0 : version_path_resolve (view, arena, where, &key, err);
    view->asker = 0;
    if (rc > 0 && bucket_is_versioned (&key.bucket))
        rc = find_version (view, arena, user, &key, id, inode, err);
    else if (rc != DFS_EAGAIN && !view->broken) { /* it reports a bad path, if it may */
        rc = find_file (view, arena, user, where, inode, err);
        if (id->len > 0 && !version_id_is_null (id->data, id->len))
            *inode = 0;
    }
    return rc < 0 || *inode ? rc : fail_reason (err, DFS_ENOENT, REASON_NO_VERSION);
}

int namespace_check_gateway (namespace_t *self, uint32_t user, uint32_t level,
                             const where_t *where, dfs_error_t *err)
{
    view_t *view = &self->view;

    if (level >= FEATURE_VERSIONS || state_begin (self, NULL) < 0)
        return 0;
    arena_reset (self->scratch);
    const int rc = version_check_old_gateway (view, self->scratch, user, where, err);
    /* A user without permission must not learn that the bucket exists. */
    return rc < 0 &&
                   access_check (view, self->scratch, SUBJECT (user), where,
                                 WALK_FOLLOW, ACCESS_STAT, NULL, &(dfs_error_t){0}) == 0
               ? rc
               : 0;
}
