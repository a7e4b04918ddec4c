/* SPDX-License-Identifier: MPL-2.0 */
/* Rewrites extents of a file, to defragment it or to encrypt it under a new generation
 * of its key. Adjacent small extents become one chunk, which a reader can fetch with
 * one request. The content does not change. Each commit is conditional on the version
 * that was read, so a concurrent writer always wins. Any thread may call these
 * functions. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_encryption.h"
#include "client/lib/file/file.h"
#include "common/memory.h"
#include "common/units.h"

#define SMALL_EXTENT (64 * KIB) /* a span with a smaller average extent is merged */

/* Adjacent extents without a hole, which together fit into one chunk. */
typedef struct span {
    uint64_t offset, length;
    size_t n;
    uint32_t generation; /* the oldest key generation of its extents */
} span_t;

static bool is_fragmented (const span_t *span)
{
    return span->n > 1 && span->length / span->n < SMALL_EXTENT;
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

/* Replaces SPAN with the longest span of VERSION that follows it. */
static int next_span (dfs_file_t *self, const file_version_t *version, span_t *span,
                      dfs_error_t *err)
{
    int rc = 0;
    bool complete = false;

    *span = (span_t){.offset = span->offset + span->length};
    while (rc == 0 && !complete && span->offset + span->length < version->size) {
        extents_t page = {0};
        rc = file_fetch_extents (self->dfs, version, span->offset + span->length, &page,
                                 err);
        complete = page.n == 0;
        for (size_t i = 0; i < page.n && !complete; i++)
            complete = !span_add (self, span, &page.list[i]);
        extents_clear (&page);
    }
    return rc;
}

/* Rewrites the spans that are older than the key GENERATION, or the fragmented spans if
 * GENERATION is 0. Returns their number. */
static int64_t rewrite_spans (dfs_file_t *self, uint32_t generation, dfs_error_t *err)
{
    file_version_t version = {.size = UINT64_MAX};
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
            rc = file_reload (self, err);
            pthread_mutex_lock (&self->lock);
            file_version (self, &version);
            pthread_mutex_unlock (&self->lock);
        }
        if (rc == 0)
            rc = next_span (self, &version, &span, err);
        if (rc == 0 && (generation ? span.n > 0 && span.generation < generation
                                   : is_fragmented (&span))) {
            rc = merge_span (self, &version, &span, err);
            merged += rc == 0;
            version.handle_len = 0;
        }
    }
    call_end (&outer);
    return rc < 0 ? rc : merged;
}

int64_t dfs_file_merge (dfs_file_t *self, dfs_error_t *err)
{
    return rewrite_spans (self, 0, err);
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
    return rc < 0 || generation <= 1 ? rc : rewrite_spans (self, generation, err);
}
