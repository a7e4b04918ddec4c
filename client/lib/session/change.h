/* SPDX-License-Identifier: MPL-2.0 */
/* Changes of the namespace, done exactly once: each has an id in the session, under
 * which it is repeated until it is answered, over lost connections and restarted
 * brokers. Many travel in one message. One thread. */
#ifndef CLIENT_LIB_SESSION_CHANGE_H
#define CLIENT_LIB_SESSION_CHANGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "client/lib/session/conn.h"
#include "client/lib/session/early.h"
#include "client/lib/session/request.h"
#include "common/arena.h"
#include "msgs/caller.h"

typedef struct changes changes_t;

/* Lets the brokers refuse a late change of a mount (doc/design/locks.md). */
typedef struct fence {
    uint64_t began;          /* monotonic; 0 if the fence is not set */
    uint64_t session, inode; /* of the file server's lock at that time, or 0 */
    uint64_t version;        /* that the buffered writes are based on, or 0 */
    uint64_t time;           /* the estimated log time at which they began */
} fence_t;

/* Part of the caller's object, from changes_add until its done () or changes_drop. */
typedef struct change {
    /* Fills OP, with memory of ARENA or its own; called for each (re)sending and always
     * with the same outcome. */
    void (*build) (struct change *change, arena_t *arena, Dfs__Op *op);
    /* The answer; RESULT (NULL when CODE is not from it) is borrowed. The change may be
     * freed or added again. */
    void (*done) (struct change *change, int code, const Dfs__OpResult *result,
                  const dfs_error_t *err);
    bool attr;             /* OpResult.attr is wanted */
    local_user_t caller;   /* of the call that added it */
    local_groups_t groups; /* likewise */
    fence_t fence;         /* may be replaced right after changes_add */
    op_t *op;              /* that it belongs to */
    uint64_t since;        /* when it was added */
    uint64_t id;           /* 0: not added */
    uint64_t message;      /* seq it went with; 0: waits */
    uint64_t welcome;      /* the connection it was first sent on */
    uint64_t sent_ns;      /* the estimated log time of that attempt */
    bool sent;             /* once at least: it may be done */
    TAILQ_ENTRY (change) live, wait;
} change_t;

changes_t *changes_new (conn_t *conn, requests_t *requests, early_t *early);
void changes_destroy (changes_t **self_p);
void changes_add (changes_t *self, op_t *op, change_t *change);
/* Nobody wants the answer any more; it may be done or not. */
void changes_drop (changes_t *self, change_t *change);
/* Sends what waits, in messages as large as the load makes them. Returns when it wants
 * to be called again. */
uint64_t changes_flush (changes_t *self, uint64_t now);
/* ENV was received: true when it was about changes. */
bool changes_answer (changes_t *self, const Dfs__Envelope *env, uint64_t now);
/* Connected again: what was not answered is sent again. */
void changes_resend (changes_t *self);
/* The session is given up. What was sent in it may be done, and would be done again in
 * another: it is answered with DFS_EEXPIRED. */
void changes_expire (changes_t *self);
/* Something of OP (NULL: of anybody) was sent and not answered: it may be done, or will
 * be. */
bool changes_unsure (const changes_t *self, const op_t *op);
/* Returns true if a change has had no reply for so long that the brokers may have
 * forgotten its session since. The client's own clocks may have stood still. */
bool changes_are_overdue (const changes_t *self);

#endif
