/* SPDX-License-Identifier: MPL-2.0 */
/* Implements a hold as a nameless reader snapshot, which is renewed before it
 * expires. */
#include "client/lib/session/history_hold.h"

#include <stdlib.h>

#include "client/lib/session/client.h"
#include "client/lib/session/loop.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"

#define RENEW_INTERVAL (20 * 60 * SEC) /* a broker keeps a hold for an hour */
#define RETRY_INTERVAL (60 * SEC)      /* after a failed request */
#define RELEASE_TIMEOUT (5 * SEC)       /* dfs_close waits at most so long */

static void build (change_t *change, arena_t *arena, Dfs__Op *op)
{
    const history_hold_t *self = (const history_hold_t *)change;
    Dfs__OpSnapshot *body = arena_alloc (arena, sizeof *body);

    if (!body)
        return;
    dfs__op_snapshot__init (body);
    body->name = (char *)(uintptr_t) "";
    body->has_reader = body->reader = true;
    body->has_release = body->release = self->release;
    body->has_at = self->at != 0;
    body->at = self->at;
    op->op_case = DFS__OP__OP_SNAPSHOT;
    op->snapshot = body;
}

/* If the version is already pruned, or the brokers are too old for holds, the hold ends
 * and the reader depends on the normal retention. Other failures are temporary, such as
 * a missing leader or too many readers, so the request is retried. */
static void done (change_t *change, int code, const Dfs__OpResult *result,
                  const dfs_error_t *err)
{
    history_hold_t *self = (history_hold_t *)change;

    (void)err;
    if (code == DFS_EPRUNED || code == DFS_EVERSION)
        self->due = 0;
    else if (code < 0)
        self->due = clock_mono () + RETRY_INTERVAL;
    else if (result)
        self->at = result->version;
    self->held |= code == 0 && result;
}

/* --- the release, which is an operation that outlives the reader --- */

static history_hold_t *hold_of (op_t *op)
{
    return (history_hold_t *)(void *)((char *)op - offsetof (history_hold_t, op));
}

static void release_done (change_t *change, int code, const Dfs__OpResult *result,
                          const dfs_error_t *err)
{
    (void)result;
    (void)err;
    change->op->dfs->loop->skip_wait = true;
    op_end (change->op, code, NULL, NULL, 0);
}

static void release_begin (op_t *op)
{
    changes_add (op->dfs->changes, op, &hold_of (op)->change);
}

static void release_abort (op_t *op, int code, const char *text)
{
    changes_drop (op->dfs->changes, &hold_of (op)->change);
    op_end (op, code, text, NULL, 0);
}

static void release_ended (op_t *op)
{
    op->dfs->loop->releases--;
    free (hold_of (op));
}

static void start_release (dfs_t *dfs, uint64_t at)
{
    static const op_kind_t kind = {
        .begin = release_begin, .abort = release_abort, .ended = release_ended};
    history_hold_t *release = memory_zalloc (sizeof *release);

    *release = (history_hold_t){.change = {.build = build, .done = release_done},
                                .op.patience_ns = RELEASE_TIMEOUT,
                                .at = at,
                                .release = true};
    dfs->loop->releases++;
    op_start (&release->op, &kind, dfs, NULL);
}

/* --- the interface --- */

void history_hold_begin (history_hold_t *self, dfs_t *dfs, uint64_t at, uint64_t due)
{
    self->held = false;
    history_hold_end (self);
    self->op.dfs = dfs;
    self->at = at;
    self->due = dfs->stale ? 0 : due; /* a stale reader may lack a quorum */
}

void history_hold_tick (history_hold_t *self, uint64_t now)
{
    if (!self->due || now < self->due || self->change.id)
        return;
    self->due = now + RENEW_INTERVAL;
    self->change.build = build;
    self->change.done = done;
    changes_add (self->op.dfs->changes, &self->op, &self->change);
}

void history_hold_end (history_hold_t *self)
{
    if (self->held)
        start_release (self->op.dfs, self->at);
    self->held = false;
    if (self->change.id)
        changes_drop (self->op.dfs->changes, &self->change);
    self->due = 0;
}
