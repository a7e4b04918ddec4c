/* SPDX-License-Identifier: MPL-2.0 */
/* Operations: what calls hand to the I/O thread of a handle (loop.c), and the rules by
 * which they live there. An operation is part of an object of its kind. The I/O thread
 * has it from op_start until it has ended; all functions of its kind run there. */
#ifndef CLIENT_LIB_SESSION_OP_H
#define CLIENT_LIB_SESSION_OP_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "client/lib/dfs.h"
#include "client/lib/util/trace.h"
#include "common/error.h"
#include "msgs/control.pb-c.h"

typedef struct op op_t;
typedef struct call call_t;

/* BEGIN and ABORT are needed, the others may be NULL. */
typedef struct op_kind {
    void (*begin) (op_t *op);
    /* Once in each turn of the loop, before it waits for something to happen. */
    void (*turn) (op_t *op, uint64_t now);
    /* It has failed as a whole: ends it, at once or as soon as its jobs have ended. */
    void (*abort) (op_t *op, int code, const char *text);
    /* Nobody waits for the end: called instead, and OP may be freed. */
    void (*ended) (op_t *op);
    /* Placed, Durable, Credit, Refused, Fetching and SendRefused that no question was
     * waiting for: each operation picks what is its own. */
    void (*message) (op_t *op, const Dfs__Envelope *env);
    void (*stream_ended) (op_t *op, uint32_t worker);
    void (*uplink_broken) (op_t *op, uint32_t worker, const char *why);
    void (*reconnected) (op_t *op, bool new_session);
} op_kind_t;

struct op {
    const op_kind_t *kind;
    dfs_t *dfs;
    call_t *call; /* that waits for it; NULL: nobody does */
    /* the I/O thread's, until it has ended */
    TAILQ_ENTRY (op) link;
    uint64_t progress_at; /* it got on */
    uint64_t busy_at;     /* the broker last delayed one of its requests */
    uint64_t patience_ns; /* it may stand still so long; 0: as the handle says */
    bool aborting;
    int code;           /* the result */
    dfs_error_t err;    /* its text */
    const char *linger; /* steps of this kind are still to be told by workers … */
    uint64_t linger_n, linger_until;
    /* under the lock of the handle */
    bool ended, canceled;
    dfs_progress_f *progress; /* told by the waiting thread */
    void *progress_arg;
    dfs_progress_t shown;
    bool news; /* SHOWN was not told */
    uint64_t shown_at;
};

TAILQ_HEAD (op_list, op);

/* Any thread: hands OP over, for CALL (NULL: nobody waits). */
void op_start (op_t *op, const op_kind_t *kind, dfs_t *dfs, call_t *call);
/* Any thread: ends it with DFS_ECANCELED, soon. Only while it has not ended. */
void op_cancel (op_t *op);

/* In the I/O thread. */
void op_progress (op_t *op);
/* Returns the error for an operation that has made no progress within its timeout, or
 * 0. */
int op_stalled (const op_t *op, uint64_t now, dfs_error_t *why);
/* Where to note what took how long; NULL: nobody wants to know. */
trace_t *op_hops (const op_t *op);
/* Shows PROGRESS to who waits, ten times a second; ALWAYS: whenever it was told last.
 */
void op_report (op_t *op, const dfs_progress_t *progress, bool always);
/* The result is there. OP belongs to who waits for it (or ENDED) from now on. With a
 * trace, STEP not NULL: waits a moment until workers have told about N such steps. */
void op_end (op_t *op, int code, const char *text, const char *step, uint64_t n);
/* Ends OP at once. If CODE is negative, OP gets the text and the reason of WHY. */
void op_end_with (op_t *op, int code, const dfs_error_t *why);

#endif
