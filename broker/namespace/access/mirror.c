/* SPDX-License-Identifier: MPL-2.0 */
/* Stores the primary of a mirror in the directory's acl row. Row 0 counts the mirrors,
 * so that a cluster without mirrors skips the check of the ancestors. */
#include "broker/namespace/access/mirror.h"

#include <string.h>

#include "broker/namespace/access/decision.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/inode.h"
#include "msgs/config/cluster.h"
#include "msgs/path.h"

/* Adds BY to the number of mirror directories in the cluster. */
static int count_mirrors (op_t *op, int by, dfs_error_t *err)
{
    Dfs__RecAcl none = DFS__REC_ACL__INIT, *all;
    uint8_t key[KEY_MAX];
    int rc = acl_get (op->view, op->scratch, 0, &all, err);

    if (rc < 0)
        return rc;
    if (rc == 0)
        all = &none;
    set_field (all, followers, all->followers + (uint64_t)by);
    return table_write (op, T_ACL, key, key_id (key, 0), &all->base, PUT_ANY, err);
}

int mirror_enable_remote_links (op_t *op, dfs_error_t *err)
{
    Dfs__RecSeed seed = *op->ns->seed;

    if (seed.leads)
        return 0;
    set_field (&seed, leads, 1);
    int rc = table_write (op, T_META, "seed", 4, &seed.base, PUT_ANY, err);
    return rc < 0 ? rc : state_load_seed (op->ns, err);
}

int mirror_set_primary (op_t *op, const char *home, Dfs__RecAcl *acl, dfs_error_t *err)
{
    bool was = acl->home != NULL, is = *home != 0;

    if (!principal_is_admin (&op->ns->catalog, op->user))
        return fail_reason (err, DFS_EPERM, REASON_ADMIN_ONLY);
    acl->home = is ? (char *)(uintptr_t)home : NULL;
    acl->has_keeper = is;
    acl->keeper = is ? op->user : 0;
    int rc = was == is ? 0 : count_mirrors (op, is ? 1 : -1, err);
    return rc < 0 || !is ? rc : mirror_enable_remote_links (op, err);
}

/* Finds the directory that a change of WHERE affects: WHERE itself if it is a
 * directory, else its parent. Sets *DIR to 0 if there is nothing to check. */
static int changed_dir (op_t *op, const where_t *where, unsigned flags,
                        enum access_action use, uint64_t *dir, dfs_error_t *err)
{
    dfs_error_t why = {0}; /* the operation itself reports a bad path */
    place_t at = {0};
    Dfs__RecInode *rec;

    *dir = 0;
    if (walk (op->view, op->scratch, where, flags | WALK_PARENTS, &at, &why) < 0 ||
        (use == ACCESS_ENSURE && at.inode))
        return 0;
    if (op->view->level >= FEATURE_STRICT_MIRRORS && at.parent == ROOT_INODE &&
        at.name_len == strlen (PATH_SYSTEM_NAME) &&
        memcmp (at.name, PATH_SYSTEM_NAME, at.name_len) == 0)
        return 0; /* see is_system, which needs an existing directory */
    *dir = at.inode && at.type == DFS__FILE_TYPE__FILE_DIRECTORY ? at.inode : at.parent;
    if (*dir || !at.inode)
        return 0;
    int rc = inode_read (op->view, op->scratch, at.inode, &rec, err);
    *dir = rc > 0 ? rec->parent : 0;
    return rc < 0 ? rc : 0;
}

/* Finds the row of the nearest mirror at or above DIR, except for those that the user
 * KEEPER (0: nobody) copies. Returns 1, 0 or a negative code. */
static int find_mirror (view_t *view, arena_t *arena, uint64_t dir, uint32_t keeper,
                        Dfs__RecAcl **acl, dfs_error_t *err)
{
    for (unsigned depth = 0; dir != 0 && depth < DEPTH_MAX; depth++) {
        int rc = acl_get (view, arena, dir, acl, err);
        if (rc > 0 && (*acl)->home && (!keeper || (*acl)->keeper != keeper))
            return 1;
        if (rc < 0 || dir == ROOT_INODE)
            return rc < 0 ? rc : 0;
        rc = inode_to_parent (view, arena, INODE_READ, &dir, err);
        if (rc < 0)
            return rc;
    }
    return 0;
}

/* Returns USER, or 0 if it may not change even the mirrors that it has marked. A
 * takeover and a failback mark them with keys that people use. */
static uint32_t as_keeper (const view_t *view, uint32_t user)
{
    return user && (view->level < FEATURE_STRICT_MIRRORS ||
                    strcmp (principal_name (view->catalog, user), CLUSTER_LINK_USER) ==
                        0)
               ? user
               : 0;
}

/* Returns 1 if DIR is or lies in /.dfs. No round copies that directory, and its records
 * control a mirror at the root. */
static int is_system (op_t *op, uint64_t dir, dfs_error_t *err)
{
    Dfs__RecDentry *system;
    const int rc = dentry_read (op->view, op->scratch, ROOT_INODE, PATH_SYSTEM_NAME,
                                strlen (PATH_SYSTEM_NAME), &system, err);

    return rc <= 0 ? rc
                   : dirstat_is_within (op->view, op->scratch, dir, system->inode, err);
}

int mirror_refuses (view_t *view, arena_t *arena, uint64_t dir, uint32_t user,
                    dfs_error_t *err)
{
    Dfs__RecAcl *acl;
    const int rc = acl_get (view, arena, 0, &acl, err);

    if (rc <= 0 || acl->followers == 0)
        return rc < 0 ? rc : 0;
    return find_mirror (view, arena, dir, as_keeper (view, user), &acl, err);
}

int mirror_contains (view_t *view, arena_t *arena, uint64_t dir, dfs_error_t *err)
{
    return mirror_refuses (view, arena, dir, 0, err);
}

static int check (op_t *op, const where_t *where, unsigned flags,
                  enum access_action use, bool locks, dfs_error_t *err)
{
    Dfs__RecAcl *acl;
    uint64_t dir;

    if (!(access_rules[use].flags & WRITES) || op->user == 0)
        return 0;
    int rc = acl_get (op->view, op->scratch, 0, &acl, err);
    if (rc <= 0 || acl->followers == 0)
        return rc < 0 ? rc : 0;
    rc = changed_dir (op, where, flags, use, &dir, err);
    if (rc == 0)
        rc = find_mirror (op->view, op->scratch, dir,
                          locks ? op->user : as_keeper (op->view, op->user), &acl, err);
    if (rc <= 0)
        return rc;
    if (op->view->level >= FEATURE_STRICT_MIRRORS &&
        (rc = is_system (op, dir, err)) != 0)
        return rc < 0 ? rc : 0;
    return fail_reason (err, DFS_EROFS, REASON_IN_MIRROR, acl->home);
}

int mirror_check_writable (op_t *op, const where_t *where, unsigned flags,
                           enum access_action use, dfs_error_t *err)
{
    return check (op, where, flags, use, false, err);
}

int mirror_check_lockable (op_t *op, const where_t *where, enum access_action use,
                           dfs_error_t *err)
{
    return check (op, where, 0, use, true, err);
}
