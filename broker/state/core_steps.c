/* SPDX-License-Identifier: MPL-2.0 */
/* Drives the core on the storage thread, which also owns the tables that the core
 * queries (lookup_core.c). Events arrive from the reactor, and the resulting actions
 * are mailed back to it. The monotonic time of the core never goes backward. */
#include <stdlib.h>

#include "broker/state/groups.h"
#include "common/hash/digest.h"
#include "common/memory.h"

static void step (storage_t *self, event_t *event)
{
    const log_clock_t log = namespace_clock (self->tables.ns);
    const uint64_t applied = namespace_applied (self->tables.ns);

    event->now = self->clock.now;
    event->log_time = self->clock.log_time;
    /* That log time is outdated if an entry has corrected it since. */
    event->clock_off =
        self->clock.clock_off ||
        log_clock_leap (&self->log_clock, log.time, log.running) < -LEAP_NOISE_NS;
    /* Workers store this index as a birth, so the log must never fall behind it. */
    event->log_index = tentative_committed (self->tables.tentative, applied);
    event->tentative = event->log_index < applied;
    core_step (self->tables.core, event, self->actions);
    self->stepped = true;
}

/* The namespace does not change during such a step, so lookups can interrupt it. */
static void step_with_pauses (storage_t *self, event_t *event)
{
    self->tables.pausing = self;
    step (self, event);
    self->tables.pausing = NULL;
}

void steps_idle (storage_t *self)
{
    event_t event = {.type = EVENT_IDLE};

    step_with_pauses (self, &event);
}

/* The totals come first, because they make a leader hand over. */
void steps_table_lost (storage_t *self)
{
    mail_totals_t *totals = mail_new (MAIL_TOTALS, sizeof *totals);

    step (self, &(event_t){.type = EVENT_TABLE_LOST});
    lookup_totals (&self->tables, totals);
    mailbox_push (self->config.out, totals);
    steps_tell (self);
}

void steps_take (storage_t *self, mail_event_t *mail)
{
    event_t *event = &mail->event;

    if (event->now > self->clock.now)
        self->clock.now = event->now;
    self->clock.log_time = event->log_time;
    self->clock.clock_off = event->clock_off;
    self->log_clock = namespace_clock (self->tables.ns);
    if (event->type == EVENT_ROLE)
        self->epoch = event->u.role;
    if (event->type == EVENT_TICK)
        self->told_wake = 0; /* the reactor needs a new wakeup time */
    step_with_pauses (self, event);
    mail_free (&mail->head);
}

/* A worker sends a chunk of one block as one frame. */
static bool is_one_frame (const Dfs__OpenResult *result)
{
    return result->n_extents == 1 && !result->more &&
           result->extents[0]->kind == DFS__EXTENT_KIND__EXTENT_CHUNK &&
           result->extents[0]->chunk_length <= DIGEST_BLOCK;
}

void steps_prefetch (storage_t *self, job_t *job)
{
    if (job->answer.body_case != DFS__ENVELOPE__BODY_OPENED ||
        !job->env->open->prefetch)
        return;
    const Dfs__Opened *opened = job->answer.opened;
    const uint64_t first = job->env->open->prefetch;
    event_piece_t *pieces = arena_need (job->out, opened->n_results * sizeof *pieces);
    uint32_t *senders = arena_need (job->out, opened->n_results * sizeof *senders);
    size_t n = 0;

    for (size_t i = 0; i < opened->n_results; i++) {
        const Dfs__OpenResult *result = opened->results[i];
        const Dfs__Attr *attr = result->attr;

        if (is_one_frame (result))
            pieces[n++] =
                (event_piece_t){.piece = first + i,
                                .inode = attr->inode,
                                .version = attr->layout ? attr->layout : attr->version,
                                .length = result->extents[0]->chunk_length};
    }
    if (n == 0)
        return;
    event_t event = {
        .type = EVENT_FETCH,
        .u.fetch = {
            .session = job->session, .pieces = pieces, .n = n, .senders = senders}};
    step (self, &event);
    for (size_t i = 0; i < n; i++)
        message_tell (opened->results[pieces[i].piece - first], sender, senders[i]);
}

static void step_effects (storage_t *self)
{
    event_t event = {.type = EVENT_EFFECTS};

    event.u.effects.n = namespace_effects (self->tables.ns, &event.u.effects.items);
    if (event.u.effects.n > 0)
        step (self, &event);
}

void steps_follow_entry (storage_t *self, uint64_t index)
{
    const copykey_t *keys;
    const size_t changed = namespace_changed_chunks (self->tables.ns, &keys);
    copykey_t *moved =
        changed && self->epoch.leader ? memory_zalloc (changed * sizeof *moved) : NULL;
    const size_t n = groups_follow_entry (&self->tables, moved);

    if (index > self->told_effects) { /* a full disk can make an entry apply twice */
        self->told_effects = index;
        step_effects (self);
    }
    if (moved && n > 0)
        step (self, &(event_t){.type = EVENT_REGROUPED, .u.regrouped = {moved, n}});
    free (moved);
}

void steps_tell (storage_t *self)
{
    uint64_t wake;

    storage_check_reads (self);
    if (!self->stepped)
        return;
    self->stepped = false;
    wake = core_wake (self->tables.core);
    if (actions_count (self->actions) == 0 && wake == self->told_wake)
        return;
    mail_actions_t *mail = mail_new (MAIL_ACTIONS, sizeof *mail);
    mail->actions = self->actions;
    mail->wake = self->told_wake = wake;
    mail->incarnation = self->epoch.incarnation;
    mail->term = self->epoch.term;
    self->actions = actions_new ();
    mailbox_push (self->config.out, mail);
}
