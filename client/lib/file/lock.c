/* SPDX-License-Identifier: MPL-2.0 */
/* Acquires and releases locks, in the calling thread. The broker keeps no queue of
 * waiters, so a waiting client polls with exponential backoff. */
#include "client/lib/file/lock.h"

#include <stdlib.h>
#include <string.h>

#include "client/lib/file/file.h"
#include "client/lib/file/pending_change.h"
#include "client/lib/session/async.h"
#include "client/lib/session/at.h"
#include "client/lib/util/attr.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/thread/thread.h"
#include "common/units.h"
#include "msgs/features.h"
#include "msgs/reason.h"
#include "msgs/transport/envelope.h"

#define BACKOFF_MIN   (2 * MS)
#define BACKOFF_MAX   (500 * MS)
#define PING_INTERVAL (5 * SEC)
#define LEASE_TIMEOUT (20 * SEC) /* shorter than the brokers' 30 seconds */
#define RELEASE_MAX   1024       /* inodes in one request */
#define CLOSE_TIMEOUT (2 * SEC)  /* for releasing the locks in dfs_close */

/* A byte range on which an owner holds a shared or exclusive lock. */
typedef struct lock_range {
    TAILQ_ENTRY (lock_range) link;
    uint64_t inode, owner, from, to;
    bool flock;
} range_t;

struct lock_table {
    pthread_mutex_t mutex; /* guards RANGES */
    TAILQ_HEAD (, lock_range) ranges;
    atomic_uint undoing;            /* unanswered lock requests that are being undone */
    uint64_t checked_at, pinged_at; /* used only by the I/O thread */
};

struct lock_table *lock_table_new (void)
{
    struct lock_table *self = memory_zalloc (sizeof *self);

    pthread_mutex_init (&self->mutex, NULL);
    TAILQ_INIT (&self->ranges);
    return self;
}

void lock_table_destroy (struct lock_table **self_p)
{
    struct lock_table *self = *self_p;
    range_t *range;

    while ((range = TAILQ_FIRST (&self->ranges))) {
        TAILQ_REMOVE (&self->ranges, range, link);
        free (range);
    }
    pthread_mutex_destroy (&self->mutex);
    free (self);
    *self_p = NULL;
}

/* --- the locked ranges --- */

static void add_range (dfs_t *dfs, range_t value)
{
    range_t *range = memory_alloc (sizeof *range);

    *range = value;
    TAILQ_INSERT_TAIL (&dfs->locks->ranges, range, link);
}

/* Records that LOCK was set on INODE. It replaces the owner's previous locks in its
 * range. */
static void record_lock (dfs_t *dfs, uint64_t inode, const dfs_lock_t *lock)
{
    range_t *range, *next;
    range_t now = {.inode = inode,
                   .owner = lock->owner,
                   .from = lock->offset,
                   .to = lock->length ? lock->offset + lock->length : UINT64_MAX,
                   .flock = lock->flock};

    pthread_mutex_lock (&dfs->locks->mutex);
    for (range = TAILQ_FIRST (&dfs->locks->ranges); range; range = next) {
        range_t old = *range;
        next = TAILQ_NEXT (range, link);
        if (old.inode != inode || old.owner != now.owner || old.flock != now.flock ||
            old.from >= now.to || old.to <= now.from)
            continue;
        TAILQ_REMOVE (&dfs->locks->ranges, range, link);
        free (range);
        uint64_t end = old.to;
        old.to = now.from;
        if (old.from < old.to)
            add_range (dfs, old);
        old.from = now.to;
        old.to = end;
        if (old.from < old.to)
            add_range (dfs, old);
    }
    if (lock->type != DFS_LOCK_NONE)
        add_range (dfs, now);
    pthread_mutex_unlock (&dfs->locks->mutex);
}

/* Forgets the locks of up to RELEASE_MAX inodes. Stores these in INODES, and returns
 * their number. */
static size_t remove_inodes (dfs_t *dfs, uint64_t *inodes)
{
    range_t *range, *next;
    size_t n = 0;

    pthread_mutex_lock (&dfs->locks->mutex);
    for (range = TAILQ_FIRST (&dfs->locks->ranges); range; range = next) {
        next = TAILQ_NEXT (range, link);
        size_t i = 0;
        while (i < n && inodes[i] != range->inode)
            i++;
        if (i == RELEASE_MAX)
            continue;
        inodes[i] = range->inode;
        n += i == n;
        TAILQ_REMOVE (&dfs->locks->ranges, range, link);
        free (range);
    }
    pthread_mutex_unlock (&dfs->locks->mutex);
    return n;
}

/* --- keeping and losing locks --- */

void lock_table_mark_lost (dfs_t *dfs)
{
    uint64_t inodes[RELEASE_MAX];
    dfs_file_t *file;
    size_t n, lost = 0;

    while ((n = remove_inodes (dfs, inodes)) > 0) {
        lost += n;
        pthread_mutex_lock (&dfs->files->lock);
        TAILQ_FOREACH (file, &dfs->files->open, link)
        for (size_t i = 0; i < n; i++)
            if (file->inode == inodes[i])
                file->locks_lost = true;
        pthread_mutex_unlock (&dfs->files->lock);
    }
    if (lost == 0)
        return;
    pending_change_fail_lost (dfs);
    client_log (dfs, LOG_ERROR, "locks_lost files=%zu", lost);
}

