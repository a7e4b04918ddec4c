/* SPDX-License-Identifier: MPL-2.0 */
/* Applies the limits of S3 to locks. */
#include "msgs/retention.h"

#include "common/units.h"

enum { YEARS_MAX = 100, DAYS_MAX = 36500 };

/* The years get as many leap days as they can contain, so a lock never ends early. */
uint64_t retention_period (const Dfs__DefaultRetention *retention)
{
    const uint64_t years = retention->years;

    return (retention->days + 365 * years + (years + 3) / 4) * 24 * 3600 * SEC;
}

int retention_check_period (Dfs__RetentionMode mode, uint64_t period, uint64_t limit,
                            dfs_error_t *err)
{
    char text[32];

    if (mode != DFS__RETENTION_MODE__RETENTION_COMPLIANCE || period <= limit)
        return DFS_OK;
    return fail (err, DFS_EINVAL,
                 "a lock in compliance mode can last at most %s; the limit is "
                 "objects/max-compliance-lock in cluster.cfg",
                 units_format_duration (text, sizeof text, limit));
}

static int check_mode (Dfs__RetentionMode mode, dfs_error_t *err)
{
    if (mode != DFS__RETENTION_MODE__RETENTION_GOVERNANCE &&
        mode != DFS__RETENTION_MODE__RETENTION_COMPLIANCE)
        return fail (err, DFS_EINVAL,
                     "the mode of a lock must be governance or compliance");
    return DFS_OK;
}

int retention_check_default (const Dfs__DefaultRetention *retention, dfs_error_t *err)
{
    if ((retention->days == 0) == (retention->years == 0) ||
        retention->days > DAYS_MAX || retention->years > YEARS_MAX)
        return fail (err, DFS_EINVAL,
                     "a default retention needs either 1 to %d days or 1 to %d years",
                     DAYS_MAX, YEARS_MAX);
    return check_mode (retention->mode, err);
}

int retention_check_lock (const Dfs__ObjectLock *lock, dfs_error_t *err)
{
    if (!lock || (!lock->has_mode && !lock->has_until_ns))
        return DFS_OK;
    if (!lock->has_mode || !lock->has_until_ns)
        return fail (err, DFS_EINVAL,
                     "a retention needs both a mode and a retain-until date");
    return check_mode (lock->mode, err);
}

Dfs__ObjectLock retention_requested (const Dfs__OpObjectLock *request)
{
    Dfs__ObjectLock lock = DFS__OBJECT_LOCK__INIT;

    lock.has_mode = request->set_retention && request->has_mode;
    lock.mode = request->mode;
    lock.has_until_ns = request->set_retention && request->has_until_ns;
    lock.until_ns = request->until_ns;
    lock.has_hold = request->has_hold;
    lock.hold = request->hold;
    return lock;
}
