/* SPDX-License-Identifier: MPL-2.0 */
/* Each slot stores the hash next to the pointer, so probing and resizing do not touch
 * the entries. */
#include "common/map.h"

#include <stdlib.h>

#include "common/memory.h"

typedef struct map_slot {
    uint64_t hash;
    void *entry; /* NULL if the slot is free */
} map_slot_t;

typedef struct slots {
    map_slot_t *slots; /* NULL if the table is not in use */
    size_t mask;       /* number of slots, which is a power of two, minus 1 */
    size_t count;
} slots_t;

/* During a resize, entries move from OLD to CURRENT a few at a time, so that no call
 * has to visit all slots. */
struct map {
    map_match_f *match; /* NULL if the hash alone identifies an entry */
    uint64_t seed;
    slots_t current;
    slots_t old;
    size_t unmigrated; /* slots of OLD that have not been migrated */
};

#define MOVE_SLOTS 32 /* per call; enough to finish before the next resize */

static void slots_init (slots_t *self, size_t size)
{
    self->slots = memory_zalloc (size * sizeof *self->slots);
    self->mask = size - 1;
    self->count = 0;
}

map_t *map_new_keyed (map_match_f *match)
{
    map_t *self = memory_zalloc (sizeof *self);

    self->match = match;
    slots_init (&self->current, 16);
    return self;
}

map_t *map_new (uint64_t seed)
{
    map_t *self = map_new_keyed (NULL);

    self->seed = seed;
    return self;
}

void map_destroy (map_t **self_p, void (*drop) (void *entry))
{
    map_t *self = *self_p;
    size_t cursor = 0;
    void *entry;

    if (!self)
        return;
    while (drop && (entry = map_next (self, &cursor)))
        drop (entry);
    free (self->current.slots);
    free (self->old.slots);
    free (self);
    *self_p = NULL;
}

size_t map_count (const map_t *self)
{
    return self->current.count + self->old.count;
}

uint64_t map_hash (uint64_t number)
{
    number = (number ^ (number >> 30)) * 0xbf58476d1ce4e5b9ULL;
    number = (number ^ (number >> 27)) * 0x94d049bb133111ebULL;
    return number ^ (number >> 31);
}

uint64_t map_hash_bytes (const void *data, size_t len)
{
    const uint8_t *at = data;
    uint64_t h = len;

    for (size_t i = 0; i < len; i++)
        h = (h ^ at[i]) * 0x100000001b3ULL;
    return map_hash (h);
}

/* Returns the index of the slot that holds KEY, or SIZE_MAX. */
static size_t find (const slots_t *in, map_match_f *match, uint64_t hash,
                    const void *key)
{
    if (!in->slots)
        return SIZE_MAX;
    for (size_t i = hash & in->mask; in->slots[i].entry; i = (i + 1) & in->mask)
        if (in->slots[i].hash == hash && (!match || match (in->slots[i].entry, key)))
            return i;
    return SIZE_MAX;
}

/* Returns the address of the pointer to the entry with KEY, or NULL. */
static void **find_pointer (const map_t *self, uint64_t hash, const void *key)
{
    size_t i = find (&self->current, self->match, hash, key);

    if (i != SIZE_MAX)
        return &self->current.slots[i].entry;
    i = find (&self->old, self->match, hash, key);
    return i == SIZE_MAX ? NULL : &self->old.slots[i].entry;
}

void *map_find (const map_t *self, uint64_t hash, const void *key)
{
    void **at = find_pointer (self, hash, key);

    return at ? *at : NULL;
}

static void put (slots_t *to, uint64_t hash, void *entry)
{
    size_t i = hash & to->mask;

    while (to->slots[i].entry)
        i = (i + 1) & to->mask;
    to->slots[i].hash = hash;
    to->slots[i].entry = entry;
    to->count++;
}

static void clear (slots_t *from, size_t hole)
{
    /* A later entry moves into the hole unless its home slot lies after the hole. */
    for (size_t i = (hole + 1) & from->mask; from->slots[i].entry;
         i = (i + 1) & from->mask) {
        size_t home = from->slots[i].hash & from->mask;

        if (((i - home) & from->mask) >= ((i - hole) & from->mask)) {
            from->slots[hole] = from->slots[i];
            hole = i;
        }
    }
    from->slots[hole].entry = NULL;
    from->count--;
}

/* Migrates the last N remaining slots of the old table. Going backward moves entries
 * that wrapped around to the start first, so all other entries can still be found. */
static void migrate (map_t *self, size_t n)
{
    slots_t *old = &self->old;

    if (!old->slots)
        return;
    for (; n > 0 && self->unmigrated > 0; n--, self->unmigrated--) {
        size_t i = self->unmigrated - 1;

        while (old->slots[i].entry) {
            map_slot_t slot = old->slots[i];

            clear (old, i);
            put (&self->current, slot.hash, slot.entry);
        }
    }
    if (self->unmigrated > 0)
        return;
    free (old->slots);
    *old = (slots_t){0};
}

static void resize (map_t *self, size_t size)
{
    migrate (self, SIZE_MAX);
    self->old = self->current;
    self->unmigrated = self->old.mask + 1;
    slots_init (&self->current, size);
}

void map_add (map_t *self, uint64_t hash, void *entry)
{
    size_t size = self->current.mask + 1;

    migrate (self, MOVE_SLOTS);
    if ((map_count (self) + 1) * 4 > size * 3)
        resize (self, size * 2);
    put (&self->current, hash, entry);
}

void *map_take (map_t *self, uint64_t hash, const void *key)
{
    slots_t *from = &self->current;
    size_t hole = find (from, self->match, hash, key), size;
    void *entry;

    if (hole == SIZE_MAX) {
        from = &self->old;
        hole = find (from, self->match, hash, key);
    }
    if (hole == SIZE_MAX)
        return NULL;
    entry = from->slots[hole].entry;
    clear (from, hole);
    migrate (self, MOVE_SLOTS);
    size = self->current.mask + 1;
    if (size > 1024 && map_count (self) * 8 < size)
        resize (self, size / 2);
    return entry;
}

void *map_get (const map_t *self, uint64_t number)
{
    return map_find (self, map_hash (number ^ self->seed), NULL);
}

void map_put (map_t *self, uint64_t number, void *entry)
{
    uint64_t hash = map_hash (number ^ self->seed);
    void **at = find_pointer (self, hash, NULL);

    if (at)
        *at = entry;
    else
        map_add (self, hash, entry);
}

void *map_remove (map_t *self, uint64_t number)
{
    return map_take (self, map_hash (number ^ self->seed), NULL);
}

void *map_next (const map_t *self, size_t *cursor)
{
    size_t first = self->current.mask + 1;
    size_t all = first + (self->old.slots ? self->old.mask + 1 : 0);

    while (*cursor < all) {
        size_t i = (*cursor)++;
        void *entry =
            i < first ? self->current.slots[i].entry : self->old.slots[i - first].entry;

        if (entry)
            return entry;
    }
    return NULL;
}

void **map_all (const map_t *self, size_t *n)
{
    void **all = memory_zalloc ((map_count (self) + 1) * sizeof *all);
    size_t cursor = 0;

    *n = 0;
    while ((all[*n] = map_next (self, &cursor)))
        ++*n;
    return all;
}
