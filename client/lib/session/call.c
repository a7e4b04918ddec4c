/* SPDX-License-Identifier: MPL-2.0 */
/* The application's side of a call: a thread starts an operation and waits for the I/O
 * thread to finish it. The application's log, progress and trace callbacks run only
 * here, in a calling thread and without the lock of the handle. */
#include <inttypes.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/session/client.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/process_id.h"
#include "common/rng.h"
#include "common/thread/thread.h"

#define LOG_LINES_MAX                                                                  \
    1024 /* undelivered lines; beyond that, the oldest are dropped                     \
          */

/* A log line that waits for a calling thread to deliver it. */
typedef struct log_line {
    struct log_line *next;
    int level;
    char text[];
} log_line_t;

typedef struct call_semaphore {
    sem_t sem; /* must be the first member */
    SLIST_ENTRY (call_semaphore) link;
} call_semaphore_t;

/* The lock of the handle guards all members. */
struct call_table {
    TAILQ_HEAD (, call) active;
    SLIST_HEAD (, call_semaphore) unused;
    rng_t numbers; /* of calls; they need to be unique, but not secret */
    conn_facts_t facts;
    log_line_t *lines, **last_line;
    size_t n_lines;
    bool logging; /* a thread is in the application's log callback */
};

struct call_table *call_table_new (void)
{
    struct call_table *self = memory_zalloc (sizeof *self);

    TAILQ_INIT (&self->active);
    rng_seed (&self->numbers, rng_secret_u64 ());
    self->last_line = &self->lines;
    return self;
}

static sem_t *take_semaphore (struct call_table *self)
{
    call_semaphore_t *semaphore = SLIST_FIRST (&self->unused);

    if (semaphore)
        SLIST_REMOVE_HEAD (&self->unused, link);
    else {
        semaphore = memory_zalloc (sizeof *semaphore);
        sem_init (&semaphore->sem, 0, 0);
    }
    return &semaphore->sem;
}

void call_table_destroy (struct call_table **self_p)
{
    struct call_table *self = *self_p;

    while (self->lines) {
        log_line_t *line = self->lines;
        self->lines = line->next;
        free (line);
    }
    while (!SLIST_EMPTY (&self->unused)) {
        sem_t *sem = take_semaphore (self);
        sem_destroy (sem);
        free (sem);
    }
    free (self);
    *self_p = NULL;
}

/* --- the log --- */

/* Wakes one waiting thread, which then delivers the log lines. The caller holds the
 * lock. */
static void wake_one (dfs_t *dfs)
{
    call_t *call;

    TAILQ_FOREACH (call, &dfs->calls->active, link)
    if (call->waits) {
        sem_post (call->wake);
        break;
    }
}

void client_log (dfs_t *dfs, int level, const char *fmt, ...)
{
    char text[1024];
    va_list args;

    if (!dfs->log)
        return;
    va_start (args, fmt);
    vsnprintf (text, sizeof text, fmt, args);
    va_end (args);
    size_t len = strlen (text) + 1;
    log_line_t *line = memory_alloc (sizeof *line + len), *dropped = NULL;
    line->next = NULL;
    line->level = level;
    memcpy (line->text, text, len);
    pthread_mutex_lock (&dfs->lock);
    *dfs->calls->last_line = line;
    dfs->calls->last_line = &line->next;
    if (++dfs->calls->n_lines > LOG_LINES_MAX) {
        dropped = dfs->calls->lines;
        dfs->calls->lines = dropped->next;
        dfs->calls->n_lines--;
    }
    if (level < LOG_DEBUG) /* debug lines wait for a call to deliver them */
        wake_one (dfs);
    pthread_mutex_unlock (&dfs->lock);
    free (dropped);
}

/* Delivers the queued lines to the application. The caller holds the lock, which is
 * released during the callback. Only one thread delivers at a time, so the lines stay
 * in order. */
