/* SPDX-License-Identifier: MPL-2.0 */
#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/restore_gate.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/history_names.h"
#include "broker/namespace/records/inode.h"
#include "msgs/path.h"

#define PENDING_MAX (4 * PATH_MAX_LEN) /* path still to walk, symlinks expanded */


static bool is_dots (const char *name, size_t len)
{
    return (len == 1 && name[0] == '.') ||
           (len == 2 && name[0] == '.' && name[1] == '.');
}

static size_t component (const char *p, const char *end)
{
    const char *slash = memchr (p, '/', (size_t)(end - p));
    return slash ? (size_t)(slash - p) : (size_t)(end - p);
}

/* The directories that the walk came through: ".." leads back, wherever they are by
 * now. */
typedef struct way {
    uint64_t dir;
    const struct way *up;
} way_t;

static int step_down (arena_t *arena, uint64_t dir, const way_t **way, dfs_error_t *err)
{
    way_t *step = arena_alloc (arena, sizeof *step);
    if (!step)
        return refuse (err, DFS_ENOMEM);
    *step = (way_t){dir, *way};
    *way = step;
    return 0;
}

/* From DIR to the one above it; that of the inode where the walk began is what its
 * record says. */
static int step_up (view_t *view, arena_t *arena, uint64_t *dir, const way_t **way,
                    dfs_error_t *err)
{
    if (*way) {
        *dir = (*way)->dir;
        *way = (*way)->up;
        return 0;
    }
    return inode_to_parent (view, arena, INODE_MUST, dir, err);
}

/* The walk stands in directory DIR without a name. */
static void stand (place_t *at, uint64_t dir)
{
    memset (at, 0, sizeof *at);
    at->inode = dir;
    at->type = DFS__FILE_TYPE__FILE_DIRECTORY;
    at->name = "";
}

/* Puts the target of the symlink INODE before what is left of the path. DFS_EELSEWHERE:
 * it leads to another cluster. */
static int expand (view_t *view, arena_t *arena, uint64_t inode, const char **p,
                   const char **end, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    int rc = inode_must (view, arena, inode, &rec, err);
    if (rc < 0)
        return rc;
    if (rec->elsewhere)
        return fail_reason (err, DFS_EELSEWHERE, REASON_BEHIND_REMOTE_LINK,
                            rec->target);
    size_t left = (size_t)(*end - *p);
    size_t len = rec->target.len;
    if (len + 1 + left > PENDING_MAX)
        return refuse (err, DFS_ENAMETOOLONG);
    char *pending = arena_alloc (arena, len + 1 + left);
    if (!pending)
        return refuse (err, DFS_ENOMEM);
    if (len > 0)
        memcpy (pending, rec->target.data, len);
    pending[len] = '/';
    memcpy (pending + len + 1, *p, left);
    *p = pending;
    *end = pending + len + 1 + left;
    return 0;
}

/* A directory on the way is missing: what is behind it must be plain names. */
static int leave_rest (const char *p, const char *end, place_t *out, dfs_error_t *err)
{
    out->rest = p;
    out->rest_len = (size_t)(end - p);
    while (p < end) {
        size_t n = component (p, end);
        if (is_dots (p, n))
            return refuse (err, DFS_ENOENT);
        if (n > NAME_MAX_LEN)
            return refuse (err, DFS_ENAMETOOLONG);
        p += n + (p + n < end);
    }
    return 0;
}

/* DFS_ESTALE when directory REC is in a tree that was removed, and which a job takes
 * away: its uppermost directory has no parent. */
static int check_attached (view_t *view, arena_t *arena, uint64_t id,
                           const Dfs__RecInode *rec, dfs_error_t *err)
{
    if (table_size (view, T_JOB) == 0)
        return 0;
    uint64_t parent = rec->parent;
    for (unsigned depth = 0; id != ROOT_INODE; depth++) {
        id = parent;
        if (id == 0 || depth == DEPTH_MAX)
            return fail_reason (err, DFS_ESTALE, REASON_DIRECTORY_REMOVED);
        int rc = inode_to_parent (view, arena, INODE_MUST, &parent, err);
        if (rc < 0)
            return rc;
    }
    return 0;
}

/* The walk begins at inode ID. */
static int stand_at (view_t *view, arena_t *arena, uint64_t id, place_t *out,
                     dfs_error_t *err)
{
    Dfs__RecInode *rec;
    int rc = restore_gate_inode (view, arena, id, err);
    if (rc == 0)
        rc = inode_read (view, arena, id, &rec, err);
    /* Only version operations may enter the directories of a version tree. */
    if (rc == 0 ||
        (rc > 0 && rec->hidden && rec->type == DFS__FILE_TYPE__FILE_DIRECTORY))
        return fail_reason (err, DFS_ESTALE, REASON_INODE_GONE, id);
    if (rc < 0)
        return rc;
    stand (out, id);
    out->type = rec->type;
    return rec->type == DFS__FILE_TYPE__FILE_DIRECTORY
               ? check_attached (view, arena, id, rec, err)
               : 0;
}

