/* SPDX-License-Identifier: MPL-2.0 */
/* Who reads for long keeps the moment that they read: else history may let go of it
 * midway. The I/O thread's. */
#ifndef CLIENT_LIB_SESSION_HISTORY_HOLD_H
#define CLIENT_LIB_SESSION_HISTORY_HOLD_H

#include "client/lib/session/change.h"
#include "client/lib/session/op.h"

typedef struct hold {
    change_t change;
    op_t op;     /* stands for it: nobody waits */
    uint64_t at; /* version that is kept; 0: that of now, when it is first asked for */
    uint64_t due; /* ask (again) then; 0: nothing is kept */
} history_hold_t;

/* AT is kept from DUE on, if it is still read then. */
void history_hold_begin (history_hold_t *self, dfs_t *dfs, uint64_t at, uint64_t due);
/* It is still being read. */
void history_hold_tick (history_hold_t *self, uint64_t now);
/* It is not any more; what is kept goes by itself. */
void history_hold_end (history_hold_t *self);

#endif
