/* SPDX-License-Identifier: MPL-2.0 */
/* The second connection of a session, which carries small reads to a follower. The
 * leader offers a follower when it is busy, and an offer lasts a few seconds. The
 * connection only saves the leader work. A request that the follower refuses or answers
 * late is repeated at the leader, and offers are then ignored for a while.
 *
 * Only the I/O thread uses this module. */
#ifndef CLIENT_LIB_SESSION_FOLLOWER_H
#define CLIENT_LIB_SESSION_FOLLOWER_H

#include "client/lib/dfs.h"
#include "client/lib/session/conn.h"

typedef struct follower follower_t;

/* Borrows CTX and DFS. */
follower_t *follower_new (void *ctx, dfs_t *dfs);
void follower_destroy (follower_t **self_p);

/* Returns true if ENV is a request that a follower serves as well as the leader. */
bool follower_suits (const Dfs__Envelope *env);
/* Records the leader's offer of the broker NAME. */
void follower_offer (follower_t *self, const char *name, uint64_t now);
/* Records how long the leader took for such a request. */
void follower_compare (follower_t *self, uint64_t leader_ns);
/* Sends a copy of MSG, and returns the time at which the reply is late. Returns 0 if
 * the request must go to the leader. */
uint64_t follower_send (follower_t *self, zmq_msg_t *msg, uint64_t now);
/* Ends the offer, because a reply is late. */
void follower_late (follower_t *self, uint64_t now);
/* Ends the offer and closes the connection, because the session may have changed. */
void follower_reset (follower_t *self);

/* Stores at most one poll item, and returns their number. */
int follower_poll (follower_t *self, zmq_pollitem_t *item, uint64_t now);
/* Returns the next message in ARENA, or NULL. A refusal ends the offer. */
Dfs__Envelope *follower_recv (follower_t *self, arena_t *arena, uint64_t now);

#endif
