/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether a user may use a path, from the permissions on its directories. */
#include <string.h>

#include "broker/namespace/access/modes.h"
#include "broker/namespace/access/multipart.h"
#include "broker/namespace/access/permissions.h"
#include "broker/namespace/access/public.h"
#include "broker/namespace/access/version_access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/open_files.h"
#include "common/units.h"
#include "msgs/features.h"
#include "msgs/path.h"

#define RECENT_NS     (24ULL * 3600 * SEC)
#define LINKS_CHECKED 1000 /* directories checked for one hard-linked file */

enum { READ = DFS__RIGHT__RIGHT_READ, ADD, WRITE, MANAGE };

/* Finds the permission of USER on the directory that contains, or last contained, AT.
 * AT itself counts instead if it is the root, or is a directory and ITSELF is true. */
static int governing_permission (view_t *view, arena_t *arena, uint32_t user,
                                 const place_t *at, bool itself, int *right,
                                 dfs_error_t *err)
{
    Dfs__RecInode *rec;
    bool directory = at->inode && at->type == DFS__FILE_TYPE__FILE_DIRECTORY;
    uint64_t dir =
        directory && (itself || at->inode == ROOT_INODE) ? at->inode : at->parent;
    int rc = dir || !at->inode ? 0 : inode_read (view, arena, at->inode, &rec, err);

    if (rc <= 0)
        return rc < 0 ? rc : permissions_shared_at (view, arena, user, dir, right, err);
    if (rec->hidden) {
        version_key_t key;
        rc = version_key_of_inode (view, arena, at->inode, &key, err);
        return rc <= 0 ? rc : version_permission (view, arena, user, &key, right, err);
    }
    if (!rec->orphan || !rec->last_parent)
        return permissions_shared_at (view, arena, user, rec->parent, right, err);
    view_t latest = *view;
    latest.at = INT64_MAX; /* includes deleted directories, as the history does */
    rc = open_files_orphan_dir (view, arena, rec, &dir, err);
    if (rc == 0)
        rc = permissions_shared_at (&latest, arena, user, dir, right, err);
    view->broken |= latest.broken;
    return rc;
}

/* Returns 1 if USER created inode ID less than a day ago. A program key qualifies only
 * for the inodes that it wrote itself, and not for the other inodes of its owner. */
static int is_recent_own (view_t *view, arena_t *arena, uint32_t user, uint64_t id,
                          uint64_t now, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    int rc = inode_read (view, arena, id, &rec, err);

    if (rc <= 0 || !rec->has_born_ns || now >= rec->born_ns + RECENT_NS ||
        (now && rec->born_ns > now + RECENT_NS))
        return rc < 0 ? rc : 0;
    return principal_program_key (view->catalog, user)
               ? (rec->via ? rec->via : rec->by) == user
               : inode_owner (rec) == user;
}

static int least (enum use use, const place_t *at)
{
    switch (use) {
    case USE_ENSURE:
        return at->inode ? READ : ADD;
    case USE_ADD:
        return ADD;
    case USE_PUT:
    case USE_RESTORE_FROM:
    case USE_RESTORE_TO:
        return at->inode ? WRITE : ADD;
    case USE_CHANGE:
    case USE_REMOVE:
    case USE_REMOVE_TREE:
        return WRITE;
    case USE_MANAGE:
    case USE_SET_QUOTA:
        return MANAGE;
    default:
        return READ;
    }
}

/* Raises *RIGHT to the highest permission that USER has on any directory that contains
 * a name of file ID. This applies to a file that is addressed by its inode number. */
static int permission_by_links (view_t *view, arena_t *arena, uint32_t user,
                                uint64_t id, int *right, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    size_t len = key_id (key, id);
    MDB_val k, v;
    int rc;

    for (int i = 0; i < LINKS_CHECKED; i++) {
        rc = table_seek (view, T_LINK, key, len, &k, &v, err);
        if (rc <= 0 || k.mv_size != 16 || get_be64 (k.mv_data) != id)
            return rc < 0 ? rc : 0;
        uint64_t dir = get_be64 ((const uint8_t *)k.mv_data + 8);
        int here;
        rc = permissions_shared_at (view, arena, user, dir, &here, err);
        if (rc < 0)
            return rc;
        *right = here > *right ? here : *right;
        len = key_pair (key, id, dir + 1);
    }
    return 0;
}

/* Returns 1 if USER may use AT as USE says, else 0 or a negative code. */
static int allows (view_t *view, arena_t *arena, uint32_t user, const place_t *at,
                   enum use use, uint64_t now, dfs_error_t *err)
{
    bool itself = use == USE_READ || use == USE_CHANGE || use == USE_MANAGE;
    bool directory = at->inode && at->type == DFS__FILE_TYPE__FILE_DIRECTORY;
    bool tree = directory && (use == USE_REMOVE_TREE || use == USE_RESTORE_TO);
    int need = least (use, at), right = 0;
    uint64_t *visible;
    size_t n;

