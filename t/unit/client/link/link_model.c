/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the libdfs calls that dfs-link's comparison needs on an in-memory tree,
 * and applies plans to such trees. */
#include "common/error.h"
#include "common/memory.h"
#include "msgs/path.h"
#include "t/unit/client/link/link_model.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TREE      64 /* bounds the size of a random tree */
#define PATH_MOST 60

static dfs_stat_t stat_of (const node_t *node)
{
    dfs_stat_t st = {.type = node->type,
                     .mode = node->mode,
                     .mtime_ns = node->mtime,
                     .size = node->type == DFS_FILE ? 10 : 0,
                     .version = node->content + 1,
                     .has_tree = node->type == DFS_FILE && !node->patched};

    memcpy (st.sha256_tree, &node->content, sizeof node->content);
    return st;
}

static tree_entry_t entry_of (const node_t *node)
{
    const dfs_stat_t st = stat_of (node);
    tree_entry_t entry = {st.type,
                          st.mode,
                          ID_NONE,
                          ID_NONE,
                          .size = st.size,
                          .mtime_ns = st.mtime_ns,
                          .version = st.version,
                          .inode = node->inode,
                          .is_private = node->protection & KEEP_PRIVATE,
                          .enforces_modes = node->protection & KEEP_ENFORCED_MODES,
                          .modes_apply = node->protection & KEEP_ENFORCED_MODES,
                          .has_digest = st.has_tree};

    memcpy (&entry.xattrs_hash, node->origin, sizeof entry.xattrs_hash);
    entry.xattrs_hash += node->xattrs;
    memcpy (entry.digest, st.sha256_tree, sizeof entry.digest);
    return entry;
}

static dfs_t *being_read (dfs_t *dfs)
{
    return dfs->at ? (dfs_t *)(uintptr_t)dfs->at : dfs;
}

int dfs_stat (dfs_t *dfs, const char *path, bool follow, dfs_stat_t *st,
              dfs_error_t *err)
{
    const node_t *node = model_find (being_read (dfs), path + 1);

    (void)follow;
    if (node)
        *st = stat_of (node);
    return node ? 0 : fail (err, DFS_ENOENT, "missing");
}

void dfs_stat_clear (dfs_stat_t *st)
{
    (void)st;
}

int stat_with_extra (dfs_t *dfs, const char *const *paths, size_t n, bool follow,
                     dfs_stat_t *st, tree_entry_t *extra, int *codes, dfs_error_t *err)
{
    int rc = 0;

    for (size_t i = 0; i < n; i++)
        if ((codes[i] = dfs_stat (dfs, paths[i], follow, &st[i], err)) < 0)
            rc = codes[i];
        else
            extra[i] = entry_of (model_find (being_read (dfs), paths[i] + 1));
    return rc;
}

int remote_copy_files (dfs_t *from, dfs_t *to, remote_copy_item_t *items, size_t n,
                       const remote_copy_options_t *options, dfs_error_t *err)
{
    (void)err;
    assert (options->compare_only);
    for (remote_copy_item_t *item = items; item < items + n; item++) {
        const node_t *a = model_find (from, item->source + 1),
                     *b = model_find (to, item->dest + 1);
        item->same_content = node_seems_same (a, b);
        item->same_xattrs = a->xattrs == b->xattrs;
    }
    return 0;
}

/* Supports only unlinks. */
int dfs_change_many (dfs_t *dfs, dfs_change_t *changes, size_t n, dfs_error_t *err)
{
    (void)err;
    for (size_t i = 0; i < n; i++) {
        assert (changes[i].kind == DFS_CHANGE_UNLINK);
        model_drop (dfs, changes[i].path + 1);
    }
    return 0;
}

/* listing.h cannot be included, because it defines the real struct dfs. */
typedef struct listing {
    const dfs_t *dfs;
    const char *top;
    bool recursive;
    size_t next, count;
    uint64_t page_ms;
    char path[24];
} listing_t;

uint64_t model_ms;

listing_t *listing_open_path (dfs_t *dfs, const char *path,
                              const dfs_list_options_t *options, const char *xattr,
                              const char *after);
int listing_read_entry (listing_t *self, tree_entry_t *entry, dfs_error_t *err);
int listing_omission (const listing_t *self);
void listing_close (listing_t **self_p);

listing_t *listing_open_path (dfs_t *dfs, const char *path,
                              const dfs_list_options_t *options, const char *xattr,
                              const char *after)
{
    listing_t *self = memory_zalloc (sizeof *self);

    assert (!xattr && !after);
    *self = (listing_t){being_read (dfs), path + 1, .recursive = options->recursive};
    return self;
}

