/* SPDX-License-Identifier: MPL-2.0 */
/* The rules of the planner (planner.h) for two trees in clusters. The source is listed
 * through a callback, and the destination through a stream (list_stream.h). */
#include "client/link/compare.h"

#include <stdlib.h>
#include <string.h>

#include "client/link/planner/list_stream.h"
#include "client/link/planner/planner.h"
#include "common/error.h"
#include "common/memory.h"
#include "msgs/path.h"

#define FULL 1 /* the plan has reached max_changes */

/* The directory keys of a directory on both sides. */
typedef struct key_pair {
    uint64_t source, dest;
} key_pair_t;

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
    planner_t planner;
    link_plan_t *plan;
    size_t changes_cap, removals_cap;
    size_t certain; /* changes that the next comparison will not find again */
    bool at_root;   /* one tree is a cluster's root, which contains /.dfs */
    dfs_error_t failure; /* of the callback for settings */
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
static const tree_entry_t *peek_dest (void *arg)
{
    const comparison_t *self = arg;
    const tree_entry_t *next;

    while ((next = self->dest ? list_stream_peek (self->dest) : NULL) &&
           is_internal (self, next->path))
        list_stream_next (self->dest);
    return next;
}

static void next_dest (void *arg)
{
    const comparison_t *self = arg;

    list_stream_next (self->dest);
    self->plan->dest_names++;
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

static bool remove_next (const tree_entry_t *by, void *arg)
{
    comparison_t *self = arg;
    link_plan_t *plan = self->plan;
    const tree_entry_t *next = peek_dest (self);
    const bool object = is_object (self, next->type, next->path);
    const bool by_directory = by && by->type == DFS_DIRECTORY;

    /* A new directory takes an object in, and otherwise its versions decide. */
    if (object && (!by || by_directory)) {
        next_dest (self);
        return true;
    }
    ARRAY_GROW (plan->removals, self->removals_cap, plan->n_removals);
    plan->removals[plan->n_removals++] =
        (link_removal_t){copy (next->path), next->type == DFS_DIRECTORY, by != NULL,
                         next->type == DFS_SYMLINK && by_directory, object};
    plan->removed += planner_skip_dest (&self->planner);
    return true;
}

static void add_new (comparison_t *self, const tree_entry_t *from)
{
    link_change_t change =
        link_change_of (from->type == DFS_FILE ? LINK_FILE : LINK_MAKE, from);

    change.xattrs = from->xattrs_hash != 0;
    change.key_id = from->key_id;
    add_change (self, &change);
}

/* --- files --- */

static bool same_content (const comparison_t *self, const tree_entry_t *from,
                          const tree_entry_t *to)
{
    if (self->scope->same_cluster && to->inode == from->inode &&
        to->version == from->version)
        return true;
    if (from->type == DFS_SYMLINK)
        return strcmp (to->target, from->target) == 0;
    return from->type != DFS_FILE ||
           (to->size == from->size && to->has_digest && from->has_digest &&
            memcmp (to->digest, from->digest, sizeof to->digest) == 0);
}

static bool compare_leaf (const tree_entry_t *from, const tree_entry_t *to, void *arg)
{
    comparison_t *self = arg;

    if (self->scope->buckets)
        link_bucket_set_note (self->scope->buckets, from->path, from->inode, false);
    if (!to) {
        add_new (self, from);
        return true;
    }
    const bool other_key = from->type == DFS_FILE && from->key_id != to->key_id;
    const bool content = !other_key && same_content (self, from, to);
    const bool xattrs_differ = !other_key && from->xattrs_hash != to->xattrs_hash;
    const int differs = tree_entry_difference (from, to, 0);
    if (!differs && content && !xattrs_differ)
        return false;
    link_change_t change = link_change_of (content                  ? LINK_ATTRIBUTES
                                           : from->type == DFS_FILE ? LINK_FILE
                                                                    : LINK_MAKE,
                                           from);
    change.exists = true;
    change.key_id = from->key_id;
    change.xattrs = change.action == LINK_MAKE ? from->xattrs_hash != 0 : xattrs_differ;
    change.set = differs | (change.action == LINK_MAKE ? change.set : 0);
    /* The same bytes may be chunked or stored differently, which changes the digest. */
    change.maybe_same = !differs && !xattrs_differ && to->size == from->size;
    change.other_key = other_key && to->size == from->size;
    add_change (self, &change);
    return true;
}

/* --- directories --- */

/* Notes DIR in the plan if a key changes there. A new directory inherits its key. */
static void note_keys (comparison_t *self, planner_dir_t *dir)
{
    const planner_dir_t *parent = planner_parent (&self->planner);
    const key_pair_t outer =
        parent ? (key_pair_t){parent->from.key_id, parent->to.key_id} : self->outer;
    const link_key_dir_t noted = {.path = (char *)(uintptr_t)dir->from.path,
                                  .key_id = dir->from.key_id,
                                  .is_root = dir->from.key_id != outer.source};

    if (dir->to.type == DFS_NONE)
        dir->to.key_id = outer.dest;
    if (dir->from.state != ENTRY_UNREADABLE &&
        (noted.is_root || dir->to.key_id != outer.dest ||
         (!*noted.path && (noted.key_id || dir->to.key_id))))
        link_key_dirs_add (self->plan, &noted);
}

/* Defers a directory for a recursive comparison if the destination lacks it, or if
 * another directory had its path before. Returns true if the directory is deferred. */
static bool defer_directory (comparison_t *self, const tree_entry_t *dir, bool is_new)
{
    const link_scope_t *scope = self->scope;
    const bool known =
        !scope->directory || scope->directory (dir->path, dir->inode, scope->arg);

    if (self->recursive || strcmp (dir->path, self->top) == 0 || (known && !is_new))
        return false;
    ARRAY_GROW (self->deferred, self->deferred_cap, self->n_deferred);
    self->deferred[self->n_deferred++] = (deferred_t){copy (dir->path), is_new};
    return true;
}

static bool enter (planner_dir_t *dir, void *arg)
{
    comparison_t *self = arg;
    const tree_entry_t *from = &dir->from;
    const bool is_new = dir->to.type == DFS_NONE;

    if (self->scope->buckets)
        link_bucket_set_note (self->scope->buckets, from->path, from->inode,
                              from->is_bucket || dir->to.is_bucket);
    if (defer_directory (self, from, is_new))
        return false;
    if (is_new)
        add_new (self, from);
    if ((from->is_private || (!*from->path && self->scope->top_private)) &&
        !dir->to.is_private)
        link_paths_add (&self->plan->private_dirs, from->path);
    if ((*from->path ? from->enforces_modes : from->modes_apply) &&
        !dir->to.modes_apply)
        link_paths_add (&self->plan->enforcing_dirs, from->path);
    if (from->state == ENTRY_UNREADABLE)
        link_paths_add (&self->plan->omitted, from->path);
    note_keys (self, dir);
    return true;
}

static void leave (const planner_dir_t *dir, void *arg)
{
    comparison_t *self = arg;
    link_change_t change = link_change_of (LINK_ATTRIBUTES, &dir->from);

    if (dir->to.type != DFS_NONE)
        change.set = tree_entry_difference (&dir->from, &dir->to, 0);
    change.xattrs = dir->from.xattrs_hash != dir->to.xattrs_hash;
    change.is_new = dir->to.type == DFS_NONE;
    const bool differs = change.set || change.xattrs;
    change.set |= DFS_ATTR_MTIME; /* changes inside the directory alter its mtime */
    if (differs || dir->modified) {
        add_change (self, &change);
        self->certain -= !differs; /* later removals modify it again */
    } else
        link_change_clear (&change);
}

static const planner_rules_t rules = {.peek = peek_dest,
                                      .next = next_dest,
                                      .remove = remove_next,
                                      .leaf = compare_leaf,
                                      .enter = enter,
                                      .leave = leave};

/* --- listing both trees --- */

/* Compares the source's entry at PATH with the destination. Returns 0, FULL or an
 * error. */
static int visit (comparison_t *self, const char *path, const dfs_stat_t *st,
                  const list_extra_t *extra)
{
    const link_scope_t *scope = self->scope;
    const tree_entry_t entry = tree_entry_of (path, st, extra);

    if (is_internal (self, path))
        return 0;
    int rc = st->type == DFS_DIRECTORY && scope->settings
                 ? scope->settings (path, extra, scope->arg)
                 : 0;
    if (rc < 0)
        return fail (&self->failure, rc,
                     "cannot read the permissions of the source directory '%.300s': %s",
                     *path ? path : ".", dfs_error_text (rc));
    if (scope->max_inode && st->inode > *scope->max_inode)
        *scope->max_inode = st->inode;
    planner_visit (&self->planner, &entry);
    return scope->max_changes && self->certain >= scope->max_changes ? FULL : 0;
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
    self->outer = (key_pair_t){0};
    if (found == 0)
        self->dest =
            list_stream_open (to->dfs, dest, top, &query, &existing, &dest_extra);
    else if (found == DFS_ENOENT) {
        self->recursive = true;
        query = (list_stream_query_t){.recursive = true};
    } else
        rc = found;
    if (rc == 0 && source_extra.key_id)
        rc = link_parent_key (from->dfs, source, !*top, &self->outer.source, err);
    if (rc == 0 && dest_extra.key_id)
        rc = link_parent_key (to->dfs, dest, !*top, &self->outer.dest, err);
    if (rc == 0)
        rc = visit (self, top, &st, &source_extra);
    if (rc == 0)
        rc = list_stream_each (from->dfs, source, &query, visit_entry, self, err);
    if (rc == DFS_EPERM && source_extra.denied && *top)
        rc = 0;
    if (rc == 0)
        planner_finish (&self->planner);
    planner_clear (&self->planner);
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
    self.planner = (planner_t){.rules = &rules, .arg = &self};
    int rc = scope->dirs ? compare_some (&self, from, to, err)
                         : compare_one (&self, from, to, &whole, false, err);
    for (size_t i = 0; i < self.n_deferred; i++)
        free (self.deferred[i].path);
    free (self.deferred);
    if (rc < 0 && rc == self.failure.code)
        fail_from (err, rc, &self.failure);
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
