/* SPDX-License-Identifier: MPL-2.0 */
/* Computes permissions by walking from a directory up to the root. Two results that
 * need a scan of the table `acl` are cached for each user in view->ways. */
#include "broker/namespace/access/permissions.h"

#include <stdlib.h>
#include <string.h>

#include "broker/namespace/access/modes.h"
#include "broker/namespace/access/multipart.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/inode.h"
#include "common/memory.h"
#include "msgs/features.h"

#define CACHED_DIRS_MAX 512 /* a longer list is not cached */

enum { READ = DFS__RIGHT__RIGHT_READ, ADD, WRITE, MANAGE };

static int read_acl (view_t *view, arena_t *arena, uint64_t dir, Dfs__RecAcl **out,
                     dfs_error_t *err)
{
    uint8_t key[KEY_MAX];

    return table_read (view, T_ACL, key, key_id (key, dir), &dfs__rec_acl__descriptor,
                       arena, out, err);
}

/* Returns the permission that ACL itself grants to USER, or to the owner of a program
 * key. A gateway gets no permission, not even those that are granted to everyone. */
static int granted_by (const catalog_t *catalog, const Dfs__RecAcl *acl, uint32_t user)
{
    int right = 0;

    if (principal_is_gateway (catalog, user))
        return 0;
    user = principal_owner (catalog, user);
    for (size_t i = 0; i < acl->n_shares; i++)
        if ((int)acl->shares[i]->right > right &&
            principal_includes (catalog, acl->shares[i]->who, user))
            right = (int)acl->shares[i]->right;
    return right;
}

/* Permissions are not versioned: a directory in the history has those of its successor,
 * and inherits from its latest parent. */
static int resolve (view_t *view, uint64_t *dir, dfs_error_t *err)
{
    return view->at ? dir_settings_resolve (view, dir, err) : 0;
}

/* Replaces *DIR by its parent, or by 0. */
static int to_parent (view_t *view, arena_t *arena, uint64_t *dir, dfs_error_t *err)
{
    const bool latest = view->at && view->level >= FEATURE_RESTORE_IN_PLACE;
    int rc = 0;

    if (*dir == ROOT_INODE)
        *dir = 0;
    else
        rc =
            inode_to_parent (view, arena, latest ? INODE_LATEST : INODE_READ, dir, err);
    return rc < 0 ? rc : resolve (view, dir, err);
}

int permissions_is_below (view_t *view, arena_t *arena, uint64_t dir, uint64_t above,
                          dfs_error_t *err)
{
    int rc = dir_settings_resolve (view, &above, err);

    if (rc == 0)
        rc = resolve (view, &dir, err);
    for (unsigned depth = 0; rc == 0 && dir && dir != above && depth < DEPTH_MAX;
         depth++)
        rc = to_parent (view, arena, &dir, err);
    return rc < 0 ? rc : dir == above;
}

static int user_permission (view_t *view, arena_t *arena, uint32_t user, uint64_t dir,
                            int *right, dfs_error_t *err)
{
    uint64_t child = 0, grandchild = 0;

    *right = principal_is_admin (view->catalog, user) ? MANAGE : 0;
    if (*right < MANAGE && resolve (view, &dir, err) < 0)
        return DFS_EDAMAGED;
    for (unsigned depth = 0; *right < MANAGE && dir != 0 && depth < DEPTH_MAX;
         depth++) {
        Dfs__RecAcl *acl;
        int rc = read_acl (view, arena, dir, &acl, err);
        if (rc < 0)
            return rc;
        int here = rc > 0 ? granted_by (view->catalog, acl, user) : 0;
        if (dir == ROOT_INODE && here > *right &&
            multipart_limit_inherited (view, arena, grandchild, depth, &here, err) < 0)
            return DFS_EDAMAGED;
        grandchild = child;
        child = dir;
        *right = here > *right ? here : *right;
        if ((rc > 0 && acl->closed) || dir == ROOT_INODE)
            return 0;
        if ((rc = to_parent (view, arena, &dir, err)) < 0)
            return rc;
    }
    return 0;
}

