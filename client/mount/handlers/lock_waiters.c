/* SPDX-License-Identifier: MPL-2.0 */
/* A periodic task schedules the queues with exponential backoff. Each pass over a queue
 * runs as an asynchronous task, and a queue has at most one pass at a time. */
#include "client/mount/handlers/lock_waiters.h"

#include <stdlib.h>

#include "common/clock.h"
#include "common/map.h"
#include "common/memory.h"
#include "common/units.h"

#define PASSES_MAX 8 /* concurrent passes */
#define POLL_MIN   (4 * MS)
#define POLL_MAX   (500 * MS)
#define POLL_LIVE  (30 * SEC) /* a safety net while the change feed is running */
#define POLL_FAST  (32 * MS)  /* up to this interval, polling is faster than the feed */

typedef struct waiter {
    lock_request_t lock_req;
    lock_waiters_t *waiters;
    struct lock_queue *queue; /* NULL until the request is queued */
    bool busy;                /* a pass is trying the request, and will reply */
    TAILQ_ENTRY (waiter) link;
} waiter_t;

typedef struct lock_queue {
    lock_waiters_t *waiters;
    uint64_t inode;
    TAILQ_HEAD (waiter_list, waiter) list; /* the oldest first */
    uint64_t due, interval;
    bool running; /* a pass is running */
} lock_queue_t;

struct lock_waiters {
    mount_t *mount;
    periodic_task_t *task;
    pthread_mutex_t lock; /* protects the following members and all queues */
    map_t *queues;        /* by inode */
    size_t running;
    bool live, stopped;
};

/* The caller holds the lock. */
static void free_if_unused (lock_waiters_t *self, lock_queue_t *queue)
{
    if (!queue->running && TAILQ_EMPTY (&queue->list))
        free (map_remove (self->queues, queue->inode));
}

/* --- one pass over a queue --- */

static uint64_t end_of (const dfs_lock_t *lock)
{
    return lock->length ? lock->offset + lock->length : UINT64_MAX;
}

static bool conflicts (const dfs_lock_t *held, const dfs_lock_t *wanted)
{
    return held->type != DFS_LOCK_NONE && held->owner != wanted->owner &&
           held->flock == wanted->flock && held->offset < end_of (wanted) &&
           wanted->offset < end_of (held) &&
           (held->type == DFS_LOCK_WRITE || wanted->type == DFS_LOCK_WRITE);
}

/* Tries WAITER once, and sets *HELD to a file lock that is now held. Returns true if
 * WAITER has received its reply. The caller holds the mutex, which is released during
 * the try. */
static bool try_waiter (lock_waiters_t *self, waiter_t *waiter, dfs_lock_t *held)
{
    lock_request_t *lock_req = &waiter->lock_req;

    waiter->busy = true;
    pthread_mutex_unlock (&self->lock);
    int rc = locks_try (lock_req);
    if (rc == 0 || rc == DFS_EINUSE)
        *held = rc == 0 ? lock_req->lock : lock_req->blocker;
    pthread_mutex_lock (&self->lock);
    if (rc == DFS_EINUSE && !lock_req->interrupted) {
        waiter->busy = false;
        return false;
    }
    pthread_mutex_unlock (&self->lock);
    fuse_req_interrupt_func (lock_req->req, NULL, NULL);
    locks_reply (lock_req, rc == DFS_EINUSE ? DFS_ECANCELED : rc);
    pthread_mutex_lock (&self->lock);
    return true;
}

static void run_pass (void *arg)
{
    lock_queue_t *queue = arg;
    lock_waiters_t *self = queue->waiters;
    dfs_lock_t held = {.type = DFS_LOCK_NONE};
    waiter_t *next;

    pthread_mutex_lock (&self->lock);
    for (waiter_t *waiter = TAILQ_FIRST (&queue->list); waiter; waiter = next) {
        bool done = !self->stopped && !conflicts (&held, &waiter->lock_req.lock) &&
                    try_waiter (self, waiter, &held);
        next = TAILQ_NEXT (waiter, link);
        if (done) {
            TAILQ_REMOVE (&queue->list, waiter, link);
            free (waiter);
        }
    }
    queue->running = false;
    self->running--;
    free_if_unused (self, queue);
    pthread_mutex_unlock (&self->lock);
    periodic_task_wake (self->task);
}

/* --- scheduling --- */

/* Marks the start of a pass over QUEUE. A wake-up during the pass causes another pass.
 * The caller holds the lock. */
static void begin_pass (lock_waiters_t *self, lock_queue_t *queue, uint64_t now)
{
    queue->running = true;
    self->running++;
    queue->interval *= 2;
    if (self->live && queue->interval > POLL_FAST)
        queue->interval = POLL_LIVE;
    else if (queue->interval > POLL_MAX)
        queue->interval = POLL_MAX;
    queue->due = now + queue->interval;
}

