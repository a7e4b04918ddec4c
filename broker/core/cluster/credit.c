/* SPDX-License-Identifier: MPL-2.0 */
/* Computes credit from the configured ingest window and each worker's granted bytes. */
#include "broker/core/cluster/credit.h"

#include <assert.h>

#define CREDIT_MAX     (16 * MIB) /* per chunk */
#define CREDIT_MIN     MIB
#define RESERVE_REPAIR (8 * MIB) /* the part of a window reserved for repair */
#define RESERVE_SMALL  (8 * MIB) /* reserved for chunks of up to CREDIT_MIN */

enum credit_class credit_class_of (uint64_t length)
{
    return length <= CREDIT_MIN ? CLASS_SMALL : CLASS_LARGE;
}

uint64_t credit_share (const core_t *core, uint64_t length, size_t active)
{
    const core_config_t *config = &core->config;
    uint64_t share = config->ingest_window / (active > 0 ? active : 1);

    if (share > CREDIT_MAX)
        share = CREDIT_MAX;
    if (share < CREDIT_MIN)
        share = CREDIT_MIN;
    return length < share ? length : share;
}

uint64_t credit_session_cap (const core_t *core, size_t active)
{
    size_t workers;

    members_eligible (core, &workers);
    return core->config.ingest_window * (workers > 0 ? workers : 1) /
           (active > 0 ? active : 1);
}

uint64_t credit_load (uint64_t length, size_t targets)
{
    return (length < CREDIT_MAX ? length : CREDIT_MAX) * targets;
}

uint64_t credit_capacity (const core_t *core)
{
    const uint64_t window = core->config.ingest_window;
    const uint64_t reserved = RESERVE_REPAIR + RESERVE_SMALL;
    size_t workers;

    members_eligible (core, &workers);
    return (window > reserved ? window - reserved : window) * workers;
}

bool credit_fits (const core_t *core, const worker_t *worker, enum credit_class class,
                  uint64_t bytes)
{
    const core_config_t *config = &core->config;
    uint64_t reserved = class == CLASS_REPAIR ? 0 : RESERVE_REPAIR;

    if (class == CLASS_LARGE)
        reserved += RESERVE_SMALL;
    return worker->granted + bytes + reserved <= config->ingest_window;
}

void credit_acquire (worker_t *worker, uint64_t bytes)
{
    worker->granted += bytes;
}

void credit_release (worker_t *worker, uint64_t bytes)
{
    assert (worker->granted >= bytes);
    worker->granted -= bytes;
}
