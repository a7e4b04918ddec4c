/* SPDX-License-Identifier: MPL-2.0 */
/* Limits the chunks that a handle carries in its commits. */
#include "client/lib/put/carry.h"

#include "client/lib/put/put.h"
#include "common/clock.h"
#include "msgs/operation.h"

/* At 100 flushes per second, four copies of this amount fill a link of 1 Gbit/s. */
#define IN_FLIGHT_MAX (256 * KIB)
#define UPLOADS_MAX   4         /* more uploads share their requests and flushes */
#define PAUSE         (2 * SEC) /* after a refusal */

static atomic_uint_fast64_t *paused_until (dfs_t *dfs, const put_placement_t *placement)
{
    return &dfs->puts->carry.paused_until[placement->policy.id % CARRY_POLICIES];
}

bool carry_claim (dfs_t *dfs, put_placement_t *placement, carry_request_t request)
{
    atomic_uint_fast64_t *in_flight = &dfs->puts->carry.in_flight;
    const uint32_t replicas = placement->policy.replicas;

    if (request.other_files > 0 || request.uploads > UPLOADS_MAX ||
        request.longest_chunk >
            put_chunk_capacity (placement->key.id, CARRIED_CHUNK_MAX) ||
        replicas == 0 || replicas > client_facts (dfs).carry_replicas ||
        placement->no_carry || clock_mono () < *paused_until (dfs, placement))
        return false;
    if (atomic_fetch_add (in_flight, request.bytes) + request.bytes <= IN_FLIGHT_MAX)
        placement->carried = request.bytes;
    else
        atomic_fetch_sub (in_flight, request.bytes);
    return placement->carried > 0;
}

bool carry_release (dfs_t *dfs, put_placement_t *placement, int code)
{
    const bool refused = placement->carried > 0 && code == DFS_EMISSING;

    atomic_fetch_sub (&dfs->puts->carry.in_flight, placement->carried);
    placement->carried = 0;
    if (refused) {
        placement->no_carry = true;
        *paused_until (dfs, placement) = clock_mono () + PAUSE;
    }
    return refused;
}
