/* SPDX-License-Identifier: MPL-2.0 */
/* Change sequences of the workers' stores: handed to storage in order and without
 * repeats, acknowledged when applied; `stored`, `gone` and `damaged` reach the chunks
 * that the core follows at once. */
#ifndef BROKER_CORE_CLUSTER_CHANGES_H
#define BROKER_CORE_CLUSTER_CHANGES_H

#include "broker/core/cluster/members.h"

#define CHANGES_INITIAL_PAGES                                                          \
    1 /* pages of a listing that are taken before one is stored */

extern const core_part_t changes_part;
/* Storage knows nothing of STORE: it starts from nothing. */
void changes_reset (core_t *core, const worker_t *worker, store_state_t *store);
core_event_f changes_event;
/* Pages of listings wait for a time when nothing else needs the tables; one is stored.
 */
bool changes_pending (const core_t *core);
core_event_f changes_idle;
/* What WORKER said on another connection, and waits, is not wanted any more. */
void changes_discard (core_t *core, const worker_t *worker);

#endif
