/* SPDX-License-Identifier: MPL-2.0 */
/* A correction moves the time index and the few deadlines that were computed from log
 * time. Its cost does not depend on the number of files, whose dates stay. */
#include "broker/namespace/admin/leap.h"

#include <sys/param.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/history/time_index.h"
#include "msgs/features.h"

typedef struct correction {
    uint64_t from; /* the log times from here on were wrong */
    int64_t by;
    uint64_t valid_after; /* a key with a later expiry was disabled by mistake */
} correction_t;

/* --- deadlines --- */

/* Moves *DEADLINE if it may have been computed from a wrong time. In case of doubt, it
 * ends early. Returns true if it was moved. */
static bool move (const correction_t *c, uint64_t *deadline)
{
    if (*deadline <= c->from - (uint64_t)MIN (c->by, 0))
        return false;
    *deadline += (uint64_t)c->by;
    return true;
}

/* An event in the future would keep a backup from becoming overdue. */
static void move_event (const correction_t *c, uint64_t now, uint64_t *time)
{
    move (c, time);
    *time = MIN (*time, now);
}

static bool correct_user (const correction_t *c, Dfs__User *user)
{
    bool changed = user->expired && user->expires_ns > c->valid_after;

    if (changed)
        user->has_disabled = user->has_expired = false;
    for (size_t i = 0; i < user->n_keys; i++)
        if (user->keys[i]->made_ns >= c->from && move (c, &user->keys[i]->ends_ns)) {
            move (c, &user->keys[i]->made_ns);
            changed = true;
        }
    return (user->web && move (c, &user->web->invited_until_ns)) || changed;
}

static int correct_deadlines (op_t *op, const correction_t *c, dfs_error_t *err)
{
    namespace_t *ns = op->ns;
    Dfs__Member **members;
    size_t n;
    int rc = namespace_members (ns, op->scratch, &members, &n, err);

    for (size_t i = 0; rc == 0 && i < n; i++)
        if (move (c, &members[i]->maintenance_until_ns))
            rc = catalog_write (op, T_MEMBER, members[i]->id, &members[i]->base, err);
    for (size_t i = 0; rc == 0 && i < ns->catalog.n_users; i++) {
        Dfs__User *user = ns->catalog.users[i];
        if (correct_user (c, user))
            rc = catalog_write (op, T_USER, user->id, &user->base, err);
    }
    for (size_t i = 0; i < ns->seed->n_mutes; i++)
        move (c, &ns->seed->mutes[i]->until_ns);
    for (size_t i = 0; i < ns->seed->n_backups; i++) {
        move_event (c, op->time, &ns->seed->backups[i]->scheduled_ns);
        move_event (c, op->time, &ns->seed->backups[i]->succeeded_ns);
    }
    ns->seed->raised_ns = MIN (ns->seed->raised_ns, op->time);
    if (rc == 0)
        rc = table_write (op, T_META, "seed", 4, &ns->seed->base, PUT_ANY, err);
    if (rc == 0)
        rc = catalog_reload (op, err);
    ns->job_step_ns = op->time;
    ns->job_futile_ns = ns->then = 0;
    past_alter (op);
    return rc < 0 ? rc : 1;
}

/* --- leaps --- */

static int leap_back (op_t *op, const log_clock_t *before, int64_t leap,
                      dfs_error_t *err)
{
    uint64_t *counters = op->ns->counters;
    const uint64_t size = 0 - (uint64_t)leap;
    const bool undoes = log_clock_undoes (before, leap);
    correction_t c = {.from = op->time, .by = leap};

    if (size > LEAP_SMALL_NS) {
        const uint64_t left = before->unconfirmed - MIN (before->unconfirmed, size);
        counters[C_UNCONFIRMED] = left > LEAP_SMALL_NS ? left : 0;
        counters[C_ON_TRIAL] = MIN (counters[C_ON_TRIAL], counters[C_UNCONFIRMED]);
        if (undoes && left < size / 8)
            c.from = MIN (c.from, counters[C_LEAP_FROM]);
        else if (!undoes && before->measured && log_clock_is_new (before))
            c.from = 0;
    }
    const int rc = time_index_rewind (op, size, !undoes, &c.from, err);

    c.valid_after =
        c.from ? MAX (op->time, before->time - before->unconfirmed) : UINT64_MAX;
    return rc < 0 ? rc : correct_deadlines (op, &c, err);
}

static int leap_forward (op_t *op, const log_clock_t *before, int64_t leap,
                         dfs_error_t *err)
{
    correction_t c = {.valid_after = UINT64_MAX};

    op->ns->counters[C_UNCONFIRMED] += (uint64_t)leap;
    op->ns->counters[C_LEAP_FROM] = before->time;
    c.by = time_index_revoke (op, (uint64_t)leap, &c.from, err);
    return c.by <= 0 ? (int)c.by : correct_deadlines (op, &c, err);
}

/* A leap that occurs during a trial waits for the next trial. A cluster that is
 * switched off every night therefore still confirms its outages. */
static void confirm (uint64_t *counters)
{
    if (counters[C_ON_TRIAL] && counters[C_RUNNING] < counters[C_TRIAL_END])
        return;
    counters[C_UNCONFIRMED] -= counters[C_ON_TRIAL];
    counters[C_ON_TRIAL] = counters[C_UNCONFIRMED];
    counters[C_TRIAL_END] = counters[C_RUNNING] + LEAP_CONFIRM_NS;
}

int leap_apply (op_t *op, const Dfs__Entry *entry, dfs_error_t *err)
{
    uint64_t *counters = op->ns->counters;
    const log_clock_t before = namespace_clock (op->ns);
    int rc = 0;

    op->time = counters[C_TIME] = MAX (entry->time_ns, before.time);
    if (!entry->has_running_ns || namespace_level (op->ns) < FEATURE_CLOCK_LEAPS) {
        counters[C_RUNNING] += before.time ? MIN (op->time - before.time, PAUSE_NS) : 0;
        return 0;
    }
    counters[C_RUNNING] = MAX (entry->running_ns, before.running);
    const int64_t leap = log_clock_leap (&before, entry->time_ns, counters[C_RUNNING]);

    if (leap < (entry->time_ns < before.time ? -LEAP_NOISE_NS / 2 : -LEAP_SMALL_NS)) {
        op->time = counters[C_TIME] = entry->time_ns;
        rc = leap_back (op, &before, leap, err);
    } else if (leap > LEAP_SMALL_NS)
        rc = leap_forward (op, &before, leap, err);
    confirm (counters);
    op->records = 0; /* the operation may still be refused */
    return rc;
}
