/* SPDX-License-Identifier: MPL-2.0 */
#include "broker/core/proposals.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* What one module wants of one kind. */
typedef struct wish {
    enum core_proposal what;
    proposals_done_f *decided;
    bool wanted;    /* another entry */
    uint64_t token; /* of the one under way; 0: none is */
    size_t sent;    /* rows that it has, the first ones */
    core_reclaim_t *rows;
    size_t n, cap;
    char why[150];
} wish_t;

typedef struct entries {
    wish_t *wishes;
    size_t n, cap;
} entries_t;

static void end_entries (core_t *core)
{
    entries_t *self = core->entries;

    for (size_t i = 0; i < self->n; i++)
        free (self->wishes[i].rows);
    free (self->wishes);
}

const core_part_t entries_part = {.size = sizeof (entries_t), .end = end_entries};

static wish_t *get_wish (core_t *core, enum core_proposal what,
                         proposals_done_f *decided)
{
    entries_t *self = core->entries;
    size_t i = 0;

    while (i < self->n &&
           (self->wishes[i].what != what || self->wishes[i].decided != decided))
        i++;
    if (i == self->n) {
        ARRAY_ROOM (self->wishes, self->cap, self->n);
        self->wishes[self->n++] = (wish_t){.what = what, .decided = decided};
    }
    self->wishes[i].wanted = true;
    return &self->wishes[i];
}

void proposals_add (core_t *core, enum core_proposal what, const core_reclaim_t *row,
                  proposals_done_f *decided)
{
    wish_t *wish = get_wish (core, what, decided);

    if (!row)
        return;
    ARRAY_ROOM (wish->rows, wish->cap, wish->n);
    wish->rows[wish->n++] = *row;
}

void proposals_hold (core_t *core, const char *why, proposals_done_f *decided)
{
    wish_t *wish = get_wish (core, PROPOSE_HOLD, decided);

    snprintf (wish->why, sizeof wish->why, "%s", why);
}

size_t proposals_pending (const core_t *core, proposals_done_f *decided)
{
    const entries_t *self = core->entries;
    size_t n = 0;

    for (size_t i = 0; i < self->n; i++)
        if (self->wishes[i].decided == decided)
            n += self->wishes[i].n + (self->wishes[i].wanted || self->wishes[i].token);
    return n;
}

void proposals_flush (core_t *core)
{
    for (size_t i = 0; i < core->entries->n; i++) {
        wish_t *wish = &core->entries->wishes[i];

        if (!wish->wanted || wish->token)
            continue;
        wish->token = core_id (core);
        wish->sent = wish->n < CORE_RECLAIM_ROWS ? wish->n : CORE_RECLAIM_ROWS;
        wish->wanted = wish->sent < wish->n;
        actions_add (core->out, ACTION_PROPOSE)->u.propose = (action_propose_t){
            .token = wish->token,
            .what = wish->what,
            .items =
                actions_dup (core->out, wish->rows, wish->sent * sizeof *wish->rows),
            .n = wish->sent,
            .why = actions_dup (core->out, wish->why, sizeof wish->why)};
    }
}

void proposals_result (core_t *core, const event_t *event)
{
    const event_proposed_t *proposed = &event->u.proposed;

    for (size_t i = 0; i < core->entries->n; i++) {
        wish_t *wish = &core->entries->wishes[i];

        if (wish->token != proposed->token)
            continue;
        wish->token = 0;
        wish->n -= wish->sent;
        if (wish->n > 0)
            memmove (wish->rows, wish->rows + wish->sent, wish->n * sizeof *wish->rows);
        wish->decided (core, proposed->code);
        return;
    }
}
