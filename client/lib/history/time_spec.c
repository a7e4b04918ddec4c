/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the parser. A local time that is ambiguous or does not exist, because the
 * clocks were changed, is rejected instead of guessed. */
#include "client/lib/history/time_spec.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/units.h"

#define DAY (24 * 3600)

static int fail_invalid (const char *text, dfs_error_t *err)
{
    return fail (err, DFS_EUSAGE,
                 "'%.100s' is not a valid point in time: give a version (81234), an "
                 "age (10m, 2h30m), a time of day (14:00), 'yesterday', a date "
                 "(2026-12-24, '2026-12-24 18:00') or a snapshot name",
                 text);
}

static int set_time (time_t second, const char *text, Dfs__Moment *out,
                     dfs_error_t *err)
{
    if (second <= 0 || (uint64_t)second > UINT64_MAX / SEC)
        return fail_invalid (text, err);
    out->has_time_ns = 1;
    out->time_ns = (uint64_t)second * SEC;
    return 0;
}

/* --- components --- */

/* Parses a number of at most MAX_DIGITS digits, and advances *TEXT past it. */
static bool scan_number (const char **text, int max_digits, int *out)
{
    const char *begin = *text;
    for (*out = 0; isdigit ((unsigned char)**text) && *text - begin < max_digits;
         ++*text)
        *out = *out * 10 + (**text - '0');
    return *text > begin && !isdigit ((unsigned char)**text);
}

static bool scan_char (const char **text, char c)
{
    return **text == c && ++*text;
}

/* Parses "14:00", "14:00:05" or "14:00:05.123". The fraction is ignored, because points
 * in time are accurate to the second. */
static bool scan_clock (const char **text, struct tm *tm)
{
    if (!scan_number (text, 2, &tm->tm_hour) || !scan_char (text, ':') ||
        !scan_number (text, 2, &tm->tm_min))
        return false;
    if (scan_char (text, ':')) {
        if (!scan_number (text, 2, &tm->tm_sec))
            return false;
        if (**text == '.' && isdigit ((unsigned char)(*text)[1]))
            *text += 1 + strspn (*text + 1, "0123456789");
    }
    return tm->tm_hour < 24 && tm->tm_min < 60 && tm->tm_sec < 60;
}

static void copy_date (const struct tm *from, struct tm *to)
{
    to->tm_year = from->tm_year;
    to->tm_mon = from->tm_mon;
    to->tm_mday = from->tm_mday;
}

/* Sets the date in TM to DAYS calendar days before NOW, regardless of clock changes. */
static void day_before (time_t now, int days, struct tm *tm)
{
    struct tm day;
    localtime_r (&now, &day);
    day.tm_mday -= days;
    timegm (&day);
    copy_date (&day, tm);
}

/* Parses a date such as "2026-12-24". */
static bool scan_date (const char **text, struct tm *tm)
{
    if (!scan_number (text, 4, &tm->tm_year) || !scan_char (text, '-') ||
        !scan_number (text, 2, &tm->tm_mon) || !scan_char (text, '-') ||
        !scan_number (text, 2, &tm->tm_mday))
        return false;
    tm->tm_year -= 1900;
    tm->tm_mon--;
    struct tm normalized = *tm; /* differs if the month has no such day */
    return tm->tm_year >= 70 && timegm (&normalized) >= 0 &&
           normalized.tm_mday == tm->tm_mday && normalized.tm_mon == tm->tm_mon;
}

/* Parses "Z", "+01:00", "+0100" or "+01", after an optional space, into seconds east of
 * UTC. */
static bool parse_zone (const char *text, int *east)
{
    int hours, minutes = 0;
    *east = 0;
    text += *text == ' ';
    if (strcmp (text, "Z") == 0)
        return true;
    int sign = *text == '-' ? -1 : *text == '+' ? 1 : 0;
    const char *p = text + 1;
    if (!sign)
        return false;
    if (strspn (p, "0123456789") == 4) {
        scan_number (&p, 4, &minutes);
        hours = minutes / 100;
        minutes %= 100;
    } else if (!scan_number (&p, 2, &hours) ||
               (scan_char (&p, ':') && !scan_number (&p, 2, &minutes)))
        return false;
    *east = sign * (hours * 3600 + minutes * 60);
    return !*p && hours <= 14 && minutes < 60;
}

/* --- local time --- */

/* Finds the instants at which the local time is TM, and stores the earlier one first.
 * Returns their number, which is 2 if the clocks were set back over TM. If the clocks
 * skipped TM, returns 0, and AT holds TM interpreted with the offsets before and after
 * the change. */
