/* SPDX-License-Identifier: MPL-2.0 */
/* Deletes dropped replicas from the workers. A log entry puts a replica on the drop
 * list, after which it counts as deleted. This module walks the list, orders the
 * workers to delete the replicas, and proposes a second entry that removes the
 * confirmed rows. A trim never deletes the last live replica of a referenced chunk. The
 * module runs on the leader's storage thread.
 *
 * No other module orders a deletion. A row is ordered only after a majority of the
 * brokers has confirmed this broker's state at or after the entry of that row. */
#ifndef BROKER_CORE_CHUNKS_DROPS_H
#define BROKER_CORE_CHUNKS_DROPS_H

#include "broker/core/cluster/members.h"

extern const core_part_t drops_part;

/* Reports that the log entry INDEX has added a replica to the drop list. */
void drops_added (core_t *core, uint64_t index);
core_event_f drops_confirmed;
/* Requests a walk, when this broker becomes the leader or reclaim resumes. */
void drops_wake (core_t *core);
/* Returns whether the list has grown so much that reclaim must stop adding to it. */
bool drops_full (const core_t *core);
/* Returns the number of drops in memory, which are either ordered or confirmed. */
size_t drops_count (const core_t *core);
/* Confirms a drop when WORKER, which must be synced, reports its replica of KEY as
 * gone. */
void drops_gone (core_t *core, const copykey_t *key, uint32_t worker);
/* Handles the result of an order. Returns false if the order is not a drop order. */
bool drops_result (core_t *core, const event_order_t *event);
void drops_worker_changed (core_t *core, worker_t *worker);
/* Expires orders and continues the walk. It runs at the end of each step. */
void drops_flush (core_t *core);

#endif
