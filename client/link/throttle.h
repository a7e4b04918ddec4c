/* SPDX-License-Identifier: MPL-2.0 */
/* Bounds what is asked of another cluster: so many bytes a second, in the hours for
 * which that holds. Any thread. */
#ifndef CLIENT_LINK_THROTTLE_H
#define CLIENT_LINK_THROTTLE_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/error.h"
#include "common/units.h"

#define THROTTLE_MIN_BANDWIDTH (64 * KIB) /* a second: uploads end that get no chunk for long */

typedef struct pace {
    pthread_mutex_t lock; /* of what follows */
    uint64_t bandwidth;   /* 0: no bound */
    int from, to;         /* minutes of the day; the same: always */
    double asked;         /* bytes since the start */
    double carried;       /* of these, until AT */
    uint64_t at;
} throttle_t;

/* "08:00-18:00" or "8-18", by the clock of this machine; "22-6" goes over midnight. */
int throttle_parse_hours (const char *hours, int *from, int *to, dfs_error_t *err);
/* From now on, also for who waits already. HOURS NULL: always. What is wrong with them
 * is no bound. */
void throttle_set (throttle_t *self, uint64_t bandwidth, const char *hours);
/* Waits until BYTES more may be asked for, or *CANCEL (may be NULL). */
void throttle_wait (throttle_t *self, uint64_t bytes, const atomic_bool *cancel);

#endif
