/* SPDX-License-Identifier: MPL-2.0 */
/* Implements file changes in the fake broker: new versions, attributes and ranged
 * writes. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/error.h"
#include "common/hash/digest.h"
#include "t/unit/client/lib/fake/lib_fake.h"

const fake_file_t *fake_find (const fake_t *self, const ProtobufCBinaryData *path,
                              uint64_t base)
{
    if (base == 0)
        return fake_file (self, path->data, path->len);
    assert (path->len == 0);
    for (size_t i = self->n_files; i > 0; i--)
        if (self->files[i - 1].inode == base)
            return &self->files[i - 1];
    return NULL;
}

const fake_file_t *fake_handle (const fake_t *self, const ProtobufCBinaryData *handle)
{
    char text[24] = {0};

    memcpy (text, handle->data, handle->len);
    return &self->files[strtoul (text, NULL, 10)];
}

fake_file_t *fake_version (fake_t *self, const char *path, const fake_file_t *before)
{
    assert (self->n_files < FAKE_FILES);
    fake_file_t *file = &self->files[self->n_files];

    memset (file, 0, sizeof *file);
    snprintf (file->path, sizeof file->path, "%s", path);
    snprintf (file->handle, sizeof file->handle, "%zu", self->n_files++);
    file->version = ++self->index;
    file->inode = before ? before->inode : file->version;
    file->mode = before ? before->mode : 0;
    file->mtime_ns = before ? before->mtime_ns : 0;
    return file;
}

static void add (fake_extent_t **to, size_t *n, fake_extent_t extent)
{
    *to = realloc (*to, (*n + 1) * sizeof **to);
    (*to)[(*n)++] = extent;
}

static const uint8_t *keep_inline (fake_t *self, const Dfs__Extent *extent,
                                   Dfs__InlineData **data, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (memcmp (data[i]->digest.data, extent->digest.data, 32) == 0) {
            uint8_t *copy = malloc (data[i]->data.len);
            memcpy (copy, data[i]->data.data, data[i]->data.len);
            self->inlined =
                realloc (self->inlined, (self->n_inlined + 1) * sizeof *self->inlined);
            self->inlined[self->n_inlined++] = copy;
            return copy;
        }
    for (size_t i = 0; i < self->n_files; i++) /* it is stored already */
        for (size_t k = 0; k < self->files[i].n; k++) {
            const fake_extent_t *e = &self->files[i].extents[k];
            if (e->data && memcmp (e->digest, extent->digest.data, 32) == 0)
                return e->data;
        }
    assert (!"inline extent without its bytes");
    return NULL;
}

static bool carry_extents (fake_t *self, Dfs__Extent **extents, size_t n,
                           Dfs__InlineData **data, size_t n_data)
{
    for (size_t i = 0; i < n; i++) {
        if (!extents[i]->carried)
            continue;
        if (self->knobs.refuse_carried) {
            self->counts.carry_refusals++;
            return false;
        }
        fake_chunk_t *chunk = fake_chunk (self, extents[i]->digest.data, true);
        chunk->got = chunk->length = extents[i]->chunk_length;
        assert (chunk->length <= DIGEST_BLOCK);
        chunk->bytes = realloc (chunk->bytes, chunk->length);
        chunk->crcs = realloc (chunk->crcs, sizeof *chunk->crcs);
        memcpy (chunk->bytes, keep_inline (self, extents[i], data, n_data),
                chunk->length);
        digest_blocks (chunk->bytes, chunk->length, chunk->crcs);
        chunk->whole = true;
        self->counts.carried++;
    }
    return true;
}

bool fake_carry (fake_t *self, const Dfs__Op *op)
{
    if (op->op_case == DFS__OP__OP_COMMIT)
        return carry_extents (self, op->commit->extents, op->commit->n_extents,
                              op->commit->inline_, op->commit->n_inline_);
    for (size_t i = 0; op->op_case == DFS__OP__OP_WRITE && i < op->write->n_ranges; i++)
        if (!carry_extents (self, op->write->ranges[i]->extents,
                            op->write->ranges[i]->n_extents, op->write->inline_,
                            op->write->n_inline_))
            return false;
    return true;
}

void fake_add_extents (fake_t *self, fake_extent_t **to, size_t *n, Dfs__Extent **from,
                       size_t m, Dfs__InlineData **data, size_t n_data)
{
    for (size_t i = 0; i < m; i++) {
        fake_extent_t e = {.offset = from[i]->offset,
                           .length = from[i]->length,
                           .kind = from[i]->kind,
                           .chunk_offset = from[i]->chunk_offset,
                           .chunk_length = from[i]->chunk_length};
        if (from[i]->encryption)
            chunk_cipher_parse (from[i]->encryption, e.chunk_length, &e.cipher, NULL);
        if (from[i]->has_digest)
            memcpy (e.digest, from[i]->digest.data, 32);
        if (from[i]->kind == DFS__EXTENT_KIND__EXTENT_INLINE)
            e.data = keep_inline (self, from[i], data, n_data);
        add (to, n, e);
    }
}

