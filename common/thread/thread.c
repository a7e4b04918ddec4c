/* SPDX-License-Identifier: MPL-2.0 */
#include "common/thread/thread.h"

#include <errno.h>
#include <time.h>

#include "common/clock.h"
#include "common/units.h"

void thread_cond_init (pthread_cond_t *cond)
{
    pthread_condattr_t clock;

    pthread_condattr_init (&clock);
    pthread_condattr_setclock (&clock, CLOCK_MONOTONIC);
    pthread_cond_init (cond, &clock);
    pthread_condattr_destroy (&clock);
}

bool thread_cond_wait (pthread_cond_t *cond, pthread_mutex_t *lock, uint64_t ns)
{
    uint64_t end = clock_mono () + ns;
    struct timespec until = {.tv_sec = (time_t)(end / SEC),
                             .tv_nsec = (long)(end % SEC)};

    return pthread_cond_timedwait (cond, lock, &until) != ETIMEDOUT;
}
