/* SPDX-License-Identifier: MPL-2.0 */
/* Computes the lengths and ranges of encrypted chunks. */
#include "msgs/chunk_cipher.h"

#include <string.h>

#include "common/units.h"

#define PLAIN_MAX (64 * MIB)
#define PART_MIN  (256 * KIB)

uint64_t segments_length (uint64_t plain)
{
    return plain + (plain + SEGMENT_PLAIN - 1) / SEGMENT_PLAIN * SEGMENT_TAG;
}

uint64_t segments_capacity (uint64_t length)
{
    uint64_t rest = length % SEGMENT_SIZE;

    return length / SEGMENT_SIZE * SEGMENT_PLAIN +
           (rest > SEGMENT_TAG ? rest - SEGMENT_TAG : 0);
}

uint64_t chunk_cipher_part_size (uint64_t plain_length)
{
    uint64_t size = PART_MIN;

    while (size * CIPHER_PARTS < plain_length)
        size *= 2;
    return size;
}

/* Returns the length of the first N parts in the payload. */
static uint64_t parts_length (const chunk_cipher_t *self, uint64_t n)
{
    uint64_t length = 0;

    for (uint64_t i = 0; i < n; i++)
        length += self->parts[i];
    return length;
}

uint64_t chunk_cipher_payload_length (const chunk_cipher_t *self)
{
    return self->n_parts ? parts_length (self, self->n_parts) : self->plain_length;
}

void chunk_cipher_payload_range (const chunk_cipher_t *self, uint64_t lo, uint64_t hi,
                                 uint64_t *begin, uint64_t *end)
{
    uint64_t size = chunk_cipher_part_size (self->plain_length);

    *begin = self->n_parts ? parts_length (self, lo / size) : lo;
    *end = self->n_parts ? parts_length (self, (hi + size - 1) / size) : hi;
}

void chunk_cipher_range (const chunk_cipher_t *self, uint64_t lo, uint64_t hi,
                         uint64_t *begin, uint64_t *end)
{
    uint64_t length = segments_length (chunk_cipher_payload_length (self));

    chunk_cipher_payload_range (self, lo, hi, begin, end);
    *begin = *begin / SEGMENT_PLAIN * SEGMENT_SIZE;
    *end = (*end + SEGMENT_PLAIN - 1) / SEGMENT_PLAIN * SEGMENT_SIZE;
    if (*end > length)
        *end = length;
}

static bool parts_are_valid (const Dfs__Encryption *from)
{
    uint64_t size = chunk_cipher_part_size (from->plain_length);

    if (from->n_parts && from->n_parts != (from->plain_length + size - 1) / size)
        return false;
    for (size_t i = 0; i < from->n_parts; i++)
        if (from->parts[i] == 0 || from->parts[i] > size ||
            from->parts[i] > from->plain_length - i * size)
            return false;
    return true;
}

int chunk_cipher_parse (const Dfs__Encryption *from, uint64_t chunk_length,
                        chunk_cipher_t *self, dfs_error_t *err)
{
    if (from->generation == 0 || from->generation > KEY_GENERATIONS_MAX ||
        from->salt.len != sizeof self->salt || from->plain_length == 0 ||
        from->plain_length > PLAIN_MAX || !parts_are_valid (from))
        return fail (err, DFS_EPROTO, "an extent has invalid encryption parameters");
    *self = (chunk_cipher_t){.generation = from->generation,
                             .plain_length = from->plain_length,
                             .n_parts = (uint32_t)from->n_parts};
    memcpy (self->salt, from->salt.data, sizeof self->salt);
    for (size_t i = 0; i < from->n_parts; i++)
        self->parts[i] = from->parts[i];
    if (segments_length (chunk_cipher_payload_length (self)) != chunk_length)
        return fail (err, DFS_EPROTO,
                     "the encryption parameters of an extent do not match the length "
                     "of its chunk");
    return 0;
}

Dfs__Encryption *chunk_cipher_describe (const chunk_cipher_t *self,
                                        Dfs__Encryption *out)
{
    if (self->generation == 0)
        return NULL;
    dfs__encryption__init (out);
    out->generation = self->generation;
    out->plain_length = self->plain_length;
    out->salt.data = (uint8_t *)(uintptr_t)self->salt;
    out->salt.len = sizeof self->salt;
    out->parts = (uint32_t *)(uintptr_t)self->parts;
    out->n_parts = self->n_parts;
    return out;
}
