/* SPDX-License-Identifier: MPL-2.0 */
/* Changes on their way through the log: from a request (of a client, or the broker's
 * own) over the core's check and the journal to what apply decided. All that came in
 * one wake is proposed as one batch; the results of one batch go to a session in one
 * message. Reactor thread. */
#ifndef BROKER_LINKS_PROPOSALS_PENDING_H
#define BROKER_LINKS_PROPOSALS_PENDING_H

#include "broker/links/context.h"

#define CHANGES_MAX 65536 /* in flight; more are answered with DFS_EAGAIN */

typedef struct pending {
    map_t *by_cookie;
    map_t *by_request; /* clients' changes */
    uint64_t last;
    size_t own;         /* ops of the broker itself that are not applied yet */
    size_t own_members; /* of those, changes of members, users or policies */
    bool members_lost;  /* such a change was not taken by the journal */
    uint64_t in_flight; /* growth proposed and not applied */
    size_t held;        /* by changes that the core is asked about */
    bool telling_hash;
    uint64_t told_hash; /* index of the last entry that told one */
    /* the batch of this wake */
    uint8_t *bytes;
    size_t n_bytes;
    size_t cap_bytes;
    journal_proposal_t *batch; /* data: offsets into bytes until the flush */
    size_t n_batch;
    size_t cap_batch;
    list_t touched; /* sessions with results to send */
} pending_t;

pending_t *pending_new (void);
void pending_destroy (pending_t **self_p);

/* Takes a client's request that was checked; JOB holds its bytes (a reference is taken
 * for as long as they are needed). Its result, whatever it is, is sent to SESSION. */
void pending_request (links_t *links, session_t *session, job_t *job,
                      const Dfs__Request *request, uint64_t done_below);
/* The result of REQUEST is ERR: it was malformed. */
void pending_refuse (links_t *links, session_t *session, job_t *job, uint64_t request,
                     const dfs_error_t *err);
/* Proposes OP (an OpMemberSet, …), which is the broker's own; it is packed at once. The
 * entry says that the user of CAUSE (may be NULL) asked for it. ANSWER: CAUSE is
 * refused, or answered when the directory shows it; in rounds it goes on with the next
 * one instead. Returns DFS_OK: what becomes of it is told later. */
int pending_propose_internal (links_t *links, const ProtobufCMessage *op, job_t *cause, bool answer);
/* As pending_propose_internal, for the core: it hears under TOKEN what became of it. */
void pending_propose_for_core (links_t *links, const ProtobufCMessage *op, uint64_t token);
/* Proposes an entry that tells what the state hash was after INDEX. */
void pending_propose_hash (links_t *links, uint64_t index, const uint8_t hash[16]);

/* Whether a client's change may be proposed, or was decided before. */
void pending_checked (links_t *links, const mail_change_t *mail);

/* Proposes what was collected. */
void pending_flush (links_t *links);
/* What came back. True: there may be more to do for the log's upkeep. */
bool pending_applied (links_t *links, const mail_applied_t *mail);
void pending_dropped (links_t *links, const mail_dropped_t *mail);
/* This broker does not lead any more: what was not proposed is refused. What was, may
 * still be committed; the journal says what is dropped. */
void pending_step_down (links_t *links);

#endif
