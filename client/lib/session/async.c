/* SPDX-License-Identifier: MPL-2.0 */
/* Implements dfs_start and the related functions. Each asynchronous call runs in a
 * thread of a pool, which the handle creates on first use. Any thread may call these
 * functions, and the lock of the async_t guards the state of all its calls. */
#include "client/lib/session/async.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/session/client.h"
#include "common/memory.h"
#include "common/thread/mailbox.h"
#include "common/thread/thread_pool.h"

#define THREADS 64

enum op_state { OP_QUEUED, OP_RUNNING, OP_LEAVING, OP_ENDED };

struct dfs_op {
    async_t *async;
    dfs_call_f *run;
    void *arg;
    dfs_done_f *done;
    enum op_state state;
    bool canceled;
    bool detached;    /* no caller collects the result */
    pthread_t thread; /* the thread that runs the call */
    int code;
    dfs_error_t err;
};

struct async {
    dfs_t *dfs;
    mailbox_t *ended; /* ended calls with a DONE callback, for dfs_poll */
    thread_pool_t *threads;
    pthread_mutex_t lock;
    pthread_cond_t wake; /* a call that dfs_wait collects has ended */
    size_t unpolled;     /* calls whose DONE callback dfs_poll has not run yet */
};

/* --- pool threads --- */

static void run_op (void *task, void *arg)
{
    async_t *self = arg;
    dfs_op_t *op = task;
    call_t outer; /* keeps an interruption in effect until RUN returns */

    pthread_mutex_lock (&self->lock);
    op->state = OP_RUNNING;
    op->thread = pthread_self ();
    if (call_begin (&outer, self->dfs, &op->err) < 0)
        abort (); /* a pool thread never runs in a forked child */
    if (op->canceled)
        dfs_interrupt (self->dfs, op->thread);
    pthread_mutex_unlock (&self->lock);
    int code = op->run (self->dfs, op->arg, &op->err);
    if (code < 0 && op->err.code != code)
        fail (&op->err, code, "%s", dfs_error_text (code));
    pthread_mutex_lock (&self->lock);
    op->code = code;
    op->state = OP_LEAVING; /* dfs_cancel no longer interrupts this thread */
    pthread_mutex_unlock (&self->lock);
    call_end (&outer);
    pthread_mutex_lock (&self->lock);
    op->state = OP_ENDED;
    if (op->detached)
        free (op);
    else if (op->done)
        mailbox_push (self->ended, op);
    else
        pthread_cond_broadcast (&self->wake);
    pthread_mutex_unlock (&self->lock);
}

static async_t *async_of (dfs_t *dfs)
{
    pthread_mutex_lock (&dfs->lock);
    if (!dfs->async) {
        async_t *self = memory_zalloc (sizeof *self);
        self->dfs = dfs;
        self->ended = mailbox_new ();
        const thread_pool_config_t config = {
            .run = run_op, .arg = self, .max_threads = THREADS};
        self->threads = thread_pool_new (&config, NULL);
        pthread_mutex_init (&self->lock, NULL);
        pthread_cond_init (&self->wake, NULL);
        dfs->async = self;
    }
    pthread_mutex_unlock (&dfs->lock);
    return dfs->async;
}

void async_destroy (async_t **self_p)
{
    async_t *self = *self_p;

    if (!self)
        return;
    thread_pool_destroy (&self->threads);
    mailbox_destroy (&self->ended, free);
    pthread_cond_destroy (&self->wake);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

/* --- the public API --- */

static dfs_op_t *start (dfs_t *dfs, dfs_call_f *run, void *arg, dfs_done_f *done,
                        bool detached, dfs_error_t *err)
{
    if (client_check (dfs, err) < 0)
        return NULL;
    async_t *self = async_of (dfs);
    dfs_op_t *op = memory_zalloc (sizeof *op);

    op->async = self;
    op->run = run;
    op->arg = arg;
    op->done = done;
    op->detached = detached;
    pthread_mutex_lock (&self->lock);
    if (!thread_pool_submit (self->threads, op)) {
        pthread_mutex_unlock (&self->lock);
        free (op);
        fail (err, DFS_ESYS, "cannot start a thread");
        return NULL;
    }
    self->unpolled += done != NULL;
    pthread_mutex_unlock (&self->lock);
    return op;
}

dfs_op_t *dfs_start (dfs_t *dfs, dfs_call_f *run, void *arg, dfs_done_f *done,
                     dfs_error_t *err)
{
    return start (dfs, run, arg, done, false, err);
}

bool async_run (dfs_t *dfs, dfs_call_f *run, void *arg)
{
    return start (dfs, run, arg, NULL, true, NULL) != NULL;
}

int dfs_wait (dfs_op_t **op_p, dfs_error_t *err)
{
    dfs_op_t *op = op_p ? *op_p : NULL;

    if (!op || op->done)
        return fail (err, DFS_EINVAL,
                     "cannot wait: the operation is NULL or has a completion callback");
    pthread_mutex_lock (&op->async->lock);
    while (op->state != OP_ENDED)
        pthread_cond_wait (&op->async->wake, &op->async->lock);
    pthread_mutex_unlock (&op->async->lock);
    int code = op->code;
    if (err)
        *err = op->err;
    free (op);
    *op_p = NULL;
    return code;
}

void dfs_cancel (dfs_op_t *op)
{
    pthread_mutex_lock (&op->async->lock);
    op->canceled = true;
    if (op->state == OP_RUNNING)
        dfs_interrupt (op->async->dfs, op->thread);
    pthread_mutex_unlock (&op->async->lock);
}

int dfs_fd (dfs_t *dfs)
{
    return mailbox_fd (async_of (dfs)->ended);
}

size_t dfs_poll (dfs_t *dfs, int timeout_ms)
{
    async_t *self = async_of (dfs);

    pthread_mutex_lock (&self->lock);
    size_t left = self->unpolled;
    pthread_mutex_unlock (&self->lock);
    if (left == 0)
        return 0;
    dfs_op_t *op = mailbox_wait (self->ended, timeout_ms);
    for (; op; op = mailbox_pop (self->ended)) {
        op->done (op->arg, op->code, &op->err);
        free (op);
        pthread_mutex_lock (&self->lock);
        left = --self->unpolled;
        pthread_mutex_unlock (&self->lock);
    }
    return left;
}
