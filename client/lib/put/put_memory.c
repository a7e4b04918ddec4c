/* SPDX-License-Identifier: MPL-2.0 */
/* Bounds the memory of uploads whatever their chunk size, so that an upload with large
 * chunks cannot block the other uploads of its handle. There are three pools:
 *
 * - An ordinary chunk reserves all its memory in the pool of the handle.
 * - A large chunk is greedy: it takes memory from the pool LARGE as that becomes free.
 *   Only one such chunk is read at a time.
 * - A program may feed a stream as slowly as it likes, so that stream reserves at most
 *   STREAM_BASE bytes. Its chunk grows beyond that in the pool GROWTH. It waits for the
 *   memory of chunks that are being sent, but never for that of other slow streams, and
 *   ends early instead.
 *
 * These functions run in the I/O thread, except for those that put.h marks for jobs. */
#include "client/lib/put/put.h"
#include "common/units.h"

#define GREEDY_COST (16 * MIB)
#define STREAM_BASE (4 * MIB)
#define POOL_BUDGET CHUNK_SIZE_MAX
/* One slice stays free, because encryption may add a slice to a complete chunk. */
#define GROWN_MAX (POOL_BUDGET / SLICE_MAX - 1)
#define SPARES    8 /* buffers that an idle handle keeps */

/* Returns NULL if there is no descriptor for a new pool. */
static slice_pool_t *open_pool (slice_pool_t **pool)
{
    if (!*pool)
        *pool = slice_pool_new (POOL_BUDGET);
    return *pool;
}

bool put_memory_claim (const put_file_t *file, uint64_t length, put_memory_t *memory)
{
    dfs_t *dfs = file->put->dfs;
    struct put_engine *engine = dfs->puts;
    const uint64_t cost = slice_cost (put_encrypted_size (file, length));
    put_memory_t claim = {.reserved = cost};

    if (file->source.feed && cost > STREAM_BASE)
        claim = (put_memory_t){.reserved = STREAM_BASE,
                               .pool = open_pool (&engine->growth),
                               .grows = true};
    else if (cost >= GREEDY_COST)
        claim = (put_memory_t){.pool = open_pool (&engine->large), .greedy = true};
    if (claim.greedy ? engine->greedy : !slice_reserve (dfs->slices, claim.reserved))
        return false;
    engine->greedy |= claim.greedy;
    *memory = claim;
    return true;
}

void put_memory_release (put_chunk_t *chunk)
{
    dfs_t *dfs = chunk->put->dfs;
    const put_memory_t *memory = &chunk->memory;

    if (memory->reserved)
        slice_unreserve (dfs->slices, memory->reserved);
    if (memory->greedy)
        dfs->puts->greedy = false;
    if (memory->grown)
        atomic_fetch_sub (&dfs->puts->grown, memory->grown);
    chunk->memory = (put_memory_t){0};
}

bool put_memory_may_grow (put_chunk_t *chunk)
{
    atomic_uint *grown = &chunk->put->dfs->puts->grown;

    if (!chunk->memory.grows || chunk->memory.reserved >= SLICE_MAX)
        return true;
    if (atomic_fetch_add (grown, 1) >= GROWN_MAX) {
        atomic_fetch_sub (grown, 1);
        return false;
    }
    chunk->memory.grown++;
    return true;
}

slice_t *put_chunk_slice (put_chunk_t *chunk, uint32_t capacity)
{
    put_memory_t *memory = &chunk->memory;
    const uint64_t cost = slice_cost (capacity);
    const bool reserved = memory->reserved >= cost;
    slice_pool_t *pool =
        reserved || !memory->pool ? chunk->put->dfs->slices : memory->pool;
    slice_t *slice = slice_new (pool, capacity, reserved, &chunk->put->cancel);

    if (slice && reserved)
        memory->reserved -= cost;
    return slice;
}

void put_memory_wake (dfs_t *dfs)
{
    slice_pool_wake (dfs->slices);
    if (dfs->puts->large)
        slice_pool_wake (dfs->puts->large);
    if (dfs->puts->growth)
        slice_pool_wake (dfs->puts->growth);
}

void put_memory_trim (dfs_t *dfs)
{
    slice_pool_trim (dfs->slices, SPARES);
    if (dfs->puts->large)
        slice_pool_trim (dfs->puts->large, 0);
    if (dfs->puts->growth)
        slice_pool_trim (dfs->puts->growth, 0);
}
