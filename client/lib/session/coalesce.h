/* SPDX-License-Identifier: MPL-2.0 */
/* Decides when to send a batch of requests to the broker. Many requests in one message
 * cost little more than one, and threads that got their replies together send their
 * next requests at nearly the same time. Queued requests therefore wait briefly, until
 * three quarters of the recent peak of concurrent requests are queued. With fewer than
 * four concurrent requests, none waits.
 *
 * The state is plain data that starts as zeros, and belongs to one thread. */
#ifndef CLIENT_LIB_SESSION_COALESCE_H
#define CLIENT_LIB_SESSION_COALESCE_H

#include <stddef.h>
#include <stdint.h>

typedef struct coalesce {
    size_t peak, previous_peak; /* concurrent requests in this period and the last */
    unsigned replies;           /* in this period */
    uint64_t latency;           /* moving average of the time to a reply, in ns */
} coalesce_t;

/* N requests are queued, the oldest since SINCE, and IN_FLIGHT more have been sent.
 * Returns 0 if the queued requests should be sent now, or else the time until which
 * they should wait for others. */
uint64_t coalesce_deadline (coalesce_t *self, size_t n, size_t in_flight,
                            uint64_t since, uint64_t now);
/* Records that the reply to a message arrived after NS nanoseconds. */
void coalesce_record_reply (coalesce_t *self, uint64_t ns);

#endif
