/* SPDX-License-Identifier: MPL-2.0 */
/* The change feed: clients that asked for it hear which inodes others changed, so that
 * they may keep what they know of the rest. Sent together every few milliseconds.
 * Reactor thread. */
#ifndef BROKER_LINKS_CLIENTS_FEED_H
#define BROKER_LINKS_CLIENTS_FEED_H

#include "broker/links/context.h"

typedef struct feed {
    bool watched; /* somebody may want it */
    uint64_t due; /* monotonic; 0: there is nothing to tell */
    bool all;     /* more than ROWS */
    touched_row_t *rows;
    size_t n;
    size_t cap;
} feed_t;

void feed_destroy (feed_t **self_p);
/* What a batch of entries changed. */
void feed_applied (links_t *links, const mail_applied_t *mail);
/* Tells it when it is time to. */
void feed_flush (links_t *links);

#endif
