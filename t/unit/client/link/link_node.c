/* SPDX-License-Identifier: MPL-2.0 */
/* Gives the files of the model extents. This file sees the real struct dfs, so it
 * cannot include link_model.h. */
#include "t/unit/client/link/link_node.h"

#include <string.h>

#include "client/lib/remote/remote_version.h"

/* Each file has the same header. A write in place has put it over the start of a chunk
 * with the other content. EXTENTS receives both. */
static version_t version_of (const node_t *node, extent_t extents[2])
{
    version_t version = {.at.size = 10, .extents = {extents, 2}};

    extents[0] = (extent_t){0, 4, EXTENT_CHUNK, .chunk_length = 4};
    extents[1] = (extent_t){4,
                            6,
                            EXTENT_CHUNK,
                            .digest[31] = node->patched,
                            .chunk_offset = node->patched ? 4 : 0,
                            .chunk_length = node->patched ? 10 : 6};
    memcpy (extents[1].digest, &node->content, sizeof node->content);
    memcpy (version.origin, node->origin, sizeof version.origin);
    return version;
}

bool node_seems_same (const node_t *a, const node_t *b)
{
    extent_t extents[4];
    const version_t x = version_of (a, extents), y = version_of (b, extents + 2);

    return version_same_content (&x, &y);
}

void node_transfer (node_t *node)
{
    extent_t extents[2];
    version_t version = version_of (node, extents);

    if (version_splits_chunks (&version)) {
        version_add_origin (&version);
        memcpy (node->origin, version.xattrs.list[0]->value.data, sizeof node->origin);
        xattr_set_clear (&version.xattrs);
    }
    node->patched = false;
}
