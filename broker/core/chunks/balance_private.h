/* SPDX-License-Identifier: MPL-2.0 */
/* Inside of balance, shared by balance.c (when copies are moved, and how many at once)
 * and balance_choose.c (figures; which copy goes where). */
#ifndef BROKER_CORE_CHUNKS_BALANCE_PRIVATE_H
#define BROKER_CORE_CHUNKS_BALANCE_PRIVATE_H

#include "broker/core/chunks/balance.h"
#include "broker/core/chunks/walk.h"

/* Fill in thousandths of a worker's capacity. */
#define START_DEVIATION 50 /* from the mean: then it begins by itself */
#define STOP_DEVIATION  40 /* everybody is so near: done */
#define MOVES_MANUAL    64
#define MOVES_AUTO      8
#define BYTES_MANUAL    (256 * MIB)
#define BYTES_AUTO      (32 * MIB)
#define RATE_AUTO       (2 * MIB) /* bytes/s for each worker, by itself */
#define BUSY_DIVISOR    8         /* of that, a so-manieth while clients are busy */
#define CHECK_FAST      SEC
#define CHECK_SLOW      (60 * SEC)
#define PAUSE_MAX       (3600 * SEC)

/* How it ended last. */
enum balance_end {
    END_NONE,
    END_EVEN,
    END_STUCK, /* as even as domains and chunks allow */
};

typedef struct balance {
    bool manual, active; /* an operator did; workers are too far apart */
    uint64_t next;
    size_t n_workers;     /* that are evened out */
    enum balance_end end; /* while nothing is moved */
    uint64_t ended_at;
    bool start_logged; /* that it began */
    uint64_t paced;    /* by itself, no copy is moved before */
    uint32_t source;
    chunk_walk_t walk; /* through the source's copies */
    bool found_move;   /* this walk through it found something */
    bool wait;         /* for fresh figures */
    uint64_t pause;    /* after a walk that found nothing */
} balance_t;

/* What each worker holds now. */
void balance_measure (core_t *core);
/* The worker farthest from the mean, and the one from which the next copies go. */
void balance_pick_source (core_t *core);
/* The emptiest worker that may have FOUND instead of the source: no nearer to the other
 * copies, and not fuller than the source afterwards; 0 none. */
uint32_t balance_target (core_t *core, const core_chunk_t *found);
#endif
