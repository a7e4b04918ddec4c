/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks changes in flight, from the request through the core's check and the journal
 * to the result of applying the entry. A change comes from a client, from the core, or
 * from the reactor itself (an *internal* change).
 *
 * All changes of one wakeup are proposed as one batch, and the results of one batch go
 * to each session in one message. Only the reactor thread uses this module. */
#ifndef BROKER_LINKS_PROPOSALS_PENDING_H
#define BROKER_LINKS_PROPOSALS_PENDING_H

#include "broker/links/context.h"

#define CHANGES_MAX 65536 /* in flight; further changes get DFS_EAGAIN */

typedef struct pending {
    map_t *by_cookie;
    map_t *by_request; /* changes of clients, by session and request number */
    uint64_t last_cookie;
    size_t internal;         /* internal changes in flight */
    size_t internal_members; /* those that change members, users or policies */
    bool members_dropped;    /* the journal rejected or dropped such a change */
    uint64_t in_flight;      /* maximum namespace growth of the unapplied proposals */
    size_t held_bytes;       /* memory of the requests that await the core's check */
    bool hash_in_flight;
    size_t submitted;         /* changes that the journal still holds */
    /* The batch of this wakeup, and the changes that wait behind a preview. */
    uint8_t *bytes;
    size_t n_bytes;
    size_t cap_bytes;
    journal_proposal_t *batch; /* pending_flush sets the data pointers */
    size_t n_batch;
    size_t cap_batch;
    list_t to_reply; /* sessions with unsent results */
} pending_t;

pending_t *pending_new (void);
void pending_destroy (pending_t **self_p);

/* Starts a client's validated REQUEST. JOB owns the request, and the change holds a
 * reference to JOB for as long as it needs the request. The result is sent to SESSION,
 * whether the change succeeds or fails. */
void pending_request (links_t *links, session_t *session, job_t *job,
                      const Dfs__Request *request, uint64_t done_below);
/* Sends ERR as the result of a request that failed validation. */
void pending_refuse (links_t *links, session_t *session, job_t *job, uint64_t request,
                     const dfs_error_t *err);
/* Proposes the internal operation OP, such as an OpMemberSet. OP is packed before the
 * function returns. The entry names the user of CAUSE, which may be NULL.
 *
 * If ANSWER is true, CAUSE gets an error reply on failure, and a success reply once the
 * registry includes the entry. A request that runs in rounds starts its next round
 * instead of succeeding. Always returns DFS_OK, because the outcome is reported
 * later. */
int pending_propose_internal (links_t *links, const ProtobufCMessage *op, job_t *cause,
                              bool answer);
/* Proposes OP for the core, which receives the outcome in an EVENT_PROPOSED with
 * TOKEN. */
void pending_propose_for_core (links_t *links, const ProtobufCMessage *op,
                               uint64_t token);
/* Proposes an entry that records HASH as the state hash after the entry INDEX. */
void pending_propose_hash (links_t *links, uint64_t index, const uint8_t hash[16]);

/* Handles the storage thread's check of a client's change. The change is proposed or
 * refused, or it gets the stored result of an earlier attempt. */
void pending_checked (links_t *links, const mail_change_t *mail);

/* Submits the collected batch to the journal, up to the first change that needs a
 * preview. The preview starts when all earlier changes are applied, and later changes
 * wait for it, so it sees exactly the state to which the entry will be applied. */
void pending_flush (links_t *links);
/* Completes the changes whose entries were applied, but only the early ones while the
 * entries are tentative. Returns true if maintenance may have more work. */
bool pending_applied (links_t *links, const mail_applied_t *mail);
void pending_dropped (links_t *links, const mail_dropped_t *mail);
/* Refuses all changes that are not proposed yet, after this broker has lost the
 * leadership. A proposed change may still commit, so it stays until the journal commits
 * or drops it. */
void pending_step_down (links_t *links);

#endif
