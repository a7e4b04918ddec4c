/* SPDX-License-Identifier: MPL-2.0 */
/* Linearizable reads. A read that arrives is answered with the commit index of that
 * moment, once a majority has said, in answer to a question sent after it, that its
 * term is still the leader's: then nobody else can have committed anything before the
 * read came. One round of questions answers all reads that were there when it was sent.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "broker/journal/raft/raft_private.h"

#define FIRST_REPEAT_MS 10 /* later repeats wait for a heartbeat interval */
#define QUEUED_MAX      4096 /* further requests of followers are ignored */

static unsigned majority (const raft_driver_t *self)
{
    unsigned voters = 0;
    for (unsigned i = 0; i < self->r.configuration.n; i++)
        voters += self->r.configuration.servers[i].role == RAFT_VOTER;
    return voters / 2 + 1;
}

/* How many voters, this one too, have answered ROUND or a later one. */
static unsigned followers (raft_driver_t *self, uint64_t round)
{
    unsigned n = 0;
    for (unsigned i = 0; i < self->r.configuration.n; i++) {
        const struct raft_server *server = &self->r.configuration.servers[i];
        if (server->role == RAFT_VOTER)
            n += server->id == self->config.id ||
                 driver_peer (self, server->id)->pong >= round;
    }
    return n;
}

void driver_reads_sent (raft_driver_t *self, uint64_t now, bool repeated)
{
    self->round_repeated = repeated;
    self->round_due = now + (repeated ? self->config.heartbeat_ms : FIRST_REPEAT_MS);
}

/* A round normally goes only to the voters that completed the last majority. All voters
 * get a REPEATED round, and one round in each heartbeat interval, which finds the
 * fastest ones again. */
static void send_round (raft_driver_t *self, uint64_t now, bool repeated)
{
    bool to_all = repeated || now >= self->full_round_due;

    self->round++;
    driver_reads_sent (self, now, repeated);
    if (to_all)
        self->full_round_due = now + self->config.heartbeat_ms;
    for (unsigned i = 0; i < self->r.configuration.n; i++) {
        const struct raft_server *server = &self->r.configuration.servers[i];
        if (server->role == RAFT_VOTER && server->id != self->config.id &&
            (to_all || driver_peer (self, server->id)->fast))
            driver_send_ping (self, server->id, WIRE_PING, self->r.current_term,
                              self->round);
    }
}

bool raft_driver_reads_late (const raft_driver_t *self)
{
    return self->round_repeated;
}

/* A read must also see the entries that have got an early reply. */
static uint64_t read_index (const raft_driver_t *self)
{
    return MAX (MAX (self->r.commit_index, self->lead_index), self->tentative);
}

/* A follower takes a read index for a commit index, so its reply waits for the commit.
 * If the list is full, the follower repeats its request. */
static void reply_to_follower (raft_driver_t *self, raft_read_t read)
{
    if (read.index <= self->r.commit_index)
        driver_send_index (self, read.from, WIRE_READ_INDEX, read.cookie, read.index);
    else if (self->n_deferred < DEFERRED_MAX)
        self->deferred[self->n_deferred++] = read;
}

void driver_reads_committed (raft_driver_t *self)
{
    const size_t n = self->n_deferred;

    self->n_deferred = 0;
    for (size_t i = 0; i < n; i++)
        reply_to_follower (self, self->deferred[i]);
}

static void answer (raft_driver_t *self)
{
    unsigned need = majority (self);
    size_t k = 0;
    for (; k < self->n_reads; k++) {
        const raft_read_t *read = &self->reads[k];
        /* Nothing of an older term counts before an entry of this one is committed. */
        if (read->round > self->round || followers (self, read->round) < need ||
            self->r.commit_index < self->lead_index)
            break;
        if (read->from)
            reply_to_follower (self, *read);
        else
            self->config.ops.read_point (read->cookie, DFS_OK, read->index,
                                         self->config.ops.arg);
    }
    self->n_reads -= k;
    if (k)
        memmove (self->reads, self->reads + k, self->n_reads * sizeof *self->reads);
}

