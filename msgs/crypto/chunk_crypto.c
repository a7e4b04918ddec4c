/* SPDX-License-Identifier: MPL-2.0 */
/* Derives the key of a chunk, and turns ranges of its ciphertext into plaintext. */
#include "msgs/crypto/chunk_crypto.h"

#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "common/hash/digest.h"
#include "common/memory.h"
#include "msgs/frames/cells.h"

#define CHUNK_CONTEXT "dfs chunk"

static uint64_t min_u64 (uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

void content_keys_derive (const uint8_t secret[SECRET_LEN], content_keys_t *out)
{
    static const char parent[] = "dfs chunk keys", salt[] = "dfs chunk salts";

    segments_derive (secret, NULL, parent, strlen (parent), out->parent);
    segments_derive (secret, NULL, salt, strlen (salt), out->salt);
}

static segments_t *open_segments (const chunk_cipher_t *cipher,
                                  const content_keys_t *keys)
{
    uint8_t context[sizeof CHUNK_CONTEXT + sizeof (uint32_t[1 + CIPHER_PARTS])] =
        CHUNK_CONTEXT;
    size_t len = strlen (CHUNK_CONTEXT);

    for (size_t i = 0; i <= cipher->n_parts; i++, len += 4)
        put_le32 (context + len, i == 0 ? cipher->plain_length : cipher->parts[i - 1]);
    return segments_new (keys->parent, cipher->salt, context, len);
}

segments_t *chunk_crypto_start (chunk_cipher_t *cipher, const content_keys_t *keys,
                                const uint8_t payload_sha256[32])
{
    digest_hmac (keys->salt, sizeof keys->salt, payload_sha256, 32, cipher->salt);
    return open_segments (cipher, keys);
}

void chunk_crypto_encrypt (const content_keys_t *keys, uint32_t generation,
                           const void *data, size_t len, chunk_cipher_t *cipher,
                           uint8_t *out)
{
    uint8_t *copy = memory_alloc (len), sha256[32];

    *cipher = (chunk_cipher_t){.generation = generation, .plain_length = (uint32_t)len};
    digest_sha256 (memcpy (copy, data, len), len, sha256);
    segments_t *segments = chunk_crypto_start (cipher, keys, sha256);
    for (uint64_t i = 0, at = 0; at < len; i++, at += SEGMENT_PLAIN) {
        const struct iovec plain = {copy + at, min_u64 (SEGMENT_PLAIN, len - at)};
        segments_encrypt (segments, i, at + plain.iov_len == len, &plain, 1,
                          out + i * SEGMENT_SIZE);
    }
    segments_destroy (&segments);
    free (copy);
}

/* --- decryption --- */

/* The ciphertext that has not been consumed yet. */
typedef struct input {
    const struct iovec *buffers;
    size_t n, used; /* USED bytes of the first buffer are consumed */
} input_t;

/* Returns the next LEN bytes, or NULL if there are fewer. Bytes that span buffers are
 * copied to SPARE. */
static const uint8_t *consume (input_t *in, size_t len, uint8_t *spare)
{
    for (size_t got = 0; in->n > 0; in->buffers++, in->n--, in->used = 0) {
        const uint8_t *data = (const uint8_t *)in->buffers->iov_base + in->used;
        size_t available = min_u64 (in->buffers->iov_len - in->used, len - got);
        in->used += available;
        if (available == len)
            return data;
        memcpy (spare + got, data, available);
        got += available;
        if (got == len)
            return spare;
    }
    return NULL;
}

/* Writes the payload bytes [LO, HI) to OUT. */
static int decrypt_payload (const chunk_cipher_t *cipher, const content_keys_t *keys,
                            uint64_t lo, uint64_t hi, input_t *in, uint8_t *out,
                            dfs_error_t *err)
{
    const uint64_t length = chunk_cipher_payload_length (cipher);
    segments_t *segments = open_segments (cipher, keys);
    uint8_t *spare = memory_alloc (min_u64 (SEGMENT_SIZE, length + SEGMENT_TAG));
    int rc = 0;

    for (uint64_t i = lo / SEGMENT_PLAIN; rc == 0 && i * SEGMENT_PLAIN < hi; i++) {
        uint64_t start = i * SEGMENT_PLAIN,
                 end = min_u64 (start + SEGMENT_PLAIN, length);
        uint64_t from = start < lo ? lo : start, len = end - start + SEGMENT_TAG;
        bool partial = start < lo || end > hi;
        const uint8_t *segment = consume (in, len, spare);
        if (!segment || !segments_decrypt (segments, i, end == length, segment, len,
                                           partial ? spare : out + (start - lo)))
            rc = fail (err, DFS_EDAMAGED,
                       "segment %llu of the encrypted chunk failed authentication",
                       (unsigned long long)i);
        else if (partial)
            memcpy (out + (from - lo), spare + (from - start),
                    min_u64 (end, hi) - from);
    }
    free (spare);
    segments_destroy (&segments);
    return rc;
}

/* Writes the bytes [LO, HI) of a compressed part to OUT. */
static int expand_part (const uint8_t *stored, uint64_t stored_len, uint64_t plain_len,
                        uint64_t lo, uint64_t hi, uint8_t *out, dfs_error_t *err)
{
    cells_table_t table;
    int rc = cells_table_parse (&table, stored, stored_len, plain_len, stored_len, err);
    cells_decoder_t *decoder = cells_decoder_new ();
    uint8_t *cell = memory_alloc (min_u64 (CELL_SIZE, plain_len));

    for (size_t i = lo / CELL_SIZE; rc == 0 && i * CELL_SIZE < hi; i++) {
        uint64_t start = i * CELL_SIZE, end = start + cells_true_length (&table, i);
        uint64_t from = start < lo ? lo : start;
        bool partial = start < lo || end > hi;
        rc = cells_decode (decoder, &table, i, stored + table.offsets[i],
                           partial ? cell : out + (start - lo), err);
        if (rc == 0 && partial)
            memcpy (out + (from - lo), cell + (from - start), min_u64 (end, hi) - from);
    }
    free (cell);
    cells_decoder_destroy (&decoder);
    return rc;
}

/* Writes the plaintext [LO, HI) to OUT. PAYLOAD starts with the part that contains LO.
 */
static int expand (const chunk_cipher_t *cipher, const uint8_t *payload, uint64_t lo,
                   uint64_t hi, uint8_t *out, dfs_error_t *err)
{
    const uint64_t size = chunk_cipher_part_size (cipher->plain_length);
    int rc = 0;

    for (uint64_t i = lo / size; rc == 0 && i * size < hi;
         payload += cipher->parts[i++]) {
        uint64_t start = i * size, len = min_u64 (size, cipher->plain_length - start);
        uint64_t from = start < lo ? lo - start : 0, to = min_u64 (len, hi - start);
        if (cipher->parts[i] == len)
            memcpy (out, payload + from, to - from);
        else
            rc = expand_part (payload, cipher->parts[i], len, from, to, out, err);
        out += to - from;
    }
    return rc;
}

int chunk_crypto_decrypt (const chunk_cipher_t *cipher, const content_keys_t *keys,
                          uint64_t lo, uint64_t hi, const struct iovec *in, size_t n,
                          uint8_t *out, dfs_error_t *err)
{
    input_t input = {.buffers = in, .n = n};
    uint64_t begin, end;

    if (cipher->n_parts == 0)
        return decrypt_payload (cipher, keys, lo, hi, &input, out, err);
    chunk_cipher_payload_range (cipher, lo, hi, &begin, &end);
    uint8_t *payload = memory_alloc (end - begin);
    int rc = decrypt_payload (cipher, keys, begin, end, &input, payload, err);
    if (rc == 0)
        rc = expand (cipher, payload, lo, hi, out, err);
    free (payload);
    return rc;
}
