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
} hold_t;

/* AT is kept from DUE on, if it is still read then. */
void hold_begin (hold_t *self, dfs_t *dfs, uint64_t at, uint64_t due);
/* It is still being read. */
void hold_turn (hold_t *self, uint64_t now);
/* It is not any more; what is kept goes by itself. */
void hold_end (hold_t *self);

#endif