int permissions_find_published (view_t *view, arena_t *arena, uint32_t key,
                                uint64_t *dir, dfs_error_t *err)
{
    for (unsigned depth = 0; *dir && depth < DEPTH_MAX; depth++) {
        Dfs__RecAcl *acl;
        int rc = read_acl (view, arena, *dir, &acl, err);

        if (rc > 0 && (acl->anonymous == key || acl->closed))
            return acl->anonymous == key;
        if (rc < 0 || (rc = to_parent (view, arena, dir, err)) < 0)
            return rc;
    }
    return 0;
}

int permissions_shared_at (view_t *view, arena_t *arena, uint32_t user, uint64_t dir,
                           int *right, dfs_error_t *err)
{
    const Dfs__User *program = principal_program_key (view->catalog, user);

    *right = 0;
    if (!program)
        return user_permission (view, arena, user, dir, right, err);
    const int most = program->anonymous ? READ : (int)program->most;
    int rc = program->anonymous
                 ? permissions_find_published (view, arena, user, &(uint64_t){dir}, err)
                 : permissions_is_below (view, arena, dir, program->dir, err);
    if (rc > 0)
        rc = user_permission (view, arena, program->owner, dir, right, err);
    if (*right > most)
        *right = most;
    return rc < 0 || !program->access || (int)program->most < ADD || *right >= WRITE
               ? rc
               : multipart_permission (view, arena, user, dir, right, err);
}

int permissions_at (view_t *view, arena_t *arena, uint32_t user, uint64_t dir,
                    int *right, dfs_error_t *err)
{
    int rc = permissions_shared_at (view, arena, user, dir, right, err);

    if (rc == 0 && *right &&
        (rc = modes_allow (view, arena, user, 0, dir, MODE_R | MODE_X, err)) <= 0)
        *right = 0;
    return rc < 0 ? rc : 0;
}

bool permissions_everywhere (view_t *view, arena_t *arena, uint32_t user, int right)
{
    const Dfs__User *program = principal_program_key (view->catalog, user);
    Dfs__RecAcl *acl;

    if (program && (program->dir != ROOT_INODE || (int)program->most < right))
        return false;
    if (modes_restrict (view, arena, user))
        return false;
    user = program ? program->owner : user;

    if (principal_is_admin (view->catalog, user))
        return true;
    if (read_acl (view, arena, 0, &acl, NULL) <= 0 || acl->privates > 0)
        return false;
    return read_acl (view, arena, ROOT_INODE, &acl, NULL) > 0 &&
           granted_by (view->catalog, acl, user) >= right;
}

/* --- the directories that a user can see --- */

static int by_number (const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return x < y ? -1 : x > y;
}

bool permissions_dirs_contain (const uint64_t *dirs, size_t n, uint64_t dir)
{
    return n > 0 && bsearch (&dir, dirs, n, sizeof *dirs, by_number);
}

/* Appends DIR and all its ancestors to *LIST. */
static int add_ancestors (view_t *view, arena_t *arena, uint64_t dir, uint64_t **list,
                          size_t *n, size_t *cap, dfs_error_t *err)
{
    for (unsigned depth = 0; dir != 0 && depth < DEPTH_MAX; depth++) {
        if (*n == *cap) {
            size_t more = *cap ? 2 * *cap : 64;
            uint64_t *grown = arena_alloc (arena, more * sizeof *grown);
            if (!grown)
                return refuse (err, DFS_ENOMEM);
            if (*n > 0)
                memcpy (grown, *list, *n * sizeof *grown);
            *list = grown;
            *cap = more;
        }
        (*list)[(*n)++] = dir;
        if (dir == ROOT_INODE)
            break;
        int rc = inode_to_parent (view, arena, INODE_READ, &dir, err);
        if (rc < 0)
            return rc;
    }
    return 0;
}

