/* SPDX-License-Identifier: MPL-2.0 */
/* Receives the frames of small files that a worker sends in response to an Open,
 * without a Fetch. Such a frame may arrive before or after the broker's reply. A
 * prefetch is only an attempt: without a valid frame, the download engine reads the
 * file.
 *
 * These functions run in the I/O thread. */
#ifndef CLIENT_LIB_SESSION_PREFETCH_H
#define CLIENT_LIB_SESSION_PREFETCH_H

#include <sys/queue.h>
#include <zmq.h>

#include "msgs/frames/aead.h"
#include "msgs/frames/frame.h"

/* Starts as zeros. */
typedef struct prefetch {
    LIST_ENTRY (prefetch) link;
    uint64_t piece; /* 0 unless a frame is expected */
    bool arrived;   /* the next members are set, and the owner must close BYTES */
    frame_t frame;
    zmq_msg_t bytes; /* not verified yet */
    aead_body_t seal;
} prefetch_t;

/* The prefetches of a handle that expect a frame. Starts as zeros. */
typedef struct prefetch_table {
    LIST_HEAD (, prefetch) expected;
    uint64_t count; /* piece IDs that were used */
} prefetch_table_t;

/* Gives PREFETCH the next piece ID. These IDs never collide with those of downloads. */
void prefetch_expect (prefetch_table_t *table, prefetch_t *prefetch);
/* Stops expecting a frame. PREFETCH may be NULL. */
void prefetch_end (prefetch_t *prefetch);
bool prefetch_any_expected (const prefetch_table_t *table);
/* Takes the content of BYTES if FRAME is expected. */
void prefetch_receive (prefetch_table_t *table, const frame_t *frame, zmq_msg_t *bytes,
                       const aead_body_t *seal);

#endif
