/* SPDX-License-Identifier: MPL-2.0 */
/* A real namespace and location table, joined as on a broker's storage thread. Every
 * worker has one disk. */
#ifndef T_UNIT_BROKER_STATE_GROUPS_FIXTURE_H
#define T_UNIT_BROKER_STATE_GROUPS_FIXTURE_H

#include "t/unit/broker/namespace/ns_fixture.h"

#include "broker/state/groups.h"

#define FIXTURE_LENGTH 1000 /* of every chunk */

typedef struct groups_fixture {
    ns_fixture_t *ns;
    tables_t tables;
    core_facts_t facts;
    char file[128]; /* of the location table */
} groups_fixture_t;

extern const uint8_t fixture_store[16];

int groups_setup (void **state);
int groups_teardown (void **state);
/* Opens the location table, which must be closed, as a starting broker does. */
void fixture_open (groups_fixture_t *self);
/* Returns the Nth of a sequence of random chunk keys. */
copykey_t fixture_key (uint64_t n);
/* Reports one change as the next of WORKER's disk. Returns the code. */
int fixture_report (groups_fixture_t *self, uint32_t worker, int kind, copykey_t key,
                    uint64_t birth);
/* Reports the chunks FROM up to TO on the first REPLICAS workers. */
void fixture_fill (groups_fixture_t *self, uint64_t from, uint64_t to,
                   uint32_t replicas);
/* Runs the recount while it is due at the time NOW. */
void fixture_recount (groups_fixture_t *self, uint64_t now);
/* Returns the result of groups_check, and prints the faults. */
int fixture_faults (groups_fixture_t *self);
/* Returns the number of chunks in all groups. */
uint64_t fixture_chunks (groups_fixture_t *self);

#endif
