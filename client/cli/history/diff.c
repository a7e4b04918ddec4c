/* SPDX-License-Identifier: MPL-2.0 */
/* Lists the first tree into a sorted array, looks up each entry of the second tree in
 * that array, and then pairs the remaining entries by inode to detect moves. */
#include "client/cli/history/diff.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/util/omitted.h"
#include "client/tool/paths.h"
#include "common/error.h"
#include "common/memory.h"
#include "msgs/path.h"

/* The attributes of an entry that take part in the comparison. */
typedef struct entry {
    char *path;
    enum dfs_type type;
    uint32_t mode;
    uint64_t inode, version, size;
    bool has_tree; /* TREE holds the digest of the content */
    uint8_t tree[32];
    char *target; /* the target of a symlink */
    bool matched; /* the other side has this entry, too */
    bool denied;  /* the user may not list this directory */
} entry_t;

typedef struct side {
    entry_t *rows;
    size_t n, cap;
} side_t;

typedef struct comparison {
    const char *top;
    bool follow; /* TOP is a symlink, and stands for its directory */
    bool partial;
    side_t before; /* sorted by path */
    side_t added;  /* the entries that BEFORE lacks */
    diff_t *out;
    size_t cap;
} comparison_t;

static void add_entry (side_t *side, const char *path, const dfs_stat_t *st,
                       bool denied)
{
    if (side->n == side->cap) {
        side->cap = side->cap ? 2 * side->cap : 1024;
        side->rows = memory_realloc (side->rows, side->cap * sizeof *side->rows);
    }
    entry_t *e = &side->rows[side->n++];
    *e = (entry_t){.path = memory_strdup (path),
                   .type = st->type,
                   .mode = st->mode,
                   .inode = st->inode,
                   .version = st->version,
                   .size = st->size,
                   .has_tree = st->has_tree,
                   .denied = denied,
                   .target = st->target ? memory_strdup (st->target) : NULL};
    memcpy (e->tree, st->sha256_tree, sizeof e->tree);
}

/* A restored file has a new version but the same content, so the digests decide if the
 * versions differ. The files that one restore creates share their version. */
static bool same_content (const entry_t *old, const dfs_stat_t *st)
{
    if (st->type == DFS_DIRECTORY ||
        (old->inode == st->inode && old->version == st->version))
        return true;
    if (old->target && st->target)
        return strcmp (old->target, st->target) == 0;
    return old->size == st->size && old->has_tree && st->has_tree &&
           memcmp (old->tree, st->sha256_tree, sizeof old->tree) == 0;
}

static void clear_side (side_t *side)
{
    for (size_t i = 0; i < side->n; i++) {
        free (side->rows[i].path);
        free (side->rows[i].target);
    }
    free (side->rows);
}

static diff_entry_t *add (comparison_t *self, enum diff_kind kind, const entry_t *entry)
{
    diff_t *out = self->out;
    if (out->n == self->cap) {
        self->cap = self->cap ? 2 * self->cap : 256;
        out->rows = memory_realloc (out->rows, self->cap * sizeof *out->rows);
    }
    diff_entry_t *d = &out->rows[out->n++];
    *d = (diff_entry_t){.kind = kind,
                        .path = memory_strdup (entry->path),
                        .type = entry->type,
                        .size = entry->size};
    return d;
}

static int by_path (const void *a, const void *b)
{
    return strcmp (((const entry_t *)a)->path, ((const entry_t *)b)->path);
}

static int by_inode (const void *a, const void *b)
{
    uint64_t x = ((const entry_t *)a)->inode, y = ((const entry_t *)b)->inode;
    return x < y ? -1 : x > y;
}

/* Sorts a directory first, then its contents, and then the siblings whose names start
 * with the directory's name. */
static int by_row (const void *a, const void *b)
{
    return path_order (((const diff_entry_t *)a)->path,
                       ((const diff_entry_t *)b)->path);
}

static int visit_before (const char *path, const dfs_stat_t *st,
                         const tree_entry_t *extra, void *arg)
{
    add_entry (&((comparison_t *)arg)->before, path, st, extra->denied);
    return 0;
}

