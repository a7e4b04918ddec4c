/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/util/extents.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/hash/digest.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/check.h"

#define CACHE_BYTES (1 * MIB) /* of extents and their data, before the last page */

void extent_describe (const extent_t *self, uint64_t offset, Dfs__Extent *to,
                      Dfs__Encryption *encryption)
{
    dfs__extent__init (to);
    to->offset = offset;
    to->length = self->length;
    to->kind = (Dfs__ExtentKind)self->kind;
    if (self->kind == EXTENT_HOLE)
        return;
    to->has_digest = to->has_chunk_length = true;
    to->digest = (ProtobufCBinaryData){32, (uint8_t *)(uintptr_t)self->digest};
    to->has_domain = self->domain != 0;
    to->domain = self->domain;
    to->has_chunk_offset = self->chunk_offset != 0;
    to->chunk_offset = self->chunk_offset;
    to->chunk_length = self->chunk_length;
    to->encryption = chunk_cipher_describe (&self->cipher, encryption);
}

void extents_clear (extents_t *self)
{
    for (size_t i = 0; i < self->n; i++)
        free (self->list[i].data);
    free (self->list);
    memset (self, 0, sizeof *self);
}

uint64_t extents_end (const extents_t *self)
{
    return self->n ? self->list[self->n - 1].offset + self->list[self->n - 1].length
                   : 0;
}

static int take_data (extent_t *to, Dfs__InlineData *const *data, size_t n,
                      dfs_error_t *err)
{
    uint8_t digest[32];

    for (size_t i = 0; i < n; i++) {
        if (data[i]->digest.len != 32 ||
            memcmp (data[i]->digest.data, to->digest, 32) != 0)
            continue;
        digest_sha256 (data[i]->data.data, data[i]->data.len, digest);
        if (data[i]->data.len != to->chunk_length ||
            memcmp (digest, to->digest, 32) != 0)
            return fail (err, DFS_EDAMAGED,
                         "inline file data does not match its SHA-256");
        to->data = malloc (to->chunk_length);
        assert (to->data);
        memcpy (to->data, data[i]->data.data, to->chunk_length);
        return 0;
    }
    return fail (err, DFS_EPROTO, "the broker sent an inline extent without its data");
}

static int add_one (extents_t *self, const Dfs__Extent *from,
                    Dfs__InlineData *const *data, size_t n_data, dfs_error_t *err)
{
    if (self->n == self->cap) {
        self->cap = self->cap ? self->cap * 2 : 1;
        self->list = realloc (self->list, self->cap * sizeof *self->list);
        assert (self->list);
    }
    extent_t *to = &self->list[self->n];
    memset (to, 0, sizeof *to);
    to->offset = from->offset;
    to->length = from->length;
    to->kind = (enum extent_kind)from->kind;
    if (to->kind != EXTENT_HOLE) {
        memcpy (to->digest, from->digest.data, 32);
        to->domain = from->domain;
        to->chunk_offset = from->chunk_offset;
        to->chunk_length = from->chunk_length;
    }
    int rc =
        to->kind != EXTENT_HOLE && from->encryption
            ? chunk_cipher_parse (from->encryption, to->chunk_length, &to->cipher, err)
            : 0;
    if (rc == 0 && to->kind == EXTENT_INLINE)
        rc = take_data (to, data, n_data, err);
    if (rc == 0)
        self->n++;
    return rc;
}

int extents_add (extents_t *self, Dfs__Extent *const *page, size_t n,
                 Dfs__InlineData *const *data, size_t n_data, bool more,
                 dfs_error_t *err)
{
    uint64_t end;

    if (n == 0) {
        self->more = false;
        return more ? fail (err, DFS_EPROTO, "the broker sent an empty page of extents")
                    : 0;
    }
    int rc = check_extents (page, n, self->n ? extents_end (self) : page[0]->offset,
                            &end, err);
    for (size_t i = 0; rc == 0 && i < n; i++)
        rc = add_one (self, page[i], data, n_data, err);
    self->more = more;
    return rc;
}

const extent_t *extents_find (const extents_t *self, uint64_t at)
{
    size_t lo = 0, hi = self->n;

    while (lo < hi) {
        size_t mid = lo + (hi - lo) / 2;
        const extent_t *extent = &self->list[mid];
        if (at < extent->offset)
            hi = mid;
        else if (at >= extent->offset + extent->length)
            lo = mid + 1;
        else
            return extent;
    }
    return NULL;
}

bool extents_copy (const extents_t *self, uint64_t begin, uint64_t end, extents_t *to)
{
    const extent_t *first = extents_find (self, begin);
    size_t n = 0;

    memset (to, 0, sizeof *to);
    if (!first)
        return false;
    size_t left = self->n - (size_t)(first - self->list);
    while (n < left && first[n].offset < end &&
           (n == 0 || first[n].offset == first[n - 1].offset + first[n - 1].length))
        n++;
    to->list = malloc (n * sizeof *to->list);
    assert (to->list);
    memcpy (to->list, first, n * sizeof *to->list);
    to->n = to->cap = n;
    for (size_t i = 0; i < n; i++)
        if (to->list[i].data) {
            to->list[i].data = malloc (first[i].chunk_length);
            assert (to->list[i].data);
            memcpy (to->list[i].data, first[i].data, first[i].chunk_length);
        }
    to->more = extents_end (to) < end;
    return true;
}

void extents_cache (extents_t *self, extents_t *page)
{
    size_t bytes = 0, from = 0, to;

    if (page->n == 0)
        return;
    for (size_t i = 0; i < self->n; i++)
        bytes +=
            sizeof (extent_t) + (self->list[i].data ? self->list[i].chunk_length : 0);
    if (bytes > CACHE_BYTES)
        extents_clear (self);
    while (from < self->n &&
           self->list[from].offset + self->list[from].length <= page->list->offset)
        from++;
    for (to = from; to < self->n && self->list[to].offset < extents_end (page); to++)
        free (self->list[to].data);
    self->cap = self->n + page->n;
    self->list = memory_realloc (self->list, self->cap * sizeof (extent_t));
    memmove (self->list + from + page->n, self->list + to,
             (self->n - to) * sizeof (extent_t));
    memcpy (self->list + from, page->list, page->n * sizeof (extent_t));
    self->n = self->cap - (to - from);
    free (page->list);
    *page = (extents_t){0};
}

void extents_trim (extents_t *self, uint64_t at)
{
    size_t n = 0;

    while (n < self->n && self->list[n].offset + self->list[n].length <= at)
        free (self->list[n++].data);
    self->n -= n;
    if (n > 0)
        memmove (self->list, self->list + n, self->n * sizeof *self->list);
}
