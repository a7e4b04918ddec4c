/* SPDX-License-Identifier: MPL-2.0 */
/* Extracts the chunks that a client's change refers to, so that the core can check that
 * they are durable. This code runs on the reactor thread. */
#include <string.h>

#include "broker/links/proposals/pending_private.h"
#include "common/memory.h"
#include "msgs/operation.h"

void change_collect_chunks (pending_change_t *change, const Dfs__Op *op,
                            uint32_t *policy)
{
    const operation_content_t content = operation_content (op);
    size_t n = content.n_extents;

    *policy = content.policy;
    change->upload = content.upload;
    for (size_t i = 0; i < content.n_ranges; i++)
        n += content.ranges[i]->n_extents;
    if (n == 0)
        return;
    change->keys = memory_zalloc (n * sizeof *change->keys);
    change->lengths = memory_zalloc (n * sizeof *change->lengths);
    for (size_t i = 0; i < n; i++) {
        const Dfs__Extent *e = content_extent (&content, i);

        if (e->kind != DFS__EXTENT_KIND__EXTENT_CHUNK)
            continue;
        if (e->carried && !change->carried)
            change->carried = memory_zalloc (n * sizeof *change->carried);
        if (e->carried)
            change->carried[change->n_keys] = true;
        copykey_t *key = &change->keys[change->n_keys];
        change->lengths[change->n_keys++] =
            e->has_chunk_length ? e->chunk_length : e->length;
        key->domain = e->domain;
        memcpy (key->digest, e->digest.data, sizeof key->digest);
    }
}
