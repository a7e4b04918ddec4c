/* SPDX-License-Identifier: MPL-2.0 */
/* Verifies the segments of an open log in steps of bounded size. One thread at a time
 * may do so. It reads through duplicated descriptors, so it delays neither the writer
 * nor the removal of a segment. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "broker/journal/log/wal_private.h"
#include "common/clock.h"
#include "common/daemon/recheck.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/page_cache.h"
#include "common/units.h"

#define STEP_BYTES (4 * MIB)
#define FULL_EVERY (3600 * SEC)

/* Returns the number of the first segment that is not archived. The lock is held. */
static uint64_t first_live (const wal_t *self)
{
    const log_place_t *first = places_get (&self->places, self->places.first);

    return first ? first->seq : self->written.seq;
}

/* Copies the first written segment from SEQ on, or else the spare one. OUT has no
 * descriptor if there is no such segment. */
static void borrow (wal_t *self, uint64_t seq, segment_t *out)
{
    *out = (segment_t){.fd = -1};
    pthread_mutex_lock (&self->lock);
    seq = MAX (seq, self->segments[0]->header.seq);
    const uint64_t last = wal_current (self)->header.seq;
    if (seq <= last)
        segment_duplicate (wal_segment (self, seq), out);
    pthread_mutex_unlock (&self->lock);
    if (seq == last + 1 && self->spare)
        spare_peek (self->spare, out);
}

/* Returns the error ERR of segment SEQ, unless trimming that segment repairs it. */
static int report (wal_t *self, uint64_t seq, dfs_error_t *err)
{
    pthread_mutex_lock (&self->lock);
    const bool trims = seq < self->segments[0]->header.seq ||
                       (seq < first_live (self) && !self->read_only &&
                        (err->code == DFS_EDAMAGED || err->code == DFS_EIO));
    if (trims && seq >= self->archive.seq)
        wal_give_up_segment (self, archive_start (&self->archive, seq), err);
    pthread_mutex_unlock (&self->lock);
    return trims ? DFS_OK : err->code;
}

static int check_header (const wal_t *self, const segment_t *segment, dfs_error_t *err)
{
    char path[PATH_MAX + 32];

    segment_path (self->dir, segment->header.seq, path, sizeof path);
    if (recheck_file (segment->fd, path, err) < 0)
        return err->code = DFS_EDAMAGED;
    segment_t *found = segment_open (self->dir, segment->header.seq, err);
    if (!found)
        return err->code;
    segment_close (&found);
    return DFS_OK;
}

/* Advances the cursor through the records before END, by at most *BUDGET bytes. Returns
 * 1 at the end of the segment, and 0 if the budget is used up. Only a full pass reads
 * the disk. The other passes skip the rest of a segment that is not cached. */
static int check_records (wal_t *self, const segment_t *segment, uint64_t end,
                          size_t *budget, dfs_error_t *err)
{
    const uint32_t salt = segment->header.salt;
    const uint64_t base = self->check.offset, len = MIN (end - base, *budget);

    if (!self->check.full && page_cache_lacks (segment->fd, base, base + len)) {
        self->check.evicted = segment->header.seq;
        return 1;
    }
    uint8_t *bytes = memory_alloc (len + 1);
    record_t record = {0};
    uint64_t at = 0;

    if (self->check.full && len)
        posix_fadvise (segment->fd, (off_t)base, (off_t)len, POSIX_FADV_DONTNEED);
    int rc = io_pread (segment->fd, bytes, len, base, err);
    while (rc == DFS_OK && at + RECORD_HEADER <= len && record.type != RECORD_SEALED) {
        const bool plausible =
            record_peek (bytes + at, base + at, end, salt, &record) == RECORD_VALID;
        if (plausible && at + record_size (record.len) > len)
            break;
        if (plausible && record_check (bytes + at, salt, &record))
            at += record_size (record.len);
        else
            rc = fail (err, DFS_EDAMAGED, "the record is damaged");
    }
    free (bytes);
    *budget -= len;
    self->check.offset += at;
    if (rc < 0)
        return wrap (err, "journal segment %s/%016" PRIx64 ".wal, offset %" PRIu64,
                     self->dir, segment->header.seq, base + at);
    return (record.type == RECORD_SEALED && !record.len) ||
           base + at + RECORD_HEADER > end;
}

static int continue_pass (wal_t *self, dfs_error_t *err)
{
    size_t budget = STEP_BYTES;
    segment_t segment;

    pthread_mutex_lock (&self->lock);
    const log_end_t written = self->written;
    const uint64_t live = first_live (self);
    pthread_mutex_unlock (&self->lock);
    if (!self->check.seq) {
        self->check.full = clock_mono () >= self->check.full_at;
        if (self->check.full)
            self->check.evicted = 0;
        self->check.seq = self->check.full ? 1 : MAX (live, self->check.evicted + 1);
        self->check.offset = SEGMENT_HEADER;
    }
    while (self->check.seq <= written.seq) {
        borrow (self, self->check.seq, &segment);
        if (segment.fd < 0)
            return fail_errno (err, "cannot check the journal in %s", self->dir);
        const uint64_t seq = segment.header.seq;
        const uint64_t end = seq == written.seq ? written.offset : segment.header.size;
        const bool trimmed = seq != self->check.seq;
        const int rc = trimmed ? 1 : check_records (self, &segment, end, &budget, err);

        if (seq < live)
            posix_fadvise (segment.fd, 0, (off_t)self->check.offset,
                           POSIX_FADV_DONTNEED);
        io_close (segment.fd);
        if (rc == 0 || (rc < 0 && report (self, seq, err) < 0))
            return rc;
        self->check.seq = seq + !trimmed;
        self->check.offset = SEGMENT_HEADER;
    }
    if (self->check.full)
        self->check.full_at = clock_mono () + FULL_EVERY;
    self->check.seq = 0;
    return 1;
}

int wal_check (wal_t *self, dfs_error_t *err)
{
    segment_t segment;

    for (borrow (self, 0, &segment); segment.fd >= 0;
         borrow (self, segment.header.seq + 1, &segment)) {
        const int rc = check_header (self, &segment, err);

        io_close (segment.fd);
        if (rc < 0 && report (self, segment.header.seq, err) < 0)
            return rc;
    }
    const int rc = archive_check (self->dir, !self->read_only, err);
    return rc < 0 ? rc : continue_pass (self, err);
}
