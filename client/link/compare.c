/* SPDX-License-Identifier: MPL-2.0 */
/* The source listing drives the comparison through a callback, which consumes the
 * destination listing from a stream (list_stream.h) up to the same path. */
#include "client/link/compare.h"

#include <stdlib.h>
#include <string.h>

#include "client/link/list_stream.h"
#include "common/error.h"
#include "common/memory.h"
#include "msgs/path.h"

#define FULL  1 /* the plan has reached max_changes */
#define OWNER (DFS_ATTR_UID | DFS_ATTR_GID)

/* The directory keys of a directory on both sides. */
typedef struct key_pair {
    uint64_t source, dest;
} key_pair_t;

/* A directory on the path to the current entry of the source listing. */
typedef struct level {
    link_change_t change; /* restores its attributes if it is modified */
    bool modified;
    bool differs; /* the directory's own attributes differ */
    bool denied;  /* its listing is incomplete, so nothing is removed from it */
    key_pair_t keys;
} level_t;

typedef struct deferred {
    char *path;
    bool is_new; /* the destination has no such directory */
} deferred_t;

typedef struct comparison {
    const link_scope_t *scope;
    const char *top;  /* the directory being compared, relative to the tree */
    key_pair_t outer; /* of its parent */
    bool recursive;
    list_stream_t *dest;  /* the unvisited entries of the destination, or NULL */
    deferred_t *deferred; /* directories to compare recursively at the end */
    size_t n_deferred, deferred_cap;
    level_t *levels;
    size_t depth, levels_cap;
    link_plan_t *plan;
    size_t changes_cap, removals_cap;
    size_t certain; /* changes that the next comparison will not find again */
    bool at_root;   /* one tree is a cluster's root, which contains /.dfs */
} comparison_t;

static char *copy (const char *text)
{
    return text ? memory_strdup (text) : NULL;
}

/* Returns true if PATH is internal to a cluster. Such a path is neither copied nor
 * removed. */
static bool is_internal (const comparison_t *self, const char *path)
{
    return self->at_root && strncmp (path, ".dfs", 4) == 0 &&
           (path[4] == 0 || path[4] == '/');
}

/* Returns the next entry of the destination without consuming it, or NULL at the
 * end. */
static const list_stream_entry_t *peek_dest (comparison_t *self)
{
    const list_stream_entry_t *next;

    while ((next = self->dest ? list_stream_peek (self->dest) : NULL) &&
           is_internal (self, next->path))
        list_stream_next (self->dest);
    return next;
}

static void next_dest (comparison_t *self)
{
    list_stream_next (self->dest);
    self->plan->dest_names++;
}

/* Returns true if PATH is below TOP. */
static bool is_below (const char *path, const char *top)
{
    size_t len = strlen (top);

    return len == 0 ? *path != 0 : strncmp (path, top, len) == 0 && path[len] == '/';
}

/* --- the plan --- */

static bool is_object (const comparison_t *self, enum dfs_type type, const char *path)
{
    return type == DFS_FILE && link_bucket_set_has_key (self->scope->buckets, path);
}

/* Appends CHANGE to the plan, which takes ownership of its strings. */
static void add_change (comparison_t *self, link_change_t *change)
{
    link_plan_t *plan = self->plan;

    if (is_object (self, change->type, change->path)) {
        link_change_clear (change);
        return;
    }
    ARRAY_GROW (plan->changes, self->changes_cap, plan->n_changes);
    plan->changes[plan->n_changes++] = *change;
    self->certain += !change->maybe_same;
}

/* Marks the current directory as modified, so that its mtime is restored at the end. */
static void mark_parent_modified (comparison_t *self)
{
    if (self->depth > 0)
        self->levels[self->depth - 1].modified = true;
}

/* Plans the removal of the destination's next entry and of everything below it. BY is
 * the type of the entry that takes its place, or DFS_NONE. */
static void remove_next (comparison_t *self, enum dfs_type by)
{
    link_plan_t *plan = self->plan;
    const list_stream_entry_t *next = peek_dest (self);
    const bool object = is_object (self, next->type, next->path);

    /* A new directory takes an object in, and otherwise its versions decide. */
    if (object && (by == DFS_NONE || by == DFS_DIRECTORY)) {
        next_dest (self);
        return;
    }
    char *path = copy (next->path);
    ARRAY_GROW (plan->removals, self->removals_cap, plan->n_removals);
    plan->removals[plan->n_removals++] =
        (link_removal_t){path, next->type == DFS_DIRECTORY, by != DFS_NONE,
                         next->type == DFS_SYMLINK && by == DFS_DIRECTORY, object};
    do {
        next_dest (self);
        plan->removed++;
    } while ((next = peek_dest (self)) && is_below (next->path, path));
}

