/* SPDX-License-Identifier: MPL-2.0 */
/* Flow control for incoming chunks. Credit is the number of bytes of a worker's ingest
 * window that a grant may occupy. The uploading users share the windows by weight, and
 * parts of each window are reserved for small chunks and for repair. The credit issued
 * for a worker never exceeds its window. The module runs on the storage thread. */
#ifndef BROKER_CORE_CLUSTER_CREDIT_H
#define BROKER_CORE_CLUSTER_CREDIT_H

#include "broker/core/cluster/members.h"

/* The class of a transfer determines which reserves of a window it may use. */
enum credit_class { CLASS_SMALL, CLASS_LARGE, CLASS_REPAIR };

/* Returns the class of a client's chunk. */
enum credit_class credit_class_of (uint64_t length);
/* Returns the credit for a chunk of LENGTH bytes if its session gets 1/ACTIVE of it. */
uint64_t credit_share (const core_t *core, uint64_t length, size_t active);
/* Returns the most credit that one session may hold. A session may always send one
 * chunk, regardless of this limit. */
uint64_t credit_session_cap (const core_t *core, size_t active);
/* Returns how much a grant for a chunk of LENGTH bytes and TARGETS workers counts
 * toward its user's share. Less credit does not lower it, because a user with many
 * small grants would otherwise have the most chunks in flight. */
uint64_t credit_load (uint64_t length, size_t targets);
/* Returns the load that all uploading users together may have. */
uint64_t credit_capacity (const core_t *core);
/* Returns whether WORKER's window has BYTES available for CLASS. */
bool credit_fits (const core_t *core, const worker_t *worker, enum credit_class class,
                  uint64_t bytes);
void credit_acquire (worker_t *worker, uint64_t bytes);
void credit_release (worker_t *worker, uint64_t bytes);

#endif
