/* SPDX-License-Identifier: MPL-2.0 */
/* The origin of a piece's bytes: a copy in the store, or a decoded chunk in the cache.
 * A source borrows its chunk, and belongs to the streams thread. */
#ifndef WORKER_FLOW_CHUNK_SOURCE_H
#define WORKER_FLOW_CHUNK_SOURCE_H

#include <string.h>

#include "common/hash/digest.h"
#include "worker/flow/chunk_cache.h"

typedef struct chunk_source {
    store_chunk_t *stored;
    const cached_chunk_t *cached; /* ready; it takes precedence unless it is NULL */
} chunk_source_t;

static inline const store_info_t *chunk_source_info (const chunk_source_t *self)
{
    return self->cached ? cached_chunk_info (self->cached)
                        : store_chunk_info (self->stored);
}

/* Works like store_read, and checks the CRCs of a copy in the store. */
static inline int chunk_source_read (const chunk_source_t *self, uint64_t offset,
                                     void *buf, size_t len, uint32_t *crcs,
                                     dfs_error_t *err)
{
    if (!self->cached)
        return store_read (self->stored, offset, buf, len, crcs, true, err);
    memcpy (buf, cached_chunk_data (self->cached) + offset, len);
    if (crcs)
        digest_blocks (buf, len, crcs);
    return DFS_OK;
}

#endif
