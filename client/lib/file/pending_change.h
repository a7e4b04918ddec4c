/* SPDX-License-Identifier: MPL-2.0 */
/* A change whose answer may come late: who stops waiting for it, because the program
 * wants its thread back or nothing has moved for too long, can wait for the same change
 * again. So it is done once, where asking anew could do it twice. */
#ifndef CLIENT_LIB_FILE_PENDING_CHANGE_H
#define CLIENT_LIB_FILE_PENDING_CHANGE_H

#include "client/lib/session/client.h"

/* The I/O thread's, but for OP before the first pending_change_run. */
typedef struct pending_change {
    const Dfs__Op *request;     /* stays as it is until the answer is there */
    const atomic_bool *locks_lost; /* DFS_ESTALE when this is true before it is done */
    TAILQ_ENTRY (pending_change) link; /* in the file table, until it is answered */
    change_t change;
    op_t anchor;  /* it belongs to, as no call stays as long as it may take */
    op_t *waiter; /* NULL: nobody waits */
    bool finished;
    int code;
    dfs_error_t err;
    dfs_attr_t attr; /* afterwards; inode 0: the answer had none */
} pending_change_t;

/* Asks for WHAT of LATE, unless that was done, and waits. Returns the result; *OPEN:
 * that is why waiting ended, and the answer is still to come. */
int pending_change_run (call_t *call, pending_change_t *pending, bool *in_flight, dfs_error_t *err);
/* In the I/O thread: gives up those whose LOST is true. */
void pending_change_fail_lost (dfs_t *dfs);
/* Nobody will ask for the answer any more. */
void pending_change_drop (dfs_t *dfs, pending_change_t *pending);

#endif
