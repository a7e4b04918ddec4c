/* SPDX-License-Identifier: MPL-2.0 */
/* Computes the period boundaries of snapshot schedules, and applies changes to a
 * policy's retention settings. The classes 0 to 4 of a schedule stand for hours, days,
 * weeks, months and years in UTC. A week starts on Monday. */
#include "broker/namespace/retention/retention.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/history_view.h"
#include "broker/namespace/history/lock.h"
#include "broker/namespace/history/snapshot_table.h"
#include "broker/namespace/history/time_index.h"
#include "broker/namespace/retention/snapshot.h"
#include "common/map.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/features.h"

enum { HOUR = 3600, DAY = 24 * HOUR, WEEK = 7 * DAY, MONDAY = 4 * DAY, CLASSES = 5 };

/* --- snapshot schedules --- */

static const Dfs__PolicyKeep none = DFS__POLICY_KEEP__INIT;

static uint32_t snapshots_wanted (const Dfs__PolicyKeep *keep, int class)
{
    const uint32_t counts[CLASSES] = {keep->hourly, keep->daily, keep->weekly,
                                      keep->monthly, keep->yearly};
    return counts[class];
}

/* Returns the first second of the period that contains SECOND. */
static uint64_t period_start (uint64_t second, int class)
{
    static const uint64_t lengths[] = {HOUR, DAY, WEEK};
    time_t time = (time_t)second;
    struct tm tm = {0};
    if (class < 3)
        return second - (second + (class == 2 ? WEEK - MONDAY : 0)) % lengths[class];
    gmtime_r (&time, &tm);
    if (class == 4)
        tm.tm_mon = 0;
    tm.tm_mday = 1;
    tm.tm_hour = tm.tm_min = tm.tm_sec = 0;
    return (uint64_t)timegm (&tm);
}

/* Adds STEP to the counts of the classes to which the scheduled snapshot REC belongs,
 * and returns the counts of its policy. A snapshot with an unconfirmed date does not
 * count, so it displaces no other. */
static const int *count (map_t *counts, const Dfs__RecSnapshot *rec, uint64_t confirmed,
                         int step)
{
    int *n = map_get (counts, rec->policies[0]);

    if (!n) {
        n = memory_zalloc (CLASSES * sizeof *n);
        map_put (counts, rec->policies[0], n);
    }
    for (int i = 0; i < CLASSES && rec->time_ns <= confirmed; i++)
        if (period_start (rec->time_ns / SEC, i) == rec->time_ns / SEC)
            n[i] += step;
    return n;
}

/* Returns true if its schedule requires REC, given the numbers of NEWER snapshots. The
 * snapshot of a current period always stays, or it would be taken again. */
static bool schedule_keeps (const catalog_t *catalog, const Dfs__RecSnapshot *rec,
                            const int newer[CLASSES], uint64_t now)
{
    const Dfs__Policy *p = catalog_policy (catalog, rec->policies[0]);
    const uint64_t second = rec->time_ns / SEC;

    for (int i = 0; i < CLASSES; i++) {
        const uint32_t wanted = snapshots_wanted (p && p->keep ? p->keep : &none, i);
        if (wanted && period_start (second, i) == second &&
            ((uint32_t)newer[i] < wanted || period_start (now / SEC, i) == second))
            return true;
    }
    return false;
}

static bool is_scheduled (const Dfs__RecSnapshot *rec)
{
    return rec->rule && rec->n_policies == 1;
}

static int next_snapshot (namespace_t *self, snapshot_row_t *row)
{
    arena_reset (self->leaf);
    return snapshot_next (&self->view, self->leaf, row->index, row->name, row, NULL);
}

/* Snapshots are ordered by their log index, which no clock affects. */
bool namespace_snapshot_ended (namespace_t *self, uint64_t now, char name[256])
{
    const uint64_t running = self->counters[C_RUNNING];
    const uint64_t confirmed = namespace_confirmed (self, now);
    snapshot_row_t row = {.index = 0};
    bool ended = false;
    int rc;

    if (state_begin (self, NULL) < 0 || table_size (&self->view, T_SNAPSHOT) == 0)
        return false;
    map_t *counts = map_new (0);
    while ((rc = next_snapshot (self, &row)) > 0)
        if (is_scheduled (row.rec))
            count (counts, row.rec, confirmed, 1);
    row = (snapshot_row_t){.index = 0};
    while (rc == 0 && !ended && next_snapshot (self, &row) > 0) {
        const Dfs__RecSnapshot *rec = row.rec;
        const bool displaced =
            is_scheduled (rec) &&
            !schedule_keeps (&self->catalog, rec, count (counts, rec, confirmed, -1),
                             now);
        ended = (displaced || (rec->has_ends && rec->ends <= running)) &&
                rec->locked <= running;
    }
    map_destroy (&counts, free);
    if (ended)
        memcpy (name, row.name, strlen (row.name) + 1);
    return ended;
}

