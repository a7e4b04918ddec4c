/* SPDX-License-Identifier: MPL-2.0 */
/* When a message to the brokers goes out. What many threads want at the same time costs
 * hardly more than what one of them wants, if it comes in one message; and those who
 * were answered together ask again nearly together. So what waits, waits a little for
 * three quarters of those who ask at the same time. One who asks alone, or two or
 * three, never wait. Plain data. */
#ifndef CLIENT_LIB_SESSION_COALESCE_H
#define CLIENT_LIB_SESSION_COALESCE_H

#include <stddef.h>
#include <stdint.h>

typedef struct gather {
    size_t most, before; /* at the same time: lately, and in the time before that */
    unsigned answers;    /* lately */
    uint64_t took;       /* ns from a message to its answer, on average */
} coalesce_t;

/* N wait, the first of them since SINCE, and UNDER_WAY have been sent. Returns 0 when
 * they are to go NOW, else until when they wait for others. */
uint64_t coalesce_deadline (coalesce_t *self, size_t n, size_t under_way, uint64_t since,
                       uint64_t now);
/* The answer to a message came after NS. */
void coalesce_record_reply (coalesce_t *self, uint64_t ns);

#endif
