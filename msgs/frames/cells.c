/* SPDX-License-Identifier: MPL-2.0 */
/* Each compressed cell is one zstd frame. It is decoded in one call into a buffer of
 * the known size, so zstd allocates no window. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <zstd.h>

#include "common/bytes.h"
#include "common/memory.h"
#include "msgs/frames/cells.h"

#define PLAIN_BIT  0x80000000u
#define ZSTD_LEVEL 1

static size_t count_cells (uint64_t true_len)
{
    return (size_t)((true_len + CELL_SIZE - 1) / CELL_SIZE);
}

static size_t table_length (size_t n_cells)
{
    return 4 + 4 * n_cells;
}

/* --- compressing --- */

typedef struct packed_cell {
    const uint8_t *source;
    size_t length; /* stored */
    bool plain;
} packed_cell_t;

/* OUT starts with the compressed cells, which have PACKED bytes together. This moves
 * them to their places, from the last to the first, and adds the other cells and the
 * table. Random data never gets here, so it is never copied. */
static void assemble (uint8_t *out, size_t packed, size_t stored_len,
                      const packed_cell_t *cells, size_t n, size_t true_len)
{
    for (size_t i = n, end = stored_len; i-- > 0;) {
        end -= cells[i].length;
        packed -= cells[i].plain ? 0 : cells[i].length;
        memmove (out + end, cells[i].plain ? cells[i].source : out + packed,
                 cells[i].length);
    }
    put_le32 (out, (uint32_t)true_len);
    for (size_t i = 0; i < n; i++)
        put_le32 (out + 4 + 4 * i,
                  (uint32_t)cells[i].length | (cells[i].plain ? PLAIN_BIT : 0));
}

uint8_t *cells_compress (const struct iovec *parts, size_t n_parts, size_t *stored_len)
{
    packed_cell_t cells[CELLS_MAX];
    size_t n = 0, true_len = 0, packed = 0;

    for (const struct iovec *part = parts; part < parts + n_parts; part++)
        for (size_t at = 0; at < part->iov_len; at += CELL_SIZE) {
            size_t left = part->iov_len - at;
            assert (n < CELLS_MAX && true_len % CELL_SIZE == 0);
            cells[n] = (packed_cell_t){.source = (const uint8_t *)part->iov_base + at,
                                       .length = left < CELL_SIZE ? left : CELL_SIZE};
            true_len += cells[n++].length;
        }
    size_t total = table_length (n), limit = true_len - (true_len + 7) / 8;
    uint8_t *out = memory_alloc (true_len + 1);
    ZSTD_CCtx *context = ZSTD_createCCtx ();
    if (!context)
        abort ();
    for (packed_cell_t *cell = cells; cell < cells + n && total <= limit; cell++) {
        size_t length = ZSTD_compressCCtx (context, out + packed, cell->length - 1,
                                           cell->source, cell->length, ZSTD_LEVEL);
        cell->plain = ZSTD_isError (length);
        if (!cell->plain) {
            cell->length = length;
            packed += length;
        }
        total += cell->length;
    }
    ZSTD_freeCCtx (context);
    if (total > limit) {
        free (out);
        return NULL;
    }
    assemble (out, packed, total, cells, n, true_len);
    *stored_len = total;
    return out;
}

/* --- the table --- */

size_t cells_true_length (const cells_table_t *self, size_t i)
{
    return i + 1 < self->n ? CELL_SIZE : self->true_len - i * CELL_SIZE;
}

size_t cells_stored_length (const cells_table_t *self, size_t i)
{
    return self->offsets[i + 1] - self->offsets[i];
}

int cells_table_parse (cells_table_t *self, const void *data, size_t len,
                       uint64_t true_len, uint64_t stored_len, dfs_error_t *err)
{
    const uint8_t *words = data;

    if (true_len == 0 || true_len > CELLS_MAX * CELL_SIZE ||
        len < table_length (count_cells (true_len)) || get_le32 (words) != true_len)
        return fail (
            err, DFS_EDAMAGED,
            "the cell table does not match the length of the compressed chunk");
    self->true_len = (uint32_t)true_len;
    self->n = (uint32_t)count_cells (true_len);
    self->offsets[0] = (uint32_t)table_length (self->n);
    for (size_t i = 0; i < self->n; i++) {
        uint32_t word = get_le32 (words + 4 + 4 * i), length = word & ~PLAIN_BIT;
        size_t full = cells_true_length (self, i);
        self->plain[i] = word & PLAIN_BIT;
        if (self->plain[i] ? length != full : length == 0 || length >= full)
            return fail (err, DFS_EDAMAGED,
                         "cell %zu of the compressed chunk has an invalid length", i);
        self->offsets[i + 1] = self->offsets[i] + length;
    }
    if (self->offsets[self->n] != stored_len)
        return fail (
            err, DFS_EDAMAGED,
            "the cells of the compressed chunk do not add up to its stored length");
    return DFS_OK;
}

/* --- decompressing --- */

