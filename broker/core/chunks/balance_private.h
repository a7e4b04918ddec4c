/* SPDX-License-Identifier: MPL-2.0 */
/* The state that the files of the balance module share: balance.c decides when and how
 * fast replicas move, and balance_choose.c picks sources and targets. Only the storage
 * thread uses it. */
#ifndef BROKER_CORE_CHUNKS_BALANCE_PRIVATE_H
#define BROKER_CORE_CHUNKS_BALANCE_PRIVATE_H

#include "broker/core/chunks/balance.h"
#include "broker/core/chunks/walk.h"

/* Fill is measured in thousandths of a worker's capacity. */
#define START_DEVIATION 50 /* from the mean; above it, a run starts automatically */
#define STOP_DEVIATION  40 /* a run ends when all workers are within this */
#define MOVES_MAX       64 /* in flight */
#define BYTES_MAX       (256 * MIB)
#define RATE_MIN        (2 * MIB) /* bytes/s per worker in an automatic run */
#define BUSY_DIVISOR    8         /* divides these three while clients are busy */
/* An automatic run aims at this utilization of the disks, in thousandths. */
#define UTILIZATION      600
#define UTILIZATION_BUSY 300        /* while clients are busy */
#define MOVE_COST_MIN    (64 * KIB) /* a smaller move takes as much disk time */
#define CATCH_UP         (10 * MS)
#define CHECK_FAST       SEC
#define CHECK_SLOW       (60 * SEC)
#define PAUSE_MAX        (3600 * SEC)

/* The outcome of the last run. */
enum balance_end {
    END_NONE,
    END_EVEN,
    END_STUCK, /* as even as domains and chunk sizes allow */
};

typedef struct balance {
    bool manual, active; /* an operator requested a run; the workers are uneven */
    uint64_t next;
    size_t n_workers;     /* the workers that take part */
    enum balance_end end; /* END_NONE while replicas are being moved */
    uint64_t ended_at;
    bool start_logged; /* the start of this run has been logged */
    uint64_t paced;    /* an automatic run starts no move before this time */
    uint64_t rate;     /* its pace in bytes/s */
    uint64_t started;  /* the cost of the moves since the last change of RATE */
    uint64_t rate_at;  /* the time of that change */
    uint32_t source;
    chunk_walk_t walk; /* over the replicas and shards of WALK_SOURCE */
    uint32_t walk_source;
    bool walk_partial; /* it did not begin with the first group */
    bool found_move;   /* the current walk has started a move */
    bool wait;         /* the walk waits for the next check of the imbalance */
    uint64_t pause;    /* the backoff after a walk that found nothing */
} balance_t;

/* Reads the bytes stored on each worker, and computes the mean fill. */
void balance_measure (core_t *core);
/* Selects the fullest worker as the source, and records the worker that deviates most
 * from the mean. */
void balance_pick_source (core_t *core);
/* Returns the emptiest worker that may hold FOUND instead of the source, or 0. The
 * target must be no nearer to the other replicas than the source is, and must not end
 * up fuller than the source. *BYTES receives the size of the move. */
uint32_t balance_target (core_t *core, const core_chunk_t *found, uint64_t *bytes);
/* Works like balance_target for the source's shard PART of a healthy stripe. */
uint32_t balance_shard_target (core_t *core, const core_chunk_t *found, uint16_t part,
                               uint64_t *bytes);

#endif
