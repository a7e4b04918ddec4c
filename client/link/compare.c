/* SPDX-License-Identifier: MPL-2.0 */
#include "client/link/compare.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/link/list_stream.h"
#include "common/error.h"
#include "msgs/path.h"

#define FULL  1 /* the plan has as many changes as it may */
#define OWNER (DFS_ATTR_UID | DFS_ATTR_GID)

/* A directory that the listing of the other side is in. */
typedef struct level {
    link_change_t change; /* its attributes, when something happens in it */
    bool touched;
    bool differs; /* by itself: not only what is in it */
    bool denied;  /* its listing is incomplete, so nothing is removed from it */
} level_t;

typedef struct later {
    char *path;
    bool fresh; /* the copy has no such directory */
} later_t;

typedef struct comparison {
    const link_scope_t *scope;
    const char *top; /* of the directory that is compared, below that of the tree */
    bool recursive;
    list_stream_t *there; /* what the copy has, and was not met; NULL: nothing */
    later_t *later; /* directories that are compared with all below them */
    size_t n_later, later_cap;
    level_t *levels;
    size_t depth, levels_cap;
    link_plan_t *plan;
    size_t changes_cap, gone_cap;
    size_t sure; /* changes that the next comparison does not find again */
    bool whole; /* a top is the root, in which a cluster keeps things of its own */
} comparison_t;

/* Room for one more. */
static void *grow (void *list, size_t n, size_t *cap, size_t size)
{
    if (n < *cap)
        return list;
    *cap = *cap ? 2 * *cap : 64;
    list = realloc (list, *cap * size);
    assert (list);
    return list;
}

static char *copy (const char *text)
{
    char *out = text ? strdup (text) : NULL;

    assert (out || !text);
    return out;
}

/* PATH is the clusters' own, and neither comes nor goes. */
static bool is_own (const comparison_t *self, const char *path)
{
    return self->whole && strncmp (path, ".dfs", 4) == 0 &&
           (path[4] == 0 || path[4] == '/');
}

/* The next name of the copy, or NULL. */
static const list_stream_entry_t *next_of (comparison_t *self)
{
    const list_stream_entry_t *next;

    while ((next = self->there ? list_stream_peek (self->there) : NULL) &&
           is_own (self, next->path))
        list_stream_next (self->there);
    return next;
}

static void step (comparison_t *self)
{
    list_stream_next (self->there);
    self->plan->there++;
}

/* PATH is below TOP. */
static bool is_below (const char *path, const char *top)
{
    size_t len = strlen (top);

    return len == 0 ? *path != 0 : strncmp (path, top, len) == 0 && path[len] == '/';
}

/* --- the plan --- */

static link_change_t change_of (enum link_action act, const char *path,
                                const dfs_stat_t *st)
{
    link_change_t change = {.act = act,
                            .type = st->type,
                            .mode = st->mode,
                            .uid = st->uid,
                            .gid = st->gid,
                            .set = DFS_ATTR_MODE | DFS_ATTR_MTIME |
                                   (st->uid || st->gid ? OWNER : 0),
                            .mtime_ns = st->mtime_ns,
                            .size = st->size,
                            .path = copy (path),
                            .target = copy (st->target),
                            .has_tree = st->has_tree};

    memcpy (change.tree, st->sha256_tree, sizeof change.tree);
    return change;
}

/* Takes CHANGE. */
static void add_change (comparison_t *self, const link_change_t *change)
{
    link_plan_t *plan = self->plan;

    plan->changes = grow (plan->changes, plan->n_changes, &self->changes_cap,
                          sizeof *plan->changes);
    plan->changes[plan->n_changes++] = *change;
    self->sure += !change->unsure;
}

/* The directory above gets its time back in the end. */
static void touch (comparison_t *self)
{
    if (self->depth > 0)
        self->levels[self->depth - 1].touched = true;
}

/* The next of the copy, with all below it, is not on the other side. */
static void drop_next (comparison_t *self, bool replaced)
{
    link_plan_t *plan = self->plan;
    const list_stream_entry_t *next = next_of (self);
    char *path = copy (next->path);

    plan->gone = grow (plan->gone, plan->n_gone, &self->gone_cap, sizeof *plan->gone);
    plan->gone[plan->n_gone++] = (link_removal_t){path, next->type == DFS_DIRECTORY, replaced};
    do {
        step (self);
        plan->removed++;
    } while ((next = next_of (self)) && is_below (next->path, path));
}

/* Of enum dfs_attr_fields. */
static int difference (const list_stream_entry_t *there, const dfs_stat_t *st)
{
    return (there->mode != st->mode ? DFS_ATTR_MODE : 0) |
           (there->uid != st->uid || there->gid != st->gid ? OWNER : 0) |
           (there->mtime_ns != st->mtime_ns ? DFS_ATTR_MTIME : 0);
}

/* --- going down both --- */

static void leave (comparison_t *self)
{
    level_t *level = &self->levels[--self->depth];

    if (level->touched) {
        add_change (self, &level->change);
        self->sure -= !level->differs; /* names that go later touch it again */
    } else
        link_change_clear (&level->change);
}