void driver_reads_add (raft_driver_t *self, raft_read_t read)
{
    if (self->n_reads == self->reads_cap) {
        self->reads_cap = self->reads_cap ? 2 * self->reads_cap : 64;
        self->reads = reallocarray (self->reads, self->reads_cap, sizeof *self->reads);
        if (!self->reads)
            abort ();
    }
    self->reads[self->n_reads++] = read;
}

static void confirm (raft_driver_t *self, uint64_t now, uint64_t from, uint64_t cookie)
{
    uint64_t index = read_index (self);
    bool idle = self->n_reads == 0;
    driver_reads_add (self, (raft_read_t){cookie, index, self->round + 1, from, now});
    if (idle)
        send_round (self, now, false);
    answer (self);
}

void raft_driver_read (raft_driver_t *self, uint64_t now, uint64_t cookie)
{
    if (!self->failed.code && raft_state (&self->r) == RAFT_LEADER)
        confirm (self, now, 0, cookie);
    else if (self->failed.code || !driver_follower_read (self, now, cookie))
        self->config.ops.read_point (
            cookie, self->failed.code ? self->failed.code : DFS_ENOTLEADER, 0,
            self->config.ops.arg);
}

/* The follower sent its term after its reads had arrived, so the request is as good as
 * a pong. With three voters, it completes the majority. */
void driver_reads_request (raft_driver_t *self, uint64_t now, uint64_t from,
                           const wire_ping_t *request)
{
    unsigned votes = 0;

    if (raft_state (&self->r) != RAFT_LEADER || request->term != self->r.current_term)
        return;
    for (unsigned i = 0; i < self->r.configuration.n; i++) {
        const struct raft_server *server = &self->r.configuration.servers[i];
        votes += server->role == RAFT_VOTER &&
                 (server->id == self->config.id || server->id == from);
    }
    if (votes >= majority (self) && self->r.commit_index >= self->lead_index)
        reply_to_follower (self, (raft_read_t){.cookie = request->round,
                                               .index = read_index (self),
                                               .from = from});
    else if (self->n_reads < QUEUED_MAX)
        confirm (self, now, from, request->round);
}

void driver_reads_pong (raft_driver_t *self, uint64_t now, raft_peer_t *peer,
                        const wire_ping_t *pong)
{
    if (raft_state (&self->r) != RAFT_LEADER || pong->term != self->r.current_term ||
        pong->round > self->round || pong->round <= peer->pong)
        return;
    bool confirmed = followers (self, pong->round) >= majority (self);
    peer->pong = pong->round;
    if (!confirmed && followers (self, pong->round) >= majority (self))
        for (size_t i = 0; i < self->n_peers; i++)
            self->peers[i].fast = self->peers[i].pong >= pong->round;
    answer (self);
    /* Those that came during the round need one of their own. */
    if (self->n_reads && self->reads[0].round > self->round)
        send_round (self, now, false);
}

void driver_reads_tick (raft_driver_t *self, uint64_t now)
{
    if (!self->n_reads || self->failed.code)
        return;
    if (raft_state (&self->r) != RAFT_LEADER) {
        driver_follower_tick (self, now);
        return;
    }
    answer (self);
    if (self->n_reads && now >= self->round_due)
        send_round (self, now, true); /* a question or an answer was lost */
}

void driver_reads_drop (raft_driver_t *self)
{
    for (size_t i = 0; i < self->n_reads; i++)
        if (!self->reads[i].from)
            self->config.ops.read_point (self->reads[i].cookie, DFS_ENOTLEADER, 0,
                                         self->config.ops.arg);
    self->n_reads = self->n_deferred = 0;
    for (size_t i = 0; i < self->n_peers; i++)
        self->peers[i].pong = 0;
    self->round = self->full_round_due = 0;
}
