/* SPDX-License-Identifier: MPL-2.0 */
/* Implements object.h. A checker belongs to one thread, and its memory does not depend
 * on the bytes that it receives. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/frames/cells.h"
#include "worker/bucket/object.h"
#include "worker/store/records/record.h"

#define TABLE_MAX (4 * (CHUNK_MAX / DIGEST_BLOCK))

struct object_checker {
    object_t object;
    uint64_t from, to;
    int fd;
    digest_t *digest;            /* NULL unless the range is the whole form */
    cells_stream_t *cells;       /* NULL unless a compressed form is hashed */
    uint64_t position;           /* of BLOCK in the stored form */
    size_t table_len, block_len; /* the bytes received so far */
    uint8_t table[TABLE_MAX];
    uint8_t block[DIGEST_BLOCK];
};

bool object_form_is_valid (unsigned encoding, uint64_t true_len, uint64_t stored_len)
{
    if (stored_len == 0 || stored_len > CHUNK_MAX || true_len == 0)
        return false;
    return encoding == ENCODING_PLAIN
               ? true_len == stored_len
               : encoding == ENCODING_CELLS && true_len <= CELLS_MAX * CELL_SIZE;
}

size_t object_table_size (const object_t *self)
{
    return 4 * (((size_t)self->stored_len + DIGEST_BLOCK - 1) / DIGEST_BLOCK);
}

uint64_t object_size (const object_t *self)
{
    return object_table_size (self) + self->stored_len;
}

char *object_name (const object_t *self, char name[S3_NAME_MAX])
{
    char digest[2 * DIGEST_LEN + 1];

    digest_hex (self->key.digest, DIGEST_LEN, digest);
    snprintf (name, S3_NAME_MAX,
              "%s-%" PRIu32 "-%" PRIu64 "-%u-%" PRIu32 "-%" PRIu32 "-%08" PRIx32
              "-%016" PRIx64 ".v1",
              digest, self->key.domain, self->birth, self->encoding, self->true_len,
              self->stored_len, self->table_crc, self->id);
    return name;
}

bool object_parse (object_t *self, const char *name)
{
    char digest[2 * DIGEST_LEN + 1], again[S3_NAME_MAX];

    *self = (object_t){0};
    return sscanf (name,
                   "%64[0-9a-f]-%" SCNu32 "-%" SCNu64 "-%" SCNu8 "-%" SCNu32 "-%" SCNu32
                   "-%" SCNx32 "-%" SCNx64,
                   digest, &self->key.domain, &self->birth, &self->encoding,
                   &self->true_len, &self->stored_len, &self->table_crc,
                   &self->id) == 8 &&
           strlen (digest) == sizeof digest - 1 &&
           digest_unhex (digest, self->key.digest, DIGEST_LEN) == 0 &&
           object_form_is_valid (self->encoding, self->true_len, self->stored_len) &&
           strcmp (object_name (self, again), name) == 0;
}

/* --- checking --- */

object_checker_t *object_checker_new (const object_t *object, uint64_t from,
                                      uint64_t to, int fd)
{
    object_checker_t *self = memory_zalloc (sizeof *self);

    self->object = *object;
    self->from = from;
    self->to = to;
    self->fd = fd;
    if (from == 0 && to == object->stored_len)
        self->digest = digest_new ();
    object_checker_restart (self, false);
    return self;
}

void object_checker_destroy (object_checker_t **self_p)
{
    if (!*self_p)
        return;
    digest_destroy (&(*self_p)->digest);
    cells_stream_destroy (&(*self_p)->cells);
    free (*self_p);
    *self_p = NULL;
}

void object_checker_restart (object_checker_t *self, bool keep_table)
{
    if (!keep_table)
        self->table_len = 0;
    self->block_len = 0;
    self->position = self->from;
    if (!self->digest)
        return;
    digest_start (self->digest);
    cells_stream_destroy (&self->cells);
    if (self->object.encoding == ENCODING_CELLS)
        self->cells = cells_stream_new (self->object.true_len, self->object.stored_len);
}

uint32_t object_checker_crc (const object_checker_t *self, size_t block)
{
    return get_le32 (self->table + 4 * block);
}

int object_checker_has_table (const object_checker_t *self, dfs_error_t *err)
{
    if (self->table_len < object_table_size (&self->object))
        return fail (err, DFS_EDAMAGED, "the object is too short");
    if (digest_crc32c (0, self->table, self->table_len) != self->object.table_crc)
        return fail (err, DFS_EDAMAGED,
                     "the CRC table does not match the object's name");
    return DFS_OK;
}

static int end_block (object_checker_t *self, dfs_error_t *err)
{
    size_t len = self->block_len;
    uint64_t at = self->position;
    dfs_error_t why;

    self->position += len;
    self->block_len = 0;
    if (digest_crc32c (0, self->block, len) !=
        object_checker_crc (self, at / DIGEST_BLOCK))
        return fail (err, DFS_EDAMAGED,
                     "the block at offset %" PRIu64 " has a wrong CRC", at);
    if (self->fd >= 0 && io_pwrite (self->fd, self->block, len, at, &why) < 0)
        return fail (err, DFS_ESYS, "cannot write the spool file: %s", why.text);
    if (self->cells)
        return cells_stream_hash (self->cells, self->block, len, self->digest, err);
    if (self->digest)
        digest_update (self->digest, self->block, len);
    return DFS_OK;
}

int object_checker_feed (object_checker_t *self, const uint8_t *data, size_t len,
                         dfs_error_t *err)
{
    size_t table_size = object_table_size (&self->object);
    int rc = DFS_OK;

    for (size_t part; rc >= 0 && len > 0; data += part, len -= part) {
        bool in_table = self->table_len < table_size;
        size_t *have = in_table ? &self->table_len : &self->block_len;
        uint64_t left = self->to - self->position;
        size_t size = in_table ? table_size : left < DIGEST_BLOCK ? left : DIGEST_BLOCK;

        if (size == 0)
            return fail (err, DFS_EDAMAGED, "the object is too long");
        part = size - *have < len ? size - *have : len;
        memcpy ((in_table ? self->table : self->block) + *have, data, part);
        *have += part;
        if (*have == size)
            rc =
                in_table ? object_checker_has_table (self, err) : end_block (self, err);
    }
    return rc < 0 ? rc : DFS_OK;
}

int object_checker_finish (object_checker_t *self, dfs_error_t *err)
{
    uint8_t sum[DIGEST_LEN];

    if (self->position < self->to)
        return fail (err, DFS_EDAMAGED, "the object is too short");
    if (!self->digest)
        return DFS_OK;
    digest_finish (self->digest, sum);
    digest_destroy (&self->digest);
    cells_stream_destroy (&self->cells);
    if (memcmp (sum, self->object.key.digest, DIGEST_LEN) != 0)
        return fail (err, DFS_EDAMAGED, "the SHA-256 does not match the chunk ID");
    return DFS_OK;
}
