/* SPDX-License-Identifier: MPL-2.0 */
/* Every inline extent of a page comes with its data, so a page may end early. */
#include "broker/namespace/query/extent_page.h"

#include <assert.h>
#include <string.h>

#include "msgs/transport/envelope.h"

#define EXTENT_PAGE  512
#define EXTENT_BYTES 200 /* packed, at most */

static int add_inline (namespace_t *ns, arena_t *arena, const Dfs__Extent *e,
                       size_t *room, extent_page_t *page, dfs_error_t *err)
{
    const void *data;
    size_t len;

    if (e->digest.len != 32)
        return fail (err, DFS_EDAMAGED,
                     "the metadata is damaged: an inline extent has no digest");
    for (size_t i = 0; i < page->n_inlined; i++) {
        if (memcmp (page->inlined[i]->digest.data, e->digest.data, 32) == 0)
            return 1;
    }
    int rc = namespace_inline (ns, e->digest.data, &data, &len, err);
    if (rc < 0)
        return rc;
    if (rc == 0)
        return fail (
            err, DFS_EDAMAGED,
            "the metadata is damaged: the inline content of the file is missing");
    if (len + 64 > *room)
        return 0;
    *room -= len + 64;
    Dfs__InlineData *d = message_new (arena, inline_data);
    d->digest = e->digest;
    d->data.data = arena_dup (arena, data, len);
    d->data.len = len;
    assert (d->data.data);
    page->inlined[page->n_inlined++] = d;
    return 1;
}

int extent_page_read (namespace_t *ns, arena_t *arena, const handle_t *handle,
                      uint64_t offset, uint64_t data_end, size_t *room,
                      extent_page_t *page, dfs_error_t *err)
{
    size_t max = *room / EXTENT_BYTES;

    memset (page, 0, sizeof *page);
    if (max > EXTENT_PAGE)
        max = EXTENT_PAGE;
    if (max == 0) {
        page->more = true;
        return DFS_OK;
    }
    int rc = namespace_extents (ns, handle->inode, handle->version, offset, max, arena,
                                &page->extents, &page->n, &page->more, err);
    if (rc < 0)
        return rc;
    *room -= page->n * EXTENT_BYTES;
    page->inlined = arena_need (arena, page->n * sizeof *page->inlined);
    for (size_t i = 0; i < page->n; i++) {
        if (page->extents[i]->kind != DFS__EXTENT_KIND__EXTENT_INLINE)
            continue;
        const bool wanted = i == 0 || !data_end || page->extents[i]->offset < data_end;
        rc = wanted ? add_inline (ns, arena, page->extents[i], room, page, err) : 0;
        if (rc < 0)
            return rc;
        if (rc == 0) {
            page->n = i;
            page->more = true;
        }
    }
    return DFS_OK;
}
