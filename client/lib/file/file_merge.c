/* SPDX-License-Identifier: MPL-2.0 */
/* Rewrites extents of a file, to defragment it or to encrypt it under a new generation
 * of its key. Adjacent small extents become one chunk, which a reader can fetch with
 * one request. The content does not change. Each commit is conditional on the version
 * that was read, so a concurrent writer always wins. Any thread may call these
 * functions. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/lib/dfs_encryption.h"
#include "client/lib/file/file.h"
#include "common/memory.h"
#include "common/units.h"

#define SMALL_EXTENT (64 * KIB) /* a fragment is an extent of a smaller chunk */
#define FRAGMENT_MIN (4 * KIB)  /* each counts this much, which bounds their number */
#define DENSE_FACTOR 4          /* bytes rewritten for each byte of fragments */

/* Adjacent extents without a hole, which together fit into one chunk. */
typedef struct span {
    uint64_t offset, length;
    size_t n;
    uint64_t fragments; /* their bytes, except for the first extent, which may be old */
    uint64_t head;      /* the length without the fragments at the end */
    uint32_t generation; /* the oldest key generation of its extents */
} span_t;

/* Selects the spans to rewrite. */
typedef struct selection {
    uint32_t generation; /* if not 0, the spans with an older key generation */
    uint64_t from, to;   /* otherwise, as in dfs_file_merge_dense */
} selection_t;

static bool is_selected (const span_t *span, selection_t which)
{
    if (which.generation)
        return span->n > 0 && span->generation < which.generation;
    return span->n > 1 && span->length / span->n < SMALL_EXTENT &&
           (span->fragments * DENSE_FACTOR >= span->length ||
            (span->offset >= which.from && span->offset + span->length <= which.to));
}

/* Extends SPAN to the end of EXTENT, which may start before the span. An empty span
 * skips a hole. Returns false if the span must end before EXTENT. */
static bool span_add (const dfs_file_t *self, span_t *span, const extent_t *extent)
{
    uint64_t end = extent->offset + extent->length;

    if (span->n > 0 &&
        (extent->kind == EXTENT_HOLE || end - span->offset > self->chunk_size))
        return false;
    span->length = end - span->offset;
    if (extent->chunk_length >= SMALL_EXTENT)
        span->head = span->length;
    else if (span->n > 0)
        span->fragments += MAX (extent->length, FRAGMENT_MIN);
    if (span->n++ == 0 || extent->cipher.generation < span->generation)
        span->generation = extent->cipher.generation;
    if (extent->kind == EXTENT_HOLE)
        *span = (span_t){.offset = end};
    return true;
}

/* Reads SPAN from VERSION, and writes it back as one extent. Returns DFS_ECONFLICT if
 * the file was written meanwhile. */
static int merge_span (dfs_file_t *self, const file_version_t *version,
                       const span_t *span, dfs_error_t *err)
{
    uint8_t *buf = memory_alloc (span->length);
    overlay_t empty = {0};

    int rc = file_fetch (self, version, (file_sink_t){.buf = buf}, span->length,
                         span->offset, err);
    if (rc == 0) {
        pthread_mutex_lock (&self->lock);
        rc = file_resolve_commit (self, err);
        if (rc == 0 && (!overlay_is_empty (&self->dirty) || self->set_fields ||
                        self->attr.layout != version->layout))
            rc = fail (err, DFS_ECONFLICT,
                       "cannot merge extents while the file is being written");
        if (rc == 0) {
            overlay_write (&self->sending, buf, span->length, span->offset,
                           OVERLAY_END);
            rc = file_commit_sending (self, &empty, self->attr.version, err);
        }
        pthread_mutex_unlock (&self->lock);
    }
    free (buf);
    return rc;
}

/* Replaces SPAN with the longest following span of VERSION. PAGE caches extents. */
static int next_span (dfs_file_t *self, const file_version_t *version, extents_t *page,
                      span_t *span, dfs_error_t *err)
{
    int rc = 0;
    bool complete = false;

    *span = (span_t){.offset = span->offset + span->length};
    while (rc == 0 && !complete && span->offset + span->length < version->size) {
        const uint64_t at = span->offset + span->length;
        if (!extents_find (page, at)) {
            extents_clear (page);
            rc = file_fetch_extents (self->dfs, version, at, page, err);
        }
        const extent_t *extent = extents_find (page, at);
        if (rc == 0 && !extent)
            rc = fail (err, DFS_EPROTO,
                       "the broker's extent list ends before the end of the file");
        complete = !extent || !span_add (self, span, extent);
    }
    return rc;
}

/* Rewrites the selected spans, and returns their number. */
static int64_t rewrite_spans (dfs_file_t *self, selection_t which, dfs_error_t *err)
{
    file_version_t version = {.size = UINT64_MAX};
    extents_t page = {0};
    span_t span = {0};
    int64_t merged = 0;
    call_t outer; /* lets one interruption cancel all nested calls */
    int rc = call_begin (&outer, self->dfs, err);

    if (rc < 0)
        return rc;
    if (!self->writable)
        rc = fail (err, DFS_EINVAL, "the file is not open for writing");
    while (rc == 0 && span.offset + span.length < version.size) {
        if (version.handle_len == 0) { /* at the start, and after each merge */
            extents_clear (&page);
            rc = file_reload (self, err);
            pthread_mutex_lock (&self->lock);
            file_version (self, &version);
            pthread_mutex_unlock (&self->lock);
        }
        if (rc == 0)
            rc = next_span (self, &version, &page, &span, err);
        if (rc == 0 && is_selected (&span, which)) {
            rc = merge_span (self, &version, &span, err);
            merged += rc == 0;
            version.handle_len = 0;
        } else if (span.head > 0 && span.offset + span.length > which.to)
            span.length = span.head; /* appended fragments get a span of their own */
    }
    extents_clear (&page);
    call_end (&outer);
    return rc < 0 ? rc : merged;
}

int64_t dfs_file_merge (dfs_file_t *self, dfs_error_t *err)
{
    return dfs_file_merge_dense (self, 0, UINT64_MAX, err);
}

int64_t dfs_file_merge_dense (dfs_file_t *self, uint64_t from, uint64_t to,
                              dfs_error_t *err)
{
    return rewrite_spans (self, (selection_t){.from = from, .to = to}, err);
}

int64_t dfs_file_reencrypt (dfs_file_t *self, dfs_error_t *err)
{
    put_placement_t placement = {0};
    dfs_attr_t attr;
    int rc = dfs_file_sync (self, &attr, err);

    if (rc == 0)
        rc = file_find_placement (self, &attr, true, &placement, err);
    const uint32_t generation = placement.key.generation;
    explicit_bzero (&placement, sizeof placement);
    return rc < 0 || generation <= 1
               ? rc
               : rewrite_spans (self, (selection_t){.generation = generation}, err);
}
