/* SPDX-License-Identifier: MPL-2.0 */
/* Each idle thread waits on its own semaphore. The pool wakes the thread that
 * became idle last, because its stack is still in the cache, and because the others can
 * then time out. A thread that ends joins its predecessor, so at most one thread is
 * waiting to be joined. */
#include "common/thread/thread_pool.h"

#include <semaphore.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "common/clock.h"
#include "common/memory.h"
#include "common/thread/thread.h"
#include "common/units.h"

#define IDLE_TIMEOUT_NS (10 * SEC)

typedef struct queued_task {
    TAILQ_ENTRY (queued_task) link;
    void *task;
    uint64_t due; /* on the monotonic clock; 0 means at once */
} queued_task_t;

/* Lives on the stack of its thread. */
typedef struct pool_thread {
    TAILQ_ENTRY (pool_thread) link; /* in the idle or the busy list */
    pthread_t id;
    sem_t wake; /* posted once for each claim_idle_thread */
    bool idle;
} pool_thread_t;

struct thread_pool {
    thread_pool_config_t config;
    pthread_mutex_t lock; /* guards the members below, and config.max_threads */
    pthread_cond_t thread_ended;
    TAILQ_HEAD (, queued_task) queue;
    TAILQ_HEAD (, pool_thread) idle, busy;
    unsigned n_threads;
    size_t n_tasks; /* queued or running */
    bool stopping;
    bool must_join; /* last_ended is valid */
    pthread_t last_ended;
};

/* --- the threads; these functions run with the lock held --- */

/* Removes and returns the first task that is due. If there is none, *WAIT_NS is the
 * time until the next one, or UINT64_MAX. */
static queued_task_t *dequeue (thread_pool_t *self, uint64_t *wait_ns)
{
    queued_task_t *entry;

    *wait_ns = UINT64_MAX;
    if (self->stopping && self->config.discard)
        return NULL;
    for (entry = TAILQ_FIRST (&self->queue); entry; entry = TAILQ_NEXT (entry, link)) {
        uint64_t now = entry->due ? clock_mono () : 0;
        if (entry->due <= now) {
            TAILQ_REMOVE (&self->queue, entry, link);
            break;
        }
        if (entry->due - now < *wait_ns)
            *wait_ns = entry->due - now;
    }
    return entry;
}

/* Returns a thread that the caller must wake, or NULL if none is idle. */
static pool_thread_t *claim_idle_thread (thread_pool_t *self)
{
    pool_thread_t *thread = TAILQ_FIRST (&self->idle);

    if (thread) {
        TAILQ_REMOVE (&self->idle, thread, link);
        thread->idle = false;
    }
    return thread;
}

/* A thread that woke before the unlock would sleep again at once, on the lock. */
static void unlock_and_wake (thread_pool_t *self, pool_thread_t *claimed)
{
    pthread_mutex_unlock (&self->lock);
    if (claimed)
        sem_post (&claimed->wake);
}

/* Waits for a wake-up, or WAIT_NS for a scheduled task. Returns false if THREAD has
 * been idle for so long that it must end. */
static bool wait_idle (thread_pool_t *self, pool_thread_t *thread, uint64_t wait_ns)
{
    bool may_end = wait_ns == UINT64_MAX && self->n_threads > self->config.min_threads;

    thread->idle = true;
    TAILQ_INSERT_HEAD (&self->idle, thread, link);
    pthread_mutex_unlock (&self->lock);
    bool woken = thread_sem_wait (&thread->wake, may_end ? IDLE_TIMEOUT_NS : wait_ns);
    pthread_mutex_lock (&self->lock);
    if (!thread->idle) /* after a timeout, the post is still to be consumed */
        return woken || thread_sem_wait (&thread->wake, UINT64_MAX);
    TAILQ_REMOVE (&self->idle, thread, link);
    return !may_end || self->n_threads <= self->config.min_threads;
}

static void run_task (thread_pool_t *self, pool_thread_t *thread, queued_task_t *entry)
{
    TAILQ_INSERT_HEAD (&self->busy, thread, link);
    pthread_mutex_unlock (&self->lock);
    self->config.run (entry->task, self->config.arg);
    free (entry);
    pthread_mutex_lock (&self->lock);
    TAILQ_REMOVE (&self->busy, thread, link);
    self->n_tasks--;
}

static void *thread_main (void *arg)
{
    thread_pool_t *self = arg;
    pool_thread_t thread = {.id = pthread_self ()};

    sem_init (&thread.wake, 0, 0);
    pthread_mutex_lock (&self->lock);
    for (;;) {
        uint64_t wait_ns;
        queued_task_t *entry = dequeue (self, &wait_ns);
        if (entry)
            run_task (self, &thread, entry);
        else if (self->stopping || !wait_idle (self, &thread, wait_ns))
            break;
    }
    bool must_join = self->must_join;
    pthread_t predecessor = self->last_ended;
    self->must_join = true;
    self->last_ended = thread.id;
    self->n_threads--;
    pthread_cond_signal (&self->thread_ended);
    pthread_mutex_unlock (&self->lock);
    sem_destroy (&thread.wake);
    if (must_join)
        pthread_join (predecessor, NULL);
    return NULL;
}

