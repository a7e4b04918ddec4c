/* SPDX-License-Identifier: MPL-2.0 */
/* What others change, as the broker tells it: an operation that lasts as long as the
 * program wants to know. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/session/at.h"

#define INODES_MAX 65536 /* that the program has not been told of */
#define FOREVER    (UINT64_C (1) << 62)

typedef struct watch {
    op_t op;
    bool asked; /* and not answered: that is asked again by itself */
    bool live;  /* the broker tells */
    /* under the lock of the handle, for the program */
    bool news, news_live;
    bool all; /* anything may have changed */
    uint64_t *inodes;
    size_t n;
} watch_t;

/* --- in the I/O thread --- */

/* N 0: anything may have changed. */
static void tell (watch_t *self, const uint64_t *inodes, size_t n)
{
    pthread_mutex_lock (&self->op.dfs->lock);
    self->all = self->all || n == 0 || n > INODES_MAX - self->n;
    if (!self->all) {
        memcpy (self->inodes + self->n, inodes, n * sizeof *inodes);
        self->n += n;
    }
    self->news = true;
    self->news_live = self->live;
    pthread_cond_signal (&self->op.call->wake);
    pthread_mutex_unlock (&self->op.dfs->lock);
}

static void take_answer (void *arg, int code, const Dfs__Envelope *reply,
                         const dfs_error_t *err)
{
    watch_t *self = arg;

    (void)reply;
    self->asked = false;
    if (code < 0) {
        op_end (&self->op, code, err->text, NULL, 0);
        return;
    }
    self->live = true;
    tell (self, NULL, 0);
}

static void ask (op_t *op)
{
    watch_t *self = (watch_t *)op;
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Watch body = DFS__WATCH__INIT;

    env.body_case = DFS__ENVELOPE__BODY_WATCH;
    env.watch = &body;
    self->asked = true;
    self->live = false;
    requests_send (op->dfs->requests, op, &env, 0, take_answer, self);
}

static void watch_reconnected (op_t *op, bool new_session)
{
    (void)new_session;
    if (!((watch_t *)op)->asked)
        ask (op);
}

static void watch_turn (op_t *op, uint64_t now)
{
    watch_t *self = (watch_t *)op;

    (void)now;
    if (!self->live || conn_up (op->dfs->conn))
        return;
    self->live = false;
    tell (self, NULL, 0);
}

static void watch_message (op_t *op, const Dfs__Envelope *env)
{
    const Dfs__Touched *touched = env->touched;

    if (env->body_case == DFS__ENVELOPE__BODY_TOUCHED && ((watch_t *)op)->live)
        tell ((watch_t *)op, touched->inodes, touched->all ? 0 : touched->n_inodes);
}

static void watch_abort (op_t *op, int code, const char *text)
{
    requests_forget (op->dfs->requests, op);
    op_end (op, code, text, NULL, 0);
}

/* --- in the program's thread --- */

/* With the lock of the handle, which is let go meanwhile. */
static int tell_program (watch_t *self, dfs_changed_f *changed, void *arg,
                         uint64_t *inodes)
{
    size_t n = self->all ? 0 : self->n;
    bool live = self->news_live;

    memcpy (inodes, self->inodes, n * sizeof *inodes);
    self->news = self->all = false;
    self->n = 0;
    pthread_mutex_unlock (&self->op.dfs->lock);
    int rc = changed (inodes, n, live, arg);
    pthread_mutex_lock (&self->op.dfs->lock);
    return rc;
}

static int watch_on (watch_t *self, call_t *call, dfs_changed_f *changed, void *arg,
                     uint64_t *inodes)
{
    dfs_t *dfs = call->dfs;
    bool canceled = false;
    int rc = 0;

    pthread_mutex_lock (&dfs->lock);
    while (!self->op.ended) {
        if (self->news && rc == 0)
            rc = tell_program (self, changed, arg, inodes);
        else if ((rc != 0 || call->interrupted) && !canceled) {
            canceled = true;
            pthread_mutex_unlock (&dfs->lock);
            op_cancel (&self->op);
            pthread_mutex_lock (&dfs->lock);
        } else
            pthread_cond_wait (&call->wake, &dfs->lock);
    }
    pthread_mutex_unlock (&dfs->lock);
    return rc;
}

int dfs_watch (dfs_t *dfs, dfs_changed_f *changed, void *arg, dfs_error_t *err)
{
    static const op_kind_t kind = {.begin = ask,
                                   .turn = watch_turn,
                                   .abort = watch_abort,
                                   .message = watch_message,
                                   .reconnected = watch_reconnected};
    call_t call;
    int rc = at_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    watch_t self = {.op.patience_ns = FOREVER};
    uint64_t *inodes = malloc (INODES_MAX * sizeof *inodes);
    self.inodes = malloc (INODES_MAX * sizeof *inodes);
    assert (inodes && self.inodes);
    op_start (&self.op, &kind, dfs, &call);
    rc = watch_on (&self, &call, changed, arg, inodes);
    if (rc == 0)
        rc = fail (err, self.op.code, "%s", self.op.err.text);
    free (self.inodes);
    free (inodes);
    call_end (&call);
    return rc;
}
