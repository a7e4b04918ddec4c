/* SPDX-License-Identifier: MPL-2.0 */
/* Measures each user's part of a broker's recent operations, as the FairCallQueue of
 * HDFS does. The counts halve every second. While the broker's queue is long, the users
 * above their share wait, and the others do not.
 *
 * The module has no clock and does no I/O. Only the reactor thread uses it. */
#ifndef BROKER_LINKS_LIMITS_SHARES_H
#define BROKER_LINKS_LIMITS_SHARES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

typedef struct user_share {
    uint32_t id;
    uint32_t weight;
    uint64_t recent;   /* operations */
    size_t held_bytes; /* memory of the user's held requests; the caller counts it */
} user_share_t;

typedef struct shares shares_t;

shares_t *shares_new (void);
void shares_destroy (shares_t **self_p);
/* Returns the share ID, which has WEIGHT from now on. The pointer is valid until the
 * next shares_decay, and beyond it while held_bytes is not 0. */
user_share_t *shares_get (shares_t *self, uint32_t id, uint32_t weight);
/* Halves the counts once for each second that has passed, and forgets idle users. */
void shares_decay (shares_t *self, uint64_t now);
void shares_count (shares_t *self, user_share_t *share, uint64_t ops);
/* Returns true if SHARE has a larger part of the recent operations than of the weights
 * of the active users. This is never true of the only active user. */
bool shares_exceeded (const shares_t *self, const user_share_t *share);

#endif
