/* SPDX-License-Identifier: MPL-2.0 */
/* Acquires and releases locks, in the calling thread. The broker keeps no queue of
 * waiters, so a waiting client polls with exponential backoff. */
#include "client/lib/file/lock.h"

#include <stdlib.h>
#include <sys/param.h>

#include "client/lib/file/file.h"
#include "client/lib/file/lock_table.h"
#include "client/lib/session/at.h"
#include "client/lib/util/attr.h"
#include "common/clock.h"
#include "common/units.h"
#include "msgs/features.h"
#include "msgs/reason.h"

#define BACKOFF_MIN   (2 * MS)
#define BACKOFF_MAX   (500 * MS)
#define RELEASE_MAX   1024      /* inodes in one request */
#define CLOSE_TIMEOUT (2 * SEC) /* for releasing the locks in dfs_close */

int lock_release_inodes (dfs_t *dfs, uint64_t *inodes, size_t n, dfs_error_t *err)
{
    for (;; inodes += RELEASE_MAX, n -= RELEASE_MAX) {
        const int rc = at_change (
            dfs, OP (release, .inodes = inodes, .n_inodes = MIN (n, RELEASE_MAX)), err);
        if (rc < 0 || n <= RELEASE_MAX)
            return rc;
    }
}

/* After a failure, the brokers release the locks after their timeout. */
void lock_release_all (dfs_t *dfs)
{
    size_t n;
    uint64_t *inodes = lock_table_inodes (dfs, &n);

    if (dfs->timeout_ns > CLOSE_TIMEOUT)
        dfs->timeout_ns = CLOSE_TIMEOUT;
    if (n > 0)
        lock_release_inodes (dfs, inodes, n, NULL);
    free (inodes);
}

/* --- dfs_lock --- */

static void copy_lock (const Dfs__Lock *from, dfs_lock_t *lock)
{
    lock->type = (enum dfs_lock_type)from->type;
    lock->owner = from->owner;
    lock->offset = from->offset;
    lock->length = from->length;
    lock->flock = from->flock;
    lock->pid = from->pid;
}

/* One request to set a lock. */
typedef struct attempt {
    dfs_t *dfs;
    uint64_t inode, losses;
    const dfs_lock_t *lock;
    dfs_lock_t *conflict;
    lock_grant_t *grant; /* NULL for a test */
    bool outdated;       /* the lock was granted, but may have been lost since */
} attempt_t;

static void on_lock_result (void *arg, const Dfs__OpResult *result)
{
    attempt_t *self = arg;

    if (result->lock)
        copy_lock (result->lock, self->conflict);
    if (result->code != 0 || !self->grant)
        return;
    self->outdated = !lock_table_record (self->dfs, self->inode, self->lock,
                                         result->lock_token, self->losses);
    *self->grant = (lock_grant_t){.proof = {self->dfs->session, result->lock_token},
                                  .released = result->has_released ? result->released
                                                                   : UINT64_MAX};
    if (result->attr)
        attr_take (result->attr, &self->grant->attr);
}

/* A release in the background must not end the owner's new lock. */
static int wait_for_release (call_t *call, const attempt_t *attempt, dfs_error_t *err)
{
    for (uint64_t pause = BACKOFF_MIN, waited = 0;
         lock_table_is_releasing (call->dfs, attempt->inode, attempt->lock);
         waited += pause, pause = MIN (2 * pause, BACKOFF_MAX)) {
        if (waited > call->dfs->timeout_ns)
            return fail (err, DFS_ETIMEOUT,
                         "the brokers have not confirmed an earlier unlock");
        if (!call_pause (call, pause))
            return fail (err, DFS_ECANCELED, "canceled");
    }
    return 0;
}

/* Sends OP until its result is current. If its effect is unknown, the range is released
 * later, because a lock must not stay without a holder. */
