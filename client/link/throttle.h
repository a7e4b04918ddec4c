/* SPDX-License-Identifier: MPL-2.0 */
/* Limits the rate at which data is requested from another cluster, optionally only
 * during certain hours of the day. Waiting callers are served in order of arrival. Any
 * thread may call these functions. */
#ifndef CLIENT_LINK_THROTTLE_H
#define CLIENT_LINK_THROTTLE_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/error.h"
#include "common/units.h"

/* In bytes per second. An upload fails if it receives no chunk for a long time. */
#define THROTTLE_MIN_BANDWIDTH (64 * KIB)

typedef struct throttle {
    pthread_mutex_t lock; /* protects the following members */
    uint64_t bandwidth;   /* bytes per second; 0: no limit */
    int from, to;         /* minutes of the day; if equal, the limit always applies */
    double requested;     /* bytes requested since the start */
    double released; /* the part of them that the limit has covered by UPDATED_AT */
    uint64_t updated_at;
} throttle_t;

/* Parses a range of local time such as "08:00-18:00" or "8-18" into minutes of the day.
 * A range such as "22-6" spans midnight. */
int throttle_parse_hours (const char *hours, int *from, int *to, dfs_error_t *err);
/* Sets the limit, also for callers that are already waiting. If HOURS is NULL, the
 * limit always applies. If HOURS is malformed, there is no limit. */
void throttle_set (throttle_t *self, uint64_t bandwidth, const char *hours);
/* Waits until BYTES more may be requested, or until *CANCEL is true. CANCEL may be
 * NULL. */
void throttle_wait (throttle_t *self, uint64_t bytes, const atomic_bool *cancel);

#endif
