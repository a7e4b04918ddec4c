/* SPDX-License-Identifier: MPL-2.0 */
/* Gives the tests of the core the health that its conditions amount to. */
#ifndef T_LIB_CORE_HEALTH_H
#define T_LIB_CORE_HEALTH_H

#include <stdlib.h>
#include <string.h>

#include "broker/core/conditions.h"

static inline bool health_is (core_t *core, const char *health)
{
    condition_list_t list = {.arena = arena_new (1 << 24)};
    core_status_t status;
    size_t n;
    core_worker_status_t *workers = core_all_workers (core, &n);

    core_status (core, &status);
    core_conditions (&status, workers, n, &list);
    const bool same = strcmp (condition_health (&list), health) == 0;
    arena_destroy (&list.arena);
    free (workers);
    return same;
}

#endif