static int resolve (view_t *view, arena_t *arena, const where_t *where, unsigned flags,
                    place_t *out, dfs_error_t *err)
{
    char *normal = arena_alloc (arena, PATH_MAX_LEN + 1);
    if (!normal)
        return refuse (err, DFS_ENOMEM);
    int n = where->base ? path_below (where->path, where->len, normal, err)
                        : path_normalise (where->path, where->len, normal, err);
    if (n < 0)
        return n;
    const char *p = normal;
    const char *end = normal + n;
    const way_t *way = NULL;
    unsigned links = 0;
    stand (out, ROOT_INODE);
    if (where->base) {
        int rc = stand_at (view, arena, where->base, out, err);
        if (rc < 0)
            return rc;
    }
    for (;;) {
        while (p < end && *p == '/')
            p++;
        if (out->inode == view->restore_root && restore_gate_closed (view))
            return restore_gate_refuse (err);
        if (p == end) /* a file may have another name in the tree */
            return out->type == DFS__FILE_TYPE__FILE_DIRECTORY
                       ? 0
                       : restore_gate_inode (view, arena, out->inode, err);
        if (out->type == DFS__FILE_TYPE__FILE_REGULAR && flags & WALK_LIFT) {
            *out = (place_t){.parent = out->parent,
                             .name = out->name,
                             .name_len = out->name_len,
                             .in_way = out->inode};
            return leave_rest (p, end, out, err);
        }
        if (out->type != DFS__FILE_TYPE__FILE_DIRECTORY)
            return refuse (err, DFS_ENOTDIR);
        const char *name = p;
        size_t name_len = component (p, end);
        p += name_len;
        while (p < end && *p == '/')
            p++;
        uint64_t dir = out->inode;
        if (is_dots (name, name_len)) { /* only targets of symlinks have them */
            int rc = name_len == 2 ? step_up (view, arena, &dir, &way, err) : 0;
            if (rc < 0)
                return rc;
            stand (out, dir);
            continue;
        }
        if (name_len > NAME_MAX_LEN)
            return refuse (err, DFS_ENAMETOOLONG);
        Dfs__RecDentry *dentry;
        int rc = dentry_read (view, arena, dir, name, name_len, &dentry, err);
        if (rc == 0)
            rc = history_names_check_complete (view, arena, dir, err);
        if (rc < 0)
            return rc;
        *out = (place_t){.parent = dir, .name = name, .name_len = name_len};
        if (rc == 0) {
            if (p == end)
                return 0;
            return flags & WALK_PARENTS ? leave_rest (p, end, out, err)
                                        : refuse (err, DFS_ENOENT);
        }
        out->inode = dentry->inode;
        out->type = dentry->type;
        if (out->type == DFS__FILE_TYPE__FILE_SYMLINK &&
            (p < end || flags & WALK_FOLLOW)) {
            if (flags & WALK_PUBLIC)
                return fail_reason (err, DFS_ELOOP, REASON_PUBLIC_SYMLINK);
            if (++links > SYMLINKS_MAX)
                return refuse (err, DFS_ELOOP);
            rc = view->asker ? access_require (view, arena, SUBJECT (view->asker), out,
                                               ACCESS_FOLLOW, err)
                             : 0;
            if (rc < 0)
                return rc;
            rc = expand (view, arena, out->inode, &p, &end, err);
            if (rc < 0)
                return rc;
            way = *p == '/' ? NULL : way;
            stand (out, *p == '/' ? ROOT_INODE : dir);
        } else if (p < end && (rc = step_down (arena, dir, &way, err)) < 0)
            return rc;
    }
}

static const checked_path_t *find_checked (const view_t *view, const where_t *where)
{
    for (const checked_path_t *c = view->checked; c && c->undo->len == 0; c = c->next)
        if (c->where.path == where->path && c->where.len == where->len &&
            c->where.base == where->base && c->at == view->at)
            return c;
    return NULL;
}

int walk_confirm (const view_t *view, const where_t *where, const place_t *at,
                  dfs_error_t *err)
{
    const checked_path_t *c = find_checked (view, where);

    if (!c || view->level < FEATURE_CHECKED_PLACE)
        return 0;
    /* The check of an object continues to the data file in a directory of that name. */
    const bool holds_data =
        c->flags & WALK_LIFT && at->inode && at->inode == c->place.parent;
    return holds_data || (at->parent == c->place.parent && at->inode == c->place.inode)
               ? 0
               : refuse (err, DFS_EPERM);
}

int walk (view_t *view, arena_t *arena, const where_t *where, unsigned flags,
          place_t *out, dfs_error_t *err)
{
    const checked_path_t *c = find_checked (view, where);

    if (c && c->resolved && c->place.rest_len == 0 && !(flags & WALK_LIFT) &&
        c->flags == (flags & ~(unsigned)WALK_PARENTS)) {
        *out = c->place;
        return 0;
    }
    const int rc = resolve (view, arena, where, flags, out, err);
    return rc < 0 || !c ? rc : walk_confirm (view, where, out, err);
}

int walk_existing (view_t *view, arena_t *arena, const where_t *where, unsigned flags,
                   place_t *out, dfs_error_t *err)
{
    int rc = walk (view, arena, where, flags, out, err);
    if (rc < 0)
        return rc;
    return out->inode ? 0 : refuse (err, DFS_ENOENT);
}

int walk_to_uploads (view_t *view, arena_t *arena, uint64_t *top, dfs_error_t *err)
{
    const where_t where = {0, PATH_PARTS, sizeof PATH_PARTS - 1};
    view_t all = *view;
    place_t at;

    all.asker = 0; /* this lookup needs no permission */
    int rc = walk_existing (&all, arena, &where, 0, &at, NULL);
    view->broken |= all.broken && !view->at;
    if (rc < 0)
        return all.broken ? refuse (err, rc) : 0;
    *top = at.inode;
    return 1;
}
