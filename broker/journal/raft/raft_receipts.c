/* SPDX-License-Identifier: MPL-2.0 */
/* Decides which entries the leader may deliver before their commit. An entry is held
 * when a quorum plus one of the voters has it in memory. After one of them has
 * forgotten it, a quorum still refuses every candidate that lacks it. The commit rule,
 * the elections and the journal are those of plain Raft (doc/design/early-replies.md).
 */
#include <inttypes.h>

#include "broker/journal/raft/raft_private.h"

/* Early replies pause while an entry has waited this long for its commit. That bounds
 * the work which a power cut of several brokers can lose. */
#define UNSETTLED_MAX_MS 1000

/* Only the leader creates entries of its term, so a log that ends with such an entry is
 * a prefix of the leader's log. */
void driver_receipt_send (raft_driver_t *self, uint64_t leader)
{
    const uint64_t last = raft_driver_last (self);

    if (!self->failed.code && !self->r.snapshot.installing && !self->stuck &&
        driver_term_of (self, last) == self->r.current_term)
        driver_send_index (self, leader, WIRE_RECEIPT, 0, last);
}

void driver_receipt_take (raft_driver_t *self, uint64_t now, raft_peer_t *peer,
                          const wire_ping_t *receipt)
{
    if (self->r.state != RAFT_LEADER || receipt->term != self->r.current_term ||
        receipt->index <= peer->received || receipt->index > raft_driver_last (self))
        return;
    peer->received = receipt->index;
    raft_driver_go_on (self, now);
}

static uint64_t received_by (raft_driver_t *self, unsigned position)
{
    const struct raft_server *server = &self->r.configuration.servers[position];

    if (server->role != RAFT_VOTER)
        return 0;
    return server->id == self->config.id ? raft_driver_last (self)
                                         : driver_peer (self, server->id)->received;
}

uint64_t driver_held (raft_driver_t *self)
{
    const size_t quorum = raft_driver_voters (self) / 2 + 1;
    uint64_t held = 0;

    for (unsigned i = 0; i < self->r.configuration.n; i++) {
        const uint64_t index = received_by (self, i);
        size_t holders = 0;

        for (unsigned k = 0; k < self->r.configuration.n; k++)
            holders += received_by (self, k) >= index;
        if (holders > quorum && index > held)
            held = index;
    }
    return held;
}

/* The list has no barriers and no membership changes, so the search ends at those. */
const raft_cookie_t *driver_proposal (const raft_driver_t *self, uint64_t index)
{
    const uint64_t position = self->first_cookie + (index - self->seen - 1);

    if (position >= self->n_cookies || self->cookies[position].index != index ||
        self->cookies[position].term != self->r.current_term)
        return NULL;
    return &self->cookies[position];
}

uint64_t driver_early_end (const raft_driver_t *self, uint64_t held)
{
    const raft_cookie_t *oldest = driver_proposal (self, self->seen + 1);
    uint64_t end = self->applied;

    if (!raft_driver_leads (self) || raft_driver_changing (self) || !oldest ||
        self->r.now > oldest->at + UNSETTLED_MAX_MS)
        return end;
    for (uint64_t i = end + 1; i <= held && i <= self->seen + JOURNAL_TENTATIVE_MAX;
         i++) {
        const raft_cookie_t *proposal = driver_proposal (self, i);

        if (!proposal || proposal->delivery == JOURNAL_COMMITTED ||
            !raft_tail_get (&self->tail, i))
            break;
        if (proposal->delivery == JOURNAL_EARLY)
            end = i;
    }
    return end;
}

int driver_keep_tentative (raft_driver_t *self, uint64_t index)
{
    if (index > self->tentative)
        return DFS_OK;
    return driver_fail (self, DFS_ESTALE,
                        "a new leader replaces log entry %" PRIu64
                        ", which this broker has applied before its commit",
                        index);
}
