/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the simulated clients' files in a real namespace with history and snapshots,
 * which supplies the reference counts of chunks. A small independent model says which
 * chunks must stay readable: those of current files, of snapshots, and of history that
 * has not been pruned. */
#ifndef T_SIM_NAMESPACE_HISTORY_MODEL_H
#define T_SIM_NAMESPACE_HISTORY_MODEL_H

#include "t/sim/core/world.h"

typedef struct kept kept_t;

kept_t *kept_new (uint64_t seed);
void kept_destroy (kept_t **self_p);
const world_files_t *kept_files (const kept_t *self);

/* Makes a random change: prunes, creates or removes a snapshot, or restores a file. */
void kept_change (kept_t *self, world_t *world);
/* Runs all pending jobs of the namespace to completion. */
void kept_settle (kept_t *self, world_t *world);

typedef struct kept_stats {
    uint64_t pruned; /* log entries that prune */
    uint64_t snapshots, removed, restored;
    uint64_t needed; /* checks of a chunk that only the history needs */
} kept_stats_t;
const kept_stats_t *kept_stats (const kept_t *self);

#endif
