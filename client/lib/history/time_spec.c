/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/history/time_spec.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/units.h"

#define DAY (24 * 3600)

static int bad (const char *text, dfs_error_t *err)
{
    return fail (err, DFS_EUSAGE,
                 "'%.100s' is not a valid point in time: give a version (81234), an "
                 "age (10m, 2h30m), a time of day (14:00), 'yesterday', a date "
                 "(2026-12-24, '2026-12-24 18:00') or a snapshot name",
                 text);
}

static int take_time (time_t second, const char *text, Dfs__Moment *out,
                      dfs_error_t *err)
{
    if (second <= 0 || (uint64_t)second > UINT64_MAX / SEC)
        return bad (text, err);
    out->has_time_ns = 1;
    out->time_ns = (uint64_t)second * SEC;
    return 0;
}

/* "2h30m". 1 when it is one, 0 when it is not. */
static int parse_ago (const char *text, uint64_t *out)
{
    static const char letters[] = "smhdw";
    static const uint64_t seconds[] = {1, 60, 3600, DAY, 7 * DAY};
    uint64_t sum = 0;
    while (*text) {
        char *end;
        errno = 0;
        unsigned long long n = strtoull (text, &end, 10);
        const char *unit = end > text && *end ? strchr (letters, *end) : NULL;
        if (!isdigit ((unsigned char)*text) || !unit || errno || n > 1000000)
            return 0;
        sum += n * seconds[unit - letters];
        if (sum > UINT64_MAX / SEC)
            return 0;
        text = end + 1;
    }
    *out = sum * SEC;
    return 1;
}

/* --- parts --- */

/* A number of MOST digits, at most, at *TEXT, which goes behind it. */
static bool take_number (const char **text, int most, int *out)
{
    const char *begin = *text;
    for (*out = 0; isdigit ((unsigned char)**text) && *text - begin < most; ++*text)
        *out = *out * 10 + (**text - '0');
    return *text > begin && !isdigit ((unsigned char)**text);
}

static bool take_char (const char **text, char c)
{
    return **text == c && ++*text;
}

/* "14:00", "14:00:05", "14:00:05.123": moments are known to the second. */
static bool take_clock (const char **text, struct tm *tm)
{
    if (!take_number (text, 2, &tm->tm_hour) || !take_char (text, ':') ||
        !take_number (text, 2, &tm->tm_min))
        return false;
    if (take_char (text, ':')) {
        if (!take_number (text, 2, &tm->tm_sec))
            return false;
        if (**text == '.' && isdigit ((unsigned char)(*text)[1]))
            *text += 1 + strspn (*text + 1, "0123456789");
    }
    return tm->tm_hour < 24 && tm->tm_min < 60 && tm->tm_sec < 60;
}

static void take_day (const struct tm *from, struct tm *to)
{
    to->tm_year = from->tm_year;
    to->tm_mon = from->tm_mon;
    to->tm_mday = from->tm_mday;
}

/* DAYS before the day of NOW, whatever the clocks do meanwhile. */
static void day_before (time_t now, int days, struct tm *tm)
{
    struct tm day;
    localtime_r (&now, &day);
    day.tm_mday -= days;
    timegm (&day);
    take_day (&day, tm);
}

/* "2026-12-24" */
static bool take_date (const char **text, struct tm *tm)
{
    if (!take_number (text, 4, &tm->tm_year) || !take_char (text, '-') ||
        !take_number (text, 2, &tm->tm_mon) || !take_char (text, '-') ||
        !take_number (text, 2, &tm->tm_mday))
        return false;
    tm->tm_year -= 1900;
    tm->tm_mon--;
    struct tm same = *tm; /* but for a day that its month does not have */
    return tm->tm_year >= 70 && timegm (&same) >= 0 && same.tm_mday == tm->tm_mday &&
           same.tm_mon == tm->tm_mon;
}

/* "Z", "+01:00", "+0100", "+01", also behind a space: seconds east. */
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
        take_number (&p, 4, &minutes);
        hours = minutes / 100;
        minutes %= 100;
    } else if (!take_number (&p, 2, &hours) ||
               (take_char (&p, ':') && !take_number (&p, 2, &minutes)))
        return false;
    *east = sign * (hours * 3600 + minutes * 60);
    return !*p && hours <= 14 && minutes < 60;
}

