/* SPDX-License-Identifier: MPL-2.0 */
/* Translates each use of a path into the mode bits that it needs. */
#include <string.h>
#include <sys/stat.h>

#include "broker/namespace/access/modes.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/inode.h"
#include "common/units.h"

enum { TREE_MAX = 20000, LINKS_MAX = 100 }; /* entries that one check visits */

static bool is_directory (const place_t *at)
{
    return at->inode && at->type == DFS__FILE_TYPE__FILE_DIRECTORY;
}

int modes_allow_rename (view_t *view, arena_t *arena, uint32_t user, uint64_t dir,
                        uint64_t inode, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    int rc = modes_allow (view, arena, user, 0, dir, MODE_W | MODE_X, err);

    if (rc <= 0 || !dir || !inode)
        return rc;
    if ((rc = inode_must (view, arena, dir, &rec, err)) < 0)
        return rc;
    return !(rec->mode & S_ISVTX) || modes_grant (view, user, rec, MODE_OWNER)
               ? 1
               : modes_allow (view, arena, user, dir, inode, MODE_OWNER, err);
}

/* A hard-linked file that is addressed by its number needs one name through which the
 * user has both the permission of dfs and NEEDED. */
static int allow_inode (view_t *view, arena_t *arena, uint32_t user, const place_t *at,
                        unsigned needed, dfs_error_t *err)
{
    const int least = needed & MODE_W ? DFS__RIGHT__RIGHT_ADD : DFS__RIGHT__RIGHT_READ;
    uint8_t key[KEY_MAX];
    uint64_t dir = 0;
    MDB_val k, v;

    for (int i = 0; !at->parent && !view->at && i < LINKS_MAX; i++) {
        int right, rc = table_seek (view, T_LINK, key,
                                    key_pair (key, at->inode, dir + 1), &k, &v, err);

        if (rc < 0)
            return rc;
        if (rc == 0 || k.mv_size != 16 || get_be64 (k.mv_data) != at->inode)
            break;
        dir = get_be64 ((const uint8_t *)k.mv_data + 8);
        rc = permissions_shared_at (view, arena, user, dir, &right, err);
        if (rc == 0 && right >= least)
            rc = modes_allow (view, arena, user, dir, at->inode, needed, err);
        if (rc != 0)
            return rc;
    }
    return dir ? 0
               : modes_allow (view, arena, user, at->parent, at->inode, needed, err);
}

int modes_allow_read (view_t *view, arena_t *arena, uint32_t user, const place_t *at,
                      dfs_error_t *err)
{
    view_t now = *view;
    uint64_t dir = at->parent;
    Dfs__RecDentry *current;
    Dfs__RecInode *rec;
    int rc = allow_inode (view, arena, user, at, MODE_R, err);

    if (rc <= 0 || !view->at)
        return rc;
    now.at = now.at_ns = 0;
    rc = inode_read (&now, arena, at->inode, &rec, err);
    if (rc > 0 && rec->nlink == 1) /* the file may be in another directory now */
        return modes_allow (&now, arena, user, 0, at->inode, MODE_R, err);
    if (rc < 0 || (rc > 0 && rec->nlink > 0))
        return rc;
    if (!dir || at->name_len == 0)
        return 1;
    if ((rc = dir_settings_resolve (&now, &dir, err)) == 0)
        rc = dentry_read (&now, arena, dir, at->name, at->name_len, &current, err);
    if (rc <= 0 || current->type != at->type)
        return rc < 0 ? rc : 1;
    return modes_allow (&now, arena, user, dir, current->inode, MODE_R, err);
}

/* --- removing a tree --- */

typedef struct tree_check {
    view_t *view;
    arena_t *item; /* reset for each entry */
    uint32_t user;
    uint64_t *pending; /* directories */
    size_t n_pending, visited;
} tree_check_t;

/* Checks that the user could empty DIR, and adds its subdirectories to the pending
 * ones. */