struct cells_decoder {
    ZSTD_DCtx *context;
};

cells_decoder_t *cells_decoder_new (void)
{
    cells_decoder_t *self = memory_zalloc (sizeof *self);

    self->context = ZSTD_createDCtx ();
    if (!self->context)
        abort ();
    return self;
}

void cells_decoder_destroy (cells_decoder_t **self_p)
{
    if (!*self_p)
        return;
    ZSTD_freeDCtx ((*self_p)->context);
    free (*self_p);
    *self_p = NULL;
}

int cells_decode (cells_decoder_t *self, const cells_table_t *table, size_t i,
                  const void *stored, void *out, dfs_error_t *err)
{
    size_t expected = cells_true_length (table, i),
           length = cells_stored_length (table, i);

    if (table->plain[i]) {
        memcpy (out, stored, expected);
        return DFS_OK;
    }
    /* Some builds of zstd also read obsolete formats, with decoders that allocate. */
    if (length < 4 || get_le32 (stored) != ZSTD_MAGICNUMBER ||
        ZSTD_findFrameCompressedSize (stored, length) != length)
        return fail (err, DFS_EDAMAGED, "cell %zu of the chunk is not a zstd frame", i);
    size_t got = ZSTD_decompressDCtx (self->context, out, expected, stored, length);
    if (got != expected)
        return fail (err, DFS_EDAMAGED, "cannot decompress cell %zu of the chunk: %s",
                     i,
                     ZSTD_isError (got) ? ZSTD_getErrorName (got) : "it is too short");
    return DFS_OK;
}

struct cells_stream {
    uint64_t true_len, stored_len;
    cells_decoder_t *decoder;
    cells_table_t table; /* its N is 0 until it is parsed */
    size_t next;         /* the cell */
    const uint8_t *input;
    size_t input_len;
    uint8_t *partial; /* the start of a cell that continues in the next input */
    size_t partial_len;
};

cells_stream_t *cells_stream_new (uint64_t true_len, uint64_t stored_len)
{
    cells_stream_t *self = memory_zalloc (sizeof *self);

    self->true_len = true_len;
    self->stored_len = stored_len;
    self->decoder = cells_decoder_new ();
    return self;
}

void cells_stream_destroy (cells_stream_t **self_p)
{
    cells_stream_t *self = *self_p;

    if (!self)
        return;
    cells_decoder_destroy (&self->decoder);
    free (self->partial);
    free (self);
    *self_p = NULL;
}

void cells_stream_feed (cells_stream_t *self, const void *data, size_t len)
{
    assert (self->input_len == 0);
    self->input = data;
    self->input_len = len;
}

static const uint8_t *consume (cells_stream_t *self, size_t len)
{
    const uint8_t *start = self->input;

    self->input += len;
    self->input_len -= len;
    return start;
}

/* Returns the LENGTH stored bytes of the next cell, or NULL if they have not all come.
 */
static const uint8_t *next_stored (cells_stream_t *self, size_t length)
{
    size_t missing = length - self->partial_len;
    size_t available = missing < self->input_len ? missing : self->input_len;

    if (available == length)
        return consume (self, length);
    if (!self->partial)
        self->partial = memory_alloc (CELL_SIZE);
    memcpy (self->partial + self->partial_len, consume (self, available), available);
    self->partial_len = available == missing ? 0 : self->partial_len + available;
    return available == missing ? self->partial : NULL;
}

int cells_stream_next (cells_stream_t *self, void *out, dfs_error_t *err)
{
    if (self->input_len == 0)
        return 0;
    if (self->table.n == 0) {
        if (cells_table_parse (&self->table, self->input, self->input_len,
                               self->true_len, self->stored_len, err) < 0)
            return DFS_EDAMAGED;
        consume (self, self->table.offsets[0]);
    }
    if (self->next == self->table.n)
        return fail (err, DFS_EDAMAGED,
                     "the compressed chunk has data after its last cell");
    const uint8_t *stored =
        next_stored (self, cells_stored_length (&self->table, self->next));
    if (!stored)
        return 0;
    if (cells_decode (self->decoder, &self->table, self->next, stored, out, err) < 0)
        return DFS_EDAMAGED;
    return (int)cells_true_length (&self->table, self->next++);
}

bool cells_stream_has_input (const cells_stream_t *self)
{
    return self->input_len > 0;
}

int cells_stream_hash (cells_stream_t *self, const void *data, size_t len,
                       digest_t *digest, dfs_error_t *err)
{
    uint8_t *cell =
        memory_alloc (self->true_len < CELL_SIZE ? self->true_len + 1 : CELL_SIZE);
    int length;

    cells_stream_feed (self, data, len);
    while ((length = cells_stream_next (self, cell, err)) > 0)
        digest_update (digest, cell, (size_t)length);
    free (cell);
    return length;
}

uint64_t cells_stream_position (const cells_stream_t *self)
{
    uint64_t position = (uint64_t)self->next * CELL_SIZE;

    return position < self->true_len ? position : self->true_len;
}
