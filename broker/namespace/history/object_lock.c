/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the locks of object versions. A lock keeps the date that was requested,
 * but only its deadline decides when it ends. The exception is a date that was set
 * while log time was unconfirmed, because its deadline may be too early. */
#include "broker/namespace/history/object_lock.h"

#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/lock.h"
#include "broker/namespace/history/planted.h"
#include "msgs/retention.h"
#include "msgs/transport/envelope.h"

static uint64_t running (const op_t *op)
{
    return op->ns->counters[C_RUNNING];
}

uint64_t object_lock_end (const Dfs__RecInode *rec)
{
    return !rec->lock ? 0 : rec->lock->hold ? UINT64_MAX : rec->lock->deadline;
}

static uint64_t time_left (const op_t *op, const Dfs__ObjectLock *lock)
{
    if (lock->deadline > running (op))
        return lock->deadline - running (op);
    return lock->awaits_date && lock->until_ns > op_confirmed (op)
               ? lock->until_ns - op_confirmed (op)
               : 0;
}

bool object_lock_is_active (const op_t *op, const Dfs__RecInode *rec)
{
    return rec->lock && (rec->lock->hold || time_left (op, rec->lock));
}

static bool is_retained (const op_t *op, const Dfs__ObjectLock *lock)
{
    return PLANTED_HISTORY (LOCK_BUG_TRUSTS_CLOCK) ? lock->until_ns > op->time
                                                   : time_left (op, lock) > 0;
}

/* Checks that the retention of LOCK may end now. */
static int check_override (op_t *op, const Dfs__ObjectLock *lock, bool bypass,
                           dfs_error_t *err)
{
    if (!is_retained (op, lock))
        return 0;
    if (!bypass || (lock->mode != DFS__RETENTION_MODE__RETENTION_GOVERNANCE &&
                    !PLANTED_HISTORY (LOCK_BUG_BYPASSES_COMPLIANCE)))
        return fail_reason (err, DFS_EPERM, REASON_VERSION_RETAINED, lock->mode,
                            time_left (op, lock));
    op->bypassed = true;
    return 0;
}

int object_lock_check_delete (op_t *op, const Dfs__RecInode *rec, bool bypass,
                              dfs_error_t *err)
{
    if (!rec->lock)
        return 0;
    return rec->lock->hold ? fail_reason (err, DFS_EPERM, REASON_VERSION_HELD)
                           : check_override (op, rec->lock, bypass, err);
}

/* --- setting locks --- */

int object_lock_check_settings (const Dfs__BucketSettings *old,
                                const Dfs__BucketSettings *next, dfs_error_t *err)
{
    const bool enabled = next->versioning == DFS__VERSIONING__VERSIONING_ENABLED;

    if (old->object_lock && !(next->object_lock && enabled))
        return fail_reason (err, DFS_ECONFLICT, REASON_OBJECT_LOCK_STAYS);
    if (next->object_lock && !enabled)
        return fail_reason (err, DFS_ECONFLICT, REASON_OBJECT_LOCK_UNVERSIONED);
    return 0;
}

int object_lock_check_new (op_t *op, const Dfs__RecBucket *bucket,
                           const Dfs__ObjectLock *asked, bool imported,
                           dfs_error_t *err)
{
    if (!asked || (!asked->has_mode && !asked->hold))
        return 0;
    if (!bucket || !bucket->settings->object_lock)
        return fail_reason (err, DFS_EINVAL, REASON_OBJECT_LOCK_DISABLED);
    if (asked->has_mode && !imported && asked->until_ns <= op->time)
        return fail_reason (err, DFS_EINVAL, REASON_RETENTION_DATE_PASSED);
    return 0;
}

static void set_retention (const op_t *op, Dfs__ObjectLock *lock,
                           Dfs__RetentionMode mode, uint64_t until)
{
    const log_clock_t clock = namespace_clock (op->ns);

    set_field (lock, mode, mode);
    set_field (lock, until_ns, until);
    set_field (lock, deadline,
               until > op->time ? lock_end (op->ns, running (op), until - op->time)
                                : 0);
    lock->has_awaits_date = lock->awaits_date =
        clock.unconfirmed || (clock.measured && log_clock_is_new (&clock));
}

static void attach (Dfs__RecInode *rec, Dfs__ObjectLock *lock)
{
    rec->lock = lock->has_mode || lock->has_hold ? lock : NULL;
}

void object_lock_start (op_t *op, const Dfs__RecBucket *bucket,
                        const Dfs__ObjectLock *asked, bool imported, Dfs__RecInode *rec)
{
    rec->lock = NULL;
    if (!bucket || !bucket->settings->object_lock)
        return;
    const Dfs__DefaultRetention *standard = bucket->settings->retention;
    Dfs__ObjectLock *lock = message_new (op->scratch, object_lock);

    if (asked && asked->has_mode)
        set_retention (op, lock, asked->mode, asked->until_ns);
    else if (standard && !imported) {
        set_retention (op, lock, standard->mode,
                       op->time + retention_period (standard));
        lock->has_awaits_date = lock->awaits_date = false; /* a period is exact */
    }
    if (asked && asked->has_hold)
        set_field (lock, hold, asked->hold);
    attach (rec, lock);
}