/* Returns true if the schedule of POLICY has already made the snapshot of the boundary
 * TIME, or if that is unknown. Its name is irrelevant, because the policy may have been
 * renamed. */
static bool has_snapshot (namespace_t *self, uint32_t policy, uint64_t time)
{
    snapshot_row_t row = {.index = 0};
    int rc;

    do {
        rc = next_snapshot (self, &row);
    } while (rc > 0 && !(row.rec->rule && row.rec->time_ns == time &&
                         snapshot_has_policy (row.rec, policy)));
    return rc != 0;
}

/* Names a scheduled snapshot after its policy. If that gives an invalid or used name,
 * the ID of the policy is used instead. Returns false if that name is used too. */
static bool choose_name (namespace_t *self, const Dfs__Policy *policy, uint64_t second,
                         namespace_boundary_t *out)
{
    time_t time = (time_t)second;
    struct tm tm = {0};
    uint64_t index;
    char date[32];

    gmtime_r (&time, &tm);
    strftime (date, sizeof date, "%Y-%m-%dT%H", &tm);
    snprintf (out->name, sizeof out->name, "%.64s-%s", policy->name ? policy->name : "",
              date);
    /* An older leader would not recognize the name, and would take a second snapshot.
     */
    if (namespace_level (self) >= FEATURE_SNAPSHOT_NAMES &&
        snapshot_check_name (out->name, NULL) == 0 &&
        snapshot_find (&self->view, self->leaf, out->name, &index, NULL) == 0)
        return true;
    snprintf (out->name, sizeof out->name, "policy%u-%s", policy->id, date);
    return snapshot_find (&self->view, self->leaf, out->name, &index, NULL) == 0;
}

void namespace_boundary (namespace_t *self, uint64_t now, namespace_boundary_t *out)
{
    *out = (namespace_boundary_t){.index = 0};
    if (namespace_level (self) < FEATURE_HISTORY_QUEUES || state_begin (self, NULL) < 0)
        return;
    for (size_t i = 0; i < self->catalog.n_policies; i++) {
        const Dfs__Policy *policy = self->catalog.policies[i];
        for (int class = 0; policy->keep && class < CLASSES; class ++) {
            uint64_t second = period_start (now / SEC, class), index;
            if (!snapshots_wanted (policy->keep, class) ||
                has_snapshot (self, policy->id, second * SEC) ||
                time_index_find (&self->view, second * SEC - 1, self->applied, &index,
                                 NULL) <= 0)
                continue; /* the snapshot exists, or the cluster is newer */
            /* A boundary whose history is gone would block the schedules after it. */
            view_t then;
            if (history_view (&self->view, index, self->applied, &then, NULL) < 0 ||
                !history_is_complete (&then, self->leaf, policy->id) ||
                !choose_name (self, policy, second, out))
                continue;
            out->policy = policy->id;
            out->time_ns = second * SEC;
            out->index = index;
            return;
        }
    }
}

/* --- retention settings --- */

int retention_inherit (op_t *op, Dfs__Policy *updated, dfs_error_t *err)
{
    const Dfs__Policy *old = catalog_policy (&op->ns->catalog, updated->id);
    updated->keep = old ? old->keep : NULL;
    updated->has_history_max_ns = old && old->has_history_max_ns;
    updated->history_max_ns = old ? old->history_max_ns : 0;
    return lock_inherit (op, updated, err);
}

int op_policy_past (op_t *op, const Dfs__OpPolicyPast *request, dfs_error_t *err)
{
    const Dfs__Policy *old = catalog_policy (&op->ns->catalog, request->id);
    if (!old)
        return fail_reason (err, DFS_ENOENT, REASON_NO_POLICY, request->id);
    if (old->variant_of)
        return fail_reason (err, DFS_EINVAL, REASON_VARIANT_RETENTION, old->variant_of);
    Dfs__Policy policy = *old;
    if (request->has_history_ns)
        policy.history_ns = request->history_ns;
    if (request->has_history_max_ns)
        set_field (&policy, history_max_ns, request->history_max_ns);
    if (request->keep)
        policy.keep = request->keep;
    if (request->has_lock_ns && lock_change (op, &policy, request->lock_ns, err) < 0)
        return DFS_EPERM;
    if (policy.history_ns < policy.lock_ns)
        return fail_reason (err, DFS_EPERM, REASON_RETENTION_BELOW_LOCK,
                            policy.history_ns);
    int rc = catalog_write (op, T_POLICY, policy.id, &policy.base, err);
    return rc < 0 ? rc : catalog_reload (op, err);
}
