/* SPDX-License-Identifier: MPL-2.0 */
/* The size of the file is the count, and its modification time is that of the last
 * incident. Counting thus needs no free block, and reading needs only a cached inode.
 */
#include "common/daemon/incidents.h"

#include <fcntl.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/units.h"

enum { WEEK_SECONDS = 7 * 24 * 3600 };

static atomic_bool repeated;

unsigned incidents_count (const char *dir)
{
    char path[PATH_MAX];
    struct stat st;

    snprintf (path, sizeof path, "%s/" INCIDENTS_FILE, dir);
    if (stat (path, &st) < 0 ||
        llabs ((long long)(clock_wall () / SEC) - st.st_mtime) >= WEEK_SECONDS)
        return 0;
    return (unsigned)st.st_size;
}

void incidents_add (const char *dir)
{
    const unsigned count = incidents_count (dir) + 1;
    char path[PATH_MAX];

    snprintf (path, sizeof path, "%s/" INCIDENTS_FILE, dir);
    const int fd = open (path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    const bool saved = fd >= 0 && ftruncate (fd, count) == 0;

    if (fd >= 0)
        close (fd);
    log_warn ("disk_incident", "disk=%s count=%u saved=%d", dir, count, saved);
}

void incidents_refresh (const char *dir)
{
    repeated = incidents_count (dir) >= INCIDENTS_LIMIT;
}

bool incidents_repeated (void)
{
    return repeated;
}
