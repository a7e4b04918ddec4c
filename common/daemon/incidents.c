/* SPDX-License-Identifier: MPL-2.0 */
/* Each line of the file is the time of an incident in seconds, the latest first. A time
 * in the future comes from a wrong clock or from damage, and does not count. */
#include "common/daemon/incidents.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/io.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/units.h"

#define PATH "%s/damage"
enum { LIMIT = 3, WEEK_SECONDS = 7 * 24 * 3600, FILE_MAX = 128 };

static atomic_bool repeated;

static size_t load_recent (const char *path, uint64_t *times, size_t max)
{
    void *text;
    size_t len, n = 0;

    if (io_slurp (path, FILE_MAX, &text, &len, NULL) < 0)
        return 0;
    const uint64_t now = clock_wall () / SEC;
    for (char *at = text; n < max && (times[n] = strtoull (at, &at, 10));)
        n += times[n] <= now && now - times[n] < WEEK_SECONDS;
    free (text);
    return n;
}

void incidents_add (const char *dir)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    uint64_t times[LIMIT] = {clock_wall () / SEC};
    char text[FILE_MAX], *path = memory_printf (PATH, dir);
    dfs_error_t err;
    size_t len = 0;

    pthread_mutex_lock (&lock);
    const size_t n = 1 + load_recent (path, times + 1, LIMIT - 1);
    for (size_t i = 0; i < n; i++)
        len +=
            (size_t)snprintf (text + len, sizeof text - len, "%" PRIu64 "\n", times[i]);
    if (io_replace (path, text, len, 0600, &err) < 0)
        log_warn ("damage_not_counted", "err=\"%s\"", err.text);
    pthread_mutex_unlock (&lock);
    free (path);
}

void incidents_refresh (const char *dir)
{
    char *path = memory_printf (PATH, dir);
    uint64_t times[LIMIT];

    repeated = load_recent (path, times, LIMIT) == LIMIT;
    free (path);
}

bool incidents_repeated (void)
{
    return repeated;
}
