/* SPDX-License-Identifier: MPL-2.0 */
/* The disk and the sequence number identify a replica. The key does not, because a
 * chunk may be stored again in another form. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "msgs/frames/cells.h"
#include "worker/flow/plain_reader.h"

struct plain_reader {
    cells_decoder_t *decoder;
    bool has_table;
    store_info_t replica; /* that the table belongs to */
    cells_table_t table;
    size_t cached; /* the number of the cell in CELL, or CELLS_MAX */
    uint8_t cell[CELL_SIZE];
    /* The blocks [stored_from, stored_to) of the replica, which contain a stored cell.
     */
    uint64_t stored_from, stored_to;
    uint8_t stored[CELL_SIZE + 2 * DIGEST_BLOCK];
};

plain_reader_t *plain_reader_new (void)
{
    plain_reader_t *self = memory_zalloc (sizeof *self);

    self->decoder = cells_decoder_new ();
    return self;
}

void plain_reader_destroy (plain_reader_t **self_p)
{
    if (!*self_p)
        return;
    cells_decoder_destroy (&(*self_p)->decoder);
    free (*self_p);
    *self_p = NULL;
}

/* Makes the stored bytes [FROM, TO) available in the buffer. */
static int load (plain_reader_t *self, const chunk_source_t *chunk, uint64_t from,
                 uint64_t to, dfs_error_t *err)
{
    if (from >= self->stored_from && to <= self->stored_to)
        return DFS_OK;
    from -= from % DIGEST_BLOCK;
    to = (to + DIGEST_BLOCK - 1) / DIGEST_BLOCK * DIGEST_BLOCK;
    if (to > self->replica.stored_len)
        to = self->replica.stored_len;
    int rc =
        chunk_source_read (chunk, from, self->stored, (size_t)(to - from), NULL, err);
    self->stored_from = from;
    self->stored_to = rc < 0 ? from : to;
    return rc;
}

static int select_replica (plain_reader_t *self, const chunk_source_t *chunk,
                           dfs_error_t *err)
{
    const store_info_t *info = chunk_source_info (chunk);

    if (self->has_table && info->disk == self->replica.disk &&
        info->seq == self->replica.seq &&
        copykey_cmp (&info->key, &self->replica.key) == 0)
        return DFS_OK;
    self->replica = *info;
    self->cached = CELLS_MAX;
    self->stored_from = self->stored_to = 0;
    int rc = load (self, chunk, 0, 1, err);
    if (rc == DFS_OK)
        rc = cells_table_parse (&self->table, self->stored, (size_t)self->stored_to,
                                info->true_len, info->stored_len, err);
    self->has_table = rc == DFS_OK;
    return rc;
}

static int decode (plain_reader_t *self, const chunk_source_t *chunk, size_t i,
                   uint8_t *out, dfs_error_t *err)
{
    const uint32_t *offsets = self->table.offsets;
    int rc = load (self, chunk, offsets[i], offsets[i + 1], err);

    return rc < 0 ? rc
                  : cells_decode (self->decoder, &self->table, i,
                                  self->stored + (offsets[i] - self->stored_from), out,
                                  err);
}

/* Copies LEN bytes from offset SKIP of cell I to OUT. */
static int read_cell (plain_reader_t *self, const chunk_source_t *chunk, size_t i,
                      size_t skip, uint8_t *out, size_t len, dfs_error_t *err)
{
    if (i != self->cached) {
        if (len == cells_true_length (&self->table, i))
            return decode (self, chunk, i, out, err);
        self->cached = CELLS_MAX;
        int rc = decode (self, chunk, i, self->cell, err);
        if (rc < 0)
            return rc;
        self->cached = i;
    }
    memcpy (out, self->cell + skip, len);
    return DFS_OK;
}

int plain_reader_read (plain_reader_t *self, const chunk_source_t *chunk,
                       uint64_t offset, void *buf, size_t len, uint32_t *crcs,
                       dfs_error_t *err)
{
    int rc = select_replica (self, chunk, err);

    assert (offset + len <= chunk_source_info (chunk)->true_len);
    for (size_t done = 0, part; rc == DFS_OK && done < len; done += part) {
        size_t i = (size_t)((offset + done) / CELL_SIZE),
               skip = (offset + done) % CELL_SIZE;
        part = CELL_SIZE - skip < len - done ? CELL_SIZE - skip : len - done;
        rc = read_cell (self, chunk, i, skip, (uint8_t *)buf + done, part, err);
    }
    if (rc == DFS_OK)
        digest_blocks (buf, len, crcs);
    return rc;
}
