/* SPDX-License-Identifier: MPL-2.0 */
/* Preloaded: the process has a wall clock that is OTHERCLOCK seconds ahead. While the
 * file $OTHERCLOCK_FILE exists, each of its bytes adds another second. */
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime (clockid_t id, struct timespec *ts)
{
    long rc = syscall (SYS_clock_gettime, id, ts);
    const char *ahead = getenv ("OTHERCLOCK"), *file = getenv ("OTHERCLOCK_FILE");
    const int saved = errno;
    const int is_wall = id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE;
    struct stat st;

    if (rc == 0 && is_wall && ahead)
        ts->tv_sec += strtol (ahead, NULL, 10);
    if (rc == 0 && is_wall && file && stat (file, &st) == 0)
        ts->tv_sec += st.st_size;
    errno = saved;
    return (int)rc;
}

time_t time (time_t *out)
{
    struct timespec ts;

    clock_gettime (CLOCK_REALTIME, &ts);
    if (out)
        *out = ts.tv_sec;
    return ts.tv_sec;
}
