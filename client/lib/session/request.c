/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/session/request.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/session/client.h"
#include "client/lib/session/history_hold.h"
#include "client/lib/session/read_version.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/level.h"
#include "msgs/transport/envelope.h"

#define RETRY_DEFAULT (5 * SEC)
#define BUSY_MIN      (20 * MS) /* after "busy, try again" */
#define BUSY_MAX      (1 * SEC)
#define KEEP_AFTER    (1 * SEC)

/* Only the first attempt of a request can go to the follower. */
enum request_way {
    REQUEST_LEADER,
    REQUEST_ANY,      /* it suits a follower, and is not sent yet */
    REQUEST_FOLLOWER, /* it waits for the follower */
    REQUEST_COMPARED, /* it suits a follower, and waits for the leader */
};

typedef struct request {
    struct request *next;
    uint64_t seq;
    uint64_t session; /* packed in */
    uint64_t retry_ns;
    uint64_t due; /* send (again) at */
    uint64_t busy;
    uint64_t asked_at;
    uint64_t at;      /* version that it is about; 0: now */
    const char *kind; /* static */
    enum request_way way;
    bool names_inodes; /* it is wrong after the loss of tentative changes */
    op_t *op;
    request_done_f *done;
    void *arg;
    dfs_error_t *refusal; /* owned: why it fails without being sent, or NULL */
    zmq_msg_t msg;      /* packed; sent as copies that share its bytes */
} request_t;

struct requests {
    conn_t *conn;
    follower_t *follower;
    bool watched; /* the change feed covers only the lookups that the leader sees */
    uint64_t seq;
    request_t *head; /* oldest first */
    request_t **tail;
    history_hold_t hold; /* keeps the version that the handle reads */
};

requests_t *requests_new (conn_t *conn, follower_t *follower)
{
    requests_t *self = calloc (1, sizeof *self);
    assert (self);
    self->conn = conn;
    self->follower = follower;
    self->tail = &self->head;
    return self;
}

static request_t *unlink_at (requests_t *self, request_t **at)
{
    request_t *request = *at;

    *at = request->next;
    if (self->tail == &request->next)
        self->tail = at;
    return request;
}

static void request_free (request_t *request)
{
    zmq_msg_close (&request->msg);
    free (request->refusal);
    free (request);
}

void requests_destroy (requests_t **self_p)
{
    requests_t *self = *self_p;

    if (!self)
        return;
    requests_forget (self, NULL);
    free (self);
    *self_p = NULL;
}

void requests_forget (requests_t *self, const void *arg)
{
    request_t **at = &self->head;

    while (*at)
        if (!arg || (*at)->arg == arg)
            request_free (unlink_at (self, at));
        else
            at = &(*at)->next;
}

void requests_cancel (requests_t *self, const op_t *op, void (*release) (void *arg))
{
    request_t **at = &self->head;

    while (*at)
        if ((*at)->op == op) {
            release ((*at)->arg);
            request_free (unlink_at (self, at));
        } else
            at = &(*at)->next;
}

uint64_t requests_seq (requests_t *self)
{
    return ++self->seq;
}

void requests_skip (requests_t *self, uint64_t n)
{
    self->seq += n;
}

static int pack (zmq_msg_t *msg, Dfs__Envelope *env)
{
    env->version = ENVELOPE_VERSION;
    size_t len = dfs__envelope__get_packed_size (env);
    if (len > ENVELOPE_MAX || zmq_msg_init_size (msg, len) != 0)
        return DFS_ETOOBIG;
    dfs__envelope__pack (env, zmq_msg_data (msg));
    return 0;
}

/* The session changed (the old one had left no trace): the same question under it. */
static void repack (request_t *request, uint64_t session)
{
    Dfs__Envelope *env = dfs__envelope__unpack (NULL, zmq_msg_size (&request->msg),
                                                zmq_msg_data (&request->msg));
    assert (env); /* we packed it */
    env->has_session = true;
    env->session = session;
    zmq_msg_t msg;
    if (pack (&msg, env) == 0) {
        zmq_msg_close (&request->msg);
        request->msg = msg;
        request->session = session;
    }
    dfs__envelope__free_unpacked (env, NULL);
}

