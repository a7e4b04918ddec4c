/* SPDX-License-Identifier: MPL-2.0 */
/* Declares what the cases on virtual time share. Each case runs many seeds, and
 * SIM_CASE is a pattern that selects cases by name. */
#ifndef T_SIM_CORE_CASES_H
#define T_SIM_CORE_CASES_H

#include "t/lib/seeds.h"
#include "t/sim/core/world.h"

/* Everything is quiet, and what was committed has all its copies again. */
void cases_settle (world_t *world, size_t copies);

#endif
