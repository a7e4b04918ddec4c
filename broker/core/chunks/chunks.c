/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the active chunks in a map, and frees each one when its last user releases
 * it. */
#include "broker/core/chunks/chunks.h"

#include <stdlib.h>

static bool match_chunk (const void *entry, const void *key)
{
    return copykey_cmp (&((const chunk_t *)entry)->key, key) == 0;
}

const core_part_t chunks_part = {.match = match_chunk, .drop = free};

chunk_t *chunks_find (const core_t *core, const copykey_t *key)
{
    const copykey_t chunk = copykey_chunk (key);

    return map_find (core->chunks, copykey_hash (&chunk), &chunk);
}

int chunks_lookup (core_t *core, const copykey_t *key, core_chunk_t *out)
{
    chunk_t *chunk = chunks_find (core, key);
    int code = facts_chunk (core, key, out);

    if (code != DFS_OK || !chunk)
        return code;
    /* For a chunk without a record, the table must assume that replicas born before the
     * last forgotten mark for deletion are invalid. That index keeps rising as other
     * chunks are forgotten. The value from the first lookup is kept, so that it does
     * not invalidate the replicas of a running upload. */
    if (out->recorded || !chunk->looked_up)
        chunk->condemned = out->condemned;
    chunk->looked_up = true;
    out->condemned = chunk->condemned;
    return DFS_OK;
}

chunk_t *chunks_get (core_t *core, const copykey_t *key)
{
    chunk_t *chunk = chunks_find (core, key);

    if (!chunk) {
        chunk = memory_zalloc (sizeof *chunk);
        chunk->key = *key;
        map_add (core->chunks, copykey_hash (key), chunk);
    }
    return chunk;
}

void chunks_release (core_t *core, chunk_t *chunk)
{
    if (!list_empty (&chunk->pins) || chunk->job || chunk->held > 0 ||
        PLANTED (BUG_LEAK))
        return;
    map_take (core->chunks, copykey_hash (&chunk->key), &chunk->key);
    free (chunk);
}