static int visit_after (const char *path, const dfs_stat_t *st,
                        const tree_entry_t *extra, void *arg)
{
    comparison_t *self = arg;
    entry_t key = {.path = (char *)(uintptr_t)path};
    entry_t *old = self->before.n ? bsearch (&key, self->before.rows, self->before.n,
                                             sizeof key, by_path)
                                  : NULL;
    if (!old || old->type != st->type) {
        add_entry (&self->added, path, st, extra->denied);
        return 0;
    }
    old->matched = true;
    if (old->denied || extra->denied)
        omitted_report (self->top, path, &self->out->status);
    if (old->mode == st->mode && same_content (old, st))
        return 0;
    add (self, DIFF_CHANGED, old)->size_before = old->size;
    self->out->rows[self->out->n - 1].size = st->size;
    return 0;
}

/* Visits the tree, including its root under the path "". A missing tree counts as
 * empty. */
static int walk_tree (comparison_t *self, dfs_t *dfs, list_with_extra_f *visit,
                      bool *exists, dfs_error_t *err)
{
    dfs_list_options_t options = {.recursive = true};
    dfs_stat_t st = {0};
    int rc = dfs_stat (dfs, self->top, self->follow, &st, err);
    *exists = rc == 0;
    if (rc == DFS_ENOENT)
        return 0;
    if (rc == 0)
        rc = visit ("", &st, &(tree_entry_t){0}, self);
    if (rc == 0 && st.type == DFS_DIRECTORY)
        rc = self->partial
                 ? omitted_list_retained (dfs, self->top, visit, self,
                                          &self->out->status, err)
                 : list_with_extra (dfs, self->top, &options, visit, self, err);
    dfs_stat_clear (&st);
    return rc;
}

/* Reports the unmatched entries. A deleted and an added entry with the same inode are
 * one move. */
static void find_moved (comparison_t *self)
{
    side_t *added = &self->added;
    if (added->n)
        qsort (added->rows, added->n, sizeof *added->rows, by_inode);
    for (size_t i = 0; i < self->before.n; i++) {
        const entry_t *old = &self->before.rows[i];
        entry_t *now = old->matched || !added->n ? NULL
                                                 : bsearch (old, added->rows, added->n,
                                                            sizeof *old, by_inode);
        if (now && !now->matched) {
            diff_entry_t *d = add (self, DIFF_MOVED, now);
            d->from = memory_strdup (old->path);
            d->size_before = old->size;
            now->matched = true;
            if (old->denied || now->denied)
                omitted_report (self->top, now->path, &self->out->status);
        } else if (!old->matched)
            add (self, DIFF_DELETED, old)->size_before = old->size;
    }
    for (size_t i = 0; i < added->n; i++)
        if (!added->rows[i].matched)
            add (self, DIFF_ADDED, &added->rows[i]);
}

/* Returns 1 if PATH is the same symlink on both sides, else 0 or a negative code. */
static int is_same_symlink (dfs_t *before, dfs_t *after, const char *path,
                            dfs_error_t *err)
{
    dfs_stat_t old = {0}, new = {0};
    int rc = dfs_stat (before, path, false, &old, err);

    if (rc == 0 && old.target && (rc = dfs_stat (after, path, false, &new, err)) == 0)
        rc = new.target &&strcmp (old.target, new.target) == 0;
    dfs_stat_clear (&old);
    dfs_stat_clear (&new);
    return rc == DFS_ENOENT ? 0 : rc;
}

int diff_trees (dfs_t *before, dfs_t *after, const char *path, unsigned flags,
                diff_t *out, dfs_error_t *err)
{
    int rc = flags & DIFF_FOLLOW ? is_same_symlink (before, after, path, err) : 0;
    comparison_t self = {
        .top = path, .follow = rc > 0, .partial = flags & DIFF_PARTIAL, .out = out};
    bool in_before = false, in_after = false;
    *out = (diff_t){0};
    if (rc >= 0)
        rc = walk_tree (&self, before, visit_before, &in_before, err);
    if (self.before.n)
        qsort (self.before.rows, self.before.n, sizeof *self.before.rows, by_path);
    if (rc == 0)
        rc = walk_tree (&self, after, visit_after, &in_after, err);
    if (rc == 0 && !in_before && !in_after)
        rc = fail (err, DFS_ENOENT, "%s", dfs_error_text (DFS_ENOENT));
    if (rc == 0)
        find_moved (&self);
    if (out->n)
        qsort (out->rows, out->n, sizeof *out->rows, by_row);
    clear_side (&self.before);
    clear_side (&self.added);
    return rc;
}

void diff_clear (diff_t *self)
{
    for (size_t i = 0; i < self->n; i++) {
        free (self->rows[i].path);
        free (self->rows[i].from);
    }
    free (self->rows);
    *self = (diff_t){0};
}
