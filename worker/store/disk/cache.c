/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "common/hash/digest.h"
#include "common/map.h"
#include "worker/store/disk/cache.h"

#define MARKS 16384 /* blocks that were read once; one forgets another */
/* Of a mark: the lower bits tell when, by what was read until then. */
#define MARK_TIME ((1ULL << 24) - 1)
#define MARK_UNIT 4096

typedef struct block_id {
    uint64_t seq;
    uint32_t disk;
    uint32_t number;
} block_id_t;

typedef struct block {
    block_id_t id;
    uint32_t len;
    struct block *newer, *older; /* by use */
    uint8_t data[];
} block_t;

/* A block counts against the limit with its data, its header and its map pointer. */
#define BLOCK_OVERHEAD (sizeof (block_t) + sizeof (block_t *))

struct cache {
    _Atomic uint64_t limit;
    pthread_mutex_t lock;
    uint64_t bytes;
    map_t *blocks; /* by block_id_t */
    block_t *newest, *oldest;
    uint64_t *marks;
    uint64_t read; /* bytes that were not here */
    uint64_t hits, misses;
};

static bool has_id (const void *block, const void *id)
{
    const block_id_t *a = &((const block_t *)block)->id, *b = id;
    return a->seq == b->seq && a->number == b->number && a->disk == b->disk;
}

cache_t *cache_new (uint64_t limit)
{
    cache_t *self = calloc (1, sizeof *self);
    assert (self);
    pthread_mutex_init (&self->lock, NULL);
    self->limit = limit;
    self->blocks = map_new_keyed (has_id);
    self->marks = calloc (MARKS, sizeof *self->marks);
    assert (self->marks);
    return self;
}

void cache_destroy (cache_t **self_p)
{
    cache_t *self = *self_p;
    if (!self)
        return;
    map_destroy (&self->blocks, free);
    pthread_mutex_destroy (&self->lock);
    free (self->marks);
    free (self);
    *self_p = NULL;
}

static uint64_t hash_of (const block_id_t *id)
{
    return map_hash (id->seq * 0x9e3779b97f4a7c15ULL + id->number +
                     ((uint64_t)id->disk << 32));
}

static void unlink_use (cache_t *self, block_t *block)
{
    *(block->newer ? &block->newer->older : &self->newest) = block->older;
    *(block->older ? &block->older->newer : &self->oldest) = block->newer;
}

static void make_newest (cache_t *self, block_t *block)
{
    block->newer = NULL;
    block->older = self->newest;
    *(self->newest ? &self->newest->newer : &self->oldest) = block;
    self->newest = block;
}

static size_t block_len (size_t len, size_t from)
{
    return len - from < DIGEST_BLOCK ? len - from : DIGEST_BLOCK;
}

bool cache_get (cache_t *self, uint32_t disk, uint64_t seq, uint64_t offset, void *buf,
                size_t len)
{
    if (self->limit == 0 || len == 0)
        return false;
    uint32_t first = (uint32_t)(offset / DIGEST_BLOCK);
    bool all = true;
    pthread_mutex_lock (&self->lock);
    for (size_t from = 0; all && from < len; from += DIGEST_BLOCK) {
        const block_id_t id = {seq, disk, first + (uint32_t)(from / DIGEST_BLOCK)};
        block_t *block = map_find (self->blocks, hash_of (&id), &id);
        all = block && block->len == block_len (len, from);
        if (!all)
            break;
        memcpy ((uint8_t *)buf + from, block->data, block->len);
        unlink_use (self, block);
        make_newest (self, block);
    }
    self->hits += all;
    self->misses += !all;
    pthread_mutex_unlock (&self->lock);
    return all;
}

/* True when the block was read before, and since then no more than there is room for:
 * who reads more than that again and again would never find anything. */
static bool marked (cache_t *self, uint64_t hash)
{
    uint64_t *mark = &self->marks[(hash >> 20) & (MARKS - 1)];
    uint64_t now = self->read / MARK_UNIT, since = (now - *mark) & MARK_TIME;
    bool seen = ((*mark ^ hash) & ~MARK_TIME) == 0 && since <= self->limit / MARK_UNIT;
    *mark = seen ? 0 : (hash & ~MARK_TIME) | (now & MARK_TIME);
    return seen;
}

static void make_room (cache_t *self)
{
    while (self->bytes > self->limit) {
        block_t *block = self->oldest;
        map_take (self->blocks, hash_of (&block->id), &block->id);
        unlink_use (self, block);
        self->bytes -= BLOCK_OVERHEAD + block->len;
        free (block);
    }
}

static void put_block (cache_t *self, uint32_t disk, uint64_t seq, uint32_t number,
                       const uint8_t *data, size_t len)
{
    const block_id_t id = {seq, disk, number};
    uint64_t hash = hash_of (&id);
    self->read += len;
    if (map_find (self->blocks, hash, &id) || !marked (self, hash))
        return;
    block_t *block = malloc (sizeof *block + len);
    assert (block);
    *block = (block_t){.id = id, .len = (uint32_t)len};
    memcpy (block->data, data, len);
    map_add (self->blocks, hash, block);
    make_newest (self, block);
    self->bytes += BLOCK_OVERHEAD + len;
    make_room (self);
}

void cache_resize (cache_t *self, uint64_t limit)
{
    pthread_mutex_lock (&self->lock);
    self->limit = limit;
    make_room (self);
    pthread_mutex_unlock (&self->lock);
}

void cache_put (cache_t *self, uint32_t disk, uint64_t seq, uint64_t offset,
                const void *data, size_t len)
{
    if (self->limit < DIGEST_BLOCK + BLOCK_OVERHEAD)
        return;
    uint32_t first = (uint32_t)(offset / DIGEST_BLOCK);
    pthread_mutex_lock (&self->lock);
    for (size_t from = 0; from < len; from += DIGEST_BLOCK)
        put_block (self, disk, seq, first + (uint32_t)(from / DIGEST_BLOCK),
                   (const uint8_t *)data + from, block_len (len, from));
    pthread_mutex_unlock (&self->lock);
}

void cache_counts (cache_t *self, uint64_t *hits, uint64_t *misses)
{
    pthread_mutex_lock (&self->lock);
    *hits = self->hits;
    *misses = self->misses;
    pthread_mutex_unlock (&self->lock);
}
