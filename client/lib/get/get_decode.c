/* SPDX-License-Identifier: MPL-2.0 */
/* Turns the bytes that workers send into verified bytes of a file. Every incoming chunk
 * passes through here, so a transformation of chunks belongs here. put/put_encode.c is
 * the counterpart. Both functions run in the job pool.
 *
 * A whole chunk is verified by its SHA-256, and a part of a chunk by the CRC32C of each
 * block. */
#include <string.h>

#include "client/lib/get/get.h"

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

    if (piece->kind != EXTENT_CHUNK) /* inline data came from the broker */
        return 0;
    int rc = decrypt_transport (frame, data, err);
    return rc == 0 && !piece->whole ? check_crcs (frame, data, err) : rc;
}

int get_decode_verify (const get_piece_t *piece, digest_t *digest, dfs_error_t *err)
{
    uint8_t sha[32];

    digest_finish (digest, sha);
    if (memcmp (sha, piece->key.digest, sizeof sha) != 0)
        return fail (err, DFS_EDAMAGED,
                     "the SHA-256 of the received data does not match the chunk ID");
    return 0;
}
