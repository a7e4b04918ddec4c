/* SPDX-License-Identifier: MPL-2.0 */
/* A hole is a range without valid records. It can hide a truncation, so consecutive
 * indexes alone do not prove that two entries belong to the same log. */
#include "broker/journal/engine/salvage.h"

#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/param.h>

#include "broker/journal/log/segment.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/units.h"

#define KEEP_BYTES (256 * MIB) /* further entries are fetched again */
#define PAGE       4096

typedef struct scan {
    salvage_t *out;
    const witness_state_t *witness;
    bool linked;       /* no hole lies between the kept entries and this record */
    bool whole;        /* the last record is linked, and no file is cut after it */
    bool reached;      /* a record ends at or after the witnessed end */
    uint64_t next_seq; /* the log continues in this unread segment, or 0 */
    entry_id_t bound;  /* of the entries that may have been acknowledged */
    dfs_error_t unreadable;
} scan_t;

static uint64_t term_at (const salvage_t *self, uint64_t index)
{
    const wal_entry_t *entry = raft_tail_get (&self->entries, index);

    return entry ? entry->term : index == self->base.index ? self->base.term : 0;
}

/* Two entries of one term come from the same leader's log. The leader of the current
 * term has the base, because the base is committed. */
static bool continues (const scan_t *scan, const record_t *record)
{
    const salvage_t *out = scan->out;

    return record->index == raft_tail_last (&out->entries) + 1 &&
           (scan->linked || record->index == 1 ||
            record->term == term_at (out, record->index - 1) ||
            (!out->entries.n && record->term == scan->witness->vote.term));
}

static void take_record (scan_t *scan, const record_t *record)
{
    salvage_t *out = scan->out;
    const bool entry = record_is_entry (record->type);

    if (!entry && record->type != RECORD_RESET && record->type != RECORD_TRUNCATE)
        return;
    if (record->index == out->base.index && !out->entries.n && !out->base.term)
        out->base.term = record->term;
    /* An interrupted repair has left copies of the kept entries. */
    if (record->term && record->term == term_at (out, record->index)) {
        scan->linked = true;
        return;
    }
    raft_tail_truncate (&out->entries, MAX (record->index, out->base.index + 1));
    if (!entry) {
        scan->linked &=
            record->type == RECORD_TRUNCATE && record->index > out->base.index;
        return;
    }
    scan->linked = continues (scan, record) && out->entries.bytes < KEEP_BYTES;
    if (scan->linked)
        raft_tail_push (&out->entries,
                        &(wal_entry_t){record->index, record->term, record->type,
                                       record->len, record->data});
}

/* Accounts for a record after the witnessed end. */
static void raise_bound (scan_t *scan, const record_t *record)
{
    entry_id_t id = {record->term, record->index};

    if ((record->type == RECORD_OPENED || record->type == RECORD_MARK) &&
        id.index > scan->bound.index)
        id.term = scan->witness->vote.term;
    if (entry_id_before (scan->bound, id))
        scan->bound = id;
}

static void scan_records (scan_t *scan, const segment_header_t *header,
                          const uint8_t *bytes, uint64_t size)
{
    const log_end_t *end = &scan->witness->end;
    uint64_t hole = SEGMENT_HEADER; /* the end of the last record */
    record_t record;

    scan->linked &= scan->next_seq == header->seq;
    scan->whole &= size == header->size;
    if (scan->next_seq == header->seq)
        scan->next_seq = 0;
    for (uint64_t at = hole; at + RECORD_HEADER <= size; at = MAX (at + 8, hole)) {
        if (record_peek (bytes + at, at, size, header->salt, &record) != RECORD_VALID ||
            record.epoch < scan->out->epoch ||
            !record_check (bytes + at, header->salt, &record))
            continue;
        if (at > hole && record.durable <= hole &&
            log_end_reached (end, header->seq, hole))
            continue; /* the rest of a torn write */
        scan->linked &= at == hole;
        scan->out->epoch = record.epoch;
        take_record (scan, &record);
        scan->whole = scan->linked && size == header->size;
        if (log_end_reached (end, header->seq, at))
            raise_bound (scan, &record);
        hole = at + record_size (record.len);
        scan->reached = log_end_reached (end, header->seq, hole);
        scan->next_seq = 0;
        if (record.type == RECORD_SEALED || hole + RECORD_HEADER > size) {
            scan->next_seq = header->seq + 1;
            scan->linked &= size == header->size;
            return;
        }
    }
}

