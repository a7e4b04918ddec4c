/* SPDX-License-Identifier: MPL-2.0 */
/* The index of the archived segments. A segment is archived when the namespace holds
 * all of its entries, so that only followers and backups still read it. The index has
 * one row for each segment and for each term, and none for an entry. It is stored in
 * the file `archive`, so that a start need not read these segments
 * (doc/format/journal.md).
 *
 * The lock of the write-ahead log guards an archive_t. */
#ifndef BROKER_JOURNAL_LOG_ARCHIVE_H
#define BROKER_JOURNAL_LOG_ARCHIVE_H

#include <stdbool.h>

#include "broker/journal/log/places.h"
#include "broker/journal/log/segment.h"

#define ARCHIVE_FILE "archive"

typedef struct archive_term {
    uint64_t first; /* index of the first archived entry with this term */
    uint64_t term;
} archive_term_t;

/* A zeroed archive is empty. */
typedef struct archive {
    uint64_t first, end; /* the entries are FIRST to END - 1 */
    uint64_t seq;        /* number of the segment that starts[0] describes */
    uint64_t *starts;    /* the first index in each segment */
    size_t n_starts, starts_cap;
    archive_term_t *terms;
    size_t n_terms, terms_cap;
} archive_t;

static inline bool archive_has (const archive_t *self, uint64_t index)
{
    return index >= self->first && index < self->end;
}

static inline bool archive_empty (const archive_t *self)
{
    return self->first == self->end;
}

void archive_clear (archive_t *self);
/* Appends the entry INDEX, which follows the last one. */
void archive_add (archive_t *self, uint64_t index, const log_place_t *place);
/* Forgets the entries before FIRST. */
void archive_trim (archive_t *self, uint64_t first);

/* Return the term and the segment number of an archived entry. */
uint64_t archive_term (const archive_t *self, uint64_t index);
uint64_t archive_segment (const archive_t *self, uint64_t index);
/* Returns the first archived index in segment SEQ or a later one, or END. */
uint64_t archive_start (const archive_t *self, uint64_t seq);

/* Writes the file in DIR durably. LIVE is the segment that holds the entry END. */
int archive_save (const archive_t *self, const char *dir, const segment_header_t *live,
                  dfs_error_t *err);
/* Reads the file in DIR, and returns the position among the N SEGMENTS at which
 * recovery must start. Returns 0 and leaves SELF empty if the file is missing or
 * damaged, or describes other segments. */
size_t archive_load (archive_t *self, const char *dir, segment_t *const *segments,
                     size_t n);
/* Fails if the file in DIR is damaged. With REPAIR, it removes that file instead. */
int archive_check (const char *dir, bool repair, dfs_error_t *err);

#endif
