/* SPDX-License-Identifier: MPL-2.0 */
/* Has workers hash their copies of chunks again, and collects what they find: for a
 * client, who wants to know of every copy, and for whoever lets others go because of
 * them. A copy that an entry of the log takes away meanwhile is not missing: it is left
 * out. Damage itself is reported by the workers' change sequences. */
#ifndef BROKER_CORE_CHUNKS_VERIFY_H
#define BROKER_CORE_CHUNKS_VERIFY_H

#include "broker/core/cluster/members.h"

extern const core_part_t verify_part; /* verification_t by id */
core_event_f verify_event;

/* ROWS are those that were asked for, in the same order. */
typedef void (verify_done_f) (core_t *core, const core_verified_t *rows);
/* Has the copies hashed that the N ROWS name (by key and worker; they are copied). It
 * takes as long as anything comes. */
void verify_replicas (core_t *core, const core_verified_t *rows, size_t n,
                      verify_done_f *done);

/* True when the order was one of ours. */
bool verify_result (core_t *core, const event_order_t *event);
core_timer_f verify_timer;
/* An entry says that the copy of KEY on WORKER goes, or has gone. */
void verify_dropped (core_t *core, const copykey_t *key, uint32_t worker);
void verify_worker_down (core_t *core, const worker_t *worker);

#endif