/* --- clocks of this place --- */

/* The seconds at which they show TM, the earlier one first. Returns how many there are;
 * where clocks were put forward over TM, 0, and what it is by the time before and
 * after.
 */
static int find_seconds (const struct tm *tm, time_t at[2])
{
    struct tm given = *tm, near;
    time_t utc = timegm (&given);
    bool shown[2];
    for (int i = 0; i < 2; i++) {
        time_t other = i ? utc + DAY : utc - DAY;
        localtime_r (&other, &near);
        at[i] = utc - near.tm_gmtoff;
        localtime_r (&at[i], &near);
        shown[i] = at[i] + near.tm_gmtoff == utc;
    }
    if (shown[1] && !shown[0])
        at[0] = at[1];
    return at[0] == at[1] ? 1 : shown[0] + shown[1];
}

static int take_local (const struct tm *tm, time_t now, const char *text,
                       Dfs__Moment *out, dfs_error_t *err)
{
    char readings[2][32];
    time_t at[2];
    int n = find_seconds (tm, at);
    if (n == 1 || (n == 2 && at[0] <= now && at[1] > now)) /* one is still to come */
        return take_time (at[0], text, out, err);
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

/* The last time that it was so late. */
static int take_last (struct tm *tm, time_t now, const char *text, Dfs__Moment *out,
                      dfs_error_t *err)
{
    time_t at[2];
    day_before (now, 0, tm);
    find_seconds (tm, at);
    if (at[0] > now && at[1] > now)
        day_before (now, 1, tm);
    return take_local (tm, now, text, out, err);
}

/* "today", "yesterday 14:00": the length of the word, 0 when it is none. */
static size_t parse_word (const char *text, time_t now, struct tm *tm)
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

/* A day, and what else is said of it. */
static int parse_date (const char *text, time_t now, Dfs__Moment *out, dfs_error_t *err)
{
    struct tm tm = {0};
    int east;
    size_t word = parse_word (text, now, &tm);
    const char *rest = text + word;
    if (!word && !take_date (&rest, &tm))
        return bad (text, err);
    if ((take_char (&rest, ' ') || take_char (&rest, 'T')) && !take_clock (&rest, &tm))
        return bad (text, err);
    if (!*rest)
        return take_local (&tm, now, text, out, err);
    return !word && parse_zone (rest, &east)
               ? take_time (timegm (&tm) - east, text, out, err)
               : bad (text, err);
}

/* "@1766595600", "@GMT-2026.12.24-17.00.00" as Samba has it. */
static int parse_at (const char *text, Dfs__Moment *out, dfs_error_t *err)
{
    struct tm tm = {0};
    char *end;
    if (isdigit ((unsigned char)text[1])) {
        errno = 0;
        long long second = strtoll (text + 1, &end, 10);
        return *end || errno ? bad (text, err) : take_time (second, text, out, err);
    }
    end = strptime (text, "@GMT-%Y.%m.%d-%H.%M.%S", &tm);
    return end && !*end ? take_time (timegm (&tm), text, out, err) : bad (text, err);
}

bool time_spec_is_keyword (const char *name)
{
    struct tm tm;
    return parse_word (name, 0, &tm) > 0;
}

int time_spec_parse (const char *text, uint64_t now_ns, Dfs__Moment *out, dfs_error_t *err)
{
    struct tm tm = {0};
    time_t now = (time_t)(now_ns / SEC);
    const char *rest = text;
    dfs__moment__init (out);
    if (!*text)
        return bad (text, err);
    if (strspn (text, "0123456789") == strlen (text)) {
        errno = 0;
        out->has_index = 1;
        out->index = strtoull (text, NULL, 10);
        return errno || out->index == 0 ? bad (text, err) : 0;
    }
    out->has_ago_ns = parse_ago (text, &out->ago_ns);
    if (out->has_ago_ns)
        return 0;
    if (isalpha ((unsigned char)*text) && !parse_word (text, now, &tm)) {
        out->snapshot = (char *)(uintptr_t)text;
        return 0;
    }
    if (*text == '@')
        return parse_at (text, out, err);
    if (take_clock (&rest, &tm) && !*rest)
        return take_last (&tm, now, text, out, err);
    return parse_date (text, now, out, err);
}
