/* SPDX-License-Identifier: MPL-2.0 */
/* An overlay is a sorted array of runs. Data buffers have a reference count, and are
 * copied on write. */
#include "client/lib/file/overlay.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

#define INITIAL_CAPACITY  4096
#define CACHED_BUFFER_MIN MIB /* a run of this size is likely to keep growing */

static uint64_t min_u64 (uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t end_of (const run_t *run)
{
    return run->offset + run->length;
}

/* --- shared buffers --- */

/* The header that precedes the data of a buffer. */
typedef struct shared {
    _Alignas(16) atomic_uint refs;
    /* The cache that takes the buffer back, or NULL if it is to be freed. */
    buffer_cache_t *spares;
} shared_t;
_Static_assert(sizeof (shared_t) + BUFFER_CACHE_PAYLOAD == BUFFER_CACHE_SIZE,
               "room for the header");

static shared_t *shared_of (const uint8_t *data)
{
    return (shared_t *)(uintptr_t)data - 1;
}

const uint8_t *overlay_share (const uint8_t *data)
{
    atomic_fetch_add (&shared_of (data)->refs, 1);
    return data;
}

void overlay_unshare (const uint8_t *data)
{
    if (!data || atomic_fetch_sub (&shared_of (data)->refs, 1) != 1)
        return;
    if (shared_of (data)->spares)
        buffer_cache_put (shared_of (data)->spares, shared_of (data));
    else
        free (shared_of (data));
}

/* Gives RUN an unshared buffer of CAPACITY bytes, or a larger buffer from SPARES. */
static void make_exclusive (run_t *run, size_t capacity, buffer_cache_t *spares)
{
    bool exclusive = !run->data || atomic_load (&shared_of (run->data)->refs) == 1;
    shared_t *old = exclusive && run->data ? shared_of (run->data) : NULL;

    if (old && capacity == run->capacity)
        return;
    bool large =
        spares && capacity >= CACHED_BUFFER_MIN && capacity <= BUFFER_CACHE_PAYLOAD;
    shared_t *buffer = large ? buffer_cache_get (spares) : NULL;
    if (buffer) {
        capacity = BUFFER_CACHE_PAYLOAD;
        exclusive = !run->data;
    } else
        buffer = memory_realloc (old, sizeof *buffer + capacity);
    atomic_store (&buffer->refs, 1);
    buffer->spares = capacity == BUFFER_CACHE_PAYLOAD ? spares : NULL;
    if (!exclusive) {
        memcpy (buffer + 1, run->data, run->length);
        overlay_unshare (run->data);
    }
    run->data = (uint8_t *)(buffer + 1);
    run->capacity = capacity;
}

/* Prepares RUN for a change of its data, which invalidates any upload. */
static void prepare_change (run_t *run)
{
    run->stored = run->storing = false;
    if (run->data)
        make_exclusive (run, run->capacity, shared_of (run->data)->spares);
}

run_t *overlay_find (const overlay_t *self, const uint8_t *data, uint64_t length,
                     size_t *next)
{
    for (size_t i = 0; i < self->n; i++) {
        run_t *run = &self->runs[(*next + i) % self->n];
        if (run->data == data && run->length == length) {
            *next += i + 1;
            return run;
        }
    }
    return NULL;
}

/* --- runs --- */

static void free_run (overlay_t *self, run_t *run)
{
    self->memory -= run->capacity;
    overlay_unshare (run->data);
}

void overlay_clear (overlay_t *self)
{
    for (size_t i = 0; i < self->n; i++)
        free_run (self, &self->runs[i]);
    free (self->runs);
    memset (self, 0, sizeof *self);
}

bool overlay_has_content (const overlay_t *self)
{
    for (size_t i = 0; i < self->n; i++)
        if (self->runs[i].kind != RUN_HOLE)
            return true;
    return false;
}

bool overlay_is_empty (const overlay_t *self)
{
    return self->n == 0 && !self->truncated;
}

/* Returns the position of the first run that ends after OFFSET, or N if there is
 * none. */
static size_t find (const overlay_t *self, uint64_t offset)
{
    size_t lo = 0, hi = self->n;

    while (lo < hi) {
        size_t mid = lo + (hi - lo) / 2;
        if (end_of (&self->runs[mid]) <= offset)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

/* Inserts a zeroed run at the position AT. */
static run_t *insert (overlay_t *self, size_t at)
{
    if (self->n == self->cap) {
        self->cap = self->cap ? 2 * self->cap : 4;
        self->runs = memory_realloc (self->runs, self->cap * sizeof *self->runs);
    }
    run_t *run = &self->runs[at];
    memmove (run + 1, run, (self->n - at) * sizeof *run);
    memset (run, 0, sizeof *run);
    self->n++;
    return run;
}

static void reserve (overlay_t *self, run_t *run, uint64_t length)
{
    size_t capacity = run->capacity ? run->capacity : INITIAL_CAPACITY;

    while (capacity < length)
        capacity *= 2;
    self->memory -= run->capacity;
    make_exclusive (run, capacity, self->spares);
    self->memory += run->capacity;
}

/* Removes the first N bytes of RUN. */
static void drop_front (run_t *run, uint64_t n)
{
    prepare_change (run);
    run->offset += n;
    run->length -= n;
    if (run->kind == RUN_DATA)
        memmove (run->data, run->data + n, run->length);
    run->extent.offset += n;
    run->extent.length -= n;
    run->extent.chunk_offset += n;
}

static void drop_back (run_t *run, uint64_t n)
{
    run->length -= n;
    run->stored = run->storing = false;
    run->extent.length -= n;
}

/* Splits run I at the offset AT, which must lie inside the run. */
static void split (overlay_t *self, size_t i, uint64_t at)
{
    run_t *tail = insert (self, i + 1), *head = &self->runs[i];
    uint64_t keep = at - head->offset;

    *tail = *head;
    tail->data = NULL;
    tail->capacity = 0;
    if (head->kind == RUN_DATA) {
        reserve (self, tail, head->length - keep);
        memcpy (tail->data, head->data + keep, head->length - keep);
        tail->offset = at;
        tail->length = head->length - keep;
        tail->stored = tail->storing = false;
    } else {
        drop_front (tail, keep);
    }
    drop_back (head, head->length - keep);
}

/* Removes the range [FROM, TO) from all runs. Returns the position at which a run for
 * that range belongs. */
static size_t clear_range (overlay_t *self, uint64_t from, uint64_t to)
{
    size_t i = find (self, from), j;

    if (i < self->n && self->runs[i].offset < from) {
        if (end_of (&self->runs[i]) > to)
            split (self, i, to);
        drop_back (&self->runs[i], end_of (&self->runs[i]) - from);
        i++;
    }
    for (j = i; j < self->n && end_of (&self->runs[j]) <= to; j++)
        free_run (self, &self->runs[j]);
    self->n -= j - i;
    if (j > i && self->n > i)
        memmove (&self->runs[i], &self->runs[j], (self->n - i) * sizeof *self->runs);
    if (i < self->n && self->runs[i].offset < to)
        drop_front (&self->runs[i], to - self->runs[i].offset);
    return i;
}

/* Returns the distance from OFFSET to the next data run, or to the end of the chunk if
 * that is nearer. */
static uint64_t gap_length (const overlay_t *self, uint64_t offset, uint64_t chunk_size)
{
    uint64_t stop = (offset / chunk_size + 1) * chunk_size;

    for (size_t i = find (self, offset); i < self->n && self->runs[i].offset < stop;
         i++)
        if (self->runs[i].kind == RUN_DATA)
            return self->runs[i].offset - offset;
    return stop - offset;
}

/* Stores up to LEN bytes at an offset that no data run covers. Returns the number of
 * bytes stored. */
static uint64_t add_bytes (overlay_t *self, const uint8_t *data, uint64_t len,
                           uint64_t offset, uint64_t chunk_size)
{
    uint64_t n = min_u64 (len, gap_length (self, offset, chunk_size));
    size_t at = clear_range (self, offset, offset + n);
    run_t *run = at > 0 ? &self->runs[at - 1] : NULL;

    if (!run || run->kind != RUN_DATA || end_of (run) != offset ||
        offset % chunk_size == 0) {
        run = insert (self, at);
        run->offset = offset;
    }
    prepare_change (run);
    reserve (self, run, run->length + n);
    memcpy (run->data + run->length, data, n);
    run->length += n;
    return n;
}

void overlay_write (overlay_t *self, const void *data, size_t len, uint64_t offset,
                    uint64_t chunk_size)
{
    const uint8_t *next = data;

    while (len > 0) {
        size_t i = find (self, offset);
        run_t *run = i < self->n ? &self->runs[i] : NULL;
        uint64_t n;
        if (run && run->offset <= offset && run->kind == RUN_DATA) {
            n = min_u64 (len, end_of (run) - offset);
            prepare_change (run);
            memcpy (run->data + (offset - run->offset), next, n);
        } else
            n = add_bytes (self, next, len, offset, chunk_size);
        next += n;
        len -= n;
        offset += n;
    }
    if (offset > self->end)
        self->end = offset;
    if (self->truncated && offset > self->size)
        self->size = offset;
}

void overlay_punch (overlay_t *self, uint64_t offset, uint64_t length)
{
    run_t *run = insert (self, clear_range (self, offset, offset + length));

    *run = (run_t){.offset = offset, .length = length, .kind = RUN_HOLE};
}

void overlay_truncate (overlay_t *self, uint64_t size)
{
    overlay_punch (self, size, OVERLAY_END - size);
    self->truncated = true;
    self->emptied |= size == 0;
    self->size = self->end = size;
}

void overlay_add_extent (overlay_t *self, const extent_t *extent, uint64_t index)
{
    uint64_t end = extent->offset + extent->length;
    run_t *run = insert (self, clear_range (self, extent->offset, end));

    *run = (run_t){.offset = extent->offset,
                   .length = extent->length,
                   .kind = extent->kind == EXTENT_HOLE ? RUN_HOLE : RUN_EXTENT,
                   .extent = *extent,
                   .stored = true,
                   .index = index};
    run->extent.data = NULL; /* the cluster has the data */
    if (end > self->end)
        self->end = end;
    if (self->truncated && end > self->size)
        self->size = end;
}

uint64_t overlay_size (const overlay_t *self, uint64_t base_size)
{
    if (self->append)
        return base_size + self->end;
    return self->truncated ? self->size : self->end > base_size ? self->end : base_size;
}

bool overlay_rewrites (const overlay_t *self)
{
    uint64_t end = 0;

    for (size_t i = 0; self->truncated && i < self->n && self->runs[i].offset == end;
         i++)
        end = end_of (&self->runs[i]);
    return self->truncated && end >= self->size;
}

const run_t *overlay_run (const overlay_t *self, uint64_t base_size, uint64_t offset,
                          uint64_t *len)
{
    if (self->append && offset < base_size) {
        *len = min_u64 (*len, base_size - offset);
        return NULL;
    }
    offset -= self->append ? base_size : 0;
    size_t i = find (self, offset);
    const run_t *run = i < self->n ? &self->runs[i] : NULL;
    if (!run || run->offset > offset) {
        if (run)
            *len = min_u64 (*len, run->offset - offset);
        return NULL;
    }
    *len = min_u64 (*len, end_of (run) - offset);
    return run;
}

bool overlay_read (const overlay_t *self, uint64_t base_size, void *buf,
                   uint64_t offset, size_t *len)
{
    uint64_t length = *len;
    const run_t *run = overlay_run (self, base_size, offset, &length);

    *len = (size_t)length;
    if (!run || run->kind == RUN_EXTENT)
        return false;
    offset -= self->append ? base_size : 0;
    if (run->kind == RUN_DATA)
        memcpy (buf, run->data + (offset - run->offset), *len);
    else
        memset (buf, 0, *len);
    return true;
}

void overlay_merge (overlay_t *self, overlay_t *newer)
{
    if (overlay_is_empty (self) && self->append != newer->append) {
        self->append = newer->append;
        self->end = 0;
    }
    uint64_t shift = self->append ? self->end : 0;

    for (size_t i = 0; i < newer->n; i++) {
        run_t from = newer->runs[i];
        from.offset += shift;
        from.stored = false;
        *insert (self, clear_range (self, from.offset, end_of (&from))) = from;
        self->memory += from.capacity;
    }
    if (newer->truncated) {
        self->truncated = true;
        self->emptied |= newer->emptied;
        self->size = newer->size;
        self->end = newer->end;
    } else if (newer->end + shift > self->end)
        self->end = newer->end + shift;
    if (self->truncated && self->end > self->size)
        self->size = self->end;
    free (newer->runs);
    memset (newer, 0, sizeof *newer);
    newer->append = self->append;
}

void overlay_join (overlay_t *self, uint64_t chunk_size)
{
    size_t n = 0;

    for (size_t i = 1; i < self->n; i++) {
        run_t *last = &self->runs[n], *run = &self->runs[i];
        if (last->kind != RUN_DATA || run->kind != RUN_DATA ||
            end_of (last) != run->offset || run->offset % chunk_size == 0 ||
            last->length + run->length > chunk_size) {
            self->runs[++n] = *run;
            continue;
        }
        prepare_change (last);
        reserve (self, last, last->length + run->length);
        memcpy (last->data + last->length, run->data, run->length);
        last->length += run->length;
        free_run (self, run);
    }
    self->n = self->n ? n + 1 : 0;
}

void overlay_split_off (overlay_t *self, overlay_t *next, uint64_t memory,
                        uint64_t chunk_size)
{
    size_t keep = self->n, i;

    if (self->truncated || self->append || self->n < 2)
        return;
    const run_t *last = &self->runs[self->n - 1];
    if (last->kind == RUN_DATA && end_of (last) == self->end &&
        self->end % chunk_size != 0)
        keep--;
    for (i = 0; i < keep && memory > 0; i++)
        memory -= min_u64 (memory, self->runs[i].capacity);
    keep = i > 0 ? i : 1;
    uint64_t end = end_of (&self->runs[keep - 1]);
    for (i = keep; i < self->n; i++) {
        run_t *run = insert (next, next->n);
        *run = self->runs[i];
        next->memory += run->capacity;
    }
    if (next->n == 0)
        return;
    next->end = self->end;
    self->n = keep;
    self->end = min_u64 (self->end, end);
    self->memory -= next->memory;
}

void overlay_drop_committed (overlay_t *self, size_t n)
{
    if (n == 0)
        return;
    uint64_t end = end_of (&self->runs[n - 1]);

    for (size_t i = 0; i < n; i++)
        free_run (self, &self->runs[i]);
    self->n -= n;
    memmove (self->runs, self->runs + n, self->n * sizeof *self->runs);
    if (!self->append)
        return;
    for (size_t i = 0; i < self->n; i++)
        self->runs[i].offset -= end;
    self->end -= end;
}
