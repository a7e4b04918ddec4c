/* SPDX-License-Identifier: MPL-2.0 */
/* Turns the bytes that workers send into verified bytes of a file. Every incoming chunk
 * passes through here, so a transformation of chunks belongs here. put/put_encode.c is
 * the counterpart. These functions run in the job pool.
 *
 * A whole chunk is verified by its SHA-256, and a part of a chunk by the CRC32C of each
 * block. An encrypted chunk is verified by the tags of its segments. Workers send only
 * whole chunks compressed. Those are turned into one uncompressed frame for each cell,
 * so the rest of the engine sees only such frames. The frames of one attempt may come
 * from several workers, so early ones are held. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/get/get.h"
#include "common/memory.h"

static int check_crcs (const get_frame_t *frame, const uint8_t *data, dfs_error_t *err)
{
    uint32_t crcs[FRAME_BLOCKS];
    size_t n = digest_blocks (data, frame->length, crcs);

    if (n != frame->n_crcs || memcmp (crcs, frame->crcs, n * sizeof *crcs) != 0)
        return fail (err, DFS_EDAMAGED, "CRC mismatch at offset %llu of the chunk",
                     (unsigned long long)frame->offset);
    return 0;
}

static int decrypt_transport (const get_frame_t *frame, uint8_t *data, dfs_error_t *err)
{
    if (frame->seal.key.cipher == AEAD_NONE ||
        aead_open_body (&frame->seal, data, frame->length, NULL) == 0)
        return 0;
    return fail (err, DFS_EDAMAGED,
                 "the data at offset %llu of the chunk was altered in transit",
                 (unsigned long long)frame->offset);
}

int get_decode_frame (const get_piece_t *piece, get_frame_t *frame, dfs_error_t *err)
{
    uint8_t *data = zmq_msg_data (&frame->bytes);

    if (piece->kind != EXTENT_CHUNK || frame->decoded) /* inline data has no CRCs */
        return 0;
    int rc = decrypt_transport (frame, data, err);
    if (rc == 0 && (!piece->whole || frame->stored_len))
        rc = check_crcs (frame, data, err);
    frame->decoded = rc == 0;
    return rc;
}

/* --- compressed chunks --- */

static void stream_clear (get_stream_t *stream)
{
    cells_stream_destroy (&stream->cells);
    *stream = (get_stream_t){0};
}

void get_decode_reset (get_piece_t *piece)
{
    stream_clear (&piece->streams[0]);
    stream_clear (&piece->streams[1]);
    get_frames_free (&piece->held_compressed);
}

/* Returns the stream of FRAME's attempt, or NULL if the first frame of that attempt has
 * not arrived. A new attempt replaces the oldest one. */
static get_stream_t *find_stream (get_piece_t *piece, const get_frame_t *frame)
{
    get_stream_t *streams = piece->streams;

    for (get_stream_t *stream = streams; stream < streams + 2; stream++)
        if (stream->attempt == frame->attempt)
            return stream;
    if (frame->offset != 0)
        return NULL;
    get_stream_t *oldest = &streams[streams[1].attempt < streams[0].attempt];
    stream_clear (oldest);
    oldest->attempt = frame->attempt;
    oldest->stored_len = frame->stored_len;
    oldest->cells = cells_stream_new (piece->chunk_length, frame->stored_len);
    return oldest;
}

/* Moves the held frame that continues STREAM, if there is one, to the head of the work.
 */
static void resume_stream (get_piece_t *piece, const get_stream_t *stream)
{
    for (get_frame_t **at = &piece->held_compressed; *at; at = &(*at)->next) {
        get_frame_t *frame = *at;
        if (frame->attempt == stream->attempt && frame->offset == stream->offset) {
            *at = frame->next;
            frame->next = piece->work;
            piece->work = frame;
            return;
        }
    }
}

static int next_cell (const get_piece_t *piece, get_stream_t *stream,
                      get_frame_t **frame, dfs_error_t *err)
{
    uint64_t offset = cells_stream_position (stream->cells);
    uint64_t left = piece->chunk_length - offset;
    get_frame_t *cell = memory_zalloc (sizeof *cell);

    if (zmq_msg_init_size (&cell->bytes, left < CELL_SIZE ? left : CELL_SIZE) != 0)
        abort ();
    int length = cells_stream_next (stream->cells, zmq_msg_data (&cell->bytes), err);
    if (length <= 0) {
        get_frames_free (&cell);
        return length;
    }
    cell->offset = offset;
    cell->length = (uint32_t)length;
    cell->second = stream->input->second;
    cell->decoded = true;
    *frame = cell;
    return 1;
}

int get_decode_cell (get_piece_t *piece, get_frame_t **frame, dfs_error_t *err)
{
    get_frame_t *input = piece->work;
    get_stream_t *stream = find_stream (piece, input);

    if (!stream || input->offset > stream->offset) {
        piece->work = input->next;
        get_hold_frame (piece, &piece->held_compressed, input);
        return 0;
    }
    bool is_next = input->offset == stream->offset; /* otherwise it is a duplicate */
    int rc = is_next ? get_decode_frame (piece, input, err) : 0;
    if (rc == 0 && input->stored_len != stream->stored_len)
        rc = fail (err, DFS_EDAMAGED,
                   "the frames disagree about the chunk's stored length");
    if (is_next && rc == 0) {
        if (!stream->input)
            cells_stream_feed (stream->cells, zmq_msg_data (&input->bytes),
                               input->length);
        stream->input = input;
        rc = next_cell (piece, stream, frame, err);
        if (rc >= 0 && cells_stream_has_input (stream->cells))
            return rc;
        stream->input = NULL;
        stream->offset += input->length;
    }
    piece->work = input->next;
    input->next = NULL;
    get_frames_free (&input);
    if (rc < 0)
        stream_clear (stream);
    else if (is_next)
        resume_stream (piece, stream);
    return rc;
}

/* --- encrypted chunks --- */

int get_decode_decrypt (get_piece_t *piece, dfs_error_t *err)
{
    get_frame_t *plain = memory_zalloc (sizeof *plain);
    uint64_t at = piece->begin;
    size_t n = 0;

    for (const get_frame_t *frame = piece->kept; frame; frame = frame->next)
        n++;
    struct iovec *in = memory_zalloc ((n + 1) * sizeof *in), *next = in;
    for (get_frame_t *frame = piece->kept; frame; frame = frame->next) {
        uint64_t skip = at - frame->offset; /* frames of two attempts may overlap */
        *next++ = (struct iovec){(uint8_t *)zmq_msg_data (&frame->bytes) + skip,
                                 frame->length - skip};
        at = frame->offset + frame->length;
    }
    plain->offset = piece->lo;
    plain->length = (uint32_t)(piece->hi - piece->lo);
    if (zmq_msg_init_size (&plain->bytes, plain->length) != 0)
        abort ();
    int rc = chunk_crypto_decrypt (&piece->cipher, &piece->keys, piece->lo, piece->hi,
                                   in, n, zmq_msg_data (&plain->bytes), err);
    free (in);
    get_frames_free (&piece->kept);
    piece->kept = plain;
    return rc;
}

/* --- whole chunks --- */

int get_decode_verify (const get_piece_t *piece, digest_t *digest, dfs_error_t *err)
{
    uint8_t sha[32];

    digest_finish (digest, sha);
    if (memcmp (sha, piece->key.digest, sizeof sha) != 0)
        return fail (err, DFS_EDAMAGED,
                     "the SHA-256 of the received data does not match the chunk ID");
    return 0;
}