static int send_lock (call_t *call, const Dfs__Op *op, attempt_t *attempt,
                      dfs_error_t *err)
{
    const bool unlocks = attempt->lock->type == DFS_LOCK_NONE;
    int rc;

    if (!attempt->grant)
        return call_change (call, op, on_lock_result, attempt, err);
    if (!unlocks)
        client_hold (call->dfs);
    do {
        if (!unlocks && (rc = wait_for_release (call, attempt, err)) < 0)
            return rc;
        attempt->outdated = false;
        attempt->losses = lock_table_losses (call->dfs);
        rc = call_change (call, op, on_lock_result, attempt, err);
        if (attempt->outdated || (rc < 0 && rc != DFS_EINUSE))
            lock_table_undo (call->dfs, attempt->inode, attempt->lock);
    } while (attempt->outdated);
    return rc == DFS_ESTALE && unlocks ? 0 : rc; /* the file was removed */
}

static int on_test_reply (void *arg, const void *body, dfs_error_t *err)
{
    const Dfs__StatReply *reply = body;

    if (!reply->lock)
        return fail (err, DFS_EVERSION, "the broker has ignored a lock test");
    if (reply->lock->type == DFS__LOCK_TYPE__LOCK_NONE)
        return 0;
    copy_lock (reply->lock, arg);
    return fail_reason (err, DFS_EINUSE, REASON_FILE_LOCKED);
}

/* Sends TEST as a read. Returns DFS_EVERSION if it must be sent as a change. */
static int test_by_read (call_t *call, Dfs__OpLock *test, dfs_lock_t *conflict,
                         dfs_error_t *err)
{
    const uint32_t uid = call->caller.author_only ? 0 : call->caller.uid;
    Dfs__Stat *request = MESSAGE (Stat, stat, .paths = &BYTES (""), .n_paths = 1,
                                  .path_bases = &test->inode, .n_path_bases = 1,
                                  .lock = test->lock, NONZERO (lock_uid, uid));

    if (client_facts (call->dfs).level_max < FEATURE_LOCK_READS || call->dfs->at)
        return DFS_EVERSION;
    return call_ask (call, request, on_test_reply, conflict, err);
}

/* GRANT is NULL for a test. FORMER is as in lock_take. */
static int request_lock (dfs_t *dfs, uint64_t inode, dfs_lock_t *lock, bool wait,
                         const lock_proof_t *former, lock_grant_t *grant,
                         dfs_error_t *err)
{
    Dfs__Lock wanted;
    const dfs_lock_t requested = *lock;
    attempt_t attempt = {.dfs = dfs,
                         .inode = inode,
                         .lock = &requested,
                         .conflict = lock,
                         .grant = grant};
    uint64_t backoff = BACKOFF_MIN;
    call_t call;
    int rc = at_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    lock_to_message (lock, &wanted);
    const Dfs__Op *op =
        OP (lock, .inode = inode, .lock = &wanted, NONZERO (test, !grant),
            NONZERO (former_session, former ? former->session : 0),
            NONZERO (former_token, former ? former->token : 0));
    if (!grant && !wait &&
        (rc = test_by_read (&call, op->lock, lock, err)) != DFS_EVERSION) {
        call_end (&call);
        return rc;
    }
    while ((rc = send_lock (&call, op, &attempt, err)) == DFS_EINUSE && wait) {
        if (!call_pause (&call, backoff)) {
            rc = fail (err, DFS_ECANCELED, "canceled");
            break;
        }
        backoff = MIN (2 * backoff, BACKOFF_MAX);
    }
    if (rc == 0)
        *lock = requested; /* an earlier attempt may have stored a conflicting lock */
    call_end (&call);
    return rc;
}

int dfs_lock (dfs_t *dfs, uint64_t inode, dfs_lock_t *lock, bool wait, bool test,
              dfs_error_t *err)
{
    return request_lock (dfs, inode, lock, wait, NULL, test ? NULL : &(lock_grant_t){0},
                         err);
}

int lock_take (dfs_t *dfs, uint64_t inode, dfs_lock_t *lock, const lock_proof_t *former,
               lock_grant_t *grant, dfs_error_t *err)
{
    return request_lock (dfs, inode, lock, false, former, grant, err);
}

int dfs_lock_stat (dfs_t *dfs, uint64_t inode, dfs_lock_t *lock, dfs_attr_t *attr,
                   dfs_error_t *err)
{
    lock_grant_t grant = {0};
    const int rc = lock_take (dfs, inode, lock, NULL, &grant, err);

    *attr = grant.attr;
    return rc;
}
