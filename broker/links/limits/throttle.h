/* SPDX-License-Identifier: MPL-2.0 */
/* Holds the client requests that exceed a rate limit, or that exceed their user's share
 * while the broker's queue is long, and serves them later. Every read needs a Fetch and
 * every write a Place or a Change, so the leader's buckets are exact for the cluster.
 *
 * Each connection has one queue for lookups, one for reads, one for chunks to place and
 * one for changes. A queue is served in order, one item (items.h) at a time. Only its
 * first item has reserved tokens, so the sessions that share a bucket take turns.
 *
 * Held requests are soft state with a bounded size. They end with their connection or
 * session, and the client repeats them. Only the reactor thread uses this module. */
#ifndef BROKER_LINKS_LIMITS_THROTTLE_H
#define BROKER_LINKS_LIMITS_THROTTLE_H

#include "broker/links/context.h"
#include "broker/links/limits/rates.h"

typedef struct throttle throttle_t;

/* SERVE checks and handles a request, or a part of it, that is no longer held. */
throttle_t *throttle_new (link_handler_f *serve);
void throttle_destroy (throttle_t **self_p);
/* Takes the limits from the registry, whose directory was just replaced. */
void throttle_update (links_t *links);
/* Returns the account of the user for whom SESSION acts. It is valid until the next
 * directory arrives. */
const rate_account_t *throttle_account (links_t *links, const session_t *session);

/* Charges the request in JOB. Returns false if the caller must serve it now. Otherwise
 * this module serves or refuses it, and takes its own reference to JOB. */
bool throttle_request (links_t *links, conn_t *conn, job_t *job);
/* Works like throttle_request for the inline content in the reply of JOB. Returns false
 * if the caller must send the reply now. */
bool throttle_reply (links_t *links, job_t *job);
/* Refunds the BYTES of placed chunks that SESSION does not have to send. */
void throttle_refund_write (links_t *links, const session_t *session, uint64_t bytes);
/* Removes the pieces in CANCEL from the held requests of CONN. */
void throttle_cancel (links_t *links, const conn_t *conn, Dfs__Cancel *cancel);

/* Serves the items that are due, and reports to the clients that still wait. */
void throttle_flush (links_t *links);
/* Returns when throttle_flush has something to do, or UINT64_MAX. */
uint64_t throttle_wake (const throttle_t *self);

#endif
