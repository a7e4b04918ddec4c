/* SPDX-License-Identifier: MPL-2.0 */
/* Turns the bytes of a source into the bytes that workers store. A transformation of
 * chunks belongs here or in put_encrypt.c, and get/get_decode.c is the counterpart.
 *
 * put_encode_slice runs in the job pool, before the chunk is hashed. Its output defines
 * the chunk's SHA-256, and must be the same each time that a source is read again.
 * Compression does not change the SHA-256. It runs in a job of its own, and only for
 * chunks that the cluster lacks. put_encode_frame runs in the I/O thread. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/put/put.h"
#include "common/memory.h"
#include "msgs/frames/cells.h"

void put_encode_slice (put_chunk_t *chunk, const slice_t *slice, uint64_t offset)
{
    digest_blocks (slice->data, slice->len, chunk->crcs + offset / DIGEST_BLOCK);
}

_Static_assert(SLICE_MAX % CELL_SIZE == 0, "a cell must not span slices");

static void free_copy (const uint8_t *data)
{
    free ((void *)(uintptr_t)data);
}

/* Replaces the bytes of *SLICE with LEN bytes of DATA, which are no more than it has. A
 * borrowed slice must not change, so a copy replaces it. That copy is outside the
 * budget of the slices, but the write buffer that it came from is larger and has a
 * budget. */
static void overwrite (slice_t **slice, const uint8_t *data, uint32_t len)
{
    if (!(*slice)->release) {
        memcpy ((*slice)->data, data, len);
        (*slice)->len = len;
        return;
    }
    slice_pool_t *pool = (*slice)->pool;
    uint8_t *copy = memory_alloc (len);
    memcpy (copy, data, len);
    slice_unref (slice);
    *slice = slice_borrow (pool, copy, len, free_copy, copy);
}

/* No frame has been sent from these slices, so the job has their only references. */
static void compress_chunk (job_t *job, digest_t *digest)
{
    put_chunk_t *chunk = (put_chunk_t *)job;
    struct iovec parts[CHUNK_SIZE_MAX / SLICE_MAX];
    size_t n = 0, stored_len, used = 0;

    (void)digest;
    for (; n < chunk->n_slices; n++)
        parts[n] = (struct iovec){chunk->slices[n]->data, chunk->slices[n]->len};
    uint8_t *stored = cells_compress (parts, n, &stored_len);
    if (!stored)
        return;
    for (size_t at = 0; at < stored_len; at += SLICE_MAX)
        overwrite (
            &chunk->slices[used++], stored + at,
            (uint32_t)(stored_len - at < SLICE_MAX ? stored_len - at : SLICE_MAX));
    while (chunk->n_slices > used)
        slice_unref (&chunk->slices[--chunk->n_slices]);
    digest_blocks (stored, stored_len, chunk->crcs);
    chunk->stored_len = stored_len;
    free (stored);
}

void put_encode_job (put_chunk_t *chunk)
{
    chunk->job =
        (job_t){.run = compress_chunk, .brief = chunk->size <= JOB_BRIEF_BYTES};
}

slice_t *put_encode_frame (const put_chunk_t *chunk, frame_t *frame)
{
    slice_t *slice = chunk->slices[chunk->sent / SLICE_MAX];

    frame->key = chunk->key;
    frame->offset = chunk->sent;
    frame->length = slice->len;
    frame->encoding = chunk->stored_len < chunk->size ? ENCODING_CELLS : ENCODING_PLAIN;
    frame->true_len = chunk->size;
    frame->stored_len = chunk->stored_len;
    if (chunk->sent + slice->len == chunk->stored_len)
        frame->flags |= FRAME_LAST;
    frame->n_crcs = (slice->len + DIGEST_BLOCK - 1) / DIGEST_BLOCK;
    memcpy (frame->crcs, chunk->crcs + chunk->sent / DIGEST_BLOCK,
            frame->n_crcs * sizeof *frame->crcs);
    return slice;
}
