/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the simulated clients' files in a real namespace with history and snapshots,
 * which supplies the reference counts of chunks. A small independent model says which
 * chunks must stay readable: those of current files, of snapshots, and of history that
 * has not been pruned. */
#ifndef T_SIM_NAMESPACE_HISTORY_MODEL_H
#define T_SIM_NAMESPACE_HISTORY_MODEL_H

#include "t/sim/core/world.h"

typedef struct history_model history_model_t;

history_model_t *history_model_new (uint64_t seed);
void history_model_destroy (history_model_t **self_p);
const world_files_t *history_model_files (const history_model_t *self);

/* Makes a random change: prunes, creates or removes a snapshot, or restores a file. */
void history_model_change (history_model_t *self, world_t *world);
/* Runs all pending jobs of the namespace to completion. */
void history_model_settle (history_model_t *self, world_t *world);

typedef struct history_model_stats {
    uint64_t pruned; /* log entries that prune */
    uint64_t snapshots, removed, restored;
    uint64_t needed; /* checks of a chunk that only the history needs */
} history_model_stats_t;
const history_model_stats_t *history_model_stats (const history_model_t *self);

#endif
