/* SPDX-License-Identifier: MPL-2.0 */
/* Computes how much space the history may occupy. A policy can keep versions beyond its
 * retention period while space allows, and these versions are pruned when the workers'
 * disks fill up. The computation runs on the storage thread, and the caller keeps its
 * state. */
#ifndef BROKER_STATE_HISTORY_SPACE_H
#define BROKER_STATE_HISTORY_SPACE_H

#include "broker/core/core.h"
#include "broker/namespace/namespace.h"
#include "broker/namespace/replicas/locations.h"

/* The result of the last check. A zeroed struct is the initial state. */
typedef struct history_space {
    uint64_t down_to;  /* logical bytes that the history may hold */
    uint64_t check_at; /* the log time of the next check */
} history_space_t;

/* Recomputes the limit if a check is due at log time NOW. The limit is UINT64_MAX while
 * there is enough space. */
void history_space_update (history_space_t *self, namespace_t *ns,
                           locations_t *locations, const core_t *core, uint64_t now);

#endif