/* An outage moves the deadline beyond the date. A request that keeps or extends the
 * date must not take that time away. */
static int change_retention (op_t *op, const Dfs__OpObjectLock *request, bool manages,
                             Dfs__ObjectLock *lock, dfs_error_t *err)
{
    const bool extends = request->has_mode && lock->has_mode &&
                         request->mode == lock->mode &&
                         request->until_ns >= lock->until_ns;
    const uint64_t least = extends ? lock->deadline : 0;

    if (!extends && check_override (op, lock, request->bypass, err) < 0)
        return DFS_EPERM;
    if (op->bypassed && !manages)
        return fail_reason (err, DFS_EPERM, REASON_BYPASS_DENIED);
    if (request->has_mode)
        set_retention (op, lock, request->mode, request->until_ns);
    else
        lock->has_mode = lock->has_until_ns = lock->has_deadline =
            lock->has_awaits_date = lock->awaits_date = false;
    if (!request->has_mode || lock->deadline < least)
        lock->deadline = least;
    return 0;
}

int object_lock_change (op_t *op, const Dfs__OpObjectLock *request, bool manages,
                        Dfs__RecInode *rec, dfs_error_t *err)
{
    Dfs__ObjectLock *lock = message_new (op->scratch, object_lock);

    if (rec->marker)
        return fail_reason (err, DFS_EINVAL, REASON_MARKER_LOCK);
    if (rec->lock)
        *lock = *rec->lock;
    if (request->set_retention &&
        change_retention (op, request, manages, lock, err) < 0)
        return DFS_EPERM;
    op->released = request->has_hold && !request->hold && lock->hold;
    if (op->released && !manages)
        return fail_reason (err, DFS_EPERM, REASON_HOLD_RELEASE_DENIED);
    if (request->has_hold)
        set_field (lock, hold, request->hold);
    attach (rec, lock);
    return 0;
}

/* --- the table `locked` --- */

bool object_lock_row (enum locked_by by, uint64_t id, const Dfs__RecInode *rec,
                      uint8_t key[LOCKED_KEY_LEN])
{
    const bool dated = by > LOCKED_BY_RECOUNT;
    const int kind = (int)by - (dated ? LOCKED_DATED : 0);

    if (!rec || !rec->lock || (dated && !rec->lock->awaits_date))
        return false;
    const uint64_t end = dated ? rec->lock->until_ns : object_lock_end (rec);
    const uint64_t owner = kind == LOCKED_BY_KEY      ? rec->key_id
                           : kind == LOCKED_BY_POLICY ? rec->policy
                           : rec->has_recount_from    ? LOCKED_RECOUNTING
                                                      : 0;

    put64 (put64 (put64 (put64 (key, by), owner), end), id);
    return owner != 0 && end != 0;
}

int object_lock_index (op_t *op, uint64_t id, const Dfs__RecInode *old,
                       const Dfs__RecInode *rec, dfs_error_t *err)
{
    int rc = 0;

    for (int by = LOCKED_BY_POLICY; rc == 0 && by <= LOCKED_BY_LAST; by++) {
        uint8_t before[LOCKED_KEY_LEN], after[LOCKED_KEY_LEN];
        const bool had = object_lock_row ((enum locked_by)by, id, old, before);
        const bool has = object_lock_row ((enum locked_by)by, id, rec, after);

        if (had && has && memcmp (before, after, sizeof after) == 0)
            continue;
        if (had)
            rc = table_del (op, T_LOCKED, before, sizeof before, err);
        if (has && rc == 0)
            rc = table_store (op, T_LOCKED, after, sizeof after, "", 0, PUT_NEW, err);
    }
    return rc;
}

static int ends_after (namespace_t *ns, uint64_t kind, uint64_t owner, uint64_t now,
                       dfs_error_t *err)
{
    uint8_t key[LOCKED_KEY_LEN];
    MDB_val k, v;

    put64 (put64 (put64 (put64 (key, kind), owner), now + 1), 0);
    const int rc = table_seek (&ns->view, T_LOCKED, key, sizeof key, &k, &v, err);
    return rc <= 0 ? rc : k.mv_size == sizeof key && memcmp (k.mv_data, key, 16) == 0;
}

int object_lock_exists (namespace_t *ns, enum locked_by by, uint64_t owner,
                        dfs_error_t *err)
{
    if (PLANTED_HISTORY (by == LOCKED_BY_KEY ? LOCK_BUG_SHREDS_VERSIONS
                                             : LOCK_BUG_VERSIONS_LOSE_REPLICAS))
        return 0;
    const int rc = ends_after (ns, by, owner, ns->counters[C_RUNNING], err);
    return rc != 0 ? rc
                   : ends_after (ns, (uint64_t)by + LOCKED_DATED, owner,
                                 namespace_confirmed (ns, ns->counters[C_TIME]), err);
}