/* Returns the attributes that differ, as enum dfs_attr_fields. */
static int difference (const list_stream_entry_t *existing, const dfs_stat_t *st)
{
    return (existing->mode != st->mode ? DFS_ATTR_MODE : 0) |
           (existing->uid != st->uid || existing->gid != st->gid ? OWNER : 0) |
           (existing->mtime_ns != st->mtime_ns ? DFS_ATTR_MTIME : 0);
}

/* --- walking both trees --- */

static void leave (comparison_t *self)
{
    level_t *level = &self->levels[--self->depth];

    if (level->modified) {
        add_change (self, &level->change);
        self->certain -= !level->differs; /* later removals modify it again */
    } else
        link_change_clear (&level->change);
}

/* Returns the keys of the directory PATH, and notes it in the plan if one changes. */
static key_pair_t note_keys (comparison_t *self, const char *path,
                             const list_extra_t *extra,
                             const list_stream_entry_t *existing)
{
    const key_pair_t outer =
        self->depth ? self->levels[self->depth - 1].keys : self->outer;
    const key_pair_t keys = {extra->key_id, existing ? existing->key_id : outer.dest};
    const link_key_dir_t dir = {.path = (char *)(uintptr_t)path,
                                .key_id = keys.source,
                                .is_root = keys.source != outer.source};

    if (!extra->denied && (dir.is_root || keys.dest != outer.dest ||
                           (!*path && (keys.source || keys.dest))))
        link_key_dirs_add (self->plan, &dir);
    return keys;
}

static void enter (comparison_t *self, const char *path, const dfs_stat_t *st,
                   const list_extra_t *extra, const list_stream_entry_t *existing)
{
    if (extra->is_private && !(existing && existing->is_private))
        link_paths_add (&self->plan->private_dirs, path);
    if (extra->denied)
        link_paths_add (&self->plan->omitted, path);
    const key_pair_t keys = note_keys (self, path, extra, existing);
    link_change_t change = link_change_of (LINK_ATTRIBUTES, path, st);

    if (existing)
        change.set = difference (existing, st);
    change.xattrs = extra->xattrs != (existing ? existing->xattrs : 0);
    bool differs = change.set || change.xattrs;
    ARRAY_GROW (self->levels, self->levels_cap, self->depth);
    self->levels[self->depth++] =
        (level_t){change, differs, differs, extra->denied, keys};
    /* Changes inside the directory alter its mtime. */
    self->levels[self->depth - 1].change.set |= DFS_ATTR_MTIME;
}

/* Plans the removal of the destination's entries that sort before PATH, or of all
 * remaining entries if PATH is NULL. The source does not have them. */
static void remove_before (comparison_t *self, const char *path)
{
    const list_stream_entry_t *next;

    while ((next = peek_dest (self))) {
        if (path && path_order (next->path, path) >= 0)
            return;
        while (self->depth > 1 &&
               !is_below (next->path, self->levels[self->depth - 1].change.path))
            leave (self);
        if (self->depth > 0 && self->levels[self->depth - 1].denied) {
            next_dest (self);
            continue;
        }
        mark_parent_modified (self);
        remove_next (self, DFS_NONE);
    }
}

static bool same_content (const comparison_t *self, const list_stream_entry_t *existing,
                          const dfs_stat_t *st)
{
    if (self->scope->same_cluster && existing->inode == st->inode &&
        existing->version == st->version)
        return true;
    if (st->type == DFS_SYMLINK)
        return strcmp (existing->target ? existing->target : "",
                       st->target ? st->target : "") == 0;
    return st->type != DFS_FILE ||
           (existing->size == st->size && existing->has_digest && st->has_tree &&
            memcmp (existing->digest, st->sha256_tree, 32) == 0);
}

