/* SPDX-License-Identifier: MPL-2.0 */
/* Orders workers to rehash replicas, and collects the results. A client uses this to
 * check every replica of its chunks, and a trim uses it to check the replicas that will
 * remain. A replica that a log entry drops in the meantime is omitted from a client's
 * reply rather than reported as missing. Damage reaches the location table separately,
 * through the workers' change reports. The module runs on the storage thread. */
#ifndef BROKER_CORE_CHUNKS_VERIFY_H
#define BROKER_CORE_CHUNKS_VERIFY_H

#include "broker/core/cluster/members.h"

extern const core_part_t verify_part; /* verification_t by id */
core_event_f verify_event;

/* Receives the results. ROWS has the same order as in the request. */
typedef void (verify_done_f) (core_t *core, const core_verified_t *rows);
/* Verifies the replicas that the N ROWS name by key and worker, and then calls DONE.
 * ROWS is copied. Each result that arrives restarts the timeout. */
void verify_replicas (core_t *core, const core_verified_t *rows, size_t n,
                      verify_done_f *done);
/* Works like verify_replicas, but the workers only report presence and read history. */
void verify_peek (core_t *core, const core_verified_t *rows, size_t n,
                  verify_done_f *done);

/* Notes that WORKER has failed to provide the replica or shard KEY. If the
 * table still lists that copy a little later, and the worker confirms that it is
 * missing, an inventory corrects the table. The worker's heartbeats drive these steps.
 */
void verify_doubt (core_t *core, uint32_t worker, const copykey_t *key);
core_event_f verify_heartbeat;

/* Handles the result of an order. Returns false if the order is not a verify order. */
bool verify_result (core_t *core, const event_order_t *event);
core_timer_f verify_timer;
/* Reports that a log entry has dropped the replica of KEY on WORKER. */
void verify_dropped (core_t *core, const copykey_t *key, uint32_t worker);
void verify_worker_down (core_t *core, const worker_t *worker);

#endif