/* Whether the broker's program knows all that REQUEST asks: an older one would pass
 * over the rest. Else it is answered at the next tick. */
static bool is_known (const requests_t *self, request_t *request)
{
    uint32_t level = conn_facts (self->conn)->level_max;
    dfs_error_t err = {0};

    if (level >= LEVEL_MAX)
        return true;
    Dfs__Envelope *env = dfs__envelope__unpack (NULL, zmq_msg_size (&request->msg),
                                                zmq_msg_data (&request->msg));
    assert (env); /* we packed it */
    bool known = level_check_program (level, &env->base, &err) == DFS_OK;
    dfs__envelope__free_unpacked (env, NULL);
    free (request->refusal);
    request->refusal = known ? NULL : malloc (sizeof err);
    assert (known || request->refusal);
    if (!known)
        *request->refusal = err;
    return known;
}

static void send_now (requests_t *self, request_t *request, uint64_t now)
{
    uint64_t session = conn_facts (self->conn)->session;
    const bool any = request->way == REQUEST_ANY;
    zmq_msg_t copy;

    request->way = REQUEST_LEADER;
    const early_t *early = &request->op->dfs->early;
    if (!conn_up (self->conn) || (request->names_inodes && early->reconnected)) {
        request->due = UINT64_MAX; /* requests_resend does it */
        return;
    }
    const bool known = is_known (self, request); /* it can clear the refusal */
    if (request->names_inodes && early->lost && !request->refusal) {
        request->refusal = memory_zalloc (sizeof *request->refusal);
        early_check (early, request->refusal);
    }
    if (!known || (request->names_inodes && early->lost)) {
        request->due = now;
        return;
    }
    if (request->session != session)
        repack (request, session);
    /* A follower lacks the tentative changes, and cannot report their loss. */
    if (any && !early_pending (early)) {
        request->due = follower_send (self->follower, &request->msg, now);
        request->way = request->due ? REQUEST_FOLLOWER : REQUEST_COMPARED;
        if (request->due)
            return;
    }
    zmq_msg_init (&copy);
    zmq_msg_copy (&copy, &request->msg);
    if (conn_send (self->conn, &copy) == 0)
        request->due = now + request->retry_ns;
    else {
        zmq_msg_close (&copy);
        request->due = now + BUSY_MIN;
    }
}

/* Of a reading of the past, from the second question that comes late enough. */
static void keep_moment (dfs_t *dfs, uint64_t now)
{
    uint64_t at = atomic_load (&dfs->at);

    if (at != dfs->requests->hold.at)
        history_hold_begin (&dfs->requests->hold, dfs, at, at ? now + KEEP_AFTER : 0);
    history_hold_tick (&dfs->requests->hold, now);
}

void requests_end_hold (requests_t *self)
{
    history_hold_end (&self->hold);
}

uint64_t requests_send (requests_t *self, op_t *op, Dfs__Envelope *env,
                        uint64_t retry_ns, request_done_f *done, void *arg)
{
    request_t *request = calloc (1, sizeof *request);
    uint64_t patience = op->patience_ns ? op->patience_ns : op->dfs->timeout_ns;
    assert (request);
    request->session = conn_facts (self->conn)->session;
    env->has_session = true;
    env->session = request->session;
    env->has_seq = true;
    env->seq = request->seq = requests_seq (self);
    env->has_trace = op->call != NULL;
    env->trace = op->call ? op->call->number : 0;
    env->has_traced = env->traced = op_hops (op) != NULL;
    env->has_time_left_ms = true;
    env->time_left_ms = (uint32_t)(patience / MS);
    request->at = read_version_apply (env, atomic_load (&op->dfs->at));
    client_adapt_request (op->dfs, env);
    keep_moment (op->dfs, clock_mono ());
    self->watched |= env->body_case == DFS__ENVELOPE__BODY_WATCH;
    if (follower_suits (env) && !request->at &&
        !(self->watched && env->body_case == DFS__ENVELOPE__BODY_STAT))
        request->way = REQUEST_ANY;
    request->names_inodes = env->body_case != DFS__ENVELOPE__BODY_SETTLE &&
                            env->body_case != DFS__ENVELOPE__BODY_MOUNT_STATE;
    request->op = op;
    request->kind = envelope_kind (env);
    request->asked_at = clock_mono ();
    if (pack (&request->msg, env) < 0) {
        free (request);
        return 0;
    }
    request->retry_ns = retry_ns ? retry_ns : RETRY_DEFAULT;
    request->busy = BUSY_MIN;
    request->done = done;
    request->arg = arg;
    *self->tail = request;
    self->tail = &request->next;
    if (op->dfs->waiting_since && !*op->dfs->waiting_since)
        *op->dfs->waiting_since = request->asked_at;
    send_now (self, request, clock_mono ());
    return request->seq;
}

