/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the tree of extent pages of a file: its branches, leaves and extents. The
 * functions change nothing, and run on the thread that owns the view. A missing or
 * malformed page marks the view as broken. */
#include <string.h>

#include "broker/namespace/content/extent.h"
#include "broker/namespace/content/page.h"
#include "broker/namespace/db/tables.h"

int page_read (view_t *view, arena_t *arena, uint64_t id, Dfs__RecPage **out,
               dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    int rc = table_read (view, T_PAGE, key, key_id (key, id),
                         &dfs__rec_page__descriptor, arena, out, err);
    if (rc == 0)
        return broken (view, err, DFS_EDAMAGED, "an extent page is missing", id);
    if (rc < 0)
        return rc;
    const Dfs__RecPage *page = *out;
    if (page->level > PAGE_LEVELS || page->n_child != page->n_length ||
        page->n_child != page->n_count || (page->level > 0) != (page->n_child > 0) ||
        (page->n_skip && page->n_skip != page->n_child) ||
        page->n_child > PAGE_CHILDREN || page->n_extents > PAGE_EXTENTS)
        return broken (view, err, DFS_EDAMAGED, "an extent page is malformed", id);
    return 0;
}

branch_t page_branch (const Dfs__RecPage *page, size_t i)
{
    return (branch_t){.page = page->child[i],
                      .length = page->length[i],
                      .count = page->count[i],
                      .skip = page->n_skip ? page->skip[i] : 0};
}

branch_t page_whole (uint64_t id, const Dfs__RecPage *page)
{
    branch_t self = {.page = id, .count = page->n_extents};
    for (size_t i = 0; i < page->n_extents; i++)
        self.length += page->extents[i]->length;
    for (size_t i = 0; i < page->n_child; i++) {
        self.length += page->length[i];
        self.count += page->count[i];
    }
    return self;
}

/* Returns in OUT the extents of the leaf PAGE that overlap its bytes [SKIP, SKIP +
 * LENGTH). The first and the last extent are trimmed to that range. */
static int cut_leaf (arena_t *arena, Dfs__RecPage *page, uint64_t skip, uint64_t length,
                     leaf_t *out, dfs_error_t *err)
{
    uint64_t at = 0, end = skip + length;
    size_t first = 0, last;
    while (first < page->n_extents && at + page->extents[first]->length <= skip)
        at += page->extents[first++]->length;
    out->extents = page->extents + first;
    out->policy = page->policy;
    out->whole = page->n_extents;
    for (last = first; last < page->n_extents && at < end; last++) {
        Dfs__RecExtent **e = &page->extents[last];
        uint64_t from = at < skip ? skip - at : 0, whole = (*e)->length;
        uint64_t to = at + whole > end ? end - at : whole;
        if ((from > 0 || to < whole) && !(*e = extent_cut (arena, *e, from, to - from)))
            return refuse (err, DFS_ENOMEM);
        at += whole;
    }
    out->n = last - first;
    return 0;
}

int page_part (view_t *view, arena_t *arena, const branch_t *part, leaf_t *out,
               dfs_error_t *err)
{
    Dfs__RecPage *page;
    int rc = page_read (view, arena, part->page, &page, err);
    if (rc < 0)
        return rc;
    if (page->level > 0)
        return broken (
            view, err, DFS_EDAMAGED,
            "a partial reference points to an extent page that is not a leaf",
            part->page);
    return cut_leaf (arena, page, part->skip, part->length, out, err);
}

int page_leaf_branches (view_t *view, arena_t *arena, uint64_t root, branch_t *out,
                        size_t max, size_t *n, dfs_error_t *err)
{
    Dfs__RecPage *page;
    int rc = root ? page_read (view, arena, root, &page, err) : 0;
    if (rc < 0 || root == 0)
        return rc;
    if (page->level == 0) {
        if (*n == max)
            return fail_reason (err, DFS_ETOOBIG, REASON_PAGE_LIMIT);
        out[(*n)++] = page_whole (root, page);
        return 0;
    }
    for (size_t i = 0; i < page->n_child; i++) {
        if (page->level > 1)
            rc = page_leaf_branches (view, arena, page->child[i], out, max, n, err);
        else if (*n == max)
            return fail_reason (err, DFS_ETOOBIG, REASON_PAGE_LIMIT);
        else
            out[(*n)++] = page_branch (page, i);
        if (rc < 0)
            return rc;
    }
    return 0;
}

typedef struct gather {
    view_t *view;
    arena_t *arena;
    enum page_by by;
    uint64_t from;
    size_t max;
    Dfs__RecExtent **out;
    size_t n;
    uint64_t offset; /* the file offset of the first extent in OUT */
    dfs_error_t *err;
} gather_t;

/* Collects the requested extents below PART. OFFSET and NUMBER are the file offset and
 * the number of the first extent of PART. */
static int gather (gather_t *g, const branch_t *part, uint64_t offset, uint64_t number)
{
    Dfs__RecPage *page;
    int rc = page_read (g->view, g->arena, part->page, &page, g->err);
    if (rc < 0)
        return rc;
    for (size_t i = 0; i < page->n_child && g->n < g->max; i++) {
        branch_t child = page_branch (page, i);
        uint64_t end =
            g->by == PAGE_BY_OFFSET ? offset + child.length : number + child.count;
        if (end > g->from && (rc = gather (g, &child, offset, number)) < 0)
            return rc;
        offset += child.length;
        number += child.count;
    }
    leaf_t leaf = {0};
    if (page->level == 0)
        rc = cut_leaf (g->arena, page, part->skip, part->length, &leaf, g->err);
    for (size_t i = 0; rc == 0 && i < leaf.n && g->n < g->max; i++) {
        uint64_t end =
            g->by == PAGE_BY_OFFSET ? offset + leaf.extents[i]->length : number + 1;
        if (end > g->from) {
            if (g->n == 0)
                g->offset = offset;
            g->out[g->n++] = leaf.extents[i];
        }
        offset += leaf.extents[i]->length;
        number++;
    }
    return rc;
}

int page_extents (view_t *view, arena_t *arena, uint64_t root, enum page_by by,
                  uint64_t from, size_t max, Dfs__RecExtent ***out, size_t *n,
                  uint64_t *offset, dfs_error_t *err)
{
    gather_t g = {.view = view, .arena = arena, .by = by, .from = from, .max = max};
    g.err = err;
    g.out = arena_alloc (arena, max * sizeof *g.out + 1);
    if (!g.out)
        return fail_reason (err, DFS_ENOMEM, REASON_NO_MEMORY_FOR_EXTENTS);
    branch_t all = {.page = root, .length = UINT64_MAX};
    int rc = root ? gather (&g, &all, 0, 0) : 0;
    *out = g.out;
    *n = g.n;
    *offset = g.offset;
    return rc;
}
