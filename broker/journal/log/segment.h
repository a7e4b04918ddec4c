/* SPDX-License-Identifier: MPL-2.0 */
/* One file of the write-ahead log: preallocated, filled with zeros and made durable
 * under its final name before it is used, so that a write into it changes no metadata
 * and can not run out of space. Threads: a segment is shared under its owner's lock;
 * the functions here keep no state but the segment itself. */
#ifndef BROKER_JOURNAL_LOG_SEGMENT_H
#define BROKER_JOURNAL_LOG_SEGMENT_H

#include <stdint.h>

#include "common/error.h"

#include "broker/journal/log/record.h"

#define SEGMENT_TEMPORARY "prepare.tmp"

typedef struct segment {
    segment_header_t header;
    int fd;
    uint32_t refs; /* readers at work; the owner's lock guards it */
} segment_t;

/* Path of segment SEQ in DIR: "DIR/%016x.wal". OUT has CAP bytes. */
void segment_path (const char *dir, uint64_t seq, char *out, size_t cap);
/* The numbers of the segments in DIR, in order; *SEQS is returned owned. */
int segment_list (const char *dir, uint64_t **seqs, size_t *n, dfs_error_t *err);

/* Size of the segment that follows one of PREVIOUS bytes (0 for the first segment).
 * Sizes double up to MAX. The smallest segment holds the largest record, if MAX does. */
uint64_t segment_next_size (uint64_t previous, uint64_t max);

/* Makes segment SEQ of SIZE bytes. On failure nothing is left. Returns owned. */
segment_t *segment_create (const char *dir, uint64_t seq, uint64_t size,
                           dfs_error_t *err);
/* Opens segment SEQ and checks its header and size. Returns owned. */
segment_t *segment_open (const char *dir, uint64_t seq, dfs_error_t *err);
/* Copies SELF with a new descriptor, which the caller closes unless it is negative. */
void segment_duplicate (const segment_t *self, segment_t *out);
void segment_close (segment_t **self_p);

#endif
