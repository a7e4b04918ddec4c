/* SPDX-License-Identifier: MPL-2.0 */
/* A preloaded library that lets a test skip time. The file $SKIPCLOCK holds three
 * int64_t, which are the nanoseconds that the wall clock, the monotonic clock and the
 * boot clock are ahead. The test raises them while the process runs. A wait that has
 * already begun still takes its real time.
 *
 * Raft must not take a skip for silence, because each election restarts the timers that
 * the test wants to expire. The monotonic clock of its thread therefore skips nothing.
 * That thread is the only one that receives datagrams with timestamps. */
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define SEC        1000000000LL
#define WALL_LEAST 1000000000 /* seconds; no monotonic clock gets that far */

enum { WALL, MONOTONIC, BOOT, CLOCKS };

static const volatile int64_t *ahead;
static _Thread_local int64_t raft_ahead = -1; /* stays negative in other threads */
static __typeof__ (recvmsg) *real_recvmsg;
static __typeof__ (clock_gettime) *real_gettime;
static __typeof__ (pthread_cond_clockwait) *real_cond_wait;
static __typeof__ (pthread_mutex_clocklock) *real_mutex_lock;
static __typeof__ (sem_clockwait) *real_sem_wait;

__attribute__ ((constructor)) static void start (void)
{
    const char *path = getenv ("SKIPCLOCK");
    const int fd = path ? open (path, O_RDONLY | O_CLOEXEC) : -1;
    void *map = mmap (NULL, CLOCKS * sizeof *ahead, PROT_READ, MAP_SHARED, fd, 0);

    if (map == MAP_FAILED)
        abort ();
    close (fd);
    ahead = map;
    *(void **)&real_recvmsg = dlsym (RTLD_NEXT, "recvmsg");
    *(void **)&real_gettime = dlsym (RTLD_NEXT, "clock_gettime");
    *(void **)&real_cond_wait = dlsym (RTLD_NEXT, "pthread_cond_clockwait");
    *(void **)&real_mutex_lock = dlsym (RTLD_NEXT, "pthread_mutex_clocklock");
    *(void **)&real_sem_wait = dlsym (RTLD_NEXT, "sem_clockwait");
}

static int64_t offset_of (clockid_t id)
{
    if (!ahead)
        return 0;
    if (id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE)
        return ahead[WALL];
    if (id == CLOCK_MONOTONIC || id == CLOCK_MONOTONIC_COARSE)
        return raft_ahead < 0 ? ahead[MONOTONIC] : raft_ahead;
    return id == CLOCK_BOOTTIME ? ahead[BOOT] : 0;
}

static struct timespec shifted (const struct timespec *ts, int64_t ns)
{
    const int64_t fraction = ts->tv_nsec + ns % SEC + SEC;
    const time_t seconds = ts->tv_sec + ns / SEC + fraction / SEC - 1;

    return (struct timespec){seconds < 0 ? 0 : seconds, fraction % SEC};
}

int clock_gettime (clockid_t id, struct timespec *ts)
{
    /* The runtime of a sanitizer reads the clock before the constructor runs. */
    const int rc =
        real_gettime ? real_gettime (id, ts) : (int)syscall (SYS_clock_gettime, id, ts);

    if (rc == 0)
        *ts = shifted (ts, offset_of (id));
    return rc;
}

time_t time (time_t *out)
{
    struct timespec ts;

    clock_gettime (CLOCK_REALTIME, &ts);
    if (out)
        *out = ts.tv_sec;
    return ts.tv_sec;
}

ssize_t recvmsg (int fd, struct msghdr *message, int flags)
{
    const ssize_t n = real_recvmsg (fd, message, flags);
    struct cmsghdr *first = n < 0 ? NULL : CMSG_FIRSTHDR (message);

    if (first && first->cmsg_level == SOL_SOCKET &&
        first->cmsg_type == SCM_TIMESTAMPNS) {
        struct timespec arrival;

        memcpy (&arrival, CMSG_DATA (first), sizeof arrival);
        arrival = shifted (&arrival, ahead[WALL]);
        memcpy (CMSG_DATA (first), &arrival, sizeof arrival);
        raft_ahead = offset_of (CLOCK_MONOTONIC);
    }
    return n;
}

/* --- the kernel needs deadlines on the real clocks --- */

int pthread_cond_clockwait (pthread_cond_t *cond, pthread_mutex_t *mutex, clockid_t id,
                            const struct timespec *deadline)
{
    const struct timespec real = shifted (deadline, -offset_of (id));

    return real_cond_wait (cond, mutex, id, &real);
}

int pthread_cond_timedwait (pthread_cond_t *cond, pthread_mutex_t *mutex,
                            const struct timespec *deadline)
{
    const clockid_t id =
        deadline->tv_sec < WALL_LEAST ? CLOCK_MONOTONIC : CLOCK_REALTIME;

    return pthread_cond_clockwait (cond, mutex, id, deadline);
}

int pthread_mutex_clocklock (pthread_mutex_t *mutex, clockid_t id,
                             const struct timespec *deadline)
{
    const struct timespec real = shifted (deadline, -offset_of (id));

    return real_mutex_lock (mutex, id, &real);
}

int sem_clockwait (sem_t *sem, clockid_t id, const struct timespec *deadline)
{
    const struct timespec real = shifted (deadline, -offset_of (id));

    return real_sem_wait (sem, id, &real);
}
