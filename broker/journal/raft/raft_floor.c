/* SPDX-License-Identifier: MPL-2.0 */
/* The voting rule of a broker whose log has lost entries. Its floor is an upper bound
 * of the last entry that it has acknowledged. Until its durable log is as up to date as
 * the floor, it votes as if the log ended there, and does not campaign. Every majority
 * that elects a leader thus still vouches for each committed entry. */
#include "broker/journal/raft/raft_private.h"

entry_id_t raft_driver_floor (const raft_driver_t *self)
{
    return self->floor;
}

void driver_floor_update (raft_driver_t *self)
{
    const uint64_t last = self->r.last_stored;

    if (self->floor.term && !self->r.snapshot.installing &&
        !entry_id_before ((entry_id_t){driver_term_of (self, last), last}, self->floor))
        self->floor = (entry_id_t){0};
}

void raft_driver_peer_ends (raft_driver_t *self, uint64_t id, uint64_t term,
                            uint64_t last)
{
    if (self->floor.index == UINT64_MAX && term == self->floor.term &&
        term == self->role_term && id == self->role_leader)
        self->floor.index = last;
}

void driver_floor_vote (raft_driver_t *self, struct raft_message *m)
{
    struct raft_request_vote *request = &m->request_vote;

    if (m->type != RAFT_REQUEST_VOTE || !self->floor.term)
        return;
    /* The library refuses a candidate with an empty log. */
    if (entry_id_before ((entry_id_t){request->last_log_term, request->last_log_index},
                         self->floor))
        request->last_log_term = request->last_log_index = 0;
    /* The library's reply to a pre-vote hides the term. A candidate normally learns it
     * from this broker's own campaign (G10). */
    if (request->pre_vote && request->term < self->r.current_term)
        driver_send_message (
            self,
            &(struct raft_message){.type = RAFT_REQUEST_VOTE_RESULT,
                                   .server_id = m->server_id,
                                   .request_vote_result = {.term = self->r.current_term,
                                                           .pre_vote = true}});
}
