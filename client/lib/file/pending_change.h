/* SPDX-License-Identifier: MPL-2.0 */
/* A metadata change that can outlive the call that submitted it. A caller that stops
 * waiting, after an interruption or a timeout, can later wait for the same change
 * again. The change is therefore applied once, whereas a new request could apply it
 * twice. */
#ifndef CLIENT_LIB_FILE_PENDING_CHANGE_H
#define CLIENT_LIB_FILE_PENDING_CHANGE_H

#include "client/lib/session/client.h"

/* The caller zeroes this struct and sets REQUEST and LOCKS_LOST. From the first
 * pending_change_run on, it belongs to the I/O thread. */
typedef struct pending_change {
    const Dfs__Op *request; /* must stay unchanged until the reply arrives */
    /* If this becomes true, the change fails with DFS_ESTALE. */
    atomic_bool *locks_lost;
    fence_t fence; /* if it is set, it replaces that of the submission */
    TAILQ_ENTRY (pending_change) link; /* in the file table, until finished */
    change_t change;
    op_t anchor;  /* owns CHANGE, which may outlive any call */
    op_t *waiter; /* NULL if no call is waiting */
    bool finished;
    int code;
    dfs_error_t err;
    uint64_t previous; /* as in OpResult; 0: unknown */
    bool versioned;    /* the change has made a version in a bucket */
    dfs_attr_t attr;   /* after the change; inode 0 if the reply had no attributes */
} pending_change_t;

/* Submits the request of PENDING, unless an earlier call did, and waits for its result.
 * If *IN_FLIGHT is true afterward, the returned error only says why the wait ended, and
 * the reply is still outstanding. */
int pending_change_run (call_t *call, pending_change_t *pending, bool *in_flight,
                        dfs_error_t *err);
/* Fails the pending changes whose locks are lost. This runs in the I/O thread. */
void pending_change_fail_lost (dfs_t *dfs);
/* Abandons PENDING. Its reply will be ignored. */
void pending_change_drop (dfs_t *dfs, pending_change_t *pending);

#endif