/* Compares a non-directory that exists on both sides. */
static void compare_leaf (comparison_t *self, const char *path,
                          const list_stream_entry_t *existing, const dfs_stat_t *st,
                          const list_extra_t *extra)
{
    const uint64_t xattrs = extra->xattrs;
    const bool other_key = st->type == DFS_FILE && extra->key_id != existing->key_id;
    bool content = !other_key && same_content (self, existing, st),
         xattrs_differ = !other_key && xattrs != existing->xattrs;
    int differs = difference (existing, st);
    link_change_t change;

    if (!differs && content && !xattrs_differ)
        return;
    change = link_change_of (content                ? LINK_ATTRIBUTES
                             : st->type == DFS_FILE ? LINK_FILE
                                                    : LINK_MAKE,
                             path, st);
    change.exists = true;
    change.key_id = extra->key_id;
    change.xattrs = change.action == LINK_MAKE ? xattrs != 0 : xattrs_differ;
    change.set = differs | (change.action == LINK_MAKE ? change.set : 0);
    /* The same bytes may be chunked or stored differently, which changes the digest. */
    change.maybe_same = !differs && !xattrs_differ && existing->size == st->size;
    change.other_key = other_key && existing->size == st->size;
    add_change (self, &change);
    mark_parent_modified (self);
}

/* Defers a directory for a recursive comparison if the destination lacks it, or if
 * another directory had its path before. Returns true if the directory is deferred. */
static bool defer_directory (comparison_t *self, const char *path, const dfs_stat_t *st,
                             bool is_new)
{
    const link_scope_t *scope = self->scope;

    if (st->type != DFS_DIRECTORY)
        return false;
    bool known = !scope->directory || scope->directory (path, st->inode, scope->arg);
    if (self->recursive || strcmp (path, self->top) == 0 || (known && !is_new))
        return false;
    ARRAY_GROW (self->deferred, self->deferred_cap, self->n_deferred);
    self->deferred[self->n_deferred++] = (deferred_t){copy (path), is_new};
    return true;
}

/* Compares the source's entry at PATH with the destination. Returns 0, FULL or an
 * error. */
static int visit (comparison_t *self, const char *path, const dfs_stat_t *listed,
                  const list_extra_t *extra)
{
    const link_scope_t *scope = self->scope;
    const uint64_t xattrs = extra->xattrs;
    dfs_stat_t adjusted = *listed, *st = &adjusted;

    adjusted.mode = list_copy_mode (listed, extra);
    if (is_internal (self, path))
        return 0;
    int rc = st->type == DFS_DIRECTORY && scope->settings
                 ? scope->settings (path, extra, scope->arg)
                 : 0;
    if (rc < 0)
        return rc;
    if (self->scope->max_inode && st->inode > *self->scope->max_inode)
        *self->scope->max_inode = st->inode;
    remove_before (self, path);
    while (self->depth > 1 &&
           !is_below (path, self->levels[self->depth - 1].change.path))
        leave (self);
    const list_stream_entry_t *existing = peek_dest (self);
    if (existing && strcmp (existing->path, path) != 0)
        existing = NULL;
    if (existing && existing->type != st->type) {
        remove_next (self, st->type);
        existing = NULL;
    }
    if (scope->buckets)
        link_bucket_set_note (scope->buckets, path, st->inode,
                              extra->is_bucket || (existing && existing->is_bucket));
    bool deferred = defer_directory (self, path, st, !existing);
    if (existing && st->type != DFS_DIRECTORY)
        compare_leaf (self, path, existing, st, extra);
    else if (!existing) {
        mark_parent_modified (self);
        if (!deferred) {
            link_change_t change =
                link_change_of (st->type == DFS_FILE ? LINK_FILE : LINK_MAKE, path, st);
            change.xattrs = xattrs != 0;
            change.key_id = extra->key_id;
            add_change (self, &change);
        }
    }
    if (st->type == DFS_DIRECTORY && !deferred)
        enter (self, path, st, extra, existing);
    if (existing)
        next_dest (self);
    return self->scope->max_changes && self->certain >= self->scope->max_changes ? FULL
                                                                                 : 0;
}

static int visit_entry (const char *path, const dfs_stat_t *st,
                        const list_extra_t *extra, void *arg)
{
    comparison_t *self = arg;
    char *full = link_path_join (self->top, path);
    int rc = visit (self, full, st, extra);

    free (full);
    return rc;
}

