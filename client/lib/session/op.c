/* SPDX-License-Identifier: MPL-2.0 */
/* The services of the event loop for operations: starting, progress, ending, and the
 * threads and memory that transfers share. op.h and client.h state which thread may
 * call each function. */
#include "client/lib/session/loop.h"
#include "common/clock.h"
#include "common/thread/mailbox.h"
#include "common/units.h"

#define SLICE_BUDGET (64 * MIB)
#define STEPS_WAIT   (2 * SEC) /* for the trace records of workers */

/* --- operations --- */

void op_start (op_t *op, const op_kind_t *kind, dfs_t *dfs, call_t *call)
{
    op->kind = kind;
    op->dfs = dfs;
    op->call = call;
    mailbox_push (dfs->loop->mail, op);
}

void op_cancel (op_t *op)
{
    pthread_mutex_lock (&op->dfs->lock);
    op->canceled = true;
    pthread_mutex_unlock (&op->dfs->lock);
    mailbox_push (op->dfs->loop->mail, op->dfs);
}

void op_progress (op_t *op)
{
    op->progress_at = clock_mono ();
}

int op_stalled (const op_t *op, uint64_t now, dfs_error_t *why)
{
    dfs_t *dfs = op->dfs;
    uint64_t timeout = op->patience_ns ? op->patience_ns : dfs->timeout_ns;
    dfs_error_t first;

    uint64_t since = op->progress_at;
    if (!op->patience_ns && now > since + 2 * SEC)
        dfs->stalled = true;
    if (dfs->down_since && dfs->down_since < since && dfs->fail_fast)
        since = dfs->down_since;
    if (loop_waited (dfs, since, now) < timeout)
        return 0;
    /* The C library needs longer than many timeouts to try its next name server. */
    if (now < conn_resolving (dfs->conn) + timeout)
        return 0;
    if (!conn_up (dfs->conn))
        conn_failure (dfs->conn, &first);
    else
        fail (&first, DFS_ETIMEOUT, "no progress for %llu s%s",
              (unsigned long long)(timeout / SEC),
              op->kind->stream_ended ? streams_trouble (dfs->streams) : "");
    return fail (
        why, first.code, "%.400s%s", first.text,
        changes_unsure (dfs->changes, op) ? "; the request may still be applied" : "");
}

trace_t *op_hops (const op_t *op)
{
    return op->call ? op->call->hops : NULL;
}

void op_report (op_t *op, const dfs_progress_t *progress, bool always)
{
    uint64_t now = clock_mono ();

    if (!op->progress || !op->call || (!always && now - op->shown_at < 100 * MS))
        return;
    op->shown_at = now;
    pthread_mutex_lock (&op->dfs->lock);
    op->shown = *progress;
    op->news = true;
    sem_post (op->call->wake);
    pthread_mutex_unlock (&op->dfs->lock);
}

void op_finish (op_t *op)
{
    dfs_t *dfs = op->dfs;

    TAILQ_REMOVE (&dfs->loop->ops, op, link);
    if (!op->call) {
        op->ended = true;
        if (op->kind->ended)
            op->kind->ended (op);
        return;
    }
    sem_t *wake = op->call->wake;
    pthread_mutex_lock (&dfs->lock);
    op->ended = true;
    pthread_mutex_unlock (&dfs->lock);
    sem_post (wake); /* the caller needs the lock when it wakes */
}

void op_end (op_t *op, int code, const char *text, const char *linger, uint64_t n)
{
    op->code = code < 0 ? fail (&op->err, code, "%s", text ? text : "") : 0;
    if (linger && code == 0 && op_hops (op)) {
        op->linger = linger;
        op->linger_n = n;
        op->linger_until = clock_mono () + STEPS_WAIT;
        return;
    }
    op_finish (op);
}

void op_end_with (op_t *op, int code, const dfs_error_t *why)
{
    op->code = code < 0 ? fail_from (&op->err, code, why) : 0;
    op_finish (op);
}

/* --- transfers --- */

/* While only downloads run, the I/O thread needs a core for itself. The exception is a
 * CPU on which hashing is most of the work, which the number of hash lanes shows. */
static void limit_jobs (dfs_t *dfs)
{
    size_t cpus = dfs->loop->cpus;
    bool all = dfs->loop->transfers[TRANSFER_PUT] > 0 || pool_lanes (dfs->pool) > 2;

    pool_limit (dfs->pool, all ? 0 : cpus > 2 ? cpus - 1 : 1);
}

int loop_transfer_begin (dfs_t *dfs, enum transfer_kind kind, dfs_error_t *err)
{
    if (!dfs->pool)
        dfs->pool = pool_new (dfs->loop->cpus > 4 ? 4 : dfs->loop->cpus, err);
    if (!dfs->pool)
        return err->code;
    if (!dfs->slices)
        dfs->slices = slice_pool_new (SLICE_BUDGET);
    if (!dfs->slices)
        return fail (err, DFS_ESYS, "eventfd");
    dfs->loop->transfers[kind]++;
    limit_jobs (dfs);
    return 0;
}

void loop_transfer_end (dfs_t *dfs, enum transfer_kind kind)
{
    dfs->loop->transfers[kind]--;
    limit_jobs (dfs);
}

size_t loop_transfers (const dfs_t *dfs, enum transfer_kind kind)
{
    return dfs->loop->transfers[kind];
}

/* --- the loop --- */

void loop_skip_wait (dfs_t *dfs)
{
    dfs->loop->skip_wait = true;
}

void loop_keep_message (dfs_t *dfs, arena_t *arena)
{
    arena_swap (dfs->loop->arena, arena);
}

void client_hold (dfs_t *dfs)
{
    if (client_check (dfs, NULL) == 0 && !atomic_exchange (&dfs->loop->holds, true))
        mailbox_push (dfs->loop->mail, dfs);
}
