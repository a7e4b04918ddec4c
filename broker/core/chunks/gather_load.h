/* SPDX-License-Identifier: MPL-2.0 */
/* Accounts for the memory that gathers use on each worker. A worker cannot queue a
 * gather, because the other holders send their shards at once, and so it refuses one
 * that exceeds its budget. The leader therefore orders only gathers that fit. Splits
 * use the same memory, and count like gathers. These
 * functions run on the storage thread. */
#ifndef BROKER_CORE_CHUNKS_GATHER_LOAD_H
#define BROKER_CORE_CHUNKS_GATHER_LOAD_H

#include "broker/core/chunks/health.h"

/* Returns the memory for a gather of N_SHARDS shards of VIEW. */
uint64_t gather_bytes (const stripe_view_t *view, uint32_t n_shards);
/* Returns the memory of the gathers that WORKER is running. */
uint64_t gather_load (const core_t *core, const worker_t *worker);

/* Returns whether WORKER can start a gather of BYTES. Repair and conversions get half
 * of the budget, and a gather FOR_READ may use all of it. */
bool gather_fits (const core_t *core, const worker_t *worker, uint64_t bytes,
                  bool for_read);
/* Records that a read is waiting for WORKER. If no other read is running there, the
 * next gather of that worker is reserved for reads. */
void gather_await (const core_t *core, worker_t *worker);

/* Records the gather ORDER, which must fit. */
void gather_begin (const core_t *core, worker_t *worker, uint64_t order, uint64_t bytes,
                   bool for_read);
/* Ends the gather whose result is EVENT, if there is one. */
void gather_end (core_t *core, const event_order_t *event);

#endif
