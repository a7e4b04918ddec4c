/* SPDX-License-Identifier: MPL-2.0 */
/* Turns the bytes of a source into the bytes that workers store. Every outgoing chunk
 * passes both functions, so a transformation of chunks belongs here. get/get_decode.c
 * is the counterpart.
 *
 * put_encode_slice runs in the job pool, before the chunk is hashed. Its output defines
 * the chunk's SHA-256, and must be the same each time that a source is read again.
 * put_encode_frame runs in the I/O thread, only for chunks that the cluster lacks.
 *
 * Chunks are stored as they are read, with a CRC32C for each block. */
#include <string.h>

#include "client/lib/put/put.h"

void put_encode_slice (put_chunk_t *chunk, const slice_t *slice, uint64_t offset)
{
    digest_blocks (slice->data, slice->len, chunk->crcs + offset / DIGEST_BLOCK);
}

slice_t *put_encode_frame (const put_chunk_t *chunk, frame_t *frame)
{
    slice_t *slice = chunk->slices[chunk->sent / SLICE_MAX];

    frame->key = chunk->key;
    frame->offset = chunk->sent;
    frame->length = slice->len;
    frame->true_len = frame->stored_len = chunk->length;
    if (chunk->sent + slice->len == chunk->length)
        frame->flags |= FRAME_LAST;
    frame->n_crcs = (slice->len + DIGEST_BLOCK - 1) / DIGEST_BLOCK;
    memcpy (frame->crcs, chunk->crcs + chunk->sent / DIGEST_BLOCK,
            frame->n_crcs * sizeof *frame->crcs);
    return slice;
}
