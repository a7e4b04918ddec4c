/* SPDX-License-Identifier: MPL-2.0 */
/* Credit: how many bytes of a worker's ingest window a grant may fill. Windows are
 * shared fairly between the sessions that upload, with parts kept for small chunks and
 * for repair; what is given out never exceeds the window. */
#ifndef BROKER_CORE_CLUSTER_CREDIT_H
#define BROKER_CORE_CLUSTER_CREDIT_H

#include "broker/core/cluster/members.h"

/* Of chunks that share a part of a window. */
enum credit_class { CLASS_SMALL, CLASS_LARGE, CLASS_REPAIR };

/* That of a client's chunk. */
enum credit_class credit_class_of (uint64_t length);
/* Bytes that one chunk of LENGTH gets while ACTIVE sessions upload. */
uint64_t credit_share (const core_t *core, uint64_t length, size_t active);
/* Most that a session may have out at once (one chunk is always possible). */
uint64_t credit_session_cap (const core_t *core, size_t active);
/* BYTES more fit into WORKER's window in CLASS. */
bool credit_fits (const core_t *core, const worker_t *worker, enum credit_class class,
                  uint64_t bytes);
void credit_acquire (worker_t *worker, uint64_t bytes);
void credit_release (worker_t *worker, uint64_t bytes);

#endif
