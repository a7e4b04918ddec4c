/* SPDX-License-Identifier: MPL-2.0 */
/* What a policy keeps beyond its promise goes when the workers' disks fill up. */
#ifndef BROKER_STATE_HISTORY_SPACE_H
#define BROKER_STATE_HISTORY_SPACE_H

#include "broker/core/core.h"
#include "broker/namespace/namespace.h"
#include "broker/namespace/replicas/locations.h"

/* What was decided last; 0 at the start. */
typedef struct past_room {
    uint64_t down_to;  /* bytes that history may hold, as files have them */
    uint64_t check_at; /* log time at which the disks are looked at again */
} history_space_t;

/* Looks how much the past may hold at log time NOW: UINT64_MAX while there is room. */
void history_space_update (history_space_t *self, namespace_t *ns,
                           locations_t *locations, const core_t *core, uint64_t now);

#endif
