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
    struct stat st;

    if (rc == 0 && id == CLOCK_REALTIME && ahead)
        ts->tv_sec += strtol (ahead, NULL, 10);
    if (rc == 0 && id == CLOCK_REALTIME && file && stat (file, &st) == 0)
        ts->tv_sec += st.st_size;
    errno = saved;
    return (int)rc;
}