static void flush_log (dfs_t *dfs)
{
    if (dfs->calls->logging)
        return;
    dfs->calls->logging = true;
    while (dfs->calls->lines) {
        log_line_t *line = dfs->calls->lines;
        dfs->calls->lines = line->next;
        if (!dfs->calls->lines)
            dfs->calls->last_line = &dfs->calls->lines;
        dfs->calls->n_lines--;
        pthread_mutex_unlock (&dfs->lock);
        dfs->log (line->level, line->text, dfs->log_arg);
        free (line);
        pthread_mutex_lock (&dfs->lock);
    }
    dfs->calls->logging = false;
}

/* --- calls --- */

int client_check (const dfs_t *dfs, dfs_error_t *err)
{
    if (!dfs)
        return fail (err, DFS_EINVAL, "the dfs handle is NULL");
    return dfs->pid == process_id () ? 0
                                     : fail (err, DFS_EFORK, "handle used after fork");
}

int call_begin (call_t *call, dfs_t *dfs, dfs_error_t *err)
{
    const call_t *other;
    int rc = client_check (dfs, err);

    if (rc < 0)
        return rc;
    memset (call, 0, sizeof *call);
    call->dfs = dfs;
    call->thread = pthread_self ();
    call->caller = client_caller ();
    call->groups = client_caller_groups ();
    call->requester = client_requester;
    if (dfs->trace_done) {
        call->hops = trace_new ();
        trace_begin (call->hops);
    }
    pthread_mutex_lock (&dfs->lock);
    call->wake = take_semaphore (dfs->calls);
    call->number = rng_next (&dfs->calls->numbers);
    /* A nested call inherits the interruption of the call around it. */
    TAILQ_FOREACH (other, &dfs->calls->active, link)
    if (other->interrupted && pthread_equal (other->thread, call->thread))
        call->interrupted = true;
    TAILQ_INSERT_TAIL (&dfs->calls->active, call, link);
    pthread_mutex_unlock (&dfs->lock);
    return 0;
}

void call_end (call_t *call)
{
    dfs_t *dfs = call->dfs;

    pthread_mutex_lock (&dfs->lock);
    TAILQ_REMOVE (&dfs->calls->active, call, link);
    SLIST_INSERT_HEAD (&dfs->calls->unused, (call_semaphore_t *)call->wake, link);
    flush_log (dfs);
    pthread_mutex_unlock (&dfs->lock);
    client_note_exposed (call->exposed);
    if (call->hops) {
        size_t n;
        uint64_t ns;
        const dfs_hop_t *hops = trace_hops (call->hops, &n, &ns);
        if (n > 0)
            dfs->trace_done (call->number, ns, hops, n, dfs->trace_arg);
        trace_destroy (&call->hops);
    }
}

bool call_sleep (call_t *call, uint64_t ns)
{
    pthread_mutex_unlock (&call->dfs->lock);
    bool woken = thread_sem_wait (call->wake, ns);
    pthread_mutex_lock (&call->dfs->lock);
    return woken;
}

void dfs_interrupt (dfs_t *dfs, pthread_t thread)
{
    call_t *call;

    if (!dfs || dfs->pid != process_id ())
        return;
    pthread_mutex_lock (&dfs->lock);
    TAILQ_FOREACH (call, &dfs->calls->active, link)
    if (pthread_equal (call->thread, thread)) {
        call->interrupted = true;
        sem_post (call->wake);
    }
    pthread_mutex_unlock (&dfs->lock);
    dfs->hooks->interrupt (dfs, thread);
}

bool client_interrupted (dfs_t *dfs)
{
    const call_t *call;
    bool interrupted = false;

    pthread_mutex_lock (&dfs->lock);
    TAILQ_FOREACH (call, &dfs->calls->active, link)
    interrupted = interrupted ||
                  (call->interrupted && pthread_equal (call->thread, pthread_self ()));
    pthread_mutex_unlock (&dfs->lock);
    return interrupted;
}

