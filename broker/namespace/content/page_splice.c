/* SPDX-License-Identifier: MPL-2.0 */
/* Descends into the pages that the edits touch, builds a list of the resulting pieces
 * for each level, and writes new pages for these lists from the leaves up. */
#include <string.h>

#include "broker/namespace/content/extent.h"
#include "broker/namespace/content/page_splice.h"

enum {
    /* The maximum number of children of an index page that a splice creates. Each write
     * creates a page on each level and takes a reference on each of its children. Fewer
     * children make writes cheaper, and more children make reads cheaper. */
    SPLICE_CHILDREN = 16,
    /* A leaf with at most this many extents is merged with adjacent new extents. */
    SPLICE_JOIN = 4,
};

/* A piece of the new tree: either a page, or a run of extents that has no page yet. */
typedef struct piece {
    branch_t page; /* page.page is 0 for a run of extents */
    bool created;  /* this splice created the page, and owns its reference */
    size_t whole;  /* for a leaf that was cut: the number of extents in the page */
    Dfs__RecExtent **extents;
    size_t n;
} piece_t;

typedef struct pieces {
    piece_t *at;
    size_t n, cap;
} pieces_t;

typedef struct splice {
    op_t *op;
    uint32_t policy;
    uint64_t size;
    const edit_t *edits;
    size_t n;
    dfs_error_t *err;
} splice_t;

static int out_of_memory (const splice_t *s)
{
    return broken (s->op->view, s->err, DFS_ENOMEM,
                   "out of memory for the extents of a file", s->op->index);
}

static int push (const splice_t *s, pieces_t *to, const piece_t *piece)
{
    if (to->n == to->cap) {
        size_t cap = to->cap ? 2 * to->cap : 64;
        piece_t *at = arena_alloc (s->op->scratch, cap * sizeof *at);
        if (!at)
            return out_of_memory (s);
        if (to->n)
            memcpy (at, to->at, to->n * sizeof *at);
        to->at = at;
        to->cap = cap;
    }
    to->at[to->n++] = *piece;
    return 0;
}

/* --- finding the edits that affect bytes [start, end) of the file --- */

/* Returns the first edit that ends after START. An edit that appends to the file is
 * treated as affecting the last bytes of the file (see affects). */
static const edit_t *first_edit (const splice_t *s, uint64_t start)
{
    size_t low = 0, high = s->n;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (s->edits[middle].to > start)
            high = middle;
        else
            low = middle + 1;
    }
    return s->edits + low;
}

static bool affects (const splice_t *s, const edit_t *e, uint64_t end)
{
    return e < s->edits + s->n && (e->from < end || (e->from == end && end == s->size));
}

/* --- leaves --- */

/* A position in a leaf: extent I begins at OFFSET in the file. */
typedef struct cursor {
    const leaf_t *leaf;
    size_t i;
    uint64_t offset;
} cursor_t;

/* Appends to OUT the bytes [FROM, TO) of the file, which the edits leave unchanged.
 * They lie in the leaf PART, which begins at the file offset START. */
static int keep (const splice_t *s, cursor_t *c, const branch_t *part, uint64_t start,
                 uint64_t from, uint64_t to, pieces_t *out)
{
    if (from >= to)
        return 0;
    piece_t piece = {.page = *part, .whole = c->leaf->whole};
    piece.page.skip += from - start;
    piece.page.length = to - from;
    while (c->offset + c->leaf->extents[c->i]->length <= from)
        c->offset += c->leaf->extents[c->i++]->length;
    size_t capacity = c->leaf->n - c->i;
    piece.extents = arena_alloc (s->op->scratch, capacity * sizeof *piece.extents);
    if (!piece.extents)
        return out_of_memory (s);
    for (uint64_t at = c->offset; at < to; piece.n++) {
        Dfs__RecExtent *e = c->leaf->extents[c->i + piece.n];
        uint64_t end = at + e->length;
        uint64_t low = at < from ? from - at : 0, high = end > to ? to - at : e->length;
        if (high - low < e->length &&
            !(e = extent_cut (s->op->scratch, e, low, high - low)))
            return out_of_memory (s);
        piece.extents[piece.n] = e;
        at = end;
    }
    piece.page.count = piece.n;
    return push (s, out, &piece);
}

/* Applies the edits to the leaf PART, which begins at the file offset START. Appends
 * the remaining parts of the leaf, and the new extents between them, to OUT. */
static int edit_leaf (const splice_t *s, const branch_t *part, uint64_t start,
                      pieces_t *out)
{
    leaf_t leaf;
    int rc = page_part (s->op->view, s->op->scratch, part, &leaf, s->err);
    cursor_t c = {.leaf = &leaf, .offset = start};
    uint64_t at = start, end = start + part->length;
    const edit_t *e = first_edit (s, start);
    for (; rc == 0 && affects (s, e, end); e++) {
        if (e->from >= start) {
            piece_t fresh = {.extents = e->extents, .n = e->n};
            rc = keep (s, &c, part, start, at, e->from, out);
            if (rc == 0 && e->n)
                rc = push (s, out, &fresh);
        }
        at = e->to < end ? e->to : end;
    }
    return rc < 0 ? rc : keep (s, &c, part, start, at, end, out);
}

