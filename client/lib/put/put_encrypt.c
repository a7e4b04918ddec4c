/* SPDX-License-Identifier: MPL-2.0 */
/* Encrypts the chunks of an upload in their slices, in the job pool, so that encryption
 * needs no memory outside the budget. The slices are a private copy of the source. The
 * salt is computed from them each time that a chunk is read, so a source that changes
 * can never cause two plaintexts under one key and nonce. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/put/put.h"
#include "common/memory.h"
#include "msgs/frames/cells.h"

_Static_assert(SLICE_MAX % SEGMENT_SIZE == 0 && SEGMENT_SIZE == (uint64_t)DIGEST_BLOCK,
               "a segment lies in one slice, and has one CRC");

enum { RANGE_PARTS = 5 }; /* the slices that a part of 4 MiB can touch */

static uint64_t min_u64 (uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

uint64_t put_encrypted_size (const put_file_t *file, uint64_t length)
{
    return file->key->generation ? segments_length (length) : length;
}

uint8_t *put_encrypt_small (const write_key_t *key, const void *data, size_t len,
                            chunk_cipher_t *cipher)
{
    struct iovec payload = {(void *)(uintptr_t)data, len};
    uint8_t sha[32], *ciphertext = memory_alloc (segments_length (len));

    *cipher =
        (chunk_cipher_t){.generation = key->generation, .plain_length = (uint32_t)len};
    uint8_t *compressed = key->compress ? cells_compress (&payload, 1, &len) : NULL;
    if (compressed) {
        payload = (struct iovec){compressed, len};
        cipher->parts[cipher->n_parts++] = (uint32_t)len;
    }
    digest_sha256 (payload.iov_base, payload.iov_len, sha);
    segments_t *segments = chunk_crypto_start (cipher, &key->keys, sha);
    segments_encrypt (segments, 0, true, &payload, 1, ciphertext);
    segments_destroy (&segments);
    free (compressed);
    return ciphertext;
}

/* Describes LEN bytes at offset AT of the slices of CHUNK. Returns the number of
 * buffers.
 */
static size_t find_range (const put_chunk_t *chunk, uint64_t at, uint64_t len,
                          struct iovec out[RANGE_PARTS])
{
    size_t n = 0;

    for (uint64_t end = at + len; at < end; at += out[n++].iov_len)
        out[n] = (struct iovec){chunk->slices[at / SLICE_MAX]->data + at % SLICE_MAX,
                                min_u64 (end - at, SLICE_MAX - at % SLICE_MAX)};
    return n;
}

/* Copies LEN bytes to offset AT of the slices. DATA may lie later in the same slices.
 */
static void store_range (put_chunk_t *chunk, uint64_t at, const uint8_t *data,
                         uint64_t len)
{
    struct iovec to[RANGE_PARTS];

    for (size_t i = 0, n = find_range (chunk, at, len, to); i < n; i++) {
        if (to[i].iov_base != data)
            memmove (to[i].iov_base, data, to[i].iov_len);
        data += to[i].iov_len;
    }
}

/* Compresses each part that shrinks enough, and closes the gaps between the parts. */
static void compress_parts (put_chunk_t *chunk)
{
    chunk_cipher_t *cipher = &chunk->cipher;
    const uint64_t size = chunk_cipher_part_size (cipher->plain_length);
    uint64_t used = 0;

    for (uint64_t at = 0; at < cipher->plain_length; at += size) {
        struct iovec plain[RANGE_PARTS];
        size_t len = min_u64 (size, cipher->plain_length - at);
        size_t n = find_range (chunk, at, len, plain);
        uint8_t *stored = cells_compress (plain, n, &len);
        if (stored)
            store_range (chunk, used, stored, len);
        for (size_t i = 0, done = 0; !stored && i < n; done += plain[i++].iov_len)
            store_range (chunk, used + done, plain[i].iov_base, plain[i].iov_len);
        free (stored);
        cipher->parts[cipher->n_parts++] = (uint32_t)len;
        used += len;
    }
    if (used == cipher->plain_length)
        cipher->n_parts = 0;
}

/* Makes the slices of CHUNK hold LENGTH bytes. Returns false if the upload was
 * canceled. The slices were allocated for the ciphertext, but that may need one more.
 */
static bool set_length (put_chunk_t *chunk, uint64_t length)
{
    const uint64_t have = chunk->n_slices * SLICE_MAX;

    if (have < length) {
        slice_t *slice = put_chunk_slice (chunk, (uint32_t)(length - have));
        if (!slice)
            return false;
        chunk->slices[chunk->n_slices++] = slice;
    }
    while ((chunk->n_slices - 1) * SLICE_MAX >= length)
        slice_unref (&chunk->slices[--chunk->n_slices]);
    for (size_t i = 0; i < chunk->n_slices; i++)
        chunk->slices[i]->len = (uint32_t)min_u64 (SLICE_MAX, length - i * SLICE_MAX);
    return true;
}

/* Sets the SHA-256 of each chunk to that of its first SIZE bytes. */
static void hash_chunks (put_chunk_t *const *chunks, digest_t *const *digests, size_t n)
{
    size_t used = n;

    for (size_t i = 0; i < n; i++)
        digest_start (digests[i]);
    for (uint64_t at = 0; used > 0; at += SLICE_MAX) {
        digest_input_t inputs[DIGEST_LANES];
        used = 0;
        for (size_t i = 0; i < n; i++)
            if (at < chunks[i]->size)
                inputs[used++] = (digest_input_t){
                    digests[i], chunks[i]->slices[at / SLICE_MAX]->data,
                    min_u64 (SLICE_MAX, chunks[i]->size - at)};
        digest_update_all (inputs, used);
    }
    for (size_t i = 0; i < n; i++)
        digest_finish (digests[i], chunks[i]->sha);
}

/* Encrypts the payload from its last segment to its first. Each segment moves toward
 * the end, and so overwrites only plaintext that is already encrypted. */
static void encrypt_payload (put_chunk_t *chunk)
{
    const uint64_t payload = chunk->size;

    chunk->size = segments_length (payload);
    if (!set_length (chunk, chunk->size)) {
        chunk->size = 0;
        return;
    }
    segments_t *segments =
        chunk_crypto_start (&chunk->cipher, &chunk->file->key->keys, chunk->sha);
    uint8_t *out = memory_zalloc (min_u64 (SEGMENT_SIZE, chunk->size));
    for (uint64_t i = (payload + SEGMENT_PLAIN - 1) / SEGMENT_PLAIN; i-- > 0;) {
        struct iovec plain[RANGE_PARTS];
        uint64_t at = i * SEGMENT_PLAIN, len = min_u64 (SEGMENT_PLAIN, payload - at);
        segments_encrypt (segments, i, at + len == payload, plain,
                          find_range (chunk, at, len, plain), out);
        chunk->crcs[i] = digest_crc32c (0, out, len + SEGMENT_TAG);
        store_range (chunk, i * SEGMENT_SIZE, out, len + SEGMENT_TAG);
    }
    free (out);
    segments_destroy (&segments);
}

void put_encrypt_chunks (put_chunk_t *const *chunks, digest_t *const *digests, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (chunks[i]->file->key->compress)
            compress_parts (chunks[i]);
        chunks[i]->size = chunk_cipher_payload_length (&chunks[i]->cipher);
    }
    hash_chunks (chunks, digests, n);
    for (size_t i = 0; i < n; i++)
        encrypt_payload (chunks[i]);
    hash_chunks (chunks, digests, n);
}
