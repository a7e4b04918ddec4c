/* SPDX-License-Identifier: MPL-2.0 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/io.h"
#include "common/log.h"

#include "broker/journal/log/recover.h"
#include "broker/journal/log/wal_private.h"

static int recovered (uint64_t seq, uint64_t offset, const record_t *record, void *arg,
                      dfs_error_t *err)
{
    wal_t *self = arg;
    places_t *places = &self->places;
    if (!self->started) {
        bool entry = record_is_entry (record->type) || record->type == RECORD_TRUNCATE;
        places_reset (places, record->index - (entry && record->index),
                      entry ? 0 : record->term);
        self->sealed =
            (archive_empty (&self->archive) ? places->first : self->archive.first) - 1;
    }
    uint64_t next = places->first + places->n;
    const log_place_t *before = places_get (places, next - 1);
    switch (record->type) {
    case RECORD_COMMAND:
    case RECORD_BARRIER:
    case RECORD_CHANGE:
        if (record->index != next)
            return fail (err, DFS_EDAMAGED,
                         "found log entry %" PRIu64 ", but expected entry %" PRIu64,
                         record->index, next);
        if (before && record->term < before->term)
            return fail (err, DFS_EDAMAGED,
                         "log entry %" PRIu64 " has term %" PRIu64
                         ", but follows an entry of the later term %" PRIu64,
                         record->index, record->term, before->term);
        places_push (places,
                     &(log_place_t){record->term, (uint32_t)seq, (uint32_t)offset,
                                    record->len, record->type});
        break;
    case RECORD_TRUNCATE:
        if (record->index > next)
            return fail (err, DFS_EDAMAGED,
                         "a record truncates the log at entry %" PRIu64
                         ", but the log ends at entry %" PRIu64,
                         record->index, next - 1);
        /* What it cut at may have been in a segment that was removed since. */
        if (record->index < places->first)
            places_reset (places, record->index - 1, 0);
        else
            places_truncate (places, record->index);
        break;
    case RECORD_RESET:
        places_reset (places, record->index, record->term);
        break;
    default:
        if (record->index != next - 1)
            return fail (err, DFS_EDAMAGED,
                         "a record says that the log ends at entry %" PRIu64
                         ", but it ends at entry %" PRIu64,
                         record->index, next - 1);
        break;
    }
    self->started = true;
    return DFS_OK;
}

static int open_segments (wal_t *self, dfs_error_t *err)
{
    uint64_t *seqs;
    size_t n;
    int rc = segment_list (self->dir, &seqs, &n, err);
    for (size_t i = 0; rc == DFS_OK && i < n; i++) {
        if (i && seqs[i] != seqs[i - 1] + 1) {
            char path[PATH_MAX];
            segment_path (self->dir, seqs[i - 1] + 1, path, sizeof path);
            rc = fail (err, DFS_EDAMAGED, "journal segment %s is missing", path);
            break;
        }
        segment_t *segment = segment_open (self->dir, seqs[i], err);
        if (segment)
            wal_push_segment (self, segment);
        else
            rc = err->code;
    }
    free (seqs);
    return rc;
}

/* What lies behind the last one in use: keeps one as the spare, removes others. */
static segment_t *leave_spare (wal_t *self, size_t used)
{
    while (self->n_segments > used + 1) {
        char path[PATH_MAX];
        segment_path (self->dir, wal_current (self)->header.seq, path, sizeof path);
        segment_close (&self->segments[--self->n_segments]);
        if (io_unlink (path, NULL) || io_sync_dir (self->dir, NULL))
            log_warn ("journal_segment_stays", "path=%s", path);
    }
    if (self->n_segments == used)
        return NULL;
    return self->segments[--self->n_segments];
}

int wal_recover (wal_t *self, const wal_config_t *wanted, dfs_error_t *err)
{
    int rc = open_segments (self, err);
    if (rc != DFS_OK)
        return rc;
    char temporary[PATH_MAX + sizeof SEGMENT_TEMPORARY];
    snprintf (temporary, sizeof temporary, "%s/" SEGMENT_TEMPORARY, self->dir);
    if (!self->read_only)
        io_unlink (temporary, NULL);
    /* A name may be in memory alone, when its maker was killed before the sync. */
    rc = io_sync_dir (self->dir, err);
    if (rc != DFS_OK)
        return rc;
    if (self->n_segments == 0) {
        if (wanted->exists)
            return fail (err, DFS_EDAMAGED, "%s: all journal segments are missing",
                         self->dir);
        uint64_t size = segment_next_size (0, self->segment_size);
        segment_t *segment = segment_create (self->dir, 1, size, err);
        if (!segment)
            return err->code;
        wal_push_segment (self, segment);
    }
    const size_t live =
        archive_load (&self->archive, self->dir, self->segments, self->n_segments);
    recover_config_t config = {
        self->dir, self->segments + live, self->n_segments - live, recovered,
        self,      self->read_only};
    recover_end_t end = {0};
    rc = recover_run (&config, &end, err);
    if (self->archive.end != self->places.first) /* the log was reset since */
        archive_clear (&self->archive);
    if (rc != DFS_OK)
        return rc;
    const segment_t *current = self->segments[live + end.segment];
    const log_end_t *known = &wanted->reaches;
    if (!log_end_reached (known, current->header.seq, end.offset) ||
        (!self->started && known->last.index))
        return fail (err, DFS_EDAMAGED,
                     "journal segment %s/%016" PRIx64 ".wal is damaged: it was durable "
                     "up to offset %" PRIu64 " (log entry %" PRIu64 ")",
                     self->dir, known->seq, known->offset, known->last.index);
    self->end = end.offset;
    self->epoch = end.epoch + 1;
    rc = wal_note_end (self, current, err);
    if (rc != DFS_OK || self->read_only)
        return rc;
    segment_t *ready = leave_spare (self, live + end.segment + 1);
    const segment_t *last = ready ? ready : wal_current (self);
    self->spare = spare_new (self->dir, self->segment_size, &last->header, ready);
    return DFS_OK;
}
