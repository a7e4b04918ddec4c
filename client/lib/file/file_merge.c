/* SPDX-License-Identifier: MPL-2.0 */
/* Small pieces of a file that lie one behind the other become one chunk: who reads them
 * then asks once. Nothing else changes, and who writes meanwhile is not in the way. */
#include <assert.h>
#include <stdlib.h>

#include "client/lib/file/file.h"
#include "common/units.h"

#define SMALL_EXTENT (64 * KIB) /* pieces that are shorter on average are worth it */

/* Extents without a hole between them, no more than one chunk can have. */
typedef struct span {
    uint64_t offset, length;
    size_t n;
} span_t;

static bool is_fragmented (const span_t *span)
{
    return span->n > 1 && span->length / span->n < SMALL_EXTENT;
}

/* Adds EXTENT, of which what lies before the row is left out; false when the row ends
 * before it. */
static bool span_add (const dfs_file_t *self, span_t *span, const extent_t *extent)
{
    uint64_t end = extent->offset + extent->length;

    if (span->n > 0 &&
        (extent->kind == EXTENT_HOLE || end - span->offset > self->chunk_size))
        return false;
    span->length = end - span->offset;
    span->n++;
    if (extent->kind == EXTENT_HOLE)
        *span = (span_t){.offset = end};
    return true;
}

/* Writes the bytes of ROW, which VERSION has, over themselves. DFS_ECONFLICT: somebody
 * else has written. */
static int merge_span (dfs_file_t *self, const file_version_t *version, const span_t *span,
                  dfs_error_t *err)
{
    uint8_t *buf = malloc (span->length);
    overlay_t empty = {0};

    assert (buf);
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
            overlay_write (&self->sending, buf, span->length, span->offset, OVERLAY_END);
            rc = file_commit_sending (self, &empty, self->attr.version, err);
        }
        pthread_mutex_unlock (&self->lock);
    }
    free (buf);
    return rc;
}

/* The next row of VERSION behind ROW, as far as it goes. */
static int next_span (dfs_file_t *self, const file_version_t *version, span_t *span,
                 dfs_error_t *err)
{
    int rc = 0;
    bool complete = false;

    *span = (span_t){.offset = span->offset + span->length};
    while (rc == 0 && !complete && span->offset + span->length < version->size) {
        extents_t page = {0};
        rc = file_fetch_extents (self->dfs, version, span->offset + span->length, &page, err);
        complete = page.n == 0;
        for (size_t i = 0; i < page.n && !complete; i++)
            complete = !span_add (self, span, &page.list[i]);
        extents_clear (&page);
    }
    return rc;
}

int64_t dfs_file_merge (dfs_file_t *self, dfs_error_t *err)
{
    file_version_t version = {.size = UINT64_MAX};
    span_t span = {0};
    int64_t merged = 0;
    call_t outer; /* so that an interruption ends all of it */
    int rc = call_begin (&outer, self->dfs, err);

    if (rc < 0)
        return rc;
    if (!self->writable)
        rc = fail (err, DFS_EINVAL, "the file is not open for writing");
    while (rc == 0 && span.offset + span.length < version.size) {
        if (version.handle_len == 0) { /* the first, or of a version before */
            rc = file_reload (self, err);
            pthread_mutex_lock (&self->lock);
            file_version (self, &version);
            pthread_mutex_unlock (&self->lock);
        }
        if (rc == 0)
            rc = next_span (self, &version, &span, err);
        if (rc == 0 && is_fragmented (&span)) {
            rc = merge_span (self, &version, &span, err);
            merged += rc == 0;
            version.handle_len = 0;
        }
    }
    call_end (&outer);
    return rc < 0 ? rc : merged;
}
