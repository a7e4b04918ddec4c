/* SPDX-License-Identifier: MPL-2.0 */
/* Each wait for a pending change is an operation of its own. The callbacks in this file
 * run in the I/O thread. */
#include "client/lib/file/pending_change.h"

#include <stddef.h>

#include "client/lib/file/file.h"
#include "client/lib/file/lock_table.h"
#include "client/lib/util/attr.h"
#include "msgs/reason.h"

typedef struct wait_op {
    op_t op;
    pending_change_t *pending;
    bool in_flight; /* as in pending_change_run */
} wait_op_t;

static pending_change_t *pending_of (change_t *change)
{
    return (pending_change_t *)((char *)change - offsetof (pending_change_t, change));
}

static void build_op (change_t *change, arena_t *arena, Dfs__Op *op)
{
    (void)arena;
    *op = *pending_of (change)->request;
}

static void end_wait (op_t *op, int code, const char *text, bool in_flight)
{
    wait_op_t *wait = (wait_op_t *)op;

    wait->pending->waiter = NULL;
    wait->pending->anchor.call = NULL;
    wait->in_flight = in_flight;
    op_end (op, code, text, NULL, 0);
}

static void finish (pending_change_t *pending, int code, const dfs_error_t *err)
{
    TAILQ_REMOVE (&pending->anchor.dfs->files->pending_changes, pending, link);
    pending->finished = true;
    pending->code = code;
    pending->err = *err;
    if (pending->waiter)
        end_wait (pending->waiter, code, err->text, false);
}

static void on_reply (change_t *change, int code, const Dfs__OpResult *result,
                      const dfs_error_t *err)
{
    pending_change_t *pending = pending_of (change);

    if (result && result->attr)
        attr_take (result->attr, &pending->attr);
    pending->previous = result ? result->previous : 0;
    pending->versioned = result && result->object;
    if (code == DFS_ESTALE && (error_reason (err) == REASON_ROLE_LOST ||
                               error_reason (err) == REASON_FILE_SAVED_AGAIN))
        *pending->locks_lost = true;
    if (code != DFS_ESTALE || error_reason (err) != REASON_FILE_LOCKS_LOST) {
        finish (pending, code, err);
        return;
    }
    dfs_t *dfs = pending->anchor.dfs;
    *pending->locks_lost = true;
    lock_table_lose (dfs, pending->request->write->lock_token);
    pending_change_fail_lost (dfs);
}

void pending_change_fail_lost (dfs_t *dfs)
{
    pending_change_t *pending, *next;
    dfs_error_t err = {0};

    fail (&err, DFS_ESTALE, "the locks on this file were lost");
    for (pending = TAILQ_FIRST (&dfs->files->pending_changes); pending;
         pending = next) {
        next = TAILQ_NEXT (pending, link);
        if (!*pending->locks_lost)
            continue;
        changes_drop (dfs->changes, &pending->change);
        finish (pending, DFS_ESTALE, &err);
    }
}

static void wait_begin (op_t *op)
{
    pending_change_t *pending = ((wait_op_t *)op)->pending;

    if (pending->finished) {
        end_wait (op, pending->code, pending->err.text, false);
        return;
    }
    pending->waiter = op;
    pending->anchor.dfs = op->dfs;
    pending->anchor.call = op->call;
    if (pending->change.id != 0)
        return;
    pending->change.build = build_op;
    pending->change.done = on_reply;
    pending->change.attr = true;
    TAILQ_INSERT_TAIL (&op->dfs->files->pending_changes, pending, link);
    changes_add (op->dfs->changes, &pending->anchor, &pending->change);
    if (pending->fence.began)
        pending->change.fence = pending->fence;
    if (*pending->locks_lost)
        pending_change_fail_lost (op->dfs);
}

/* Progress of the anchor counts as progress of the wait. */
static void wait_turn (op_t *op, uint64_t now)
{
    const pending_change_t *pending = ((wait_op_t *)op)->pending;

    (void)now;
    if (pending->anchor.progress_at > op->progress_at)
        op->progress_at = pending->anchor.progress_at;
}

static void wait_abort (op_t *op, int code, const char *text)
{
    change_t *change = &((wait_op_t *)op)->pending->change;
    bool in_flight = change->sent;

    if (!in_flight) { /* no broker has seen the change */
        changes_drop (op->dfs->changes, change);
        TAILQ_REMOVE (&op->dfs->files->pending_changes, ((wait_op_t *)op)->pending,
                      link);
    }
    end_wait (op, code, text, in_flight);
}

int pending_change_run (call_t *call, pending_change_t *pending, bool *in_flight,
                        dfs_error_t *err)
{
    static const op_kind_t kind = {
        .begin = wait_begin, .turn = wait_turn, .abort = wait_abort};
    wait_op_t wait = {.pending = pending, .in_flight = *in_flight};
    int rc = call_run (call, &wait.op, &kind, err);

    *in_flight = wait.in_flight;
    if (rc < 0 && !wait.in_flight && pending->finished && pending->code == rc)
        error_set_reason (err, error_reason (&pending->err), NULL, 0);
    return rc;
}

static void drop_begin (op_t *op)
{
    pending_change_t *pending = ((wait_op_t *)op)->pending;

    if (!pending->finished) {
        changes_drop (op->dfs->changes, &pending->change);
        TAILQ_REMOVE (&op->dfs->files->pending_changes, pending, link);
    }
    op_end (op, 0, NULL, NULL, 0);
}

static void drop_abort (op_t *op, int code, const char *text)
{
    (void)code;
    (void)text;
    op_end (op, 0, NULL, NULL, 0);
}

void pending_change_drop (dfs_t *dfs, pending_change_t *pending)
{
    static const op_kind_t kind = {.begin = drop_begin, .abort = drop_abort};
    wait_op_t wait = {.pending = pending};
    call_t call;

    if (call_begin (&call, dfs, NULL) < 0)
        return;
    /* Unlike call_run, this also works in a call that was interrupted. */
    op_start (&wait.op, &kind, dfs, &call);
    call_wait (&call, &wait.op, NULL);
    call_end (&call);
}