static int find_visible_dirs (view_t *view, arena_t *arena, uint32_t user,
                              uint64_t **out, size_t *n, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    size_t cap = 0, len = key_id (key, ROOT_INODE);
    MDB_val k, v;
    int rc;

    *out = NULL;
    *n = 0;
    const Dfs__User *program = principal_program_key (view->catalog, user);
    if (program && program->anonymous)
        return 0;
    if (program) {
        int right;
        uint64_t top = program->dir;
        rc = dir_settings_resolve (view, &top, err);
        if (rc == 0)
            rc = permissions_shared_at (view, arena, user, top, &right, err);
        if (rc == 0 && right >= READ)
            rc = add_ancestors (view, arena, top, out, n, &cap, err);
        if (rc < 0)
            return rc;
    }
    while ((rc = table_seek (view, T_ACL, key, len, &k, &v, err)) > 0) {
        uint64_t dir = get_be64 (k.mv_data);
        Dfs__RecAcl *acl =
            dfs__rec_acl__unpack (arena_allocator (arena), v.mv_size, v.mv_data);
        if (!acl)
            return broken (view, err, DFS_EDAMAGED,
                           "cannot decode the permissions of a directory", dir);
        bool readable = granted_by (view->catalog, acl, user) >= READ;
        rc = readable && program
                 ? permissions_is_below (view, arena, dir, program->dir, err)
                 : readable;
        if (rc > 0)
            rc = add_ancestors (view, arena, dir, out, n, &cap, err);
        if (rc < 0)
            return rc;
        len = key_id (key, dir + 1);
    }
    if (*n > 0)
        qsort (*out, *n, sizeof **out, by_number);
    return rc;
}

/* Returns the cache slot of USER, or NULL if VIEW has no cache or shows the history. */
static ways_t *cache_of (const view_t *view, uint32_t user)
{
    return view->ways && !view->at ? &view->ways[user % WAYS_KEPT] : NULL;
}

/* The result is cached, because every lookup of a directory that the user may not read
 * needs it, and computing it scans the permissions of all directories. */
int permissions_visible_dirs (view_t *view, arena_t *arena, uint32_t user,
                              uint64_t **out, size_t *n, dfs_error_t *err)
{
    ways_t *cache = cache_of (view, user);

    if (cache && cache->user == user && cache->epoch == view->ways_epoch) {
        *out = cache->dirs;
        *n = cache->n;
        return 0;
    }
    int rc = find_visible_dirs (view, arena, user, out, n, err);
    if (rc < 0 || !cache || *n > CACHED_DIRS_MAX)
        return rc;
    free (cache->dirs);
    *cache = (ways_t){user, view->ways_epoch, memory_zalloc (*n * sizeof **out + 1), *n,
                      cache->least};
    if (*n > 0)
        memcpy (cache->dirs, *out, *n * sizeof **out);
    return rc;
}

/* --- the lowest permission in a tree --- */

static int find_minimum (view_t *view, arena_t *arena, uint32_t user, uint64_t dir,
                         int *right, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    size_t len = key_id (key, ROOT_INODE);
    MDB_val k, v;
    Dfs__RecAcl *all;
    int rc = permissions_shared_at (view, arena, user, dir, right, err);

    if (rc < 0 ||
        principal_is_admin (view->catalog, principal_owner (view->catalog, user)))
        return rc;
    rc = read_acl (view, arena, 0, &all, err);
    if (rc <= 0 || all->privates == 0)
        return rc < 0 ? rc : 0;
    while ((rc = table_seek (view, T_ACL, key, len, &k, &v, err)) > 0) {
        uint64_t at = get_be64 (k.mv_data);
        Dfs__RecAcl *acl =
            dfs__rec_acl__unpack (arena_allocator (arena), v.mv_size, v.mv_data);
        if (!acl)
            return broken (view, err, DFS_EDAMAGED,
                           "cannot decode the permissions of a directory", at);
        int here = granted_by (view->catalog, acl, user);
        if (acl->closed && here < *right) {
            rc = permissions_is_below (view, arena, at, dir, err);
            *right = rc > 0 ? here : *right;
            if (rc < 0)
                return rc;
        }
        len = key_id (key, at + 1);
    }
    return rc;
}

/* The result is cached, because gateways request it every second for each active
 * key. */
int permissions_min_in_tree (view_t *view, arena_t *arena, uint32_t user, uint64_t dir,
                             int *right, dfs_error_t *err)
{
    ways_t *cache = cache_of (view, user);

    if (cache && cache->least.user == user && cache->least.dir == dir &&
        cache->least.epoch == view->ways_epoch) {
        *right = cache->least.right;
        return 0;
    }
    int rc = find_minimum (view, arena, user, dir, right, err);
    if (rc == 0 && cache)
        cache->least = (least_t){user, view->ways_epoch, dir, *right};
    return rc;
}