int listing_read_entry (listing_t *self, tree_entry_t *entry, dfs_error_t *err)
{
    const dfs_t *dfs = self->dfs;
    const size_t len = strlen (self->top);

    model_ms += model_ms > 0;
    if (self->count + 1 == dfs->retained)
        return fail (err, DFS_EPRUNED, "no longer retained");
    if (self->count++ % 8192 == 0) {
        if (self->page_ms && model_ms > self->page_ms + 60000)
            return err->code = DFS_ESTALE;
        self->page_ms = model_ms;
    }
    while (++self->next < dfs->n) {
        const node_t *node = &dfs->nodes[self->next];
        if (!path_is_within (node->path, self->top) || !node->path[len])
            continue;
        *entry = entry_of (node);
        entry->path = node->path + len + (len > 0);
        if (self->recursive || !strchr (entry->path, '/'))
            return 1;
    }
    if (self->next - dfs->n == dfs->gap)
        self->next = dfs->n + dfs->gap_end;
    snprintf (self->path, sizeof self->path, "z%07zu", self->next - dfs->n);
    *entry = entry_of (&(node_t){.type = DFS_FILE});
    entry->path = self->path;
    return len == 0 && self->next - dfs->n < dfs->many;
}

int listing_omission (const listing_t *self)
{
    (void)self;
    return 0;
}

void listing_close (listing_t **self_p)
{
    free (*self_p);
    *self_p = NULL;
}

/* --- random trees --- */

static uint64_t seed;

void model_seed (uint64_t to)
{
    seed = to;
}

unsigned model_pick (unsigned n)
{
    seed = seed * 6364136223846793005ULL + 1442695040888963407ULL;
    return (unsigned)(seed >> 33) % n;
}

bool model_same (const dfs_t *a, const dfs_t *b)
{
    bool same = a->n == b->n;

    for (const node_t *x = a->nodes, *y = b->nodes; same && x < a->nodes + a->n;
         x++, y++)
        same = strcmp (x->path, y->path) == 0 && x->type == y->type &&
               x->mode == y->mode && x->mtime == y->mtime && x->content == y->content &&
               x->xattrs == y->xattrs && x->protection == y->protection;
    return same;
}

node_t *model_find (dfs_t *dfs, const char *path)
{
    for (size_t i = 0; i < dfs->n; i++)
        if (strcmp (dfs->nodes[i].path, path) == 0)
            return &dfs->nodes[i];
    return NULL;
}

void model_set (dfs_t *dfs, const node_t *node)
{
    node_t *at = dfs->nodes, *end = at + dfs->n;

    while (at < end && path_order (at->path, node->path) < 0)
        at++;
    if (at == end || strcmp (at->path, node->path) != 0) {
        assert (dfs->n < MODEL_NODES);
        memmove (at + 1, at, (size_t)(end - at) * sizeof *at);
        dfs->n++;
    }
    *at = *node;
}

/* Adds random entries below DIR. Some names sort before the slash and some after it,
 * which tests that a directory's contents are listed first. */
static void grow (dfs_t *dfs, const char *dir, int depth)
{
    static const char *const names[] = {"a", "a-b", "a!", "b", "a.b"};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        node_t node = {
            .mode = model_pick (2), .mtime = model_pick (2), .xattrs = model_pick (2)};
        if (model_pick (2) || dfs->n > TREE / 3)
            continue;
        node.type = model_pick (2) ? DFS_DIRECTORY : DFS_FILE;
        node.content = node.type == DFS_FILE ? model_pick (3) : 0;
        node.patched = node.type == DFS_FILE && (node.content + i + dfs->n) % 3 == 0;
        snprintf (node.path, sizeof node.path, "%s%s%s", dir, *dir ? "/" : "",
                  names[i]);
        model_set (dfs, &node);
        if (node.type == DFS_DIRECTORY && depth < 3)
            grow (dfs, node.path, depth + 1);
    }
}

void model_plant (dfs_t *dfs, bool there)
{
    memset (dfs, 0, sizeof *dfs);
    if (!there)
        return;
    model_set (dfs, &(node_t){.type = DFS_DIRECTORY, .mtime = model_pick (2)});
    grow (dfs, "", 0);
}

/* --- applying plans --- */

