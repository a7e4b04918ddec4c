/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/file/pending_change.h"

#include <stddef.h>

#include "client/lib/file/file.h"
#include "client/lib/util/attr.h"

typedef struct wait {
    op_t op;
    pending_change_t *late;
    bool open; /* as pending_change_run has it */
} wait_t;

static pending_change_t *late_of (change_t *change)
{
    return (pending_change_t *)((char *)change - offsetof (pending_change_t, change));
}

static void late_build (change_t *change, arena_t *arena, Dfs__Op *op)
{
    (void)arena;
    *op = *late_of (change)->what;
}

static void end_wait (op_t *op, int code, const char *text, bool open)
{
    wait_t *wait = (wait_t *)op;

    wait->late->waiter = NULL;
    wait->late->anchor.call = NULL;
    wait->open = open;
    op_end (op, code, text, NULL, 0);
}

static void answer (pending_change_t *late, int code, const dfs_error_t *err)
{
    TAILQ_REMOVE (&late->anchor.dfs->files->pending_changes, late, link);
    late->answered = true;
    late->code = code;
    late->err = *err;
    if (late->waiter)
        end_wait (late->waiter, code, err->text, false);
}

static void late_done (change_t *change, int code, const Dfs__OpResult *result,
                       const dfs_error_t *err)
{
    pending_change_t *late = late_of (change);

    if (result && result->attr)
        attr_take (result->attr, &late->attr);
    answer (late, code, err);
}

void pending_change_fail_lost (dfs_t *dfs)
{
    pending_change_t *late, *next;
    dfs_error_t err = {0};

    fail (&err, DFS_ESTALE, "the locks on this file were lost");
    for (late = TAILQ_FIRST (&dfs->files->pending_changes); late; late = next) {
        next = TAILQ_NEXT (late, link);
        if (!*late->lost)
            continue;
        changes_drop (dfs->changes, &late->change);
        answer (late, DFS_ESTALE, &err);
    }
}

static void wait_begin (op_t *op)
{
    pending_change_t *late = ((wait_t *)op)->late;

    if (late->answered) {
        end_wait (op, late->code, late->err.text, false);
        return;
    }
    late->waiter = op;
    late->anchor.dfs = op->dfs;
    late->anchor.call = op->call;
    if (late->change.id != 0)
        return;
    late->change.build = late_build;
    late->change.done = late_done;
    late->change.attr = true;
    TAILQ_INSERT_TAIL (&op->dfs->files->pending_changes, late, link);
    changes_add (op->dfs->changes, &late->anchor, &late->change);
    if (*late->lost)
        pending_change_fail_lost (op->dfs);
}

/* The change gets on when its anchor does. */
static void wait_turn (op_t *op, uint64_t now)
{
    const pending_change_t *late = ((wait_t *)op)->late;

    (void)now;
    if (late->anchor.progress_at > op->progress_at)
        op->progress_at = late->anchor.progress_at;
}

static void wait_abort (op_t *op, int code, const char *text)
{
    change_t *change = &((wait_t *)op)->late->change;
    bool open = change->sent;

    if (!open) { /* nobody has heard of it */
        changes_drop (op->dfs->changes, change);
        TAILQ_REMOVE (&op->dfs->files->pending_changes, ((wait_t *)op)->late, link);
    }
    end_wait (op, code, text, open);
}

int pending_change_run (call_t *call, pending_change_t *late, bool *open, dfs_error_t *err)
{
    static const op_kind_t kind = {
        .begin = wait_begin, .turn = wait_turn, .abort = wait_abort};
    wait_t wait = {.late = late, .open = *open};
    int rc = call_run (call, &wait.op, &kind, err);

    *open = wait.open;
    return rc;
}

static void drop_begin (op_t *op)
{
    pending_change_t *late = ((wait_t *)op)->late;

    if (!late->answered) {
        changes_drop (op->dfs->changes, &late->change);
        TAILQ_REMOVE (&op->dfs->files->pending_changes, late, link);
    }
    op_end (op, 0, NULL, NULL, 0);
}

static void drop_abort (op_t *op, int code, const char *text)
{
    (void)code;
    (void)text;
    op_end (op, 0, NULL, NULL, 0);
}

void pending_change_drop (dfs_t *dfs, pending_change_t *late)
{
    static const op_kind_t kind = {.begin = drop_begin, .abort = drop_abort};
    wait_t wait = {.late = late};
    call_t call;

    if (call_begin (&call, dfs, NULL) < 0)
        return;
    /* Also in a call that was interrupted. */
    op_start (&wait.op, &kind, dfs, &call);
    call_wait (&call, &wait.op, NULL);
    call_end (&call);
}
