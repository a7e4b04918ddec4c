/* SPDX-License-Identifier: MPL-2.0 */
/* Generates random namespace operations on so few names that they often collide. */
#ifndef T_UNIT_BROKER_NAMESPACE_NS_RANDOM_OPS_H
#define T_UNIT_BROKER_NAMESPACE_NS_RANDOM_OPS_H

#include "common/rng.h"
#include "t/unit/broker/namespace/ns_fixture.h"

/* Fills OP, and allocates its body from the fixture's arena. */
void ns_random_op (ns_fixture_t *fx, rng_t *rng, Dfs__Op *op);

#endif
