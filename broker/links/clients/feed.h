/* SPDX-License-Identifier: MPL-2.0 */
/* The change feed notifies subscribed clients of the inodes that other sessions have
 * changed, so that the clients can keep caching all other inodes. Notifications are
 * batched for a few milliseconds. A client that missed a notification is told next time
 * that anything may have changed.
 *
 * A subscriber can restrict the feed to the inodes that it has looked up, listed or
 * tried to lock. A Bloom filter of fixed size holds these inodes, so the subscriber may
 * also be notified of others. Only the reactor thread uses this module. */
#ifndef BROKER_LINKS_CLIENTS_FEED_H
#define BROKER_LINKS_CLIENTS_FEED_H

#include "broker/links/context.h"

#define FEED_SLOTS 16384

typedef struct feed {
    bool watched; /* there may be a subscriber */
    uint64_t due; /* monotonic time of the next flush; 0: nothing to send */
    bool all;     /* too many changes to list in `rows` */
    touched_row_t *rows;
    size_t n;
    size_t cap;
    /* The log index of the last change of the inodes that hash to each slot. */
    uint64_t changed_at[FEED_SLOTS];
} feed_t;

void feed_destroy (feed_t **self_p);
/* Subscribes CONN. If FILTERED is true, and CONN does not already get the whole feed,
 * it gets only the inodes that the next two functions add. */
void feed_subscribe (links_t *links, conn_t *conn, bool filtered);
void feed_add_inode (conn_t *conn, uint64_t inode);
/* Adds the inodes of a finished Stat or List, before its reply is sent. */
void feed_add_reply (links_t *links, const job_t *job);
/* Records the inodes that a batch of applied entries changed. */
void feed_applied (links_t *links, const mail_applied_t *mail);
/* Sends the recorded changes to all subscribers if the flush is due. */
void feed_flush (links_t *links);
/* Sends an event whose permissions the storage thread has checked. */
void feed_checked (links_t *links, mail_touched_t *mail);

#endif
