/* SPDX-License-Identifier: MPL-2.0 */
/* The token buckets of the rate limits. A limited user, group or program key has one
 * bucket for each rate. A bucket holds one second of its rate, and starts full.
 *
 * A caller reserves tokens and learns when it may proceed: when the earlier
 * reservations have been paid. Callers are therefore served in the order of their
 * reservations, and a cost that exceeds the bucket delays only the later ones.
 *
 * The module has no clock and does no I/O. Only the reactor thread uses it. */
#ifndef BROKER_LINKS_LIMITS_RATES_H
#define BROKER_LINKS_LIMITS_RATES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "msgs/entry.pb-c.h"

enum rate_kind { RATE_READ, RATE_WRITE, RATE_OPS, RATE_KINDS };

/* The bytes and the operations of a request. Each is less than 2^34. */
typedef struct rate_cost {
    uint64_t of[RATE_KINDS];
} rate_cost_t;

/* The limits and the priority that apply to one user or program key. */
typedef struct rate_account {
    uint32_t share;  /* the user, or the key if it has a priority of its own */
    uint32_t weight; /* of that share under contention */
    size_t n;        /* 0: no rate limit applies */
    struct rate_buckets *buckets[]; /* of the key, the user and the user's groups */
} rate_account_t;

typedef struct rates rates_t;

rates_t *rates_new (void);
void rates_destroy (rates_t **self_p);
/* Takes the limits from the N USERS, which are sorted by ID and borrowed until the next
 * call. All accounts become invalid. A bucket keeps its level unless its rate has
 * changed. */
void rates_update (rates_t *self, Dfs__User *const *users, size_t n);
/* Returns the account of USER, which is valid until rates_update. */
const rate_account_t *rates_account (rates_t *self, uint32_t user);

/* Charges COST and returns true if the buckets hold that many tokens at NOW. */
bool rates_take (const rate_account_t *account, const rate_cost_t *cost, uint64_t now);
/* Charges COST, and returns the time from which the caller may proceed. */
uint64_t rates_reserve (const rate_account_t *account, const rate_cost_t *cost,
                        uint64_t now);
/* Returns the tokens of a charge that was not used. */
void rates_refund (const rate_account_t *account, const rate_cost_t *cost);

#endif
