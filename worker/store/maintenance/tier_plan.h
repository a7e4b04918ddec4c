/* SPDX-License-Identifier: MPL-2.0 */
/* Chooses the chunks that move between the SSDs and the HDDs of a store, and their
 * targets. The mover thread owns the object. */
#ifndef WORKER_STORE_MAINTENANCE_TIER_PLAN_H
#define WORKER_STORE_MAINTENANCE_TIER_PLAN_H

#include "worker/store/disk/store_private.h"

typedef struct tier_plan tier_plan_t;

/* Borrows STORE and its batch of moves. */
tier_plan_t *tier_plan_new (store_t *store);
void tier_plan_destroy (tier_plan_t **self_p);

/* Adds moves to the empty batch. Returns 1 if it added a move or a scan is unfinished,
 * 0 if there is no work, or an error. The batch may contain moves after an error. */
int tier_plan_batch (tier_plan_t *self, dfs_error_t *err);
/* Repeats the scans for duplicates and hot chunks, because a move has failed. */
void tier_plan_rescan (tier_plan_t *self);
/* Allows the next scans to start immediately. */
void tier_plan_end_delays (tier_plan_t *self);

#endif