static int local_to_utc (const struct tm *tm, time_t at[2])
{
    struct tm given = *tm, near;
    time_t utc = timegm (&given);
    bool valid[2];
    for (int i = 0; i < 2; i++) {
        time_t other = i ? utc + DAY : utc - DAY;
        localtime_r (&other, &near);
        at[i] = utc - near.tm_gmtoff;
        localtime_r (&at[i], &near);
        valid[i] = at[i] + near.tm_gmtoff == utc;
    }
    if (valid[1] && !valid[0])
        at[0] = at[1];
    return at[0] == at[1] ? 1 : valid[0] + valid[1];
}

static int set_local_time (const struct tm *tm, time_t now, const char *text,
                           Dfs__Moment *out, dfs_error_t *err)
{
    char readings[2][32];
    time_t at[2];
    int n = local_to_utc (tm, at);
    /* only the first has passed */
    if (n == 1 || (n == 2 && at[0] <= now && at[1] > now))
        return set_time (at[0], text, out, err);
    for (int i = 0; i < 2; i++) {
        struct tm utc;
        strftime (readings[i], sizeof readings[i], "%Y-%m-%dT%H:%M:%SZ",
                  gmtime_r (&at[i], &utc));
    }
    return fail (err, DFS_EUSAGE,
                 "local time '%.100s' %s because the clocks were changed: use %s or %s",
                 text, n ? "occurred twice" : "did not occur", readings[0],
                 readings[1]);
}

/* Selects the most recent occurrence of the time of day in TM. */
static int set_latest_occurrence (struct tm *tm, time_t now, const char *text,
                                  Dfs__Moment *out, dfs_error_t *err)
{
    time_t at[2];
    day_before (now, 0, tm);
    local_to_utc (tm, at);
    if (at[0] > now && at[1] > now)
        day_before (now, 1, tm);
    return set_local_time (tm, now, text, out, err);
}

/* Parses a leading "today" or "yesterday" into the date of TM. Returns the length of
 * the word, or 0 if there is none. */
static size_t parse_keyword (const char *text, time_t now, struct tm *tm)
{
    static const char *const words[] = {"today", "yesterday"};
    for (int i = 0; i < 2; i++) {
        size_t len = strlen (words[i]);
        if (strncmp (text, words[i], len) == 0 && (!text[len] || text[len] == ' ')) {
            day_before (now, i, tm);
            return len;
        }
    }
    return 0;
}

/* Parses a day with an optional time of day. A numeric date may also have a time
 * zone. */
static int parse_date (const char *text, time_t now, Dfs__Moment *out, dfs_error_t *err)
{
    struct tm tm = {0};
    int east;
    size_t word = parse_keyword (text, now, &tm);
    const char *rest = text + word;
    if (!word && !scan_date (&rest, &tm))
        return fail_invalid (text, err);
    if ((scan_char (&rest, ' ') || scan_char (&rest, 'T')) && !scan_clock (&rest, &tm))
        return fail_invalid (text, err);
    if (!*rest)
        return set_local_time (&tm, now, text, out, err);
    return !word && parse_zone (rest, &east)
               ? set_time (timegm (&tm) - east, text, out, err)
               : fail_invalid (text, err);
}

/* Parses "@1766595600", or Samba's form "@GMT-2026.12.24-17.00.00". */
static int parse_at (const char *text, Dfs__Moment *out, dfs_error_t *err)
{
    struct tm tm = {0};
    char *end;
    if (isdigit ((unsigned char)text[1])) {
        errno = 0;
        long long second = strtoll (text + 1, &end, 10);
        return *end || errno ? fail_invalid (text, err)
                             : set_time (second, text, out, err);
    }
    end = strptime (text, "@GMT-%Y.%m.%d-%H.%M.%S", &tm);
    return end && !*end ? set_time (timegm (&tm), text, out, err)
                        : fail_invalid (text, err);
}

bool time_spec_is_keyword (const char *name)
{
    struct tm tm;
    return parse_keyword (name, 0, &tm) > 0;
}

int time_spec_parse (const char *text, uint64_t now_ns, Dfs__Moment *out,
                     dfs_error_t *err)
{
    struct tm tm = {0};
    time_t now = (time_t)(now_ns / SEC);
    const char *rest = text;
    dfs__moment__init (out);
    if (!*text)
        return fail_invalid (text, err);
    if (strspn (text, "0123456789") == strlen (text)) {
        errno = 0;
        out->has_index = 1;
        out->index = strtoull (text, NULL, 10);
        return errno || out->index == 0 ? fail_invalid (text, err) : 0;
    }
    out->has_ago_ns = units_parse_duration (text, &out->ago_ns, NULL) == 0;
    if (out->has_ago_ns)
        return 0;
    if (isalpha ((unsigned char)*text) && !parse_keyword (text, now, &tm)) {
        out->snapshot = (char *)(uintptr_t)text;
        return 0;
    }
    if (*text == '@')
        return parse_at (text, out, err);
    if (scan_clock (&rest, &tm) && !*rest)
        return set_latest_occurrence (&tm, now, text, out, err);
    return parse_date (text, now, out, err);
}