static bool add_thread (thread_pool_t *self)
{
    pthread_t id;

    if (self->n_threads >= self->config.max_threads ||
        thread_start (&id, self->config.stack_size, thread_main, self) != 0)
        return false;
    self->n_threads++;
    return true;
}

/* Returns true if a thread will look at the queue as soon as the lock is free. A thread
 * that is neither idle nor running a task is about to do so. Sets *CLAIMED for
 * unlock_and_wake. */
static bool find_thread (thread_pool_t *self, pool_thread_t **claimed)
{
    *claimed = claim_idle_thread (self);
    return *claimed || self->n_threads > self->n_tasks || add_thread (self);
}

static void enqueue (thread_pool_t *self, void *task, uint64_t due)
{
    queued_task_t *entry = memory_zalloc (sizeof *entry);

    entry->task = task;
    entry->due = due;
    TAILQ_INSERT_TAIL (&self->queue, entry, link);
    self->n_tasks++;
}

/* --- the pool --- */

thread_pool_t *thread_pool_new (const thread_pool_config_t *config, dfs_error_t *err)
{
    thread_pool_t *self = memory_zalloc (sizeof *self);

    self->config = *config;
    pthread_mutex_init (&self->lock, NULL);
    thread_cond_init (&self->thread_ended);
    TAILQ_INIT (&self->queue);
    TAILQ_INIT (&self->idle);
    TAILQ_INIT (&self->busy);
    pthread_mutex_lock (&self->lock);
    while (self->n_threads < config->min_threads && add_thread (self))
        ;
    bool failed = config->min_threads > 0 && self->n_threads == 0;
    pthread_mutex_unlock (&self->lock);
    if (failed) {
        fail (err, DFS_ESYS, "cannot start a thread");
        thread_pool_destroy (&self);
    }
    return self;
}

thread_pool_t *thread_pool_new_serial (thread_task_f *run, void (*discard) (void *task),
                                       void *arg, dfs_error_t *err)
{
    const thread_pool_config_t config = {
        .run = run, .arg = arg, .min_threads = 1, .max_threads = 1, .discard = discard};

    return thread_pool_new (&config, err);
}

bool thread_pool_stop (thread_pool_t *self, uint64_t timeout_ns)
{
    uint64_t start = clock_mono (), waited = 0;

    pthread_mutex_lock (&self->lock);
    self->stopping = true;
    for (pool_thread_t *idle; (idle = claim_idle_thread (self));)
        sem_post (&idle->wake);
    for (; self->n_threads > 0 && waited < timeout_ns; waited = clock_mono () - start) {
        for (pool_thread_t *thread = TAILQ_FIRST (&self->busy);
             thread && self->config.interrupt; thread = TAILQ_NEXT (thread, link))
            self->config.interrupt (thread->id, self->config.arg);
        thread_cond_wait (&self->thread_ended, &self->lock,
                          timeout_ns - waited < SEC ? timeout_ns - waited : SEC);
    }
    bool stopped = self->n_threads == 0;
    pthread_mutex_unlock (&self->lock);
    return stopped;
}

void thread_pool_destroy (thread_pool_t **self_p)
{
    thread_pool_t *self = *self_p;
    queued_task_t *entry;

    if (!self)
        return;
    thread_pool_stop (self, UINT64_MAX);
    if (self->must_join)
        pthread_join (self->last_ended, NULL);
    while ((entry = TAILQ_FIRST (&self->queue))) {
        TAILQ_REMOVE (&self->queue, entry, link);
        if (self->config.discard)
            self->config.discard (entry->task);
        free (entry);
    }
    pthread_cond_destroy (&self->thread_ended);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

void thread_pool_set_max (thread_pool_t *self, unsigned max_threads)
{
    pthread_mutex_lock (&self->lock);
    self->config.max_threads = max_threads;
    while (self->n_threads < self->n_tasks && add_thread (self))
        ;
    pthread_mutex_unlock (&self->lock);
}

bool thread_pool_submit (thread_pool_t *self, void *task)
{
    pool_thread_t *claimed = NULL;

    pthread_mutex_lock (&self->lock);
    bool queued = find_thread (self, &claimed) || self->n_threads > 0;
    if (queued)
        enqueue (self, task, 0);
    unlock_and_wake (self, claimed);
    return queued;
}

bool thread_pool_try_submit (thread_pool_t *self, void *task)
{
    pool_thread_t *claimed = NULL;

    pthread_mutex_lock (&self->lock);
    bool queued = !self->stopping && find_thread (self, &claimed);
    if (queued)
        enqueue (self, task, 0);
    unlock_and_wake (self, claimed);
    return queued;
}

void thread_pool_schedule (thread_pool_t *self, void *task, uint64_t delay_ns)
{
    uint64_t due = delay_ns ? clock_mono () + delay_ns : 0;

    pthread_mutex_lock (&self->lock);
    queued_task_t *entry = TAILQ_FIRST (&self->queue);
    while (entry && entry->task != task)
        entry = TAILQ_NEXT (entry, link);
    if (!entry)
        enqueue (self, task, due);
    else if (due < entry->due)
        entry->due = due;
    unlock_and_wake (self, claim_idle_thread (self));
}
