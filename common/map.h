/* SPDX-License-Identifier: MPL-2.0 */
/* A hash map whose values are borrowed pointers. The keys are either numbers or data
 * inside the entries. The map uses linear probing with backward-shift deletion, and is
 * at most 3/4 full. It resizes incrementally, so no call visits all slots. The map has
 * no lock. Functions that take a const map do not modify it. */
#ifndef COMMON_MAP_H
#define COMMON_MAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

typedef struct map map_t;

/* Returns true if ENTRY has KEY. The map calls it only when the hashes are equal. */
typedef bool (map_match_f) (const void *entry, const void *key);

/* Creates a map with numbers as keys. If a peer chooses the numbers, SEED must be
 * secret, so that the peer cannot cause collisions. */
map_t *map_new (uint64_t seed);
/* Creates a map for map_find, map_add and map_take, whose caller computes the
 * hashes. */
map_t *map_new_keyed (map_match_f *match);
/* Calls DROP, unless it is NULL, for each remaining entry. */
void map_destroy (map_t **self_p, void (*drop) (void *entry));
size_t map_count (const map_t *self);

/* Returns the entry for NUMBER, or NULL. */
void *map_get (const map_t *self, uint64_t number);
/* Adds ENTRY, which must not be NULL, and replaces any previous entry for NUMBER. */
void map_put (map_t *self, uint64_t number, void *entry);
/* Removes and returns the entry for NUMBER, or returns NULL. */
void *map_remove (map_t *self, uint64_t number);

/* These correspond to map_get, map_put and map_remove for a keyed map. map_add requires
 * that the key is not in the map yet. */
void *map_find (const map_t *self, uint64_t hash, const void *key);
void map_add (map_t *self, uint64_t hash, void *entry);
void *map_take (map_t *self, uint64_t hash, const void *key);

/* Iterates in no particular order. Start with *CURSOR set to 0. Returns NULL at the
 * end. The map must not change during the iteration. */
void *map_next (const map_t *self, size_t *cursor);

/* Returns an array of all *N entries, which the caller frees. Use it to change the map
 * while iterating. */
void **map_all (const map_t *self, size_t *n);

/* Hashes a number with the finalizer of splitmix64. Different numbers never have the
 * same hash. */
uint64_t map_hash (uint64_t number);
/* Hashes LEN bytes. The hash has no secret, so do not use it for data that a peer
 * chooses. */
uint64_t map_hash_bytes (const void *data, size_t len);

#endif
