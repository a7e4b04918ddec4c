/* SPDX-License-Identifier: MPL-2.0 */
/* Scans the extents of the files in a listing, to count their lost chunks or to report
 * their contents. The functions run on the reader thread. A scan is bounded, so a page
 * can end in the middle of a file. */
#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/content/extent.h"
#include "broker/namespace/content/page.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/query/list_private.h"
#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/inode.h"

/* The most contents in one page: the limit on visited extents, plus the last batch. */
#define CONTENTS_MAX (LIST_VISITED + LIST_EXTENTS)

static int add_content (lister_t *l, const Dfs__RecExtent *e)
{
    Dfs__Listing *out = l->out;
    bool inlined = extent_kind (e) == DFS__EXTENT_KIND__EXTENT_INLINE;
    if (extent_kind (e) == DFS__EXTENT_KIND__EXTENT_HOLE || e->digest.len != 32)
        return 0;
    if (!out->contents) {
        out->contents = arena_alloc (l->arena, CONTENTS_MAX * sizeof *out->contents);
        out->content_lengths =
            arena_alloc (l->arena, CONTENTS_MAX * sizeof *out->content_lengths);
        if (!out->contents || !out->content_lengths)
            return refuse (l->err, DFS_ENOMEM);
    }
    uint64_t id = get_be64 (e->digest.data);
    uint32_t bits = l->asked->content_bits < 63 ? l->asked->content_bits : 63;
    if (id & ((1ULL << bits) - 1))
        return 0;
    out->contents[out->n_contents++] = id;
    out->content_lengths[out->n_content_lengths++] =
        extent_chunk_length (e) << 1 | inlined;
    l->bytes += CONTENT_BYTES;
    return 0;
}

int list_scan_content (lister_t *l, uint64_t inode, uint64_t *lost, bool *ended)
{
    Dfs__RecInode *rec;
    uint64_t root, all, at = l->part, n_lost = l->part_lost;
    int rc = inode_must (l->view, l->scratch, inode, &rec, l->err);

    *lost = 0;
    *ended = false;
    if (rc < 0) /* the history can retain a name longer than its inode */
        return rc == DFS_EPRUNED ? 0 : rc;
    const level_t *level = &l->levels[l->depth - 1];
    const place_t file = {.parent = level->versions ? 0 : level->dir, .inode = inode};
    if (l->asked->contents && (l->modes || (l->restricted && l->view->at)) &&
        (rc = access_decide (l->view, l->scratch, SUBJECT (l->asker), &file,
                             ACCESS_MODE_READ, NULL, l->err)) <= 0)
        return rc;
    root = rec->root;
    all = root ? rec->extents : 0;
    l->part = l->part_lost = 0;
    while (at < all) {
        Dfs__RecExtent **extents;
        uint64_t offset;
        size_t n;
        if (l->visited >= LIST_VISITED ||
            (l->asked->contents &&
             l->bytes + LIST_EXTENTS * CONTENT_BYTES > LIST_BYTES - LIST_ENTRY)) {
            l->part = at;
            l->part_lost = n_lost;
            *ended = true;
            return 0;
        }
        arena_reset (l->scratch);
        rc = page_extents (l->view, l->scratch, root, PAGE_BY_NUMBER, at, LIST_EXTENTS,
                           &extents, &n, &offset, l->err);
        if (rc < 0 || n == 0)
            return rc;
        for (size_t i = 0; i < n; i++) {
            copykey_t key = {.domain = extents[i]->domain};
            if (l->asked->contents && (rc = add_content (l, extents[i])) < 0)
                return rc;
            if (extent_kind (extents[i]) != DFS__EXTENT_KIND__EXTENT_CHUNK ||
                extents[i]->digest.len != sizeof key.digest)
                continue;
            memcpy (key.digest, extents[i]->digest.data, sizeof key.digest);
            n_lost += reader_suspect (l->reader, &key, l->out->n_entries);
        }
        at += n;
        l->visited += n;
    }
    *lost = n_lost;
    return 0;
}
