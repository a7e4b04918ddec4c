/* SPDX-License-Identifier: MPL-2.0 */
/* The state of a handle's I/O thread, shared by the event loop (loop.c) and by the
 * functions that operations call (op.c). It belongs to that thread, except for the
 * mailbox and the atomic flags. */
#ifndef CLIENT_LIB_SESSION_LOOP_H
#define CLIENT_LIB_SESSION_LOOP_H

#include "client/lib/session/client.h"
#include "common/thread/mailbox.h"

struct loop {
    pthread_t thread;
    bool started;
    /* Carries operations to begin. The handle itself asks for a check of all flags. */
    mailbox_t *mail;
    atomic_bool stop;
    atomic_bool holds; /* client_hold was called */
    void *ctx;         /* the ZeroMQ context */
    arena_t *arena;    /* holds the message that is being handled */
    struct op_list ops;
    size_t transfers[TRANSFER_KINDS];
    size_t cpus;
    size_t releases; /* of history holds; the thread finishes them before it stops */
    uint64_t workers_due; /* the next check of the uplinks for timeouts */
    uint64_t ran_at;      /* when the thread last read the clock */
    uint64_t resumed_at;  /* the end of its last pause */
    bool quiet;           /* the broker connection had no input at this wake-up */
    bool skip_wait;
};

/* Removes OP from the loop, and hands it back to its caller. */
void op_finish (op_t *op);

#endif
