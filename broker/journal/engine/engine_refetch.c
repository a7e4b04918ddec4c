/* SPDX-License-Identifier: MPL-2.0 */
/* Fetches a copy of the state machine for a broker that has kept its log, but has no
 * state that the log continues (doc/design/consensus.md). Raft takes no part in this
 * transfer, so the broker keeps storing entries and voting. Engine thread only. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "broker/journal/engine/journal_private.h"
#include "common/log.h"

#define ABSENT_MS    3000 /* without a message, after which a broker counts as absent */
#define PAUSE_MIN_MS 250  /* after a failure; the pause doubles each time */
#define PAUSE_MAX_MS 16000

static bool can_supply (journal_t *self, const known_t *peer, uint64_t now)
{
    return strcmp (peer->name, self->name) != 0 && peer->hello &&
           now < peer->heard + ABSENT_MS && !peer->foreign && !peer->empty &&
           !peer->word.unfit && peer->last >= self->point.at.index;
}

/* The first choice is the leader, whose state is the most recent. After a failure or
 * without a leader, the brokers take turns. */
static const known_t *choose_source (journal_t *self, uint64_t now)
{
    for (size_t i = 0; i < self->n_known; i++) {
        const known_t *peer = &self->known[++self->refetch.turn % self->n_known];

        if (can_supply (self, peer, now) &&
            (peer->id == self->role_leader || now >= self->refetch.any_from))
            return peer;
    }
    return NULL;
}

/* A leader first gets the time to replace conflicting entries, or to send a snapshot.
 * Without a leader the transfer must begin anyway, because this broker may have the
 * only log that can win an election. */
static bool is_due (journal_t *self, uint64_t now)
{
    const bool matches_leader =
        wal_term (self->wal, wal_last (self->wal)) == raft_driver_term (self->driver);

    return !self->installing && now >= self->refetch.retry_at &&
           (matches_leader || now >= self->refetch.any_from);
}

void engine_refetch_work (journal_t *self, uint64_t now)
{
    refetch_t *refetch = &self->refetch;
    dfs_error_t err;

    if (!refetch->needed || refetch->active)
        return;
    if (raft_driver_role (self->driver) == JOURNAL_LEADER || !self->lane) {
        fail (
            &err, DFS_EDAMAGED,
            "%s: the metadata is damaged or missing, and this broker is the only voter",
            self->data);
        engine_fail (self, &err);
        return;
    }
    if (!refetch->any_from)
        refetch->any_from = now + ABSENT_MS;
    const known_t *source = is_due (self, now) ? choose_source (self, now) : NULL;
    if (!source)
        return;
    log_info ("state_fetching", "peer=%s", source->name);
    refetch->active = true;
    lane_fetch (self->lane, &self->point.at, source->name, source->key);
}

void engine_refetch_failed (journal_t *self, const dfs_error_t *err, uint64_t now)
{
    refetch_t *refetch = &self->refetch;

    log_warn ("state_not_fetched", "err=\"%s\"", err->text);
    refetch->active = false;
    refetch->pause = MIN (MAX (2 * refetch->pause, PAUSE_MIN_MS), PAUSE_MAX_MS);
    refetch->any_from = refetch->retry_at = now + refetch->pause;
}

void engine_refetch_done (journal_t *self, uint64_t state, uint64_t now)
{
    /* point.next lets the next start accept a state that is ahead of the log. */
    const bool ahead = state > wal_last (self->wal) || self->memory_durability;
    dfs_error_t err;

    if ((ahead ? point_commit (self->dir, &err) : point_forget (self->dir, &err)) < 0) {
        engine_fail (self, &err);
        return;
    }
    if (ahead)
        self->point.state = state;
    self->refetch = (refetch_t){0};
    raft_driver_skip (self->driver, state);
    raft_driver_go_on (self->driver, now);
    log_info ("installed", "index=%" PRIu64 " state=%" PRIu64, self->point.at.index,
              state);
}