/* Appends the extents of BEFORE in [LO, HI) to TO. */
static void keep (fake_file_t *to, const fake_file_t *before, uint64_t lo, uint64_t hi)
{
    for (size_t i = 0; i < before->n && lo < hi; i++) {
        fake_extent_t e = before->extents[i];
        uint64_t end = e.offset + e.length, skip = e.offset < lo ? lo - e.offset : 0;
        if (end <= lo || e.offset >= hi)
            continue;
        e.offset += skip;
        e.chunk_offset += skip;
        e.length = (end < hi ? end : hi) - e.offset;
        add (&to->extents, &to->n, e);
    }
}

static void hole (fake_file_t *to, uint64_t lo, uint64_t hi)
{
    if (hi > lo)
        add (&to->extents, &to->n,
             (fake_extent_t){.offset = lo,
                             .length = hi - lo,
                             .kind = DFS__EXTENT_KIND__EXTENT_HOLE});
}

static void set (fake_file_t *file, const Dfs__OpSetattr *op)
{
    if (op && op->has_mode)
        file->mode = op->mode;
    if (op && op->has_mtime_ns)
        file->mtime_ns = op->mtime_ns;
}

int fake_setattr (fake_t *self, const Dfs__OpSetattr *op, Dfs__OpResult *result)
{
    fake_file_t *file =
        (fake_file_t *)(uintptr_t)fake_find (self, &op->path, op->path_base);

    if (!file)
        return DFS_ENOENT;
    if (op->n_xattrs > 0 && op->xattrs[0]->if_present) /* the fake stores none */
        return DFS_ENOENT;
    set (file, op);
    fake_attr (file, result->attr);
    return 0;
}

void fake_unlink (const fake_t *self, const Dfs__OpUnlink *op, Dfs__OpResult *result)
{
    const fake_file_t *file = fake_find (self, &op->path, op->path_base);

    for (size_t i = 0; file && i < op->n_keep; i++)
        if (op->keep[i] == file->inode) {
            result->has_kept = true;
            result->kept = file->inode;
        }
}

int fake_make (fake_t *self, const Dfs__OpMake *op, Dfs__OpResult *result)
{
    const fake_file_t *there = fake_find (self, &op->path, op->path_base);
    char path[300] = {0};

    if (there && op->exclusive)
        return DFS_EEXIST;
    memcpy (path, op->path.data, op->path.len);
    if (!there) {
        fake_file_t *file = fake_version (self, path, NULL);
        set (file, op->set);
        there = file;
    }
    fake_attr (there, result->attr);
    return 0;
}

static bool are_there (fake_t *self, const Dfs__WriteRange *range)
{
    for (size_t i = 0; i < range->n_extents; i++) {
        const Dfs__Extent *e = range->extents[i];
        if (e->kind == DFS__EXTENT_KIND__EXTENT_CHUNK &&
            !fake_chunk (self, e->digest.data, false)->whole)
            return false;
    }
    return true;
}

int fake_write (fake_t *self, const Dfs__OpWrite *op, Dfs__OpResult *result)
{
    const fake_file_t *before = fake_find (self, &op->path, op->path_base);
    uint64_t at = 0, base = op->append ? before->size : 0, size = before->size;

    assert (before && op->n_ranges <= 512 && op->n_inline_ <= 512);
    for (size_t i = 0; i < op->n_ranges; i++)
        if (!are_there (self, op->ranges[i]))
            return DFS_EMISSING;
    self->counts.writes++;
    size_t place = (size_t)(before - self->files);
    fake_file_t *file = fake_version (self, before->path, before);
    before = &self->files[place];
    for (size_t i = 0; i < op->n_ranges; i++) {
        const Dfs__WriteRange *range = op->ranges[i];
        uint64_t from = base + range->offset, to = from + range->length;
        size_t n = file->n;
        assert (from >= at && range->length > 0);
        keep (file, before, at, from);
        hole (file, at > size ? at : size, from);
        n = file->n;
        if (range->n_extents == 0)
            hole (file, from, to);
        fake_add_extents (self, &file->extents, &file->n, range->extents,
                          range->n_extents, op->inline_, op->n_inline_);
        uint64_t end = from;
        for (; n < file->n; n++) { /* the extents must cover the range */
            file->extents[n].offset += range->n_extents ? base : 0;
            assert (file->extents[n].offset == end);
            end += file->extents[n].length;
        }
        assert (end == to);
        at = to;
    }
    keep (file, before, at, UINT64_MAX);
    file->size = at > size ? at : size;
    if (op->has_size) {
        assert (at <= op->size);
        fake_extent_t *all = file->extents;
        fake_file_t whole = *file;
        file->extents = NULL;
        file->n = 0;
        keep (file, &whole, 0, op->size);
        hole (file, file->size, op->size);
        file->size = op->size;
        free (all);
    }
    set (file, op->set);
    fake_attr (file, result->attr);
    return 0;
}