static void send_ping (dfs_t *dfs)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Ping body = DFS__PING__INIT;
    zmq_msg_t msg;

    env.version = ENVELOPE_VERSION;
    env.body_case = DFS__ENVELOPE__BODY_PING;
    env.ping = &body;
    zmq_msg_init_size (&msg, dfs__envelope__get_packed_size (&env));
    dfs__envelope__pack (&env, zmq_msg_data (&msg));
    if (conn_send (dfs->conn, &msg) < 0)
        zmq_msg_close (&msg);
}

void lock_table_keep_alive (dfs_t *dfs)
{
    uint64_t now = clock_boot (), previous = dfs->locks->checked_at;

    dfs->locks->checked_at = now;
    /* The process was stopped, the machine was suspended, or the brokers are
     * unreachable. */
    if ((previous && now - previous >= LEASE_TIMEOUT) ||
        clock_mono () - conn_heard (dfs->conn) >= LEASE_TIMEOUT)
        lock_table_mark_lost (dfs);
    if (conn_up (dfs->conn) && now - dfs->locks->pinged_at >= PING_INTERVAL) {
        send_ping (dfs);
        dfs->locks->pinged_at = now;
    }
}

int lock_release_inodes (dfs_t *dfs, uint64_t *inodes, size_t n, dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpRelease body = DFS__OP_RELEASE__INIT;

    op.op_case = DFS__OP__OP_RELEASE;
    op.release = &body;
    for (body.inodes = inodes;; body.inodes += RELEASE_MAX, n -= RELEASE_MAX) {
        body.n_inodes = n < RELEASE_MAX ? n : RELEASE_MAX;
        const int rc = at_change (dfs, &op, (dfs_at_t){0, ""}, NULL, err);
        if (rc < 0 || n <= RELEASE_MAX)
            return rc;
    }
}

void lock_table_release_all (dfs_t *dfs)
{
    uint64_t inodes[RELEASE_MAX];

    if (dfs->timeout_ns > CLOSE_TIMEOUT)
        dfs->timeout_ns = CLOSE_TIMEOUT;
    for (size_t n; (n = remove_inodes (dfs, inodes)) > 0;)
        if (lock_release_inodes (dfs, inodes, n, NULL) < 0)
            return; /* the brokers release the locks after their timeout */
}

bool lock_table_is_undoing (const dfs_t *dfs)
{
    return dfs->locks->undoing > 0;
}

void lock_table_handover (dfs_t *dfs, handover_t *state)
{
    pthread_mutex_lock (&dfs->locks->mutex);
    for (range_t *next = TAILQ_FIRST (&dfs->locks->ranges);
         handover_number (state, next != NULL);) {
        range_t range = next ? *next : (range_t){0};
        HANDOVER (state, FIELD (range.inode), FIELD (range.owner), FIELD (range.from),
                  FIELD (range.to), FIELD (range.flock));
        next = TAILQ_NEXT (&range, link);
        if (state->loading)
            add_range (dfs, range);
    }
    pthread_mutex_unlock (&dfs->locks->mutex);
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

typedef struct lock_result {
    dfs_lock_t *conflict;
    dfs_attr_t *attr;
} lock_result_t;

static void on_lock_result (void *arg, const Dfs__OpResult *result)
{
    const lock_result_t *out = arg;

    if (result->attr)
        attr_take (result->attr, out->attr);
    if (result->lock)
        copy_lock (result->lock, out->conflict);
}

/* Returns true if the owner of LOCK already holds a lock on any part of its range. */
static bool owner_holds_any (dfs_t *dfs, uint64_t inode, const dfs_lock_t *lock)
{
    uint64_t to = lock->length ? lock->offset + lock->length : UINT64_MAX;
    const range_t *range;
    bool any = false;

    pthread_mutex_lock (&dfs->locks->mutex);
    TAILQ_FOREACH (range, &dfs->locks->ranges, link)
    any = any ||
          (range->inode == inode && range->owner == lock->owner &&
           range->flock == lock->flock && range->from < to && range->to > lock->offset);
    pthread_mutex_unlock (&dfs->locks->mutex);
    return any;
}

typedef struct undo {
    uint64_t inode;
    dfs_lock_t lock;
} undo_t;

static int run_undo (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    undo_t *undo = arg;
    int rc = dfs_lock (dfs, undo->inode, &undo->lock, false, false, err);

    free (undo);
    dfs->locks->undoing--;
    return rc;
}

/* Unlocks in the background after a request whose reply was not awaited, because the
 * lock may have been granted and would never be released. An owner that already holds a
 * part of the range will unlock by itself. */
static void start_undo (dfs_t *dfs, uint64_t inode, const dfs_lock_t *lock)
{
    if (lock->type == DFS_LOCK_NONE || owner_holds_any (dfs, inode, lock))
        return;
    undo_t *undo = memory_alloc (sizeof *undo);
    *undo = (undo_t){inode, *lock};
    undo->lock.type = DFS_LOCK_NONE;
    dfs->locks->undoing++;
    if (!async_run (dfs, run_undo, undo)) {
        free (undo);
        dfs->locks->undoing--;
    }
}

/* A program that repeats an interrupted request must not have its new lock undone. */
static int wait_for_undo (call_t *call, dfs_error_t *err)
{
    while (call->dfs->locks->undoing > 0)
        if (!call_pause (call, BACKOFF_MIN))
            return fail (err, DFS_ECANCELED, "canceled");
    return 0;
}

static int on_test_reply (void *arg, const Dfs__Envelope *env, dfs_error_t *err)
{
    if (env->body_case != DFS__ENVELOPE__BODY_STAT_REPLY || !env->stat_reply->lock)
        return fail (err, DFS_EVERSION, "the broker has ignored a lock test");
    if (env->stat_reply->lock->type == DFS__LOCK_TYPE__LOCK_NONE)
        return 0;
    copy_lock (env->stat_reply->lock, arg);
    return fail_reason (err, DFS_EINUSE, REASON_FILE_LOCKED);
}

/* Sends TEST as a read. Returns DFS_EVERSION if it must be sent as a change. */
static int test_by_read (call_t *call, Dfs__OpLock *test, dfs_lock_t *conflict,
                         dfs_error_t *err)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Stat body = DFS__STAT__INIT;
    ProtobufCBinaryData path = at_path ((dfs_at_t){0, ""});

    if (client_facts (call->dfs).level_max < FEATURE_LOCK_READS || call->dfs->at)
        return DFS_EVERSION;
    body.paths = &path;
    body.path_bases = &test->inode;
    body.n_paths = body.n_path_bases = 1;
    body.lock = test->lock;
    message_tell (&body, lock_uid, call->caller.author_only ? 0 : call->caller.uid);
    envelope_put (&env, &body.base);
    return call_ask (call, &env, 0, on_test_reply, conflict, err);
}

