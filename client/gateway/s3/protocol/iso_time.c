/* SPDX-License-Identifier: MPL-2.0 */
/* strptime would accept missing digits and days that do not exist. */
#include "client/gateway/s3/protocol/iso_time.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/units.h"

#define DATE_AND_TIME "0000-00-00T00:00:00"
#define OFFSET        "00:00"

/* Returns true if TEXT begins with FORM, in which 0 stands for any digit. */
static bool has_form (const char *text, const char *form)
{
    for (; *form; form++, text++)
        if (*form == '0' ? !isdigit ((unsigned char)*text) : *text != *form)
            return false;
    return true;
}

static int number_at (const char *text)
{
    return (int)strtol (text, NULL, 10);
}

/* Reads the time zone as seconds east of UTC. */
static bool read_zone (const char *text, int *seconds)
{
    *seconds = 0;
    if (*text != '+' && *text != '-')
        return strcmp (text, "Z") == 0;
    if (!has_form (text + 1, OFFSET) || text[sizeof OFFSET])
        return false;
    const int hours = number_at (text + 1), minutes = number_at (text + 4);
    *seconds = (*text == '+' ? 60 : -60) * (hours * 60 + minutes);
    return hours < 24 && minutes < 60;
}

bool iso_time_parse (const char *text, uint64_t *ns)
{
    if (!has_form (text, DATE_AND_TIME))
        return false;
    const struct tm given = {.tm_year = number_at (text) - 1900,
                             .tm_mon = number_at (text + 5) - 1,
                             .tm_mday = number_at (text + 8),
                             .tm_hour = number_at (text + 11),
                             .tm_min = number_at (text + 14),
                             .tm_sec = number_at (text + 17)};
    struct tm normal = given;
    int64_t seconds = timegm (&normal);
    uint64_t fraction = 0;
    int zone;

    text += strlen (DATE_AND_TIME);
    if (has_form (text, ".0"))
        for (uint64_t unit = SEC / 10; isdigit ((unsigned char)*++text); unit /= 10)
            fraction += unit * (uint64_t)(*text - '0');
    if (!read_zone (text, &zone) || normal.tm_mon != given.tm_mon ||
        normal.tm_mday != given.tm_mday || normal.tm_hour != given.tm_hour ||
        normal.tm_min != given.tm_min)
        return false;
    seconds -= zone;
    if (seconds <= 0 || (uint64_t)seconds >= INT64_MAX / SEC)
        return false;
    *ns = (uint64_t)seconds * SEC + fraction;
    return true;
}
