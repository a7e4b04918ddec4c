/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/io.h"

#include "broker/journal/log/wal_private.h"

size_t wal_max_len (const wal_t *self)
{
    size_t most = (size_t)self->segment_size - SEGMENT_HEADER - RECORD_HEADER;
    return most < RECORD_MAX_DATA ? most : RECORD_MAX_DATA;
}

bool wal_hopeful (wal_t *self)
{
    return spare_hopeful (self->spare);
}

/* The lock is held. */
static uint64_t first_index (const wal_t *self)
{
    return archive_empty (&self->archive) ? self->places.first : self->archive.first;
}

uint64_t wal_first (wal_t *self)
{
    pthread_mutex_lock (&self->lock);
    uint64_t first = first_index (self);
    pthread_mutex_unlock (&self->lock);
    return first;
}

uint64_t wal_last (wal_t *self)
{
    pthread_mutex_lock (&self->lock);
    uint64_t last = places_last (&self->places);
    pthread_mutex_unlock (&self->lock);
    return last;
}

uint64_t wal_term (wal_t *self, uint64_t index)
{
    pthread_mutex_lock (&self->lock);
    const log_place_t *place = places_get (&self->places, index);
    uint64_t term = place                             ? place->term
                    : index + 1 == self->places.first ? self->places.base_term
                                                      : 0;
    if (archive_has (&self->archive, index))
        term = archive_term (&self->archive, index);
    pthread_mutex_unlock (&self->lock);
    return term;
}

bool wal_look (wal_t *self, uint64_t index, uint64_t *term, enum record_type *type)
{
    pthread_mutex_lock (&self->lock);
    const log_place_t *place = places_get (&self->places, index);
    if (place) {
        *term = place->term;
        *type = (enum record_type)place->type;
    }
    const bool archived = archive_has (&self->archive, index);
    if (archived) {
        *term = archive_term (&self->archive, index);
        *type = RECORD_END;
    }
    pthread_mutex_unlock (&self->lock);
    return place || archived;
}

uint64_t wal_bytes (wal_t *self)
{
    uint64_t sum = 0;
    pthread_mutex_lock (&self->lock);
    for (size_t i = 0; i < self->n_segments; i++)
        sum += self->segments[i]->header.size;
    pthread_mutex_unlock (&self->lock);
    return sum;
}

log_end_t wal_end (wal_t *self)
{
    pthread_mutex_lock (&self->lock);
    const log_end_t end = self->written;
    pthread_mutex_unlock (&self->lock);
    return end;
}

uint64_t wal_sealed (wal_t *self)
{
    return self->sealed;
}

uint64_t wal_within (wal_t *self, uint64_t index, uint64_t max)
{
    pthread_mutex_lock (&self->lock);
    const log_place_t *place = places_get (&self->places, index);
    size_t k = self->n_segments - 1;
    if (place || archive_has (&self->archive, index))
        k = (place ? place->seq : archive_segment (&self->archive, index)) -
            self->segments[0]->header.seq;
    for (uint64_t sum = self->segments[k]->header.size; k > 0; k--) {
        sum += self->segments[k - 1]->header.size;
        if (sum > max)
            break;
    }
    /* Segments follow each other as entries do. */
    uint64_t seq = self->segments[k]->header.seq, low = 0, high = self->places.n;
    while (low < high) {
        uint64_t middle = low + (high - low) / 2;
        if (places_get (&self->places, self->places.first + middle)->seq < seq)
            low = middle + 1;
        else
            high = middle;
    }
    uint64_t first = self->places.first + low;
    if (low == 0 && !archive_empty (&self->archive))
        first = archive_start (&self->archive, seq);
    pthread_mutex_unlock (&self->lock);
    return first;
}

/* Reads the run of entries of one segment that begins at PLACES[0]; returns their
 * number. */
