/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether a transfer to a worker only waits for its turn on a busy link.
 * Uploads and repair restart their timeouts while it does, because a repetition would
 * only add to the load. The module runs on the storage thread. */
#ifndef BROKER_CORE_CLUSTER_INFLOW_H
#define BROKER_CORE_CLUSTER_INFLOW_H

#include "broker/core/cluster/members.h"

#define INFLOW_PERIOD   (2 * SEC)       /* progress is noted at most this often */
#define INFLOW_WAIT_MAX (10 * 60 * SEC) /* grants stay valid and may wait so long */

/* What one transfer has seen of its receiver. */
typedef struct inflow {
    uint64_t first; /* the receiver's count of bytes when the transfer began */
    uint64_t first_at;
    int64_t last; /* that count without prompt transfers, at the last progress */
    uint64_t last_at;
    uint64_t backlog; /* the most bytes that were granted to the receiver since then */
} inflow_t;

inflow_t inflow_begin (const core_t *core, const worker_t *receiver);
/* Notes that RECEIVER has stored the BYTES of the transfer. A prompt transfer has met
 * no queue, so its bytes do not explain why other transfers wait. */
void inflow_end (const core_t *core, const inflow_t *self, worker_t *receiver,
                 uint64_t bytes);
/* Returns whether RECEIVER, which may be NULL, has received more data, and too little
 * so far for the transfer to have been passed over. */
bool inflow_advances (const core_t *core, inflow_t *self, const worker_t *receiver);
/* Returns whether RECEIVER has received at least RATE bytes per second, and too little
 * for the transfer to have been passed over. */
bool inflow_is_fast (const core_t *core, const inflow_t *self, const worker_t *receiver,
                     double rate);

#endif
