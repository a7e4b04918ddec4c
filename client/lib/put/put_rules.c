/* SPDX-License-Identifier: MPL-2.0 */
/* The decisions that uploads of whole files and writes to open files share: which data
 * is inline, and how to recover from a refused commit. These are plain functions. */
#include "client/lib/put/store.h"

#define RETRIES_MAX 8 /* for each kind of refusal */

/* Inline data is stored by the brokers. They count as enough replicas for the default
 * policy, but not for a policy with more replicas. */
bool put_fits_inline (const conn_facts_t *facts, const put_placement_t *placement,
                      uint64_t length)
{
    return !placement->no_inline && length <= facts->inline_max &&
           (!placement->key.id || length <= SEGMENT_PLAIN) &&
           placement->policy.replicas > 0 &&
           placement->policy.replicas <= facts->replicas;
}

uint64_t put_valid_chunk_size (uint64_t size)
{
    return size < CHUNK_SIZE_MIN   ? CHUNK_SIZE_MIN
           : size > CHUNK_SIZE_MAX ? CHUNK_SIZE_MAX
                                   : size;
}

uint64_t put_chunk_capacity (uint64_t key_id, uint64_t chunk_size)
{
    return key_id ? segments_capacity (chunk_size) : chunk_size;
}

enum put_remedy put_recover (put_placement_t *placement, int code, bool had_inline)
{
    /* The metadata has no space for more inline data. */
    if (had_inline && !placement->no_inline &&
        (code == DFS_EQUOTA || code == DFS_ETOOBIG)) {
        placement->no_inline = true;
        return PUT_REMEDY_NO_INLINE;
    }
    /* Reclaim has marked a chunk for deletion since it was placed. */
    if (code == DFS_EMISSING && placement->missing_retries++ < RETRIES_MAX)
        return PUT_REMEDY_STORE_AGAIN;
    /* The file needs more replicas than were stored, or another key. */
    if (code == DFS_EPOLICY && placement->policy_retries++ < RETRIES_MAX)
        return PUT_REMEDY_NEW_POLICY;
    return PUT_REMEDY_NONE;
}
