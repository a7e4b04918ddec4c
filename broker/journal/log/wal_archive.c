/* SPDX-License-Identifier: MPL-2.0 */
/* Archives segments, and finds entries in them. The first read of an archived segment
 * scans it for the positions of its entries, and a small cache keeps the results. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "broker/journal/log/wal_private.h"
#include "common/io.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/units.h"

#define SCAN_BYTES MIB

static void drop_cached_pages (const segment_t *segment)
{
    posix_fadvise (segment->fd, 0, 0, POSIX_FADV_DONTNEED);
}

/* Only the writer changes the archive and the list of segments, so it reads both
 * without the lock. */
void wal_archive (wal_t *self, uint64_t index)
{
    places_t *places = &self->places;
    const log_place_t *stays = places_get (places, index);
    dfs_error_t err;

    if (!stays || places_get (places, places->first)->seq == stays->seq)
        return;
    const uint64_t from = places_get (places, places->first)->seq, live = stays->seq;
    uint64_t next = places->first;

    pthread_mutex_lock (&self->lock);
    for (; places_get (places, next)->seq < live; next++)
        archive_add (&self->archive, next, places_get (places, next));
    places_trim (places, next - 1);
    pthread_mutex_unlock (&self->lock);
    for (uint64_t seq = from; seq < live; seq++)
        drop_cached_pages (wal_segment (self, seq));
    /* An older file stays valid, and only makes the next start read more. */
    if (archive_save (&self->archive, self->dir, &wal_segment (self, live)->header,
                      &err) < 0)
        log_warn ("journal_archive_not_saved", "err=\"%s\"", err.text);
}

/* --- the positions of entries --- */

void wal_forget_scans (wal_t *self, uint64_t before)
{
    for (size_t i = 0; i < WAL_SCANS; i++)
        if (self->scans[i].seq < before) {
            free (self->scans[i].spans);
            self->scans[i] = (wal_scan_t){0};
        }
}

/* Fills in the spans of OUT. If an index occurs twice, a truncation has voided the
 * first record. The scan ends at a damaged header, and wal_read checks the data. */
static int scan (const segment_t *segment, wal_scan_t *out, dfs_error_t *err)
{
    const segment_header_t *header = &segment->header;
    uint8_t *window = memory_zalloc (SCAN_BYTES);
    uint64_t base = 0, end = 0;
    record_t record;
    int rc = DFS_OK;

    out->spans = memory_zalloc (out->n * sizeof *out->spans);
    for (uint64_t at = SEGMENT_HEADER; at + RECORD_HEADER <= header->size;
         at += record_size (record.len)) {
        if (at + RECORD_HEADER > end) {
            base = at;
            end = MIN (at + SCAN_BYTES, header->size);
            rc = io_pread (segment->fd, window, end - base, base, err);
        }
        if (rc < 0 ||
            record_peek (window + (at - base), at, header->size, header->salt,
                         &record) != RECORD_VALID ||
            record.type == RECORD_SEALED)
            break;
        if (record_is_entry (record.type) && record.index - out->first < out->n)
            out->spans[record.index - out->first] =
                (wal_span_t){(uint32_t)at, record.len};
    }
    free (window);
    return rc;
}

/* Returns the scan of segment SEQ, or else the least recently used one. */
static wal_scan_t *find_slot (wal_t *self, uint64_t seq)
{
    wal_scan_t *oldest = self->scans;

    for (wal_scan_t *slot = self->scans; slot < self->scans + WAL_SCANS; slot++) {
        if (slot->seq == seq)
            return slot;
        if (slot->used < oldest->used)
            oldest = slot;
    }
    return oldest;
}

/* Scans segment SEQ into the cache. The lock is released meanwhile. */
static int load_scan (wal_t *self, uint64_t seq, dfs_error_t *err)
{
    segment_t *segment = wal_segment (self, seq);
    const uint64_t first = archive_start (&self->archive, seq);
    wal_scan_t fresh = {.seq = seq,
                        .first = first,
                        .n = archive_start (&self->archive, seq + 1) - first};

    segment->refs++;
    pthread_mutex_unlock (&self->lock);
    const int rc = scan (segment, &fresh, err);
    pthread_mutex_lock (&self->lock);
    segment->refs--;
    wal_scan_t *slot = find_slot (self, seq);
    free (rc < 0 ? fresh.spans : slot->spans);
    if (rc == DFS_OK)
        *slot = fresh;
    return rc;
}

int wal_find_archived (wal_t *self, uint64_t from, uint64_t to, size_t max_bytes,
                       log_place_t **places, size_t *n, dfs_error_t *err)
{
    const uint64_t seq = archive_segment (&self->archive, from);

    if (find_slot (self, seq)->seq != seq && load_scan (self, seq, err) < 0)
        return err->code;
    if (!archive_has (&self->archive, from))
        return fail (err, DFS_EPRUNED, "log entry %" PRIu64 " was just trimmed", from);
    wal_scan_t *found = find_slot (self, seq);
    const wal_span_t *spans = found->spans + (from - found->first);
    const size_t most = MIN (to + 1, found->first + found->n) - from;
    size_t bytes = 0;

    found->used = ++self->scans_used;
    for (*n = 0; *n < most && spans[*n].offset; ++*n) {
        bytes += spans[*n].len;
        if (*n > 0 && bytes > max_bytes)
            break;
    }
    if (*n == 0)
        return fail (err, DFS_EDAMAGED,
                     "journal segment %016" PRIx64
                     " is damaged before log entry %" PRIu64,
                     seq, from);
    *places = memory_zalloc (*n * sizeof **places);
    for (size_t i = 0; i < *n; i++)
        (*places)[i] = (log_place_t){.term = archive_term (&self->archive, from + i),
                                     .seq = (uint32_t)seq,
                                     .offset = spans[i].offset,
                                     .len = spans[i].len};
    return DFS_OK;
}

int wal_give_up_segment (wal_t *self, uint64_t index, dfs_error_t *err)
{
    if (archive_has (&self->archive, index) && index >= self->readable) {
        const uint64_t seq = archive_segment (&self->archive, index);
        self->readable = archive_start (&self->archive, seq + 1);
        log_warn ("journal_archive_damaged", "first=%" PRIu64 " err=\"%s\"",
                  self->readable, err->text);
    }
    return err->code = DFS_EPRUNED;
}

uint64_t wal_readable (wal_t *self)
{
    pthread_mutex_lock (&self->lock);
    const uint64_t readable = self->readable;
    pthread_mutex_unlock (&self->lock);
    return readable;
}