static int scan_segment (scan_t *scan, const char *dir, uint64_t seq, dfs_error_t *err)
{
    const log_end_t *end = &scan->witness->end;
    char path[PATH_MAX + 32];
    uint64_t size = 0;

    segment_path (dir, seq, path, sizeof path);
    const int fd = io_open (path, O_RDONLY, 0, err);
    if (fd < 0)
        return fd;
    const int rc = io_size (fd, &size, err);
    size = MIN (size, 2 * KEEP_BYTES);
    uint8_t *bytes = memory_zalloc (size + SEGMENT_HEADER);
    segment_header_t header = {end->seq, size, (uint32_t)end->salt};

    if (io_pread (fd, bytes, size, 0, NULL) < 0)
        for (uint64_t at = 0; at < size; at += PAGE)
            io_pread (fd, bytes + at, MIN (PAGE, size - at), at, &scan->unreadable);
    io_close (fd);
    /* The witness stands in for a damaged header of its own segment. */
    segment_header_decode (bytes, &header, NULL);
    if (header.seq == seq)
        scan_records (scan, &header, bytes, size);
    free (bytes);
    return rc;
}

int salvage_read (salvage_t *self, const char *dir, const witness_state_t *witness,
                  dfs_error_t *err)
{
    scan_t scan = {.out = self, .witness = witness, .bound = witness->end.last};
    const bool current =
        witness->end.seq && (witness->boot == WITNESS_CLOSED ||
                             (witness->boot && witness->boot == witness_boot ()));
    int rc = segment_list (dir, &self->seqs, &self->n_seqs, err);

    if (rc == DFS_ENOENT)
        rc = DFS_OK;
    if (!self->base.term && self->base.index == scan.bound.index)
        self->base.term = scan.bound.term;
    raft_tail_reset (&self->entries, self->base.index + 1);
    for (size_t i = 0; rc == DFS_OK && i < self->n_seqs; i++)
        rc = scan_segment (&scan, dir, self->seqs[i], err);
    self->last.index = raft_tail_last (&self->entries);
    self->last.term = term_at (self, self->last.index);
    if (scan.bound.index < self->base.index || (!witness->end.seq && !scan.whole) ||
        (!current && (!scan.reached || scan.next_seq || scan.unreadable.code)))
        scan.bound = (entry_id_t){witness->vote.term, UINT64_MAX};
    if (entry_id_before (scan.bound, witness->floor))
        scan.bound = witness->floor;
    if (rc < 0 || !entry_id_before (self->last, scan.bound))
        return rc;
    self->floor = scan.bound;
    return scan.unreadable.code
               ? fail (err, DFS_EIO, "cannot read the journal in %s: %s", dir,
                       scan.unreadable.text)
               : DFS_OK;
}

int salvage_write (const salvage_t *self, const char *dir, uint64_t segment_size,
                   log_end_t *end, dfs_error_t *err)
{
    const uint64_t newest = self->n_seqs ? self->seqs[self->n_seqs - 1] : 0;
    record_t record = {.index = self->base.index,
                       .term = self->base.term,
                       .durable = SEGMENT_HEADER,
                       .epoch = (uint32_t)end->epoch,
                       .type = RECORD_RESET};
    size_t len = RECORD_HEADER, at = RECORD_HEADER;

    for (uint64_t i = self->base.index + 1; i <= self->last.index; i++)
        len += record_size (raft_tail_get (&self->entries, i)->len);
    const uint64_t size =
        MAX (segment_next_size (0, segment_size), roundup (SEGMENT_HEADER + len, PAGE));
    segment_t *segment = segment_create (dir, MAX (newest, end->seq) + 2, size, err);
    if (!segment)
        return err->code;
    const segment_header_t header = segment->header;
    uint8_t *bytes = memory_alloc (len);

    record_encode (&record, header.salt, bytes);
    for (; at < len; at += record_size (record.len)) {
        const wal_entry_t *entry = raft_tail_get (&self->entries, ++record.index);

        record.term = entry->term;
        record.type = entry->type;
        record.len = entry->len;
        record.data = entry->data;
        record_encode (&record, header.salt, bytes + at);
    }
    int rc = io_pwrite (segment->fd, bytes, len, SEGMENT_HEADER, err);
    if (rc == DFS_OK)
        rc = io_fdatasync (segment->fd, err);
    free (bytes);
    segment_close (&segment);
    *end = (log_end_t){header.seq, SEGMENT_HEADER + len, header.salt, end->epoch,
                       self->last};
    return rc;
}

int salvage_remove (const salvage_t *self, const char *dir, dfs_error_t *err)
{
    char path[PATH_MAX + 32];

    for (size_t i = 0; i < self->n_seqs; i++) {
        segment_path (dir, self->seqs[i], path, sizeof path);
        if (io_unlink (path, err) < 0)
            return err->code;
    }
    return io_sync_dir (dir, err);
}

void salvage_release (salvage_t *self)
{
    raft_tail_release (&self->entries);
    free (self->seqs);
}
