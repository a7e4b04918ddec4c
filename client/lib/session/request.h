/* SPDX-License-Identifier: MPL-2.0 */
/* Questions to the broker that change nothing: each has a sequence number, is kept
 * until it is answered, and is asked again after a lost connection or a long silence.
 * One thread. */
#ifndef CLIENT_LIB_SESSION_REQUEST_H
#define CLIENT_LIB_SESSION_REQUEST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/lib/session/conn.h"
#include "client/lib/session/follower.h"
#include "client/lib/session/op.h"

typedef struct requests requests_t;

/* CODE < 0: refused, ERR has the text and REPLY may have no more than its seq. REPLY is
 * borrowed during the call. */
typedef void (request_done_f) (void *arg, int code, const Dfs__Envelope *reply,
                               const dfs_error_t *err);

/* Borrows CONN and FOLLOWER. */
requests_t *requests_new (conn_t *conn, follower_t *follower);
/* Drops what is open without calling anybody. */
void requests_destroy (requests_t **self_p);

/* Next sequence number, for messages that are sent elsewhere (changes). */
uint64_t requests_seq (requests_t *self);
/* Leaves N sequence numbers unused. */
void requests_skip (requests_t *self, uint64_t n);
/* Packs ENV (session and seq are filled in) and sends it for OP, now or when connected.
 * It is asked again after RETRY_NS without an answer (0: a default). Returns its
 * number, or 0 when it is too large for a message. */
uint64_t requests_send (requests_t *self, op_t *op, Dfs__Envelope *env,
                        uint64_t retry_ns, request_done_f *done, void *arg);
/* ENV was received: true when it answers a question (whose done () was called, or which
 * will be asked again). */
bool requests_answer (requests_t *self, const Dfs__Envelope *env, uint64_t now);
/* Repeats the request SEQ at the leader, if it waits for the follower. */
void requests_refused_by_follower (requests_t *self, uint64_t seq, uint64_t now);
/* Releases the hold on the version that the handle reads. */
void requests_end_hold (requests_t *self);
/* Connected again. */
void requests_resend (requests_t *self);
/* Repeats what is due. Returns when it wants to be called again. */
uint64_t requests_tick (requests_t *self, uint64_t now);
/* Forgets the questions of ARG (NULL: all), calling nobody. */
void requests_forget (requests_t *self, const void *arg);
/* Forgets those of OP, giving each one's argument to RELEASE. */
void requests_cancel (requests_t *self, const op_t *op, void (*release) (void *arg));

#endif
