/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/daemon/recheck.h"
#include "common/io.h"
#include "common/log.h"
#include "common/metrics/histogram.h"

#include "broker/journal/log/wal_private.h"

/* Largest write: bounds the wait of what arrives meanwhile. */
#define GROUP_MAX (8 * 1024 * 1024)

void wal_push_segment (wal_t *self, segment_t *segment)
{
    self->segments =
        reallocarray (self->segments, self->n_segments + 1, sizeof *self->segments);
    if (!self->segments)
        abort ();
    self->segments[self->n_segments++] = segment;
}

wal_t *wal_open (const wal_config_t *config, dfs_error_t *err)
{
    assert (config->segment_size >= 2 * SEGMENT_HEADER &&
            config->segment_size % SEGMENT_HEADER == 0 &&
            config->segment_size <= UINT32_MAX);
    dfs_error_t local;
    err = err ? err : &local;
    wal_t *self = calloc (1, sizeof *self);
    if (!self)
        abort ();
    snprintf (self->dir, sizeof self->dir, "%s", config->dir);
    self->segment_size = config->segment_size;
    self->unsynced = config->unsynced;
    self->read_only = config->read_only;
    places_init (&self->places);
    pthread_mutex_init (&self->lock, NULL);
    if (wal_recover (self, config, err)) {
        self->failed = *err; /* no mark */
        wal_close (&self);
    }
    return self;
}

/* For good, whatever the reason was: nobody is to wait for room. */
static int broken (wal_t *self, dfs_error_t *err)
{
    if (error_passes (err->code))
        err->code = DFS_EIO;
    self->failed = *err;
    return err->code;
}

void wal_set_witness (wal_t *self, witness_t *witness)
{
    self->witness = witness;
}

int wal_note_end (wal_t *self, const segment_t *segment, dfs_error_t *err)
{
    const uint64_t last = places_last (&self->places);
    const log_end_t end = {.seq = segment->header.seq,
                           .offset = self->end,
                           .salt = segment->header.salt,
                           .epoch = self->epoch,
                           .last = {wal_term (self, last), last}};

    pthread_mutex_lock (&self->lock);
    self->written = end;
    pthread_mutex_unlock (&self->lock);
    if (!self->witness)
        return DFS_OK;
    witness_edit (self->witness)->end = end;
    return witness_save (self->witness, false, err) < 0 ? broken (self, err) : DFS_OK;
}

static void encode (wal_t *self, size_t at, const record_t *record)
{
    size_t need = at + record_size (record->len);
    if (need > self->group_cap) {
        self->group_cap = need > 2 * self->group_cap ? need : 2 * self->group_cap;
        self->group = realloc (self->group, self->group_cap);
        if (!self->group)
            abort ();
    }
    record_t whole = *record;
    whole.durable = (uint32_t)self->end;
    whole.epoch = self->epoch;
    whole.flags = self->unsynced ? RECORD_UNSYNCED : 0;
    record_encode (&whole, wal_current (self)->header.salt, self->group + at);
}

/* Writes LEN bytes of the group. A failure leaves the file in a state nobody knows, and
 * a second fsync may wrongly succeed: so it is the end. */
static int write_group (wal_t *self, size_t len, dfs_error_t *err)
{
    int fd = wal_current (self)->fd;
    char path[PATH_MAX + 32];
    segment_path (self->dir, wal_current (self)->header.seq, path, sizeof path);
    uint64_t began = clock_mono ();
    if (io_pwrite (fd, self->group, len, self->end, err) ||
        (!self->unsynced && io_fdatasync (fd, err)) || recheck_file (fd, path, err)) {
        wrap (err, "cannot write journal segment %016" PRIx64 " at offset %" PRIu64,
              wal_current (self)->header.seq, self->end);
        return broken (self, err);
    }
    histogram_add (&histogram_journal_sync, clock_mono () - began);
    self->end += len;
    return DFS_OK;
}

/* Writes one record without data where there is room for it. */
static int write_here (wal_t *self, enum record_type type, uint64_t index,
                       uint64_t term, dfs_error_t *err)
{
    encode (self, 0, &(record_t){.index = index, .term = term, .type = type});
    return write_group (self, RECORD_HEADER, err);
}

