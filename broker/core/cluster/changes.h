/* SPDX-License-Identifier: MPL-2.0 */
/* Applies the replica changes and inventories that workers report for their stores. The
 * module passes changes to the location table in order and without duplicates, and
 * acknowledges them once they are applied. Each applied change raises an
 * INTERNAL_CHANGE event. The module runs on the storage thread. */
#ifndef BROKER_CORE_CLUSTER_CHANGES_H
#define BROKER_CORE_CLUSTER_CHANGES_H

#include "broker/core/cluster/members.h"

/* The inventory pages that a worker may send before the first one is stored. */
#define CHANGES_INITIAL_PAGES 1

extern const core_part_t changes_part;
/* Starts STORE with an empty inventory, because the location table does not know it. */
void changes_reset (core_t *core, const worker_t *worker, store_state_t *store);
core_event_f changes_event;
/* Compares the digest in REPORTED with the table, now or when the table reaches its
 * sequence number. A difference makes STORE refuted. */
void changes_claim (core_t *core, worker_t *worker, store_state_t *store,
                    const core_store_t *reported);
/* Does so for each store in a heartbeat. */
core_event_f changes_heartbeat;
/* changes_pending returns whether deferred reports wait for the tables to be idle.
 * changes_idle applies some of them, but at most one inventory page. */
bool changes_pending (const core_t *core);
core_event_f changes_idle;
/* Discards the deferred reports that WORKER sent on an earlier connection. */
void changes_discard (core_t *core, const worker_t *worker);

#endif
