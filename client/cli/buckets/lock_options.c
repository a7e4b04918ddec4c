/* SPDX-License-Identifier: MPL-2.0 */
/* Dates are days in UTC, because S3 defines them that way. */
#include "client/cli/buckets/lock_options.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "client/tool/admin/buckets.h"
#include "client/tool/output.h"
#include "client/tool/tool.h"

uint64_t lock_parse_mode (const char *option, const char *text)
{
    for (int mode = DFS_RETENTION_NONE; mode <= DFS_RETENTION_COMPLIANCE; mode++)
        if (strcmp (text, retention_mode_names[mode]) == 0)
            return (uint64_t)mode;
    tool_usage ("%s: '%s' is not governance, compliance or none", option, text);
}

uint64_t lock_parse_date (const char *option, const char *text)
{
    struct tm tm = {0};
    const char *end = strptime (text, "%Y-%m-%d", &tm);
    const int day = tm.tm_mday;
    const time_t second = timegm (&tm);

    if (!end || *end || tm.tm_mday != day || second <= 0 ||
        (uint64_t)second > INT64_MAX / SEC)
        tool_usage ("%s: '%s' is not a date such as 2030-12-24", option, text);
    return (uint64_t)second * SEC;
}

const char *lock_describe (const dfs_object_lock_t *lock, char buf[LOCK_TEXT])
{
    char time[40];

    if (lock->mode == DFS_RETENTION_NONE)
        snprintf (buf, LOCK_TEXT, "%s", lock->legal_hold ? "legal hold" : "-");
    else
        snprintf (buf, LOCK_TEXT, "%.10s until %.40s%s",
                  retention_mode_names[lock->mode],
                  out_time (lock->until_ns, time, sizeof time),
                  lock->legal_hold ? ", legal hold" : "");
    return buf;
}