static void enter (comparison_t *self, const char *path, const dfs_stat_t *st,
                   const list_extra_t *extra, const list_stream_entry_t *there)
{
    if (extra->is_private && !(there && there->is_private))
        link_paths_add (&self->plan->privates, path);
    if (extra->denied)
        link_paths_add (&self->plan->omitted, path);
    link_change_t change = change_of (LINK_ATTRIBUTES, path, st);

    if (there)
        change.set = difference (there, st);
    change.xattrs = extra->xattrs != (there ? there->xattrs : 0);
    bool differs = change.set || change.xattrs;
    self->levels =
        grow (self->levels, self->depth, &self->levels_cap, sizeof *self->levels);
    self->levels[self->depth++] = (level_t){change, differs, differs, extra->denied};
    /* What is done in it changes its time. */
    self->levels[self->depth - 1].change.set |= DFS_ATTR_MTIME;
}

/* The copy's names before PATH (NULL: all that are left) are gone on the other side. */
static void pass (comparison_t *self, const char *path)
{
    const list_stream_entry_t *next;

    while ((next = next_of (self))) {
        if (path && path_order (next->path, path) >= 0)
            return;
        while (self->depth > 1 &&
               !is_below (next->path, self->levels[self->depth - 1].change.path))
            leave (self);
        if (self->depth > 0 && self->levels[self->depth - 1].denied) {
            step (self);
            continue;
        }
        touch (self);
        drop_next (self, false);
    }
}

static bool same_content (const comparison_t *self, const list_stream_entry_t *there,
                          const dfs_stat_t *st)
{
    if (self->scope->same && there->inode == st->inode && there->version == st->version)
        return true;
    if (st->type == DFS_SYMLINK)
        return strcmp (there->target ? there->target : "",
                       st->target ? st->target : "") == 0;
    return st->type != DFS_FILE ||
           (there->size == st->size && there->has_tree && st->has_tree &&
            memcmp (there->tree, st->sha256_tree, 32) == 0);
}

/* A file or the like that both sides have. */
static void compare_leaf (comparison_t *self, const char *path, const list_stream_entry_t *there,
                          const dfs_stat_t *st, uint64_t xattrs)
{
    bool content = same_content (self, there, st), other = xattrs != there->xattrs;
    int differs = difference (there, st);
    link_change_t change;

    if (!differs && content && !other)
        return;
    change = change_of (content               ? LINK_ATTRIBUTES
                        : st->type == DFS_FILE ? LINK_FILE
                                               : LINK_MAKE,
                        path, st);
    change.there = true;
    change.xattrs = change.act == LINK_MAKE ? xattrs != 0 : other;
    change.set = differs | (change.act == LINK_MAKE ? change.set : 0);
    /* The same bytes may be cut or kept in another way. */
    change.unsure = !differs && !other && there->size == st->size;
    add_change (self, &change);
    touch (self);
}

/* A directory that the copy lacks, or that was another one, is listed with all below it. */
static bool put_off (comparison_t *self, const char *path, const dfs_stat_t *st,
                     bool fresh)
{
    const link_scope_t *scope = self->scope;

    if (st->type != DFS_DIRECTORY)
        return false;
    bool known = !scope->directory || scope->directory (path, st->inode, scope->arg);
    if (self->recursive || strcmp (path, self->top) == 0 || (known && !fresh))
        return false;
    self->later =
        grow (self->later, self->n_later, &self->later_cap, sizeof *self->later);
    self->later[self->n_later++] = (later_t){copy (path), fresh};
    return true;
}

/* Both sides are at PATH, which the source has. */
static int meet (comparison_t *self, const char *path, const dfs_stat_t *listed,
                 const list_extra_t *extra)
{
    const link_scope_t *scope = self->scope;
    const uint64_t xattrs = extra->xattrs;
    dfs_stat_t marked = *listed, *st = &marked;

    marked.mode = list_copy_mode (listed, extra);
    if (is_own (self, path))
        return 0;
    int rc = st->type == DFS_DIRECTORY && scope->settings
                 ? scope->settings (path, extra, scope->arg)
                 : 0;
    if (rc < 0)
        return rc;
    if (self->scope->newest && st->inode > *self->scope->newest)
        *self->scope->newest = st->inode;
    pass (self, path);
    while (self->depth > 1 &&
           !is_below (path, self->levels[self->depth - 1].change.path))
        leave (self);
    const list_stream_entry_t *there = next_of (self);
    if (there && strcmp (there->path, path) != 0)
        there = NULL;
    if (there && there->type != st->type) {
        drop_next (self, true);
        there = NULL;
    }
    bool later = put_off (self, path, st, !there);
    if (there && st->type != DFS_DIRECTORY)
        compare_leaf (self, path, there, st, xattrs);
    else if (!there) {
        touch (self);
        if (!later) {
            link_change_t change =
                change_of (st->type == DFS_FILE ? LINK_FILE : LINK_MAKE, path, st);
            change.xattrs = xattrs != 0;
            add_change (self, &change);
        }
    }
    if (st->type == DFS_DIRECTORY && !later)
        enter (self, path, st, extra, there);
    if (there)
        step (self);
    return self->scope->most && self->sure >= self->scope->most ? FULL : 0;
}

