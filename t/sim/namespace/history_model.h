/* SPDX-License-Identifier: MPL-2.0 */
/* The clients' files in a real namespace with history and snapshots, which says what
 * chunks are referred to; and a model of a few lines that says which of them somebody
 * may still ask for: what is there, what was there when a snapshot was made, and what
 * history has not let go. */
#ifndef T_SIM_NAMESPACE_HISTORY_MODEL_H
#define T_SIM_NAMESPACE_HISTORY_MODEL_H

#include "t/sim/core/world.h"

typedef struct kept kept_t;

kept_t *kept_new (uint64_t seed);
void kept_destroy (kept_t **self_p);
const world_files_t *kept_files (const kept_t *self);

/* Prunes, makes or removes a snapshot, or brings a file back. */
void kept_change (kept_t *self, world_t *world);
/* Everything that was begun is done. */
void kept_settle (kept_t *self, world_t *world);

typedef struct kept_stats {
    uint64_t pruned; /* entries that prune */
    uint64_t snapshots, removed, restored;
    uint64_t needed; /* questions about a chunk that only the past needs */
} kept_stats_t;
const kept_stats_t *kept_stats (const kept_t *self);

#endif