/* Reads the extents of PIECE, unless they are already in memory. */
static int load (const splice_t *s, piece_t *piece)
{
    leaf_t leaf;
    if (piece->extents)
        return 0;
    int rc = page_part (s->op->view, s->op->scratch, &piece->page, &leaf, s->err);
    piece->extents = leaf.extents;
    piece->n = leaf.n;
    return rc;
}

/* Marks a leaf that was cut for rewriting if fewer than half of its extents are still
 * in use. Otherwise a small remainder would keep all chunks of the leaf referenced. */
static int rewrite_sparse_leaves (const splice_t *s, const pieces_t *list)
{
    int rc = 0;
    for (size_t i = 0; i < list->n; i++) {
        uint64_t page = list->at[i].page.page, visible = 0;
        if (!page || !list->at[i].whole)
            continue;
        for (size_t k = 0; k < list->n; k++)
            visible += list->at[k].page.page == page ? list->at[k].page.count : 0;
        if (2 * visible >= list->at[i].whole)
            continue;
        for (size_t k = 0; rc == 0 && k < list->n; k++) {
            piece_t *part = &list->at[k];
            if (part->page.page == page && (rc = load (s, part)) == 0)
                part->page.page = 0;
        }
    }
    return rc;
}

/* Returns true if PIECE is small enough to be merged with N adjacent extents. As with
 * appends, the sizes of the leaves then decrease like the digits of a binary
 * counter. */
static bool should_join (const piece_t *piece, size_t n)
{
    size_t count = piece->page.page ? piece->page.count : piece->n;
    return count + n <= PAGE_EXTENTS &&
           (!piece->page.page || count <= (n > SPLICE_JOIN ? n : SPLICE_JOIN));
}

/* Appends the extents of B to A, which becomes a run without a page. Two holes that
 * meet are merged. */
static int join (const splice_t *s, piece_t *a, const piece_t *b)
{
    Dfs__RecExtent **all =
        arena_alloc (s->op->scratch, (a->n + b->n) * sizeof *all + 1);
    if (!all)
        return out_of_memory (s);
    memcpy (all, a->extents, a->n * sizeof *all);
    size_t n = a->n, skip = 0;
    if (n && b->n && extent_kind (all[n - 1]) == DFS__EXTENT_KIND__EXTENT_HOLE &&
        extent_kind (b->extents[0]) == DFS__EXTENT_KIND__EXTENT_HOLE) {
        all[n - 1] = extent_cut (s->op->scratch, all[n - 1], 0,
                                 all[n - 1]->length + b->extents[0]->length);
        if (!all[n - 1])
            return out_of_memory (s);
        skip = 1;
    }
    memcpy (all + n, b->extents + skip, (b->n - skip) * sizeof *all);
    *a = (piece_t){.extents = all, .n = n + b->n - skip};
    return 0;
}

/* Merges the runs of extents in LIST with each other and with small adjacent leaves. */
static int join_all (const splice_t *s, const pieces_t *list, pieces_t *out)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < list->n; i++) {
        piece_t next = list->at[i];
        while (rc == 0 && out->n) {
            piece_t *last = &out->at[out->n - 1];
            bool both = last->page.page && next.page.page;
            if (both ||
                !should_join (last, next.page.page ? next.page.count : next.n) ||
                !should_join (&next, last->page.page ? last->page.count : last->n))
                break;
            rc = load (s, last);
            if (rc == 0)
                rc = load (s, &next);
            if (rc == 0)
                rc = join (s, last, &next);
            next = *last;
            out->n--;
        }
        if (rc == 0)
            rc = push (s, out, &next);
    }
    return rc;
}

/* Copies LIST to OUT, and writes leaves for the runs of extents that have no page. */
static int write_leaves (const splice_t *s, const pieces_t *list, pieces_t *out)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < list->n; i++) {
        const piece_t *run = &list->at[i];
        if (run->page.page) {
            rc = push (s, out, run);
            continue;
        }
        for (size_t k = 0; rc == 0 && k < run->n; k += PAGE_EXTENTS) {
            size_t n = run->n - k < PAGE_EXTENTS ? run->n - k : PAGE_EXTENTS;
            piece_t leaf = {.created = true};
            rc = page_leaf (s->op, s->policy, run->extents + k, n, &leaf.page, s->err);
            if (rc == 0)
                rc = push (s, out, &leaf);
        }
    }
    return rc;
}

static int finish_leaves (const splice_t *s, pieces_t *list)
{
    pieces_t joined = {0}, written = {0};
    int rc = rewrite_sparse_leaves (s, list);
    if (rc == 0)
        rc = join_all (s, list, &joined);
    if (rc == 0)
        rc = write_leaves (s, &joined, &written);
    *list = written;
    return rc;
}

