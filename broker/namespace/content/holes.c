/* SPDX-License-Identifier: MPL-2.0 */
/* Counts the bytes in holes. The number of extents that one log entry reads for this
 * purpose is bounded. */
#include "broker/namespace/content/holes.h"

#include <string.h>
#include <sys/param.h>

#include "broker/namespace/content/extent.h"

enum {
    COMPARE_BATCH = 64,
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

/* A position in a batch of extents. START is the file offset of the first one. */
typedef struct cursor {
    Dfs__RecExtent **list;
    size_t n;
    uint64_t start;
} cursor_t;

static int cursor_load (op_t *op, uint64_t root, uint64_t at, cursor_t *cursor,
                        dfs_error_t *err)
{
    return page_extents (op->view, op->ns->leaf, root, PAGE_BY_OFFSET, at,
                         COMPARE_BATCH, &cursor->list, &cursor->n, &cursor->start, err);
}

/* Advances to the extent that contains AT. Returns NULL at the end of the batch. */
static const Dfs__RecExtent *cursor_seek (cursor_t *cursor, uint64_t at)
{
    for (; cursor->n && cursor->start + cursor->list[0]->length <= at; cursor->n--)
        cursor->start += (*cursor->list++)->length;
    return cursor->n ? cursor->list[0] : NULL;
}

/* Returns the offset up to which the batch OURS, from AT on, has only holes and the
 * data of the batch KEPT. */
static uint64_t skip_kept (cursor_t ours, cursor_t kept, uint64_t at)
{
    const Dfs__RecExtent *a;

    while ((a = cursor_seek (&ours, at))) {
        const Dfs__RecExtent *b = cursor_seek (&kept, at);
        if (is_hole (a))
            at = ours.start + a->length;
        else if (b && a->digest.len == b->digest.len &&
                 memcmp (a->digest.data, b->digest.data, a->digest.len) == 0 &&
                 a->chunk_offset + kept.start == b->chunk_offset + ours.start)
            at = MIN (ours.start + a->length, kept.start + b->length);
        else
            break;
    }
    return at;
}

int holes_cover_edits (op_t *op, const Dfs__RecInode *rec, uint64_t kept_root,
                       const edit_t *edits, size_t n, dfs_error_t *err)
{
    size_t batches = SCAN_MAX / COMPARE_BATCH;
    uint64_t at = 0;

    for (size_t i = 0; i < n; i++)
        for (at = MAX (at, edits[i].from); at < edits[i].to;) {
            cursor_t ours, kept;
            arena_reset (op->ns->leaf);
            int rc = cursor_load (op, rec->root, at, &ours, err);
            if (rc >= 0)
                rc = cursor_load (op, kept_root, at, &kept, err);
            if (rc < 0)
                return rc;
            const uint64_t next = skip_kept (ours, kept, at);
            if (next == at || batches-- == 0)
                return 0;
            at = next;
        }
    return 1;
}