/* Makes the last segment one with room for SIZE bytes, or a new one for SIZE_MAX. */
static int make_room (wal_t *self, size_t size, dfs_error_t *err)
{
    uint64_t left = wal_current (self)->header.size - self->end;
    if (left >= size)
        return DFS_OK;
    if (size != SIZE_MAX &&
        size > segment_next_size (0, self->segment_size) - SEGMENT_HEADER)
        return fail (err, DFS_ETOOBIG,
                     "a log entry of %zu bytes does not fit in a journal segment",
                     size);
    segment_t *segment = spare_take (self->spare, err);
    if (!segment)
        return error_passes (err->code) ? err->code : broken (self, err);
    int rc =
        left < RECORD_HEADER ? DFS_OK : write_here (self, RECORD_SEALED, 0, 0, err);
    pthread_mutex_lock (&self->lock);
    wal_push_segment (self, segment);
    pthread_mutex_unlock (&self->lock);
    self->end = SEGMENT_HEADER;
    return rc;
}

/* As make_room, after this writer has begun its epoch: that is durable before any
 * record of it, so the number is never used again. */
static int begin (wal_t *self, size_t size, dfs_error_t *err)
{
    if (self->failed.code)
        return fail (err, self->failed.code, "%s", self->failed.text);
    if (!self->opened) {
        uint64_t last = places_last (&self->places);
        int rc = make_room (self, RECORD_HEADER, err);
        if (rc == DFS_OK)
            rc = write_here (self, RECORD_OPENED, last, 0, err);
        if (rc == DFS_OK && self->unsynced &&
            io_fdatasync (wal_current (self)->fd, err))
            rc = broken (self, err);
        if (rc == DFS_OK)
            rc = wal_note_end (self, wal_current (self), err);
        if (rc != DFS_OK)
            return rc;
        self->opened = true;
    }
    return make_room (self, size, err);
}

int wal_begin (wal_t *self, uint64_t *epoch, dfs_error_t *err)
{
    *epoch = self->epoch;
    return begin (self, 0, err);
}

int wal_append (wal_t *self, const wal_entry_t *entries, size_t n, size_t *done,
                dfs_error_t *err)
{
    dfs_error_t local;
    err = err ? err : &local;
    *done = 0;
    int rc = begin (self, record_size (entries->len), err);
    if (rc != DFS_OK)
        return rc;
    assert (n > 0 && entries[0].index == self->places.first + self->places.n);
    size_t room = (size_t)(wal_current (self)->header.size - self->end);
    room = room < GROUP_MAX ? room : GROUP_MAX;
    size_t len = 0, k = 0;
    for (; k < n; k++) {
        const wal_entry_t *e = &entries[k];
        size_t size = record_size (e->len);
        if (k && len + size > room)
            break;
        assert (record_is_entry (e->type) && e->index == entries[0].index + k);
        encode (self, len,
                &(record_t){.index = e->index,
                            .term = e->term,
                            .len = e->len,
                            .type = e->type,
                            .data = e->data});
        len += size;
    }
    uint64_t offset = self->end;
    rc = write_group (self, len, err);
    if (rc != DFS_OK)
        return rc;
    pthread_mutex_lock (&self->lock);
    for (size_t i = 0; i < k; i++) {
        places_push (&self->places,
                     &(log_place_t){entries[i].term,
                                    (uint32_t)wal_current (self)->header.seq,
                                    (uint32_t)offset, entries[i].len, entries[i].type});
        offset += record_size (entries[i].len);
    }
    pthread_mutex_unlock (&self->lock);
    *done = k;
    return wal_note_end (self, wal_current (self), err);
}

static int write_control (wal_t *self, enum record_type type, uint64_t index,
                          uint64_t term, dfs_error_t *err)
{
    int rc = begin (self, RECORD_HEADER, err);
    return rc == DFS_OK ? write_here (self, type, index, term, err) : rc;
}

int wal_truncate (wal_t *self, uint64_t index, dfs_error_t *err)
{
    dfs_error_t local;
    err = err ? err : &local;
    assert (index >= self->places.first);
    if (!self->failed.code && index > places_last (&self->places))
        return DFS_OK;
    int rc = write_control (self, RECORD_TRUNCATE, index, 0, err);
    if (rc != DFS_OK)
        return rc;
    pthread_mutex_lock (&self->lock);
    places_truncate (&self->places, index);
    pthread_mutex_unlock (&self->lock);
    return wal_note_end (self, wal_current (self), err);
}

