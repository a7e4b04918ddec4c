/* SPDX-License-Identifier: MPL-2.0 */
/* The log's own state, for the files of which it is made: wal.c (writing), wal_open.c
 * (recovery), wal_read.c, wal_archive.c. */
#ifndef BROKER_JOURNAL_LOG_WAL_PRIVATE_H
#define BROKER_JOURNAL_LOG_WAL_PRIVATE_H

#include <limits.h>
#include <pthread.h>

#include "broker/journal/log/archive.h"
#include "broker/journal/log/places.h"
#include "broker/journal/log/segment.h"
#include "broker/journal/log/spare.h"
#include "broker/journal/log/wal.h"

#define WAL_SCANS 8 /* one for each follower and backup that may be catching up */

typedef struct wal_span {
    uint32_t offset; /* 0: the entry was not found */
    uint32_t len;
} wal_span_t;

/* The positions of the N entries from FIRST on, in the archived segment SEQ. */
typedef struct wal_scan {
    uint64_t seq; /* 0: the slot is free */
    uint64_t first;
    size_t n;
    wal_span_t *spans;
    uint64_t used;
} wal_scan_t;

struct wal {
    char dir[PATH_MAX];
    bool unsynced;
    bool read_only;
    bool opened;    /* this writer's epoch has begun */
    uint32_t epoch; /* of this writer */
    bool started;   /* recovery met a record: the first index is known */
    uint64_t end;   /* next offset in the last segment */
    uint8_t *group; /* what is being written, GROUP_CAP bytes */
    size_t group_cap;
    uint64_t segment_size;
    dfs_error_t failed; /* code 0 while all is well */
    _Atomic uint64_t sealed; /* see wal_sealed */
    spare_t *spare;
    witness_t *witness; /* may be NULL */
    struct {
        uint64_t seq, offset; /* of the next record; SEQ is 0 between passes */
        bool full; /* the pass includes the archive, and bypasses the page cache */
        uint64_t full_at;
        uint64_t evicted; /* segments up to this one wait for the next full pass */
    } check;              /* of the thread that calls wal_check */
    pthread_mutex_t lock; /* guards the rest against readers */
    segment_t **segments; /* those in use, oldest first, numbers without a gap */
    size_t n_segments;
    uint64_t synced; /* segments before this one are, without `unsynced` all */
    log_end_t written;
    archive_t archive;
    places_t places; /* of the entries that follow the archive */
    wal_scan_t scans[WAL_SCANS];
    uint64_t scans_used;
    uint64_t readable; /* see wal_readable */
};

static inline segment_t *wal_segment (const wal_t *self, uint64_t seq)
{
    return self->segments[seq - self->segments[0]->header.seq];
}

/* The segment that is written. */
static inline segment_t *wal_current (const wal_t *self)
{
    return self->segments[self->n_segments - 1];
}

/* Publishes the end of the last write to wal_end and to the witness. */
int wal_note_end (wal_t *self, const segment_t *segment, dfs_error_t *err);

/* Takes SEGMENT as the last one. */
void wal_push_segment (wal_t *self, segment_t *segment);

/* Recovers the log from the files in its directory, or makes a new one, and starts the
 * helper. */
int wal_recover (wal_t *self, const wal_config_t *config, dfs_error_t *err);

/* wal_archive.c. The caller holds the lock. */
/* Returns the positions of up to MAX_BYTES of the entries FROM to TO in *PLACES, which
 * the caller frees. FROM is archived. The function may release the lock temporarily. */
int wal_find_archived (wal_t *self, uint64_t from, uint64_t to, size_t max_bytes,
                       log_place_t **places, size_t *n, dfs_error_t *err);
/* Records that the archived entry INDEX is unreadable, and returns DFS_EPRUNED. */
int wal_give_up_segment (wal_t *self, uint64_t index, dfs_error_t *err);
/* Frees the scans of the segments with numbers below BEFORE. */
void wal_forget_scans (wal_t *self, uint64_t before);

#endif
