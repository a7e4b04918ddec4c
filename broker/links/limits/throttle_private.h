/* SPDX-License-Identifier: MPL-2.0 */
/* The state that the files of the throttle share. throttle_queue.c manages the queues
 * and their reservations, throttle_notice.c reports to waiting clients, and throttle.c
 * admits and serves requests. */
#ifndef BROKER_LINKS_LIMITS_THROTTLE_PRIVATE_H
#define BROKER_LINKS_LIMITS_THROTTLE_PRIVATE_H

#include "broker/links/limits/items.h"
#include "broker/links/limits/shares.h"
#include "broker/links/limits/throttle.h"

enum held_class { HELD_LOOKUPS, HELD_READS, HELD_CHUNKS, HELD_CHANGES, HELD_CLASSES };

/* A request with at least one item that is not served yet, or a reply. */
typedef struct held {
    list_t node;
    job_t *job;
    bool reply; /* the request was served, and its reply is a single item */
    uint64_t since;
    size_t bytes; /* of memory */
} held_t;

/* A queue exists while it holds something. Its first item is paid for. */
typedef struct held_queue {
    list_t node;     /* in the order of the reservations */
    list_t deferred; /* linked while the first item waits only for the broker's queue */
    list_t held;
    uint64_t conn; /* the number of the connection */
    enum held_class class;
    uint64_t session;
    uint32_t user;
    const rate_account_t *account;
    user_share_t *share;
    rate_cost_t reserved; /* for the first item */
    uint64_t due;         /* when that item may be served */
    uint64_t notice_at;   /* when the client next learns that its requests are held */
    uint64_t notice_interval;
} held_queue_t;

struct throttle {
    link_handler_f *serve;
    rates_t *rates;
    shares_t *shares;
    map_t *by_conn;
    list_t queues;
    list_t deferred;
    size_t held_bytes;
    uint64_t wake;
};

/* --- throttle_queue.c --- */

/* Returns the queue of CONN's current session, or NULL. */
held_queue_t *held_find (throttle_t *self, const conn_t *conn, enum held_class class);
/* Appends JOB to that queue, which is created if necessary, and returns the queue.
 * Returns NULL if held requests use too much memory. */
held_queue_t *held_add (links_t *links, const conn_t *conn, enum held_class class,
                        job_t *job, bool reply);
/* Returns the first entry of QUEUE, or NULL. */
held_t *held_first (const held_queue_t *queue);
void held_remove (throttle_t *self, held_queue_t *queue, held_t *held);
/* Pays for item I of HELD, which is the next one to serve, and sets the due time. */
void held_reserve (links_t *links, held_queue_t *queue, const held_t *held, size_t i);
/* Pays for the new first item of QUEUE. Frees an empty queue and returns false. */
bool held_advance (links_t *links, held_queue_t *queue);
/* Refunds the reservation of QUEUE, and frees it with all that it holds. */
void held_discard (throttle_t *self, held_queue_t *queue);
/* Makes throttle_flush run at WHEN, or shortly after. */
void held_wake_at (throttle_t *self, uint64_t when);

/* --- throttle_notice.c --- */

/* Reports to SESSION that the requests in QUEUE are still held. */
void held_notice (links_t *links, held_queue_t *queue, session_t *session);
/* Returns true if JOB asks only for what CONN has held already, and needs nothing more.
 * Otherwise the repeated items are removed from JOB. */
bool held_is_repeat (links_t *links, const conn_t *conn, enum held_class class,
                     job_t *job);
/* Prepares SESSION for the replies to items of HELD, which are about to be served. */
void held_prepare_reply (const links_t *links, const held_t *held, session_t *session);

#endif
