/* SPDX-License-Identifier: MPL-2.0 */
/* Limits the average rate of the transfers of one handle. The limit delays the start of
 * a chunk and never a chunk in flight, because grants and streams have timeouts. Any
 * thread may set the rate. The functions belong to the I/O thread. */
#ifndef CLIENT_LIB_UTIL_BANDWIDTH_H
#define CLIENT_LIB_UTIL_BANDWIDTH_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

typedef struct bandwidth {
    atomic_uint_fast64_t rate; /* in bytes per second; 0: no limit */
    uint64_t free_at; /* the monotonic time at which the next chunk may start */
} bandwidth_t;

bool bandwidth_is_available (const bandwidth_t *self);
void bandwidth_charge (bandwidth_t *self, uint64_t bytes);
/* Returns the charge for BYTES that did not need to be sent. */
void bandwidth_refund (bandwidth_t *self, uint64_t bytes);

#endif
