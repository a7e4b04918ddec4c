/* SPDX-License-Identifier: MPL-2.0 */
/* The witness is a file outside the journal directory that repeats this broker's
 * promises: the durable end of its log, its vote, and the set of brokers. It tells
 * damage from a torn write, and is sufficient to rebuild a journal
 * (doc/format/journal.md). It never runs ahead of the durable log.
 *
 * Any thread that may wait for the disk can use a witness_t. */
#ifndef BROKER_JOURNAL_LOG_WITNESS_H
#define BROKER_JOURNAL_LOG_WITNESS_H

#include <stdbool.h>

#include "broker/journal/log/point.h"
#include "broker/journal/log/vote.h"

#define WITNESS_FILE   "witness"
#define WITNESS_CLOSED 1 /* in `boot`: the broker stopped cleanly */

typedef struct entry_id {
    uint64_t term, index;
} entry_id_t;

/* Returns true if a log that ends at A is less up to date than one that ends at B. */
static inline bool entry_id_before (entry_id_t a, entry_id_t b)
{
    return a.term != b.term ? a.term < b.term : a.index < b.index;
}

typedef struct log_end {
    uint64_t seq, offset, salt; /* of the segment that is written */
    uint64_t epoch;             /* of the writer */
    entry_id_t last;
} log_end_t;

static inline bool log_end_reached (const log_end_t *end, uint64_t seq, uint64_t offset)
{
    return seq != end->seq ? seq > end->seq : offset >= end->offset;
}

typedef struct witness_state {
    uint64_t id;   /* of the broker */
    uint64_t boot; /* witness_boot while END follows every write, or 0 */
    log_end_t end;
    vote_t vote;
    entry_id_t floor;     /* see raft_floor.c */
    raft_point_t members; /* only the founding ID and the committed configuration */
} witness_state_t;

typedef struct witness witness_t;

/* Returns a number that changes when the host starts, or 0 if it is unknown. */
uint64_t witness_boot (void);
/* Reads the file in the data directory DIR. Returns 1, or 0 if there is none. OUT is
 * zero unless the result is 1. */
int witness_load (const char *dir, witness_state_t *out, dfs_error_t *err);
/* Replaces that file durably. */
int witness_store (const char *dir, const witness_state_t *state, dfs_error_t *err);

/* Keeps the file in DIR current. Nothing is written before the first witness_save. */
witness_t *witness_new (const char *dir, const witness_state_t *state);
void witness_destroy (witness_t **self_p);
/* Locks the state, which the caller may change before it calls witness_save. */
witness_state_t *witness_edit (witness_t *self);
/* Writes and unlocks the state. A full disk postpones that until witness_check. */
int witness_save (witness_t *self, bool sync, dfs_error_t *err);
/* Restores a damaged file, syncs recent changes, and returns the vote in *VOTE. */
int witness_check (witness_t *self, vote_t *vote, dfs_error_t *err);

#endif
