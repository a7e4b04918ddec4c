/* SPDX-License-Identifier: MPL-2.0 */
/* A run of a file's extents, as far as they were asked for. Plain data, one thread. */
#ifndef CLIENT_LIB_UTIL_EXTENTS_H
#define CLIENT_LIB_UTIL_EXTENTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/error.h"
#include "msgs/chunk_cipher.h"
#include "msgs/control.pb-c.h"

enum extent_kind { EXTENT_CHUNK = 1, EXTENT_HOLE = 2, EXTENT_INLINE = 3 };

typedef struct extent {
    uint64_t offset, length; /* in the file */
    enum extent_kind kind;
    uint32_t domain;
    uint8_t digest[32];
    uint64_t chunk_offset, chunk_length;
    /* Of an encrypted chunk. DIGEST, CHUNK_LENGTH and DATA then refer to the
     * ciphertext, and the other members to the plaintext. */
    chunk_cipher_t cipher;
    uint8_t *data; /* inline or prefetched: chunk_length bytes, owned */
} extent_t;

/* Describes SELF at the file offset OFFSET. TO and ENCRYPTION borrow from SELF. */
void extent_describe (const extent_t *self, uint64_t offset, Dfs__Extent *to,
                      Dfs__Encryption *encryption);

typedef struct extents {
    extent_t *list; /* in order; only extents_cache leaves gaps */
    size_t n, cap;
    bool more; /* others follow the last */
} extents_t;

void extents_clear (extents_t *self);
/* Adds a page that follows what is there (or starts anew when nothing is). Checks
 * everything; inline bytes against their digest. */
int extents_add (extents_t *self, Dfs__Extent *const *page, size_t n,
                 Dfs__InlineData *const *data, size_t n_data, bool more,
                 dfs_error_t *err);
/* The one that holds file offset AT, or NULL. */
const extent_t *extents_find (const extents_t *self, uint64_t at);
uint64_t extents_end (const extents_t *self);
/* Copies of those that lie in [BEGIN, END) into the empty TO; returns whether the first
 * byte is among them. The copy ends at a gap. */
bool extents_copy (const extents_t *self, uint64_t begin, uint64_t end, extents_t *to);
/* Moves the extents of PAGE, which is of the same version, into the cache SELF. A cache
 * that is full is emptied first. */
void extents_cache (extents_t *self, extents_t *page);
/* Forgets those that end at or before AT, so that a long file needs little memory. */
void extents_trim (extents_t *self, uint64_t at);

#endif