static int request_lock (dfs_t *dfs, uint64_t inode, dfs_lock_t *lock, bool wait,
                         bool test, dfs_attr_t *attr, dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpLock body = DFS__OP_LOCK__INIT;
    Dfs__Lock wanted = DFS__LOCK__INIT;
    const dfs_lock_t requested = *lock;
    lock_result_t out = {lock, attr};
    uint64_t backoff = BACKOFF_MIN;
    call_t call;
    int rc = at_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    wanted.type = (Dfs__LockType)lock->type;
    wanted.owner = lock->owner;
    wanted.has_offset = wanted.has_length = wanted.has_pid = wanted.has_flock = true;
    wanted.offset = lock->offset;
    wanted.length = lock->length;
    wanted.pid = lock->pid;
    wanted.flock = lock->flock;
    body.inode = inode;
    body.lock = &wanted;
    body.has_test = body.test = test;
    op.op_case = DFS__OP__OP_LOCK;
    op.lock = &body;
    if (test && !wait &&
        (rc = test_by_read (&call, &body, lock, err)) != DFS_EVERSION) {
        call_end (&call);
        return rc;
    }
    if (!test && lock->type != DFS_LOCK_NONE) {
        client_hold (dfs);
        if ((rc = wait_for_undo (&call, err)) < 0) {
            call_end (&call);
            return rc;
        }
    }
    while ((rc = call_change (&call, &op, on_lock_result, &out, err)) == DFS_EINUSE &&
           wait) {
        if (!call_pause (&call, backoff)) {
            rc = fail (err, DFS_ECANCELED, "canceled");
            break;
        }
        backoff = 2 * backoff < BACKOFF_MAX ? 2 * backoff : BACKOFF_MAX;
    }
    if (rc == DFS_ESTALE && requested.type == DFS_LOCK_NONE && !test) {
        file_release (dfs, inode); /* another client has removed the file */
        rc = 0;
    }
    if (rc == 0)
        *lock = requested; /* an earlier attempt may have stored a conflicting lock */
    if (rc == 0 && !test)
        record_lock (dfs, inode, lock);
    else if (rc < 0 && rc != DFS_EINUSE && !test)
        start_undo (dfs, inode, &requested);
    call_end (&call);
    return rc;
}

int dfs_lock (dfs_t *dfs, uint64_t inode, dfs_lock_t *lock, bool wait, bool test,
              dfs_error_t *err)
{
    return request_lock (dfs, inode, lock, wait, test, &(dfs_attr_t){0}, err);
}

int dfs_lock_stat (dfs_t *dfs, uint64_t inode, dfs_lock_t *lock, dfs_attr_t *attr,
                   dfs_error_t *err)
{
    attr->inode = 0;
    return request_lock (dfs, inode, lock, false, false, attr, err);
}