static int read_run (wal_t *self, const segment_t *segment, uint64_t index,
                     const log_place_t *places, size_t n, uint8_t *bytes,
                     wal_entry_t *entries, dfs_error_t *err)
{
    uint64_t start = places[0].offset;
    uint64_t end = places[n - 1].offset + record_size (places[n - 1].len);
    if (io_pread (segment->fd, bytes, (size_t)(end - start), start, err))
        return wrap (err, "cannot read journal segment %016" PRIx64,
                     segment->header.seq);
    for (size_t i = 0; i < n; i++) {
        const uint8_t *p = bytes + (places[i].offset - start);
        record_t r;
        if (record_peek (p, places[i].offset, segment->header.size,
                         segment->header.salt, &r) != RECORD_VALID ||
            r.len != places[i].len || !record_check (p, segment->header.salt, &r) ||
            r.index != index + i || r.term != places[i].term) {
            char path[PATH_MAX];
            segment_path (self->dir, segment->header.seq, path, sizeof path);
            return fail (
                err, DFS_EDAMAGED,
                "journal segment %s is damaged at offset %u (log entry %" PRIu64 ")",
                path, places[i].offset, index + i);
        }
        entries[i] = (wal_entry_t){r.index, r.term, r.type, r.len, r.data};
    }
    return DFS_OK;
}

/* How many of the N places at P lie one behind the other in one segment. */
static size_t run_length (const log_place_t *p, size_t n)
{
    size_t k = 1;
    while (k < n && p[k].seq == p[0].seq &&
           p[k].offset == p[k - 1].offset + record_size (p[k - 1].len))
        k++;
    return k;
}

/* Takes or gives back the segments that the places lie in. The lock is held. */
static void hold (wal_t *self, const log_place_t *places, size_t n, bool take)
{
    uint64_t base = self->segments[0]->header.seq;
    for (size_t i = 0; i < n; i += run_length (places + i, n - i))
        self->segments[places[i].seq - base]->refs += take ? 1u : ~0u;
}

/* As wal_find_archived, for the entries that follow the archive. */
static void find_live (wal_t *self, uint64_t from, uint64_t to, size_t max_bytes,
                       log_place_t **places, size_t *n)
{
    const log_place_t *first = places_get (&self->places, from);
    size_t data = first->len;
    for (*n = 1; from + *n <= to && data + first[*n].len <= max_bytes; ++*n)
        data += first[*n].len;
    *places = malloc (*n * sizeof **places);
    if (!*places)
        abort ();
    memcpy (*places, first, *n * sizeof **places);
}

int wal_read (wal_t *self, uint64_t from, uint64_t to, size_t max_bytes,
              wal_entries_t *out, dfs_error_t *err)
{
    dfs_error_t local;
    log_place_t *places = NULL;
    size_t n = 0, bytes = 0;
    int rc = DFS_OK;
    err = err ? err : &local;
    *out = (wal_entries_t){0};
    assert (from <= to);
    pthread_mutex_lock (&self->lock);
    const uint64_t first = first_index (self), last = places_last (&self->places);
    const bool archived = archive_has (&self->archive, from);
    if (from < first || to > last)
        rc = fail (err, DFS_ENOENT,
                   "cannot read log entries %" PRIu64 " to %" PRIu64
                   ": the journal holds entries %" PRIu64 " to %" PRIu64,
                   from, to, first, last);
    else if (!archived)
        find_live (self, from, to, max_bytes, &places, &n);
    else if (wal_find_archived (self, from, to, max_bytes, &places, &n, err) < 0)
        rc = wal_give_up_segment (self, from, err);
    if (rc == DFS_OK)
        hold (self, places, n, true);
    pthread_mutex_unlock (&self->lock);
    if (rc != DFS_OK)
        return rc;

    for (size_t i = 0; i < n; i++)
        bytes += record_size (places[i].len);
    wal_entry_t *entries = malloc (n * sizeof *entries + bytes);
    if (!entries)
        abort ();
    uint8_t *p = (uint8_t *)(entries + n);
    for (size_t i = 0; rc == DFS_OK && i < n;) {
        size_t k = run_length (places + i, n - i);
        pthread_mutex_lock (&self->lock);
        const segment_t *segment = wal_segment (self, places[i].seq);
        pthread_mutex_unlock (&self->lock);
        rc = read_run (self, segment, from + i, places + i, k, p, entries + i, err);
        for (size_t j = i; j < i + k; j++)
            p += record_size (places[j].len);
        i += k;
    }
    pthread_mutex_lock (&self->lock);
    hold (self, places, n, false);
    if (rc != DFS_OK && archived)
        rc = wal_give_up_segment (self, from, err);
    pthread_mutex_unlock (&self->lock);
    free (places);
    if (rc != DFS_OK) {
        free (entries);
        return rc;
    }
    *out = (wal_entries_t){n, entries};
    return DFS_OK;
}

void wal_entries_free (wal_entries_t *entries)
{
    free (entries->entries);
    *entries = (wal_entries_t){0};
}
