/* SPDX-License-Identifier: MPL-2.0 */
/* Wrappers around pthreads for signal masks and monotonic timeouts. */
#include "common/thread/thread.h"

#include <errno.h>
#include <signal.h>
#include <time.h>

#include "common/clock.h"
#include "common/units.h"

int thread_start (pthread_t *thread, size_t stack_size, void *(*run) (void *arg),
                  void *arg)
{
    pthread_attr_t attributes;
    sigset_t blocked, before;

    /* A blocked fault kills the process without running its handler. Workers handle
     * SIGBUS to survive a read error in a mapped file. */
    sigfillset (&blocked);
    sigdelset (&blocked, SIGBUS);
    sigdelset (&blocked, SIGSEGV);
    pthread_attr_init (&attributes);
    if (stack_size)
        pthread_attr_setstacksize (&attributes, stack_size);
    pthread_sigmask (SIG_SETMASK, &blocked, &before);
    int rc = pthread_create (thread, &attributes, run, arg);
    pthread_sigmask (SIG_SETMASK, &before, NULL);
    pthread_attr_destroy (&attributes);
    return rc;
}

void thread_cond_init (pthread_cond_t *cond)
{
    pthread_condattr_t clock;

    pthread_condattr_init (&clock);
    pthread_condattr_setclock (&clock, CLOCK_MONOTONIC);
    pthread_cond_init (cond, &clock);
    pthread_condattr_destroy (&clock);
}

static struct timespec deadline_after (uint64_t ns)
{
    uint64_t end = clock_mono () + ns;

    return (struct timespec){.tv_sec = (time_t)(end / SEC),
                             .tv_nsec = (long)(end % SEC)};
}

bool thread_cond_wait (pthread_cond_t *cond, pthread_mutex_t *lock, uint64_t ns)
{
    if (ns == UINT64_MAX)
        return pthread_cond_wait (cond, lock) == 0;
    const struct timespec until = deadline_after (ns);

    return pthread_cond_timedwait (cond, lock, &until) != ETIMEDOUT;
}

bool thread_sem_wait (sem_t *sem, uint64_t ns)
{
    const struct timespec until = deadline_after (ns);
    int rc;

    do
        rc = ns == UINT64_MAX ? sem_wait (sem)
                              : sem_clockwait (sem, CLOCK_MONOTONIC, &until);
    while (rc < 0 && errno == EINTR);
    return rc == 0;
}
