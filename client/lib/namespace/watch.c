/* SPDX-License-Identifier: MPL-2.0 */
/* Implements dfs_watch, which reports the changes of other clients. One operation
 * subscribes to the broker's change events, and runs until the application stops it.
 * The I/O thread queues the changed inodes, and the calling thread passes them to the
 * callback. After an overflow or a lost connection, the callback is told that anything
 * may have changed. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/session/at.h"
#include "common/memory.h"
#include "msgs/transport/envelope.h"

#define INODES_MAX 65536 /* queued for the application */
#define FOREVER    (UINT64_C (1) << 62)

typedef struct watch {
    op_t op;
    bool seen;        /* see dfs_watch_seen */
    bool subscribing; /* the request is in flight, and is resent automatically */
    bool live;        /* the broker is sending events */
    /* The lock of the handle guards the remaining members, which hold the next event
     * for the application. */
    bool pending, pending_live;
    bool all; /* anything may have changed */
    uint64_t *inodes;
    size_t n;
} watch_t;

/* --- in the I/O thread --- */

/* Queues N changed INODES for the application. If N is 0, anything may have changed. */
static void queue_event (watch_t *self, const uint64_t *inodes, size_t n)
{
    pthread_mutex_lock (&self->op.dfs->lock);
    self->all = self->all || n == 0 || n > INODES_MAX - self->n;
    if (!self->all) {
        memcpy (self->inodes + self->n, inodes, n * sizeof *inodes);
        self->n += n;
    }
    self->pending = true;
    self->pending_live = self->live;
    sem_post (self->op.call->wake);
    pthread_mutex_unlock (&self->op.dfs->lock);
}

static void on_subscribed (void *arg, int code, const Dfs__Envelope *reply,
                           const dfs_error_t *err)
{
    watch_t *self = arg;

    (void)reply;
    self->subscribing = false;
    if (code < 0) {
        op_end (&self->op, code, err->text, NULL, 0);
        return;
    }
    self->live = true;
    queue_event (self, NULL, 0);
}

static void subscribe (op_t *op)
{
    watch_t *self = (watch_t *)op;
    Dfs__Envelope env = DFS__ENVELOPE__INIT;

    envelope_put (&env, &MESSAGE (Watch, watch, NONZERO (seen, self->seen))->base);
    self->subscribing = true;
    self->live = false;
    requests_send (op->dfs->requests, op, &env, 0, on_subscribed, self);
}

static void watch_reconnected (op_t *op, bool new_session)
{
    (void)new_session;
    if (!((watch_t *)op)->subscribing)
        subscribe (op);
}

static void watch_turn (op_t *op, uint64_t now)
{
    watch_t *self = (watch_t *)op;

    (void)now;
    if (!self->live || conn_up (op->dfs->conn))
        return;
    self->live = false;
    queue_event (self, NULL, 0);
}

static void watch_message (op_t *op, const Dfs__Envelope *env)
{
    const Dfs__Touched *touched = env->touched;

    if (env->body_case == DFS__ENVELOPE__BODY_TOUCHED && ((watch_t *)op)->live)
        queue_event ((watch_t *)op, touched->inodes,
                     touched->all ? 0 : touched->n_inodes);
}

static void watch_abort (op_t *op, int code, const char *text)
{
    requests_forget (op->dfs->requests, op);
    op_end (op, code, text, NULL, 0);
}

/* --- in the calling thread --- */

/* Passes the queued event to CHANGED. The caller holds the lock of the handle, which is
 * released during the callback. */
static int deliver_event (watch_t *self, dfs_changed_f *changed, void *arg,
                          uint64_t *inodes)
{
    size_t n = self->all ? 0 : self->n;
    bool live = self->pending_live;

    memcpy (inodes, self->inodes, n * sizeof *inodes);
    self->pending = self->all = false;
    self->n = 0;
    pthread_mutex_unlock (&self->op.dfs->lock);
    int rc = changed (inodes, n, live, arg);
    pthread_mutex_lock (&self->op.dfs->lock);
    return rc;
}

static int deliver_events (watch_t *self, call_t *call, dfs_changed_f *changed,
                           void *arg, uint64_t *inodes)
{
    dfs_t *dfs = call->dfs;
    bool canceled = false;
    int rc = 0;

    pthread_mutex_lock (&dfs->lock);
    while (!self->op.ended) {
        if (self->pending && rc == 0)
            rc = deliver_event (self, changed, arg, inodes);
        else if ((rc != 0 || call->interrupted) && !canceled) {
            canceled = true;
            pthread_mutex_unlock (&dfs->lock);
            op_cancel (&self->op);
            pthread_mutex_lock (&dfs->lock);
        } else
            call_sleep (call, UINT64_MAX);
    }
    pthread_mutex_unlock (&dfs->lock);
    return rc;
}

static int run_watch (dfs_t *dfs, bool seen, dfs_changed_f *changed, void *arg,
                      dfs_error_t *err)
{
    static const op_kind_t kind = {.begin = subscribe,
                                   .turn = watch_turn,
                                   .abort = watch_abort,
                                   .message = watch_message,
                                   .reconnected = watch_reconnected};
    call_t call;
    int rc = at_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    watch_t self = {.op.patience_ns = FOREVER, .seen = seen};
    uint64_t *inodes = memory_alloc (INODES_MAX * sizeof *inodes);
    self.inodes = memory_alloc (INODES_MAX * sizeof *inodes);
    op_start (&self.op, &kind, dfs, &call);
    rc = deliver_events (&self, &call, changed, arg, inodes);
    if (rc == 0)
        rc = fail_from (err, self.op.code, &self.op.err);
    free (self.inodes);
    free (inodes);
    call_end (&call);
    return rc;
}

int dfs_watch (dfs_t *dfs, dfs_changed_f *changed, void *arg, dfs_error_t *err)
{
    return run_watch (dfs, false, changed, arg, err);
}

int dfs_watch_seen (dfs_t *dfs, dfs_changed_f *changed, void *arg, dfs_error_t *err)
{
    return run_watch (dfs, true, changed, arg, err);
}
