/* SPDX-License-Identifier: MPL-2.0 */
/* The follower's side of Raft's ReadIndex. The follower requests the commit index from
 * the leader, which confirms its leadership before it replies (raft_reads.c). A request
 * covers only the reads that arrived before it was sent. One request is in flight at a
 * time, and no decision depends on a clock.
 *
 * The waiting reads are in the driver's list, which every change of role empties. */
#include <stdio.h>
#include <string.h>

#include "broker/journal/raft/raft_private.h"
#include "common/map.h"

static uint64_t leader_of (raft_driver_t *self, const char **address)
{
    raft_id id = 0;

    raft_leader (&self->r, &id, address);
    return raft_state (&self->r) == RAFT_FOLLOWER ? id : 0;
}

static void send_request (raft_driver_t *self, uint64_t now, bool repeated)
{
    const char *address;
    const uint64_t leader = leader_of (self, &address);

    driver_reads_sent (self, now, repeated);
    if (leader)
        driver_send_ping (self, leader, WIRE_READ, self->r.current_term, ++self->asked);
}

bool driver_follower_read (raft_driver_t *self, uint64_t now, uint64_t cookie)
{
    const char *address;

    if (!leader_of (self, &address) || self->stuck || self->abstains ||
        self->floor.term || self->config.lacks_state)
        return false;
    /* A random first round keeps a reply to an earlier process from matching. */
    if (self->asked == 0)
        self->asked = map_hash (map_hash (self->config.boot) ^ self->config.seed) >> 1;
    driver_reads_add (
        self, (raft_read_t){.cookie = cookie, .round = self->asked + 1, .since = now});
    if (self->n_reads == 1)
        send_request (self, now, false);
    return true;
}

/* The leader announces a commit only with its next entries or heartbeat, which would
 * delay the reads. The entry at a read index is always of the leader's term. If the log
 * has that entry, the library therefore gets the heartbeat that the leader could have
 * sent. */
void driver_follower_commit (raft_driver_t *self, uint64_t now)
{
    const uint64_t term = self->read_index.term, index = self->read_index.index;
    char name[WIRE_ADDRESS_MAX + 1];
    const char *address;

    if (term != self->r.current_term || index <= self->r.commit_index ||
        index > self->r.last_stored || self->r.snapshot.installing ||
        driver_term_of (self, index) != term)
        return;
    struct raft_message heartbeat = {.type = RAFT_APPEND_ENTRIES,
                                     .server_id = leader_of (self, &address),
                                     .server_address = name,
                                     .append_entries = {.term = term,
                                                        .prev_log_index = index,
                                                        .prev_log_term = term,
                                                        .leader_commit = index}};
    struct raft_event event = {.time = now, .type = RAFT_RECEIVE};

    if (!heartbeat.server_id)
        return;
    snprintf (name, sizeof name, "%s", address ? address : "");
    event.receive.message = &heartbeat;
    self->mute = true;
    driver_step (self, &event, &heartbeat);
    self->mute = false;
}

void driver_follower_reply (raft_driver_t *self, uint64_t now, const wire_ping_t *reply)
{
    size_t n = 0;

    if (raft_state (&self->r) != RAFT_FOLLOWER || reply->term != self->r.current_term ||
        reply->round > self->asked)
        return;
    for (; n < self->n_reads && self->reads[n].round <= reply->round; n++)
        self->config.ops.read_point (self->reads[n].cookie, DFS_OK, reply->index,
                                     self->config.ops.arg);
    if (n == 0)
        return;
    self->n_reads -= n;
    memmove (self->reads, self->reads + n, self->n_reads * sizeof *self->reads);
    if (self->n_reads && self->reads[0].round > self->asked)
        send_request (self, now, false);
    self->read_index = *reply;
    driver_follower_commit (self, now);
    raft_driver_go_on (self, now);
}

/* A leader of an older release never replies. */
void driver_follower_tick (raft_driver_t *self, uint64_t now)
{
    if (now >= self->reads[0].since + self->config.election_ms)
        driver_reads_drop (self);
    else if (now >= self->round_due)
        send_request (self, now, true);
}
