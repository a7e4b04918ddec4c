/* SPDX-License-Identifier: MPL-2.0 */
/* The compressed form of a chunk (encoding 1).
 *
 * A chunk is cut into cells of 256 KiB. Each cell is compressed by itself, so a small
 * read decompresses only one. The stored form starts with a table of little-endian
 * 32-bit words: the uncompressed length of the chunk, and then the stored length of
 * each cell, with bit 31 set if the cell is not compressed. The cells follow in order.
 *
 * The decoder accepts untrusted input, and no allocation depends on it. Each object
 * belongs to one thread at a time. */
#ifndef MSGS_FRAMES_CELLS_H
#define MSGS_FRAMES_CELLS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

#include "common/error.h"
#include "common/hash/digest.h"

enum chunk_encoding { ENCODING_PLAIN, ENCODING_CELLS };

#define CELL_SIZE ((size_t)256 * 1024)
#define CELLS_MAX 256 /* in a chunk of 64 MiB */

/* --- compressing --- */

/* Compresses the chunk that consists of N PARTS. The length of each part but the last
 * is a multiple of CELL_SIZE. Returns the stored form, which the caller frees, or NULL
 * if compression saves less than an eighth. */
uint8_t *cells_compress (const struct iovec *parts, size_t n, size_t *stored_len);

/* --- decompressing any cell --- */

typedef struct cells_table {
    uint32_t true_len;
    uint32_t n;
    uint32_t
        offsets[CELLS_MAX + 1]; /* in the stored form; the last one is its length */
    bool plain[CELLS_MAX];
} cells_table_t;

/* Parses the table from the first LEN bytes of a stored form. The table always lies in
 * the first block. Returns DFS_EDAMAGED unless it agrees with both lengths. */
int cells_table_parse (cells_table_t *self, const void *data, size_t len,
                       uint64_t true_len, uint64_t stored_len, dfs_error_t *err);
/* Return the uncompressed and the stored length of cell I. */
size_t cells_true_length (const cells_table_t *self, size_t i);
size_t cells_stored_length (const cells_table_t *self, size_t i);

typedef struct cells_decoder cells_decoder_t;

cells_decoder_t *cells_decoder_new (void);
void cells_decoder_destroy (cells_decoder_t **self_p);
/* Decompresses cell I, whose stored bytes are at STORED, into OUT. Returns DFS_EDAMAGED
 * unless the result has exactly the cell's length. */
int cells_decode (cells_decoder_t *self, const cells_table_t *table, size_t i,
                  const void *stored, void *out, dfs_error_t *err);

/* --- decompressing a whole chunk as it arrives --- */

/* A stream needs about 420 KiB, whatever the size of the chunk. */
typedef struct cells_stream cells_stream_t;

cells_stream_t *cells_stream_new (uint64_t true_len, uint64_t stored_len);
void cells_stream_destroy (cells_stream_t **self_p);
/* Supplies the next LEN bytes of the stored form, after the previous ones are used up.
 * The first bytes must contain the table. DATA is borrowed until it is used up. */
void cells_stream_feed (cells_stream_t *self, const void *data, size_t len);
/* Decompresses the next cell into OUT, which has space for CELL_SIZE bytes or for the
 * rest of the chunk. Returns the cell's length, 0 if the supplied bytes are used up, or
 * DFS_EDAMAGED. After an error, the stream can only be destroyed. */
int cells_stream_next (cells_stream_t *self, void *out, dfs_error_t *err);
/* Returns true until the supplied bytes are used up. */
bool cells_stream_has_input (const cells_stream_t *self);
/* Supplies LEN bytes, and adds each cell that they complete to DIGEST. */
int cells_stream_hash (cells_stream_t *self, const void *data, size_t len,
                       digest_t *digest, dfs_error_t *err);
/* Returns the number of uncompressed bytes that the stream has produced. */
uint64_t cells_stream_position (const cells_stream_t *self);

#endif