static int meet_below (const char *path, const dfs_stat_t *st,
                       const list_extra_t *extra, void *arg)
{
    comparison_t *self = arg;
    char *whole = link_path_join (self->top, path);
    int rc = meet (self, whole, st, extra);

    free (whole);
    return rc;
}

/* A directory as it must be. */
static int look (dfs_t *dfs, const char *path, dfs_stat_t *st, list_extra_t *extra,
                 dfs_error_t *err)
{
    int code, rc = stat_hashed (dfs, &path, 1, false, st, extra, &code, err);

    return rc == 0 && st->type != DFS_DIRECTORY
               ? fail (err, DFS_ENOTDIR, "%s is not a directory", path)
               : rc;
}

/* Directory DIR of both, as it is called below those of the trees. FRESH: the copy has
 * nothing there, or something else that goes. */
static int compare_one (comparison_t *self, const link_tree_t *from,
                        const link_tree_t *to, const link_dir_t *dir, bool fresh,
                        dfs_error_t *err)
{
    const char *top = dir->path;
    char *source = link_path_join (from->path, top), *dest = link_path_join (to->path, top);
    list_stream_query_t what = {self->recursive, dir->names, dir->n};
    dfs_stat_t st = {0}, there = {0};
    list_extra_t its = {0}, had = {0};
    int rc = look (from->dfs, source, &st, &its, err);
    int found = rc < 0  ? rc
                : fresh ? DFS_ENOENT
                        : look (to->dfs, dest, &there, &had, err);

    self->top = top;
    if (found == 0)
        self->there = list_stream_open (to->dfs, dest, top, &what, &there, &had);
    else if (found == DFS_ENOENT) {
        self->recursive = true;
        what = (list_stream_query_t){.recursive = true};
    } else
        rc = found;
    if (rc == 0)
        rc = meet (self, top, &st, &its);
    if (rc == 0)
        rc = list_stream_each (from->dfs, source, &what, meet_below, self, err);
    if (rc == DFS_EPERM && its.denied && *top)
        rc = 0;
    if (rc == 0)
        pass (self, NULL);
    while (self->depth > 0)
        if (rc == FULL) /* they come when all that is in them is there */
            link_change_clear (&self->levels[--self->depth].change);
        else
            leave (self);
    int listed = list_stream_close (&self->there, rc < 0 ? NULL : err);
    dfs_stat_clear (&st);
    dfs_stat_clear (&there);
    free (source);
    free (dest);
    return rc < 0 ? rc : listed < 0 ? listed : rc;
}

/* Those of SCOPE alone; one that is gone its directory tells of, and one that was put off
 * is compared last. */
static int compare_some (comparison_t *self, const link_tree_t *from,
                         const link_tree_t *to, dfs_error_t *err)
{
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < self->scope->n; i++) {
        self->recursive = false;
        rc = compare_one (self, from, to, &self->scope->dirs[i], false, err);
        if (rc == DFS_ENOENT || rc == DFS_ENOTDIR)
            rc = 0;
    }
    for (size_t i = 0; rc == 0 && i < self->n_later; i++) {
        self->recursive = true;
        const link_dir_t dir = {.path = self->later[i].path};
        rc = compare_one (self, from, to, &dir, self->later[i].fresh, err);
        if (rc == DFS_ENOENT || rc == DFS_ENOTDIR) /* only at a home that is read as it is */
            rc = 0;
    }
    return rc;
}

/* What is only at the copy goes when all is known; what is in the way of something goes. */
static void keep_replaced (link_plan_t *plan)
{
    size_t left = 0;

    for (size_t i = 0; i < plan->n_gone; i++)
        if (plan->gone[i].replaced)
            plan->gone[left++] = plan->gone[i];
        else
            free (plan->gone[i].path);
    plan->n_gone = left;
    plan->removed = 0;
}

int link_compare_in (const link_tree_t *from, const link_tree_t *to,
                     const link_scope_t *scope, link_plan_t *plan, dfs_error_t *err)
{
    comparison_t self = {.plan = plan,
                         .scope = scope,
                         .recursive = true,
                         .whole = strcmp (from->path, "/") == 0 ||
                                  strcmp (to->path, "/") == 0};
    char top[] = "";
    const link_dir_t whole = {.path = top};

    *plan = (link_plan_t){0};
    int rc = scope->dirs ? compare_some (&self, from, to, err)
                         : compare_one (&self, from, to, &whole, false, err);
    for (size_t i = 0; i < self.n_later; i++)
        free (self.later[i].path);
    free (self.later);
    free (self.levels);
    plan->more = rc == FULL;
    if (plan->more)
        keep_replaced (plan);
    if (rc < 0)
        link_plan_clear (plan);
    return rc < 0 ? rc : 0;
}

int link_compare (const link_tree_t *from, const link_tree_t *to, link_plan_t *plan,
                  dfs_error_t *err)
{
    return link_compare_in (from, to, &(link_scope_t){0}, plan, err);
}
