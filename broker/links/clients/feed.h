/* SPDX-License-Identifier: MPL-2.0 */
/* The change feed notifies subscribed clients of the inodes that other sessions have
 * changed, so that the clients can keep caching all other inodes. Notifications are
 * batched for a few milliseconds. A client that missed a notification is told next time
 * that anything may have changed. Only the reactor thread uses this module. */
#ifndef BROKER_LINKS_CLIENTS_FEED_H
#define BROKER_LINKS_CLIENTS_FEED_H

#include "broker/links/context.h"

typedef struct feed {
    bool watched; /* there may be a subscriber */
    uint64_t due; /* monotonic time of the next flush; 0: nothing to send */
    bool all;     /* too many changes to list in `rows` */
    touched_row_t *rows;
    size_t n;
    size_t cap;
} feed_t;

void feed_destroy (feed_t **self_p);
/* Records the inodes that a batch of applied entries changed. */
void feed_applied (links_t *links, const mail_applied_t *mail);
/* Sends the recorded changes to all subscribers if the flush is due. */
void feed_flush (links_t *links);

#endif