/* Starts a pass over the queue that has been due the longest. */
static uint64_t schedule (void *arg)
{
    lock_waiters_t *self = arg;
    lock_queue_t *first = NULL, *queue;
    uint64_t now = clock_mono (), wait = PERIODIC_TASK_SLEEP;
    size_t cursor = 0;

    pthread_mutex_lock (&self->lock);
    while (!self->stopped && self->running < PASSES_MAX &&
           (queue = map_next (self->queues, &cursor)))
        if (!queue->running && (!first || queue->due < first->due))
            first = queue;
    if (first)
        wait = first->due > now ? first->due - now : 0;
    if (wait == 0)
        begin_pass (self, first, now);
    pthread_mutex_unlock (&self->lock);
    if (wait == 0)
        async_tasks_start (self->mount->tasks, run_pass, first);
    return wait;
}

/* The caller holds the lock. */
static void make_due (lock_queue_t *queue, uint64_t at)
{
    if (at < queue->due)
        queue->due = at;
    queue->interval = POLL_MIN;
}

void lock_waiters_wake (lock_waiters_t *self, const uint64_t *inodes, size_t n)
{
    uint64_t now = clock_mono ();
    lock_queue_t *queue;
    size_t cursor = 0;
    bool any = false;

    pthread_mutex_lock (&self->lock);
    for (; n == 0 && (queue = map_next (self->queues, &cursor)); any = true)
        make_due (queue, now);
    for (size_t i = 0; i < n; i++)
        if ((queue = map_get (self->queues, inodes[i]))) {
            make_due (queue, now);
            any = true;
        }
    pthread_mutex_unlock (&self->lock);
    if (any)
        periodic_task_wake (self->task);
}

void lock_waiters_set_live (lock_waiters_t *self, bool live)
{
    pthread_mutex_lock (&self->lock);
    self->live = live;
    pthread_mutex_unlock (&self->lock);
}

/* --- requests --- */

static void interrupt (fuse_req_t req, void *arg)
{
    waiter_t *waiter = arg;
    lock_waiters_t *self = waiter->waiters;

    (void)req;
    pthread_mutex_lock (&self->lock);
    waiter->lock_req.interrupted = true;
    bool idle = waiter->queue && !waiter->busy;
    if (idle) {
        TAILQ_REMOVE (&waiter->queue->list, waiter, link);
        free_if_unused (self, waiter->queue);
    }
    pthread_mutex_unlock (&self->lock);
    if (idle) {
        locks_reply (&waiter->lock_req, DFS_ECANCELED);
        free (waiter);
    }
}

/* The file lock may have been released since the first try, so a pass follows soon. The
 * caller holds the mutex. */
static void enqueue (lock_waiters_t *self, waiter_t *waiter)
{
    uint64_t inode = waiter->lock_req.handle->file->node->inode;
    lock_queue_t *queue = map_get (self->queues, inode);

    if (!queue) {
        queue = memory_zalloc (sizeof *queue);
        *queue = (lock_queue_t){.waiters = self, .inode = inode, .due = UINT64_MAX};
        TAILQ_INIT (&queue->list);
        map_put (self->queues, inode, queue);
    }
    waiter->queue = queue;
    TAILQ_INSERT_TAIL (&queue->list, waiter, link);
    make_due (queue, clock_mono () + POLL_MIN / 2);
}

void lock_waiters_add (lock_waiters_t *self, const lock_request_t *lock_req)
{
    waiter_t *waiter = memory_zalloc (sizeof *waiter);

    waiter->lock_req = *lock_req;
    waiter->waiters = self;
    fuse_req_interrupt_func (lock_req->req, interrupt, waiter);
    pthread_mutex_lock (&self->lock);
    bool interrupted = waiter->lock_req.interrupted;
    if (!interrupted)
        enqueue (self, waiter);
    pthread_mutex_unlock (&self->lock);
    if (!interrupted) {
        periodic_task_wake (self->task);
        return;
    }
    fuse_req_interrupt_func (lock_req->req, NULL, NULL);
    locks_reply (lock_req, DFS_ECANCELED);
    free (waiter);
}

/* --- life cycle --- */

lock_waiters_t *lock_waiters_new (mount_t *mount)
{
    lock_waiters_t *self = memory_zalloc (sizeof *self);

    self->mount = mount;
    pthread_mutex_init (&self->lock, NULL);
    self->queues = map_new (0);
    self->task = periodic_task_new (mount->dfs, schedule, self);
    return self;
}

size_t lock_waiters_stop (lock_waiters_t *self)
{
    pthread_mutex_lock (&self->lock);
    self->stopped = true;
    size_t running = self->running;
    pthread_mutex_unlock (&self->lock);
    return running;
}

void lock_waiters_resume (lock_waiters_t *self)
{
    pthread_mutex_lock (&self->lock);
    self->stopped = false;
    pthread_mutex_unlock (&self->lock);
    lock_waiters_wake (self, NULL, 0);
}

static void fail_queue (void *arg)
{
    lock_queue_t *queue = arg;

    for (waiter_t *waiter; (waiter = TAILQ_FIRST (&queue->list));) {
        TAILQ_REMOVE (&queue->list, waiter, link);
        locks_reply (&waiter->lock_req, DFS_EUNAVAIL);
        free (waiter);
    }
    free (queue);
}

void lock_waiters_destroy (lock_waiters_t **self_p)
{
    lock_waiters_t *self = *self_p;

    if (!self)
        return;
    periodic_task_destroy (&self->task);
    map_destroy (&self->queues, fail_queue);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}