    if (use == USE_SET_QUOTA && at->inode == ROOT_INODE)
        return 0;
    /* The caller must check the permissions of a directory that no longer exists. */
    if (at->rest_len > 0 &&
        (use == USE_HISTORY ||
         (use == USE_RESTORE_FROM && view->level < FEATURE_RESTORE_PARENTS)))
        return 0;
    int rc = governing_permission (view, arena, user, at, itself, &right, err);
    if (rc < 0)
        return rc;
    if (directory && (use == USE_REMOVE || use == USE_REMOVE_TREE) &&
        (rc = multipart_pins (view, arena, at->inode, err)) != 0)
        return rc < 0 ? rc : permissions_everywhere (view, arena, user, WRITE);
    if (right < need && at->inode && !at->parent && !directory && !view->at)
        rc = permission_by_links (view, arena, user, at->inode, &right, err);
    if (right >= need && tree)
        rc = permissions_min_in_tree (view, arena, user, at->inode, &right, err);
    if (rc < 0 || right >= need)
        return rc < 0 ? rc : 1;
    if (need == WRITE && right == ADD && at->inode && use != USE_REMOVE_TREE && !tree)
        return is_recent_own (view, arena, user, at->inode, now, err);
    if (use == USE_REMOVE_TREE)
        return multipart_may_remove (view, arena, user, at, now, err);
    if (use > USE_ENSURE || !directory)
        return 0;
    rc = permissions_shared_at (view, arena, user, at->inode, &right, err);
    if (rc < 0 || right >= READ)
        return rc < 0 ? rc : 1;
    rc = permissions_visible_dirs (view, arena, user, &visible, &n, err);
    return rc < 0 ? rc : permissions_dirs_contain (visible, n, at->inode);
}

/* Returns DFS_EPERM with a message that depends only on the user, and not on the
 * path. */
static int deny (view_t *view, arena_t *arena, uint32_t user, dfs_error_t *err)
{
    uint64_t *visible;
    size_t n;
    int rc = permissions_visible_dirs (view, arena, user, &visible, &n, err);

    if (rc < 0 || n > 0)
        return rc < 0 ? rc : refuse (err, DFS_EPERM);
    return fail_reason (err, DFS_EPERM, REASON_NOTHING_SHARED,
                        principal_name (view->catalog, user));
}

/* Stores the place that WHERE names in *AT, unless USER needs no check. */
static int check_path (view_t *view, arena_t *arena, uint32_t user,
                       const where_t *where, unsigned flags, enum use use, uint64_t now,
                       place_t *at, dfs_error_t *err)
{
    view_t asked = *view;
    const uint32_t requester = user;
    const enum use mode_use = use;

    use = use == USE_KEY ? USE_READ : use == USE_REPLACE ? USE_PUT : use;
    if (use == USE_NOTHING || principal_is_admin (view->catalog, user))
        return 0;
    if (use == USE_ADMIN)
        return fail_reason (err, DFS_EPERM, REASON_ADMIN_ONLY);
    if (principal_is_anonymous (view->catalog, user)) {
        const int granted = public_check (view, arena, user, where, flags, use, err);
        if (granted < 0)
            return granted;
        user = granted ? principal_owner (view->catalog, user) : user;
    }
    if (use < USE_MANAGE &&
        (user == requester || !modes_restrict (view, arena, requester)) &&
        permissions_everywhere (view, arena, user, use <= USE_HISTORY ? READ : WRITE))
        return 0;
    asked.asker = user;
    int rc = walk (&asked, arena, where, flags | WALK_PARENTS, at, err);
    if (rc == 0 && flags & WALK_LIFT && at->inode &&
        at->type ==
            DFS__FILE_TYPE__FILE_DIRECTORY) { /* the object's data is in there */
        const where_t bytes = {at->inode, OBJECT_PLAIN, strlen (OBJECT_PLAIN)};
        rc = walk (&asked, arena, &bytes, WALK_PARENTS, at, err);
    }
    view->broken |= asked.broken && !view->at;
    /* The other cluster decides, or a later attempt does. */
    if (rc == DFS_EELSEWHERE || rc == DFS_EAGAIN)
        return rc;
    if (rc < 0 && !at->parent && !at->inode) /* an invalid path, or a deleted base */
        return rc;
    /* The operation would follow a symlink at which this walk has stopped. */
    rc = rc == DFS_EPERM && view->level >= FEATURE_POSIX_ACLS
             ? 0
             : allows (view, arena, user, at, use, now, err);
    /* The operation itself reports any other fault of the path. */
    if (rc <= 0)
        return rc < 0 ? rc : deny (view, arena, user, err);
    return modes_require (modes_allow_use (view, arena, requester, at, mode_use, err),
                          err);
}

int permissions_check_at (view_t *view, arena_t *arena, uint32_t user,
                          const where_t *where, unsigned flags, enum use use,
                          uint64_t now, dfs_error_t *err)
{
    return check_path (view, arena, user, where, flags, use, now, &(place_t){0}, err);
}

int permissions_check_change (op_t *op, const where_t *where, unsigned flags,
                              enum use use, dfs_error_t *err)
{
    place_t at = {0};
    int rc = check_path (op->view, op->scratch, op->user, where, flags, use, op->time,
                         &at, err);

    if (rc < 0 || !at.inode ||
        !(use == USE_CHANGE ||
          (use == USE_PUT && at.type == DFS__FILE_TYPE__FILE_REGULAR)))
        return rc;
    rc = modes_allow (op->view, op->scratch, op->user, at.parent, at.inode, MODE_OWNER,
                      err);
    op->not_owner = rc == 0;
    return rc < 0 ? rc : 0;
}

int permissions_check (view_t *view, arena_t *arena, uint32_t user,
                       const where_t *where, unsigned flags, enum use use,
                       dfs_error_t *err)
{
    return permissions_check_at (view, arena, user, where, flags, use, UINT64_MAX, err);
}