bool requests_answer (requests_t *self, const Dfs__Envelope *env, uint64_t now)
{
    request_t **at = &self->head;
    dfs_error_t err = {0};

    while (*at && (*at)->seq != env->seq)
        at = &(*at)->next;
    if (!*at || !env->has_seq)
        return false;
    trace_answer (op_hops ((*at)->op), env);
    int code = env->status ? env->status->code : 0;
    if (code > 0)
        code = DFS_EPROTO;
    if (code == DFS_EAGAIN || code == DFS_ENOTLEADER) {
        request_t *request = *at;
        if (code ==
            DFS_EAGAIN) { /* others' work is done first: that is no standstill */
            op_progress (request->op);
            request->op->busy_at = now;
        }
        if (code == DFS_EAGAIN && env->status->held) { /* the reply will follow */
            request->due = now + request->retry_ns;
            if (request->op->dfs->waiting_since)
                *request->op->dfs->waiting_since = now;
            return true;
        }
        request->due = now + request->busy;
        request->busy = request->busy * 2 < BUSY_MAX ? request->busy * 2 : BUSY_MAX;
        return true;
    }
    request_t *request = unlink_at (self, at);
    if (request->op->dfs->waiting_since)
        *request->op->dfs->waiting_since = self->head ? now : 0;
    if (request->way == REQUEST_COMPARED && now > request->asked_at)
        follower_compare (self->follower, now - request->asked_at);
    if (env->read_from)
        follower_offer (self->follower, env->read_from, now);
    trace_since (op_hops (request->op), request->kind, request->asked_at, 0);
    if (code < 0)
        fail (&err, code, "%.400s",
              env->status->text ? env->status->text : dfs_error_text (code));
    else if (request->at)
        code = read_version_check (env, request->at, &err);
    request->done (request->arg, code, env, &err);
    request_free (request);
    return true;
}

void requests_refused_by_follower (requests_t *self, uint64_t seq, uint64_t now)
{
    for (request_t *request = self->head; request; request = request->next)
        if (request->seq == seq && request->way == REQUEST_FOLLOWER)
            send_now (self, request, now);
}

void requests_resend (requests_t *self)
{
    uint64_t now = clock_mono ();

    for (request_t *request = self->head; request; request = request->next)
        send_now (self, request, now);
}

/* The first question for which its broker is too old is answered; false: there is none.
 */
static bool answer_early (requests_t *self)
{
    request_t **at = &self->head;

    while (*at && !(*at)->refusal)
        at = &(*at)->next;
    if (!*at)
        return false;
    request_t *request = unlink_at (self, at);
    Dfs__Envelope reply = DFS__ENVELOPE__INIT;
    reply.has_seq = true;
    reply.seq = request->seq;
    request->done (request->arg, request->refusal->code, &reply, request->refusal);
    request_free (request);
    return true;
}

uint64_t requests_tick (requests_t *self, uint64_t now)
{
    uint64_t next = UINT64_MAX;

    while (answer_early (self))
        continue;
    for (request_t *request = self->head; request; request = request->next) {
        if (request->due <= now && request->way == REQUEST_FOLLOWER)
            follower_late (self->follower, now);
        if (request->due <= now)
            send_now (self, request, now);
        if (request->due < next)
            next = request->due;
    }
    return next;
}
