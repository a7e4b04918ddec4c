/* SPDX-License-Identifier: MPL-2.0 */
/* Counts the bytes in holes. The number of extents that one log entry reads for this
 * purpose is bounded. */
#include "broker/namespace/content/holes.h"

#include "broker/namespace/content/extent.h"

enum {
    SCAN_BATCH = 512,
    SCAN_MAX = 65536, /* extents that one entry reads; the rest count as holes */
};

static bool is_hole (const Dfs__RecExtent *extent)
{
    return extent_kind (extent) == DFS__EXTENT_KIND__EXTENT_HOLE;
}

uint64_t holes_count (Dfs__RecExtent *const *extents, size_t n)
{
    uint64_t bytes = 0;

    for (size_t i = 0; i < n; i++)
        bytes += is_hole (extents[i]) ? extents[i]->length : 0;
    return bytes;
}

/* Adds to *BYTES an upper bound for the holes that EDIT removes from the file at ROOT.
 * It is exact until *BUDGET extents have been read. */
static int count_removed (op_t *op, uint64_t root, const edit_t *edit, size_t *budget,
                          uint64_t *bytes, dfs_error_t *err)
{
    uint64_t at = edit->from;

    for (size_t batch = 4; at < edit->to && *budget >= batch; batch = SCAN_BATCH) {
        Dfs__RecExtent **list;
        uint64_t end;
        size_t n;
        arena_reset (op->ns->leaf);
        int rc = page_extents (op->view, op->ns->leaf, root, PAGE_BY_OFFSET, at, batch,
                               &list, &n, &end, err);
        if (rc < 0)
            return rc;
        *budget -= batch;
        for (size_t i = 0; i < n && at < edit->to; i++) {
            end += list[i]->length;
            uint64_t next = end < edit->to ? end : edit->to;
            *bytes += is_hole (list[i]) ? next - at : 0;
            at = next;
        }
    }
    *bytes += edit->to - at;
    return 0;
}

int holes_after_edits (op_t *op, const Dfs__RecInode *rec, const edit_t *edits,
                       size_t n, uint64_t *holes, dfs_error_t *err)
{
    uint64_t added = 0, removed = 0;
    size_t budget = SCAN_MAX;
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < n; i++) {
        added += holes_count (edits[i].extents, edits[i].n);
        if (removed < rec->hole_bytes)
            rc = count_removed (op, rec->root, &edits[i], &budget, &removed, err);
    }
    *holes = added + (removed < rec->hole_bytes ? rec->hole_bytes - removed : 0);
    return rc;
}

int holes_cover_edits (op_t *op, const Dfs__RecInode *rec, const edit_t *edits,
                       size_t n, dfs_error_t *err)
{
    size_t budget = SCAN_MAX;

    for (size_t i = 0; i < n; i++) {
        const uint64_t length = edits[i].to - edits[i].from;
        uint64_t holes = 0;
        if (length > rec->hole_bytes)
            return 0;
        const int rc = count_removed (op, rec->root, &edits[i], &budget, &holes, err);
        if (rc < 0 || holes < length || budget < SCAN_BATCH)
            return rc;
    }
    return 1;
}