/* Removes the segments before that of the first entry, as far as nobody reads them. */
static void drop_segments (wal_t *self)
{
    pthread_mutex_lock (&self->lock);
    const log_place_t *first = places_get (&self->places, self->places.first);
    uint64_t keep = first ? first->seq : wal_current (self)->header.seq;
    if (!archive_empty (&self->archive))
        keep = self->archive.seq;
    wal_forget_scans (self, keep);
    size_t n = 0;
    while (self->segments[n]->header.seq < keep && !self->segments[n]->refs)
        spare_remove (self->spare, self->segments[n++]);
    self->n_segments -= n;
    memmove (self->segments, self->segments + n,
             self->n_segments * sizeof *self->segments);
    pthread_mutex_unlock (&self->lock);
}

int wal_reset (wal_t *self, uint64_t index, uint64_t term, dfs_error_t *err)
{
    dfs_error_t local;
    err = err ? err : &local;
    int rc = write_control (self, RECORD_RESET, index, term, err);
    if (rc != DFS_OK)
        return rc;
    pthread_mutex_lock (&self->lock);
    archive_clear (&self->archive);
    places_reset (&self->places, index, term);
    pthread_mutex_unlock (&self->lock);
    drop_segments (self);
    return wal_note_end (self, wal_current (self), err);
}

/* The mark tells recovery where the log ends once the older segments are gone. */
int wal_seal (wal_t *self, uint64_t index, dfs_error_t *err)
{
    const uint64_t last = places_last (&self->places);

    if (index <= self->sealed || index > last)
        return DFS_OK;
    if (begin (self, SIZE_MAX, err) ||
        write_here (self, RECORD_MARK, last, wal_term (self, last), err) ||
        wal_sync (self, err) || wal_note_end (self, wal_current (self), err))
        return err->code;
    self->sealed = last;
    drop_segments (self);
    return DFS_OK;
}

void wal_trim (wal_t *self, uint64_t index)
{
    pthread_mutex_lock (&self->lock);
    archive_trim (&self->archive, index + 1);
    places_trim (&self->places, index);
    pthread_mutex_unlock (&self->lock);
    drop_segments (self);
}

int wal_sync (wal_t *self, dfs_error_t *err)
{
    if (!self->unsynced)
        return DFS_OK;
    pthread_mutex_lock (&self->lock);
    size_t n = 0;
    segment_t **dirty = calloc (self->n_segments, sizeof (segment_t *));
    if (!dirty)
        abort ();
    for (size_t i = 0; i < self->n_segments; i++)
        if (self->segments[i]->header.seq >= self->synced) {
            dirty[n++] = self->segments[i];
            self->segments[i]->refs++;
        }
    uint64_t last = wal_current (self)->header.seq;
    pthread_mutex_unlock (&self->lock);
    int rc = DFS_OK;
    for (size_t i = 0; rc == DFS_OK && i < n; i++)
        rc = io_fdatasync (dirty[i]->fd, err);
    pthread_mutex_lock (&self->lock);
    for (size_t i = 0; i < n; i++)
        dirty[i]->refs--;
    if (rc == DFS_OK)
        self->synced = last;
    pthread_mutex_unlock (&self->lock);
    free (dirty);
    return rc == DFS_OK ? rc : wrap (err, "cannot sync the journal");
}

void wal_close (wal_t **self_p)
{
    wal_t *self = *self_p;
    if (!self)
        return;
    dfs_error_t err;
    if (self->opened && !self->failed.code && !self->unsynced &&
        wal_current (self)->header.size - self->end >= RECORD_HEADER &&
        write_control (self, RECORD_MARK, places_last (&self->places), 0, &err))
        log_warn ("journal_unmarked", "err=%s", err.text);
    if (self->opened && !self->failed.code && wal_sync (self, &err))
        log_warn ("journal_unsynced", "err=\"%s\"", err.text);
    spare_destroy (&self->spare);
    for (size_t i = 0; i < self->n_segments; i++)
        segment_close (&self->segments[i]);
    free (self->segments);
    free (self->group);
    wal_forget_scans (self, UINT64_MAX);
    archive_clear (&self->archive);
    places_release (&self->places);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}