void model_drop (dfs_t *dfs, const char *path)
{
    size_t left = 0, len = strlen (path);

    for (size_t i = 0; i < dfs->n; i++) {
        const char *other = dfs->nodes[i].path;
        if (strncmp (other, path, len) != 0 || (other[len] && other[len] != '/'))
            dfs->nodes[left++] = dfs->nodes[i];
    }
    dfs->n = left;
}

void model_move (dfs_t *dfs, const char *from, const char *to)
{
    size_t len = strlen (from);
    dfs_t before = *dfs;

    if (strncmp (to, from, len) == 0 && (to[len] == '/' || !to[len]))
        return;
    for (size_t i = 0; i < before.n; i++) {
        node_t node = before.nodes[i];
        if (strncmp (node.path, from, len) != 0 ||
            (node.path[len] && node.path[len] != '/'))
            continue;
        int n = snprintf (node.path, sizeof node.path, "%s%s", to,
                          before.nodes[i].path + len);
        if (n > PATH_MOST) { /* leave space for conflict names */
            *dfs = before;
            return;
        }
        if (node.path[strlen (to)] == 0) /* FROM itself comes first */
            model_drop (dfs, from);
        model_set (dfs, &node);
    }
}

tree_options_t model_options (const dfs_t *from, const dfs_t *to)
{
    return link_comparison (&(tree_root_t){(dfs_t *)(uintptr_t)from, "/"},
                            &(tree_root_t){(dfs_t *)(uintptr_t)to, "/"});
}

tree_job_t *model_plan (tree_options_t options)
{
    tree_job_t *job = tree_job_new (&options);

    if (tree_plan (job, NULL) < 0)
        abort ();
    return job;
}

bool model_step (const dfs_t *from, dfs_t *to, const tree_step_t *step)
{
    if (tree_step_deletes (step)) {
        model_drop (to, step->to.path);
        return true;
    }
    char *above = tree_parent (step->to.path);
    const node_t *its = model_find ((dfs_t *)(uintptr_t)from, step->from.path);
    const node_t *there = model_find (to, step->to.path),
                 *parent = model_find (to, above);
    node_t node = *its;

    free (above);
    if ((*step->to.path && (!parent || parent->type != DFS_DIRECTORY)) ||
        (there ? there->type != node.type : step->phase >= TREE_ATTRIBUTES))
        return false;
    snprintf (node.path, sizeof node.path, "%s", step->to.path);
    if (step->phase == TREE_FILE && step->unsure && there &&
        there->xattrs == its->xattrs && node_seems_same (its, there))
        return true;
    node.inode = there ? there->inode : 0;
    node.protection = (there ? there->protection : 0) |
                      (step->phase == TREE_DIRECTORY
                           ? step->set & (KEEP_PRIVATE | KEEP_ENFORCED_MODES)
                           : 0);
    if (step->phase == TREE_FILE)
        node_transfer (&node);
    else if (there && step->phase == TREE_DIRECTORY &&
             !(step->set & (KEEP_MODE | KEEP_ATTRIBUTES))) {
        node.mode = there->mode;
        node.mtime = there->mtime;
        node.xattrs = there->xattrs;
    } else {
        node.content = there ? there->content : 0;
        node.patched = there && there->patched;
        if (there && (its->patched || node.patched || its->content != node.content))
            memcpy (node.origin, there->origin, sizeof node.origin);
        node.mode = step->from.mode;
        node.mtime = there && step->from.mtime_ns == UINT64_MAX ? there->mtime
                                                                : step->from.mtime_ns;
        if (!(step->set & KEEP_XATTRS) || step->phase == TREE_FINISH)
            node.xattrs = there ? there->xattrs : 0;
    }
    model_set (to, &node);
    return true;
}

typedef struct applier {
    const dfs_t *from;
    dfs_t *to; /* NULL: no step is applied */
    size_t left;
} applier_t;

static int apply_step (const tree_step_t *step, void *arg, dfs_error_t *err)
{
    applier_t *self = arg;

    (void)err;
    self->left += !self->to || !model_step (self->from, self->to, step);
    return 0;
}

size_t model_count (const tree_job_t *plan)
{
    applier_t self = {0};

    tree_steps (plan, 0, TREE_FINISH, apply_step, &self, NULL);
    return self.left;
}

bool model_apply (const dfs_t *from, dfs_t *to, const tree_job_t *plan)
{
    applier_t self = {from, to, 0};

    return tree_steps (plan, 0, TREE_FINISH, apply_step, &self, NULL) == 0 &&
           self.left == 0;
}
