/* SPDX-License-Identifier: MPL-2.0 */
/* Reads a page of extents for a reply, on the thread that owns the namespace. */
#ifndef BROKER_NAMESPACE_QUERY_EXTENT_PAGE_H
#define BROKER_NAMESPACE_QUERY_EXTENT_PAGE_H

#include "broker/namespace/namespace.h"
#include "msgs/auth/handle.h"

typedef struct extent_page {
    Dfs__Extent **extents;
    size_t n;
    bool more;
    Dfs__InlineData **inlined;
    size_t n_inlined;
} extent_page_t;

/* Fills PAGE from OFFSET on, as far as it fits into *ROOM bytes, which it reduces.
 * DATA_END is that field of Extents, or 0. */
int extent_page_read (namespace_t *ns, arena_t *arena, const handle_t *handle,
                      uint64_t offset, uint64_t data_end, size_t *room,
                      extent_page_t *page, dfs_error_t *err);

#endif
