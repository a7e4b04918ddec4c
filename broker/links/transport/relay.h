/* SPDX-License-Identifier: MPL-2.0 */
/* Relays the messages of a client that cannot reach the leader. The follower opens one
 * connection to the leader for each such client, and keeps no other state: the session
 * is the leader's. The end of a relay therefore equals a lost connection, from which
 * clients recover anyway. Only the reactor thread uses this module. */
#ifndef BROKER_LINKS_TRANSPORT_RELAY_H
#define BROKER_LINKS_TRANSPORT_RELAY_H

#include "broker/links/context.h"

typedef struct relays relays_t;

/* Returns NULL and sets errno on failure. */
relays_t *relays_new (void);
void relays_destroy (relays_t **self_p);
/* Returns a descriptor that becomes readable when relays_work has work. */
int relays_fd (const relays_t *self);
/* Passes the leader's messages on to the clients. READABLE refers to relays_fd. Returns
 * true if messages remain, so that the call must be repeated soon. */
bool relays_work (links_t *links, bool readable);
/* Ends all relays, and sends their clients the name of the current leader. */
void relays_end (links_t *links);
/* Returns true if the latest relays have all failed to connect to the current leader.
 */
bool relays_fail (const links_t *links);

/* Returns true if the checked Hello in JOB asks for a relay that this broker offers. */
bool relay_is_wanted (links_t *links, const job_t *job);
/* Starts a relay for CONN, which has no session, or else refuses the Hello in JOB. This
 * function and the next one may free CONN. */
void relay_start (links_t *links, conn_t *conn, job_t *job);
/* Sends a message of CONN's client to the leader. */
void relay_forward (links_t *links, conn_t *conn, Dfs__Envelope *env);
/* Closes the relay of CONN, if it has one. */
void relay_close (links_t *links, conn_t *conn);

/* On the leader: checks that a broker has relayed the Hello in JOB, and replaces that
 * broker's key in JOB->from with the client's. */
int relay_accept (links_t *links, job_t *job);

#endif