static int check_directory (tree_check_t *self, uint64_t dir, dfs_error_t *err)
{
    const unsigned all = MODE_R | MODE_W | MODE_X;
    uint8_t key[KEY_MAX + 1];
    Dfs__RecInode *rec;
    MDB_val k, v;

    arena_reset (self->item);
    int rc = dentry_none (self->view, dir, err);
    if (rc != 0 || (rc = inode_must (self->view, self->item, dir, &rec, err)) < 0)
        return rc;
    if (!modes_grant (self->view, self->user, rec, all) &&
        (rc = modes_enforced (self->view, self->item, dir, err)) != 0)
        return rc < 0 ? rc : 0;
    const bool sticky =
        rec->mode & S_ISVTX && !modes_grant (self->view, self->user, rec, MODE_OWNER);
    uint64_t subdirs = rec->has_subdirs ? rec->subdirs : UINT64_MAX;
    for (size_t len = key_id (key, dir); sticky || subdirs > 0; len = k.mv_size + 1) {
        Dfs__RecDentry *entry;

        rc = table_seek (self->view, T_DENTRY, key, len, &k, &v, err);
        if (rc <= 0 || get_be64 (k.mv_data) != dir || k.mv_size > KEY_MAX)
            return rc < 0 ? rc : 1;
        if (++self->visited > TREE_MAX)
            return fail_reason (err, DFS_ETOOBIG, REASON_MODES_TREE_LIMIT, TREE_MAX);
        *(uint8_t *)mempcpy (key, k.mv_data, k.mv_size) = 0;
        arena_reset (self->item);
        rc = dentry_read (self->view, self->item, dir, (const char *)key + 8,
                          k.mv_size - 8, &entry, err);
        if (rc > 0 && sticky)
            rc = modes_allow (self->view, self->item, self->user, dir, entry->inode,
                              MODE_OWNER, err);
        if (rc <= 0)
            return rc;
        if (entry->type == DFS__FILE_TYPE__FILE_DIRECTORY) {
            self->pending[self->n_pending++] = entry->inode;
            subdirs--;
        }
    }
    return 1;
}

/* One entry removes the whole tree, so every directory in it is checked first. */
static int allow_remove_tree (view_t *view, arena_t *arena, uint32_t user, uint64_t top,
                              dfs_error_t *err)
{
    int rc = modes_overlap (view, arena, top, err);

    if (rc <= 0)
        return rc < 0 ? rc : 1;
    tree_check_t check = {.view = view,
                          .user = user,
                          .pending = arena_alloc (arena, TREE_MAX * sizeof (uint64_t))};
    if (!check.pending)
        return refuse (err, DFS_ENOMEM);
    check.item = arena_new (16 * MIB);
    rc = check_directory (&check, top, err);
    while (rc > 0 && check.n_pending > 0)
        rc = check_directory (&check, check.pending[--check.n_pending], err);
    arena_destroy (&check.item);
    return rc;
}

/* --- uses --- */

static int allow_missing (view_t *view, arena_t *arena, uint32_t user,
                          const place_t *at, enum use use, dfs_error_t *err)
{
    const bool creates = use >= USE_ENSURE && use <= USE_REMOVE &&
                         use != USE_RESTORE_FROM && use != USE_CHANGE;

    return creates ? modes_allow_rename (view, arena, user, at->parent, at->in_way, err)
                   : modes_allow (view, arena, user, 0, at->parent, MODE_X, err);
}

int modes_allow_use (view_t *view, arena_t *arena, uint32_t user, const place_t *at,
                     enum use use, dfs_error_t *err)
{
    if (!modes_restrict (view, arena, user))
        return 1;
    if (!at->inode)
        return allow_missing (view, arena, user, at, use, err);
    if (use == USE_PUT && is_directory (at)) /* it gets an encryption key */
        return allow_inode (view, arena, user, at, MODE_OWNER, err);
    if (use == USE_PUT && at->type != DFS__FILE_TYPE__FILE_REGULAR)
        use = USE_REPLACE;
    switch (use) {
    case USE_READ:
        return is_directory (at)
                   ? allow_inode (view, arena, user, at, MODE_R | MODE_X, err)
                   : modes_allow_read (view, arena, user, at, err);
    case USE_PUT:
    case USE_CHANGE:
        return allow_inode (view, arena, user, at, MODE_W, err);
    case USE_ADD:
    case USE_REPLACE:
    case USE_REMOVE:
    case USE_REMOVE_TREE: {
        const int rc =
            modes_allow_rename (view, arena, user, at->parent, at->inode, err);
        return rc > 0 && use == USE_REMOVE_TREE && is_directory (at)
                   ? allow_remove_tree (view, arena, user, at->inode, err)
                   : rc;
    }
    default: /* a restore checks each name itself */
        return allow_inode (view, arena, user, at, 0, err);
    }
}
