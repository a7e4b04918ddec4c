/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the version that a long read uses from being pruned from the history in the
 * middle of the read. A hold belongs to the I/O thread. */
#ifndef CLIENT_LIB_SESSION_HISTORY_HOLD_H
#define CLIENT_LIB_SESSION_HISTORY_HOLD_H

#include "client/lib/session/change.h"
#include "client/lib/session/op.h"

typedef struct history_hold {
    change_t change;
    op_t op;      /* a placeholder for CHANGE; no call waits for it */
    uint64_t at;  /* the held version; 0: the current one at the first request */
    uint64_t due; /* the time of the next request; 0: no hold */
    bool held;    /* the broker has confirmed the hold */
    bool release; /* CHANGE ends the hold */
} history_hold_t;

/* Starts to hold version AT at the time DUE, if the read is still running then. An
 * earlier hold is left to expire, because readers may alternate between versions. */
void history_hold_begin (history_hold_t *self, dfs_t *dfs, uint64_t at, uint64_t due);
/* Requests or renews the hold if that is due. The reader calls this function
 * regularly. */
void history_hold_tick (history_hold_t *self, uint64_t now);
/* Stops renewing the hold, and releases it in the background. If that fails, as it does
 * below FEATURE_HOLD_RELEASE, the hold expires on the broker. */
void history_hold_end (history_hold_t *self);

#endif