/* Reads the attributes of PATH, which must be a directory. */
static int stat_directory (dfs_t *dfs, const char *path, dfs_stat_t *st,
                           list_extra_t *extra, dfs_error_t *err)
{
    int code, rc = stat_with_extra (dfs, &path, 1, false, st, extra, &code, err);

    return rc == 0 && st->type != DFS_DIRECTORY
               ? fail (err, DFS_ENOTDIR, "%s is not a directory", path)
               : rc;
}

/* Compares the directory DIR of both trees. IS_NEW is true if the destination has
 * nothing at that path, or has a file of another type that the plan removes. */
static int compare_one (comparison_t *self, const link_tree_t *from,
                        const link_tree_t *to, const link_dir_t *dir, bool is_new,
                        dfs_error_t *err)
{
    const char *top = dir->path;
    char *source = link_path_join (from->path, top),
         *dest = link_path_join (to->path, top);
    list_stream_query_t query = {self->recursive, dir->names, dir->n};
    dfs_stat_t st = {0}, existing = {0};
    list_extra_t source_extra = {0}, dest_extra = {0};
    int rc = stat_directory (from->dfs, source, &st, &source_extra, err);
    int found = rc < 0   ? rc
                : is_new ? DFS_ENOENT
                         : stat_directory (to->dfs, dest, &existing, &dest_extra, err);

    self->top = top;
    self->outer = (key_pair_t){
        source_extra.key_id ? list_stream_parent_key (from->dfs, source) : 0,
        dest_extra.key_id ? list_stream_parent_key (to->dfs, dest) : 0};
    if (found == 0)
        self->dest =
            list_stream_open (to->dfs, dest, top, &query, &existing, &dest_extra);
    else if (found == DFS_ENOENT) {
        self->recursive = true;
        query = (list_stream_query_t){.recursive = true};
    } else
        rc = found;
    if (rc == 0)
        rc = visit (self, top, &st, &source_extra);
    if (rc == 0)
        rc = list_stream_each (from->dfs, source, &query, visit_entry, self, err);
    if (rc == DFS_EPERM && source_extra.denied && *top)
        rc = 0;
    if (rc == 0)
        remove_before (self, NULL);
    while (self->depth > 0)
        /* Set the attributes of a directory only when all of its entries have been
         * copied. */
        if (rc == FULL)
            link_change_clear (&self->levels[--self->depth].change);
        else
            leave (self);
    int listed = list_stream_close (&self->dest, rc < 0 ? NULL : err);
    dfs_stat_clear (&st);
    dfs_stat_clear (&existing);
    free (source);
    free (dest);
    return rc < 0 ? rc : listed < 0 ? listed : rc;
}

/* Compares the directories of the scope without recursion, and then the deferred
 * directories recursively. A directory that no longer exists is skipped, because the
 * comparison of its parent finds the removal. */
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
    for (size_t i = 0; rc == 0 && i < self->n_deferred; i++) {
        self->recursive = true;
        const link_dir_t dir = {.path = self->deferred[i].path};
        rc = compare_one (self, from, to, &dir, self->deferred[i].is_new, err);
        /* This happens only if the source is read live, and not at a fixed version. */
        if (rc == DFS_ENOENT || rc == DFS_ENOTDIR)
            rc = 0;
    }
    return rc;
}

int link_compare_in (const link_tree_t *from, const link_tree_t *to,
                     const link_scope_t *scope, link_plan_t *plan, dfs_error_t *err)
{
    comparison_t self = {.plan = plan,
                         .scope = scope,
                         .recursive = true,
                         .at_root = strcmp (from->path, "/") == 0 ||
                                    strcmp (to->path, "/") == 0};
    char top[] = "";
    const link_dir_t whole = {.path = top};

    *plan = (link_plan_t){0};
    int rc = scope->dirs ? compare_some (&self, from, to, err)
                         : compare_one (&self, from, to, &whole, false, err);
    for (size_t i = 0; i < self.n_deferred; i++)
        free (self.deferred[i].path);
    free (self.deferred);
    free (self.levels);
    plan->partial = rc == FULL;
    if (plan->partial)
        link_plan_keep_replaced (plan);
    if (rc < 0)
        link_plan_clear (plan);
    return rc < 0 ? rc : 0;
}

int link_compare (const link_tree_t *from, const link_tree_t *to, link_plan_t *plan,
                  dfs_error_t *err)
{
    return link_compare_in (from, to, &(link_scope_t){0}, plan, err);
}