/* --- index pages --- */

/* Creates an index page of LEVEL for the N pages in BELOW, and appends it to OUT. A
 * page that existed before the splice gets a further reference for each use. */
static int add_index (const splice_t *s, uint32_t level, const piece_t *below, size_t n,
                      pieces_t *out)
{
    branch_t children[SPLICE_CHILDREN];
    piece_t index = {.created = true};
    for (size_t i = 0; i < n; i++) {
        uint64_t times = 0;
        children[i] = below[i].page;
        for (size_t k = 0; k < n && !below[i].created; k++) {
            bool same = below[k].page.page == below[i].page.page;
            if (same && k < i) /* already counted at its first use */
                break;
            times += same;
        }
        int rc = times ? page_share (s->op, below[i].page.page, times, s->err) : 0;
        if (rc < 0)
            return rc;
    }
    int rc = page_index (s->op, level, children, n, &index.page, s->err);
    return rc < 0 ? rc : push (s, out, &index);
}

/* Distributes the pages in BELOW evenly over as few index pages of LEVEL as
 * possible. */
static int add_indexes (const splice_t *s, uint32_t level, const pieces_t *below,
                        pieces_t *out)
{
    size_t pages = (below->n + SPLICE_CHILDREN - 1) / SPLICE_CHILDREN;
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < pages; i++) {
        size_t from = below->n * i / pages, to = below->n * (i + 1) / pages;
        rc = add_index (s, level, below->at + from, to - from, out);
    }
    return rc;
}

/* Applies the edits to the children of the index page PAGE, which begins at the file
 * offset START, and appends the resulting children to OUT. */
static int edit_index (const splice_t *s, const Dfs__RecPage *page, uint64_t start,
                       pieces_t *out)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < page->n_child; i++) {
        piece_t child = {.page = page_branch (page, i)};
        uint64_t end = start + child.page.length;
        const edit_t *e = first_edit (s, start);
        if (!affects (s, e, end))
            rc = push (s, out, &child);
        else if (e->from + (e->n > 0) <= start && e->to >= end &&
                 !affects (s, e + 1, end))
            ; /* the edit removes the entire child, and inserts nothing here */
        else if (page->level == 1)
            rc = edit_leaf (s, &child.page, start, out);
        else {
            pieces_t below = {0};
            Dfs__RecPage *index;
            rc = page_read (s->op->view, s->op->scratch, child.page.page, &index,
                            s->err);
            if (rc == 0)
                rc = edit_index (s, index, start, &below);
            if (rc == 0)
                rc = add_indexes (s, index->level, &below, out);
        }
        start = end;
    }
    return rc < 0 || page->level > 1 ? rc : finish_leaves (s, out);
}

/* Returns 1 if TOP is a single page that can be the root, else 0 or a negative code. A
 * leaf of which only a part is in use needs an index page above it. */
static int is_root (const splice_t *s, const pieces_t *top, uint32_t level)
{
    Dfs__RecPage *page;
    if (top->n != 1 || top->at[0].created || level > 1)
        return top->n == 1;
    int rc =
        page_read (s->op->view, s->op->scratch, top->at[0].page.page, &page, s->err);
    return rc < 0 ? rc : page_whole (0, page).length == top->at[0].page.length;
}

int page_splice (op_t *op, uint32_t policy, uint64_t root, uint64_t size,
                 const edit_t *edits, size_t n, branch_t *out, dfs_error_t *err)
{
    splice_t s = {.op = op, .policy = policy, .size = size};
    s.edits = edits;
    s.n = n;
    s.err = err;
    pieces_t top = {0};
    uint32_t level = 1; /* the level of the index page above TOP */
    Dfs__RecPage *page;
    *out = (branch_t){0};
    int rc = root ? page_read (op->view, op->scratch, root, &page, err) : 0;
    if (rc == 0 && root && page->level >= PAGE_LEVELS - 1)
        return fail_reason (err, DFS_ETOOBIG, REASON_TOO_FRAGMENTED);
    if (rc == 0 && root && page->level > 0) {
        level = page->level;
        rc = edit_index (&s, page, 0, &top);
    } else if (rc == 0) {
        branch_t whole = root ? page_whole (root, page) : *out;
        if (root)
            rc = edit_leaf (&s, &whole, 0, &top);
        for (size_t i = 0; rc == 0 && !root && i < n; i++)
            rc = push (&s, &top,
                       &(piece_t){.extents = edits[i].extents, .n = edits[i].n});
        if (rc == 0)
            rc = finish_leaves (&s, &top);
    }
    while (rc == 0 && top.n > 0) {
        rc = is_root (&s, &top, level);
        if (rc != 0)
            break;
        pieces_t above = {0};
        rc = add_indexes (&s, level++, &top, &above);
        top = above;
    }
    if (rc < 0 || top.n == 0)
        return rc;
    *out = top.at[0].page;
    return top.at[0].created ? 0 : page_share (op, out->page, 1, err);
}
