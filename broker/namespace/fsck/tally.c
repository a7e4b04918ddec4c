/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <stdlib.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "broker/namespace/fsck/tally.h"
#include "common/map.h"
#include "common/memory.h"

#define KINDS 14

/* The 128-bit hash stands for the key: two keys that collide are not to be expected.
 * The map holds its low half. */
typedef struct entry {
    uint64_t high;
    uint64_t count;
} entry_t;

struct tally_map {
    map_t *entries;
    uint64_t keys[KINDS];
};

static bool matches (const void *entry, const void *high)
{
    return ((const entry_t *)entry)->high == *(const uint64_t *)high;
}

tally_map_t *tally_new (void)
{
    tally_map_t *self = memory_zalloc (sizeof *self);
    self->entries = map_new_keyed (matches);
    return self;
}

void tally_destroy (tally_map_t **self_p)
{
    if (!*self_p)
        return;
    map_destroy (&(*self_p)->entries, free);
    free (*self_p);
    *self_p = NULL;
}

void tally_add (tally_map_t *self, int kind, const void *key, size_t len, uint64_t by)
{
    assert (kind >= 0 && kind < KINDS && by > 0);
    XXH128_hash_t h = XXH3_128bits_withSeed (key, len, (uint64_t)kind);
    entry_t *entry = map_find (self->entries, h.low64, &h.high64);
    if (!entry) {
        entry = memory_zalloc (sizeof *entry);
        entry->high = h.high64;
        map_add (self->entries, h.low64, entry);
        self->keys[kind]++;
    }
    entry->count += by;
}

uint64_t tally_get (const tally_map_t *self, int kind, const void *key, size_t len)
{
    XXH128_hash_t h = XXH3_128bits_withSeed (key, len, (uint64_t)kind);
    const entry_t *entry = map_find (self->entries, h.low64, &h.high64);
    return entry ? entry->count : 0;
}

uint64_t tally_keys (const tally_map_t *self, int kind)
{
    return self->keys[kind];
}
