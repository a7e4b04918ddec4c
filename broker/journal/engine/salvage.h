/* SPDX-License-Identifier: MPL-2.0 */
/* Rebuilds a damaged log. The new log starts after a base entry, which the namespace
 * holds, and has every readable entry that provably continues it. The functions run on
 * the calling thread, while the log is closed. */
#ifndef BROKER_JOURNAL_ENGINE_SALVAGE_H
#define BROKER_JOURNAL_ENGINE_SALVAGE_H

#include "broker/journal/raft/raft_tail.h"

typedef struct salvage {
    entry_id_t base;     /* set by the caller; a term of 0 is looked up in the log */
    raft_tail_t entries; /* after the base */
    entry_id_t last;     /* of the new log */
    entry_id_t floor;    /* zero unless an acknowledged entry may be lost */
    uint64_t epoch;      /* the highest that was found */
    uint64_t *seqs;      /* of the old segments */
    size_t n_seqs;
} salvage_t;

/* Reads the segments in DIR, and changes nothing. A read error may be temporary, so the
 * function fails if it meets one and entries would be lost. */
int salvage_read (salvage_t *self, const char *dir, const witness_state_t *witness,
                  dfs_error_t *err);
/* Writes the new segment, and advances END to it. A gap in the numbers keeps the log
 * damaged until salvage_remove has ended, so that an interrupted repair is repeated. */
int salvage_write (const salvage_t *self, const char *dir, uint64_t segment_size,
                   log_end_t *end, dfs_error_t *err);
int salvage_remove (const salvage_t *self, const char *dir, dfs_error_t *err);
void salvage_release (salvage_t *self);

#endif
