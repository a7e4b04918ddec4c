/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the helpers that the modules of the reactor share. */
#include "broker/links/context.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/clock.h"
#include "msgs/auth/grant.h"
#include "msgs/check.h"
#include "msgs/features.h"

#define DROP_BURST  20        /* log lines about dropped messages per second */
#define SUSPEND_GAP (5 * SEC) /* a longer gap between wakeups means a suspension */

/* --- time --- */

void links_wake (links_t *self, uint64_t now)
{
    if (now - self->now >= SUSPEND_GAP)
        self->resumed_at = now;
    self->now = now;
}

uint64_t links_time_since (const links_t *self, uint64_t since)
{
    return self->now - (since > self->resumed_at ? since : self->resumed_at);
}

uint64_t links_log_time (links_t *self)
{
    timekeeper_t *time = &self->time;
    const uint64_t before = time->time, jumped_at = time->jumped_at;
    const uint64_t leaped_at = time->leaped_at;

    time->reversible = self->level >= FEATURE_CLOCK_LEAPS;
    const uint64_t now = timekeeper_read (time, clock_wall (), clock_boot ());

    if (time->jumped_at != jumped_at)
        log_error ("clock_jumped", "seconds=%lld",
                   (long long)time->jump / (long long)SEC);
    if (time->leaped_at != leaped_at && self->role == JOURNAL_LEADER)
        log_info ("log_time_leaped", "seconds=%lld",
                  (long long)(now - before) / (long long)SEC);
    return now;
}

void links_clock_applied (links_t *self, const log_clock_t *clock)
{
    links_log_time (self);
    timekeeper_applied (&self->time, clock, self->leads);
}

bool links_expiry_suspended (const links_t *self)
{
    return timekeeper_untrusted (&self->time) || self->corrupt;
}

/* --- the core and the role of this broker --- */

/* Worker events would pile up while the storage thread is stalled. They can be dropped,
 * because workers repeat them. */
static bool can_skip_event (const links_t *self, const event_t *event)
{
    return self->stalled && event->type >= EVENT_WORKER_HEARD &&
           event->type <= EVENT_YIELDED;
}

void links_step (links_t *self, event_t *event)
{
    if (can_skip_event (self, event))
        return;
    event->now = self->now;
    event->log_time = links_log_time (self);
    event->clock_off = links_expiry_suspended (self);
    storage_push (self->storage, &mail_event_new (event)->head);
}

void links_end_session (links_t *self, session_t *session)
{
    event_t event = {.type = EVENT_SESSION_GONE, .u.session = {.id = session->id}};

    clients_remove (self->clients, &session);
    links_step (self, &event);
}

bool links_is_serving (const links_t *self)
{
    return self->leads && !self->stopping && !self->stalled;
}

bool links_is_replicated (const links_t *self)
{
    /* The Raft voters count even if an edited cluster.cfg lists only one broker. */
    return self->replicated || self->voters > 1 || self->config.cluster->n_brokers > 1;
}

bool links_other_voter_healthy (const links_t *self)
{
    journal_stats_t journal;

    journal_stats (self->journal, &journal);
    return journal_other_well (&journal) != 0;
}

const char *links_leader (const links_t *self)
{
    if (self->role == JOURNAL_LEADER)
        return self->stalled && self->voters > 1 ? NULL : self->config.broker->name;
    return self->leader[0] ? self->leader : NULL;
}

void links_fatal (links_t *self, const char *text)
{
    uint64_t one = 1;
    char quoted[600];

    log_error ("fatal", "err=%s", log_quote (quoted, sizeof quoted, text));
    ssize_t rc = write (self->config.fatal_fd, &one, sizeof one);
    (void)rc;
}

/* --- messages --- */

void links_log_dropped (links_t *self, const char *link, const envelope_from_t *from,
                        const char *why)
{
    char quoted[600];

    if (self->now - self->log_filled >= SEC) {
        if (self->log_muted)
            log_warn ("dropped_more", "messages=%llu",
                      (unsigned long long)self->log_muted);
        self->log_muted = 0;
        self->log_filled = self->now;
        self->log_tokens = DROP_BURST;
    }
    if (self->log_tokens == 0) {
        self->log_muted++;
        return;
    }
    self->log_tokens--;
    log_warn ("dropped", "link=%s fd=%d err=%s", link, from ? from->fd : -1,
              log_quote (quoted, sizeof quoted, why));
}

void *links_alloc (links_t *self, size_t size)
{
    return arena_need (self->scratch, size);
}

char *links_strdup (links_t *self, const char *text)
{
    char *copy = arena_dup (self->scratch, text, strlen (text));

    assert (copy);
    return copy;
}

char *links_printf (const links_t *self, const char *fmt, ...)
{
    va_list args;

    va_start (args, fmt);
    size_t len = (size_t)vsnprintf (NULL, 0, fmt, args) + 1;
    va_end (args);
    char *text = arena_need (self->scratch, len);
    va_start (args, fmt);
    vsnprintf (text, len, fmt, args);
    va_end (args);
    return text;
}

Dfs__CopyKey *links_key (links_t *self, const copykey_t *key)
{
    Dfs__CopyKey *wire = links_alloc (self, sizeof *wire);

    check_put_copykey (key, wire);
    return wire;
}

Dfs__Epoch *links_epoch (links_t *self)
{
    Dfs__Epoch *epoch = links_new_message (self, epoch);

    epoch->incarnation = self->incarnation;
    epoch->term = self->term;
    return epoch;
}

ProtobufCBinaryData links_grant (links_t *self, const grant_t *grant)
{
    grant_t copy = *grant;
    uint8_t *signed_grant = links_alloc (self, GRANT_LEN_MAX);

    copy.key_id = GRANT_KEY_ID;
    return (ProtobufCBinaryData){
        .len = grant_pack (&copy, self->config.grant_key, signed_grant),
        .data = signed_grant};
}

Dfs__Worker *links_worker (links_t *self, const core_address_t *address)
{
    Dfs__Worker *w = links_new_message (self, worker);
    const core_member_t *a = &address->member;

    w->id = a->id;
    w->name = links_strdup (self, a->name);
    w->host = links_strdup (self, a->host);
    w->port = a->port;
    w->has_sealed_port = w->has_cipher = a->sealed_port > 0 && a->cipher > 0;
    w->sealed_port = a->sealed_port;
    w->cipher = a->cipher;
    w->location = links_strdup (self, a->location);
    w->has_key = self->config.cluster->secure;
    w->key.data = arena_dup (self->scratch, a->key, sizeof a->key);
    w->key.len = sizeof a->key;
    message_set (w, state, (uint32_t)address->state);
    return w;
}

uint32_t links_carry_replicas (const links_t *self)
{
    const cluster_t *cluster = self->config.cluster;

    if (self->level < FEATURE_CARRIED_CHUNKS || cluster->memory_durability ||
        cluster->carry_budget == 0 || cluster->inline_max == 0)
        return 0;
    return self->voters / 2 + 1;
}