/* --- operations --- */

/* Runs the progress callback, and returns false if it asks to cancel. The caller holds
 * the lock, which is released during the callback. */
static bool report_progress (op_t *op)
{
    dfs_progress_t shown = op->shown;

    op->news = false;
    pthread_mutex_unlock (&op->dfs->lock);
    int rc = op->progress (&shown, op->progress_arg);
    pthread_mutex_lock (&op->dfs->lock);
    return rc == 0;
}

int call_wait (call_t *call, op_t *op, dfs_error_t *err)
{
    dfs_t *dfs = op->dfs;
    bool canceled = false;

    pthread_mutex_lock (&dfs->lock);
    for (;;) {
        bool cancel = call->interrupted;
        if (dfs->calls->lines && !dfs->calls->logging)
            flush_log (dfs);
        else if (op->news)
            cancel = !report_progress (op) || cancel;
        else if (op->ended)
            break;
        else if (!cancel || canceled) {
            call->waits = true;
            call_sleep (call, UINT64_MAX);
            call->waits = false;
        }
        if (cancel && !canceled && !op->ended) {
            canceled = true;
            pthread_mutex_unlock (&dfs->lock);
            op_cancel (op);
            pthread_mutex_lock (&dfs->lock);
        }
    }
    pthread_mutex_unlock (&dfs->lock);
    return op->code < 0 ? fail_from (err, op->code, &op->err) : 0;
}

/* Notes that CALL starts an operation, and logs the number of the call for its first
 * one. Returns true if the call was interrupted. */
static bool call_mark_used (call_t *call)
{
    pthread_mutex_lock (&call->dfs->lock);
    bool interrupted = call->interrupted, first = !call->used;
    call->used = true;
    pthread_mutex_unlock (&call->dfs->lock);
    if (first && !interrupted)
        client_log (call->dfs, LOG_DEBUG, "operation req=%016" PRIx64, call->number);
    return interrupted;
}

int call_run (call_t *call, op_t *op, const op_kind_t *kind, dfs_error_t *err)
{
    if (call_mark_used (call))
        return fail (err, DFS_ECANCELED, "canceled");
    op_start (op, kind, call->dfs, call);
    return call_wait (call, op, err);
}

void call_start (call_t *call, op_t *op, const op_kind_t *kind)
{
    call_mark_used (call); /* call_wait cancels an interrupted call */
    op_start (op, kind, call->dfs, call);
}

int call_first_failure (const int *codes, size_t n, const char *text, dfs_error_t *err)
{
    for (size_t i = 0; i < n; i++)
        if (codes[i] < 0)
            return fail (err, codes[i], "%s", *text ? text : dfs_error_text (codes[i]));
    return 0;
}

/* --- properties of the cluster --- */

conn_facts_t client_facts (dfs_t *dfs)
{
    pthread_mutex_lock (&dfs->lock);
    conn_facts_t facts = dfs->calls->facts;
    pthread_mutex_unlock (&dfs->lock);
    return facts;
}

void client_set_facts (dfs_t *dfs, const conn_facts_t *facts)
{
    pthread_mutex_lock (&dfs->lock);
    dfs->calls->facts = *facts;
    pthread_mutex_unlock (&dfs->lock);
}

void client_ask_quotas (dfs_t *dfs)
{
    pthread_mutex_lock (&dfs->lock);
    dfs->calls->facts.quotas = true;
    pthread_mutex_unlock (&dfs->lock);
}

void client_ask_leads (dfs_t *dfs)
{
    pthread_mutex_lock (&dfs->lock);
    dfs->calls->facts.leads = true;
    pthread_mutex_unlock (&dfs->lock);
}

void client_ask_policies (dfs_t *dfs)
{
    pthread_mutex_lock (&dfs->lock);
    dfs->calls->facts.policies = dfs->calls->facts.encrypted = true;
    pthread_mutex_unlock (&dfs->lock);
}
