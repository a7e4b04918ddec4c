/* SPDX-License-Identifier: MPL-2.0 */
/* The throttle is a leaky bucket. A caller waits until the bytes that were requested
 * before its own have been released. */
#include "client/link/throttle.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/clock.h"

#define POLL_INTERVAL (100 * MS) /* for *CANCEL and the time of day */
#define DAY           (24 * 60)
#define DASH          "\xe2\x80\x93" /* an en dash, which may separate the hours */

/* Parses "8", "08" or "08:00" with surrounding spaces, and advances *TEXT past them. */
static bool parse_time (const char **text, int *minute)
{
    const char *p = *text + strspn (*text, " ");
    int h = 0, m = 0, len = 0;

    if (!isdigit ((unsigned char)*p) || sscanf (p, "%2d%n", &h, &len) != 1)
        return false;
    p += len;
    if (*p == ':') {
        if (strspn (p + 1, "0123456789") != 2 || sscanf (p + 1, "%2d", &m) != 1)
            return false;
        p += 3;
    }
    *text = p + strspn (p, " ");
    *minute = h * 60 + m;
    return m < 60 && *minute <= DAY;
}

int throttle_parse_hours (const char *hours, int *from, int *to, dfs_error_t *err)
{
    const char *p = hours;
    bool ok = parse_time (&p, from);

    if (ok && strncmp (p, DASH, strlen (DASH)) == 0)
        p += strlen (DASH);
    else
        ok = ok && *p++ == '-';
    if (!ok || !parse_time (&p, to) || *p || *from == DAY)
        return fail (err, DFS_EUSAGE,
                     "'%.60s' is not a range of hours such as 08:00-18:00", hours);
    *to %= DAY;
    return 0;
}

static bool is_in_hours (const throttle_t *self)
{
    time_t now = (time_t)(clock_wall () / SEC);
    struct tm tm;

    if (self->from == self->to || !localtime_r (&now, &tm))
        return true;
    int minute = tm.tm_hour * 60 + tm.tm_min;
    return self->from < self->to ? minute >= self->from && minute < self->to
                                 : minute >= self->from || minute < self->to;
}

/* Releases the bytes that the limit has allowed since the last update. */
static void advance (throttle_t *self)
{
    uint64_t now = clock_mono ();
    double budget =
        (double)self->bandwidth * (double)(now - self->updated_at) / (double)SEC;

    self->updated_at = now;
    if (self->bandwidth == 0 || !is_in_hours (self) ||
        self->requested - self->released < budget)
        self->released = self->requested;
    else
        self->released += budget;
}

void throttle_set (throttle_t *self, uint64_t bandwidth, const char *hours)
{
    int from = 0, to = 0;

    if (hours && throttle_parse_hours (hours, &from, &to, NULL) < 0)
        bandwidth = 0;
    pthread_mutex_lock (&self->lock);
    advance (self);
    self->bandwidth = bandwidth;
    self->from = from;
    self->to = to;
    pthread_mutex_unlock (&self->lock);
}

/* Returns the time until BYTES more are released, but at most POLL_INTERVAL. */
static uint64_t pause_for (const throttle_t *self, double bytes)
{
    double ns = bytes / (double)(self->bandwidth + 1) * (double)SEC;

    return ns < (double)POLL_INTERVAL ? (uint64_t)ns + 1 : POLL_INTERVAL;
}

void throttle_wait (throttle_t *self, uint64_t bytes, const atomic_bool *cancel)
{
    pthread_mutex_lock (&self->lock);
    advance (self);
    double position = self->requested; /* earlier requests come first */
    self->requested += (double)bytes;
    while (self->released < position) {
        if (cancel && atomic_load (cancel)) {
            /* The bytes will not be fetched, so other callers need not wait for
             * them. */
            self->released += (double)bytes;
            break;
        }
        uint64_t wait = pause_for (self, position - self->released);
        pthread_mutex_unlock (&self->lock);
        nanosleep (&(struct timespec){.tv_nsec = (long)wait}, NULL);
        pthread_mutex_lock (&self->lock);
        advance (self);
    }
    pthread_mutex_unlock (&self->lock);
}
