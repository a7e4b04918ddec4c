/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps one queue of rows for each pair of entry kind and callback. */
#include "broker/core/proposals.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The rows of one entry kind that one caller has queued. */
typedef struct proposal_queue {
    enum core_proposal what;
    proposals_done_f *done;
    bool wanted;    /* another entry must be proposed */
    uint64_t token; /* identifies the entry in flight; 0: none */
    size_t sent;    /* the number of leading ROWS in that entry */
    core_reclaim_t *rows;
    size_t n, cap;
    dfs_error_t why;
} proposal_queue_t;

typedef struct proposals {
    proposal_queue_t *queues;
    size_t n, cap;
} proposals_t;

static void end_proposals (core_t *core)
{
    proposals_t *self = core->entries;

    for (size_t i = 0; i < self->n; i++)
        free (self->queues[i].rows);
    free (self->queues);
}

const core_part_t entries_part = {.size = sizeof (proposals_t), .end = end_proposals};

static proposal_queue_t *get_queue (core_t *core, enum core_proposal what,
                                    proposals_done_f *done)
{
    proposals_t *self = core->entries;
    size_t i = 0;

    while (i < self->n &&
           (self->queues[i].what != what || self->queues[i].done != done))
        i++;
    if (i == self->n) {
        ARRAY_GROW (self->queues, self->cap, self->n);
        self->queues[self->n++] = (proposal_queue_t){.what = what, .done = done};
    }
    self->queues[i].wanted = true;
    return &self->queues[i];
}

void proposals_add (core_t *core, enum core_proposal what, const core_reclaim_t *row,
                    proposals_done_f *done)
{
    proposal_queue_t *queue = get_queue (core, what, done);

    if (!row)
        return;
    ARRAY_GROW (queue->rows, queue->cap, queue->n);
    queue->rows[queue->n++] = *row;
}

void proposals_hold (core_t *core, const dfs_error_t *why, proposals_done_f *done)
{
    proposal_queue_t *queue = get_queue (core, PROPOSE_HOLD, done);

    queue->why = *why;
}

size_t proposals_pending (const core_t *core, proposals_done_f *done)
{
    const proposals_t *self = core->entries;
    size_t n = 0;

    for (size_t i = 0; i < self->n; i++)
        if (self->queues[i].done == done)
            n += self->queues[i].n + (self->queues[i].wanted || self->queues[i].token);
    return n;
}

void proposals_flush (core_t *core)
{
    for (size_t i = 0; i < core->entries->n; i++) {
        proposal_queue_t *queue = &core->entries->queues[i];

        if (!queue->wanted || queue->token)
            continue;
        queue->token = core_id (core);
        queue->sent = queue->n < CORE_RECLAIM_ROWS ? queue->n : CORE_RECLAIM_ROWS;
        queue->wanted = queue->sent < queue->n;
        actions_add (core->out, ACTION_PROPOSE)->u.propose = (action_propose_t){
            .token = queue->token,
            .what = queue->what,
            .items =
                actions_dup (core->out, queue->rows, queue->sent * sizeof *queue->rows),
            .n = queue->sent,
            .why = actions_dup (core->out, &queue->why, sizeof queue->why)};
    }
}

void proposals_result (core_t *core, const event_t *event)
{
    const event_proposed_t *proposed = &event->u.proposed;

    for (size_t i = 0; i < core->entries->n; i++) {
        proposal_queue_t *queue = &core->entries->queues[i];

        if (queue->token != proposed->token)
            continue;
        queue->token = 0;
        queue->n -= queue->sent;
        if (queue->n > 0)
            memmove (queue->rows, queue->rows + queue->sent,
                     queue->n * sizeof *queue->rows);
        queue->done (core, proposed->code);
        return;
    }
}
