/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/session/change.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/lib/session/client.h"
#include "client/lib/session/coalesce.h"
#include "common/clock.h"
#include "common/map.h"
#include "common/units.h"
#include "msgs/level.h"
#include "msgs/reason.h"
#include "msgs/transport/envelope.h"

#define MESSAGE_OPS  256
#define MESSAGE_LEN  (900 * 1024)
#define MESSAGES     16 /* in flight; ids are remembered in one row of bits */
#define MESSAGES_ANY 2  /* more only with as much as they can hold */
#define WINDOW       3072 /* numbers ahead of the oldest: results are remembered of more */
#define SILENCE      (5 * SEC)
#define BUSY_MIN     (20 * MS)
#define BUSY_MAX     (1 * SEC)
#define ADVANCE_STEP (100 * MS)
#define OVERDUE      (12 * 3600 * SEC) /* half of the time for which a session is known */

TAILQ_HEAD (change_queue, change);

typedef struct message {
    uint64_t seq; /* 0: free */
    uint64_t sent_at;
    uint64_t due; /* repeat when silent until then */
    size_t open;  /* changes not answered */
} message_t;

struct changes {
    conn_t *conn;
    requests_t *requests;
    early_t *early;
    arena_t *arena;
    struct change_queue live; /* all that are not answered, by id */
    struct change_queue wait; /* to send */
    size_t n_live, n_wait;
    map_t *by_id; /* the live changes */
    message_t messages[MESSAGES];
    coalesce_t gather;
    uint64_t not_before; /* the broker was busy */
    uint64_t busy;
    uint64_t advanced_at; /* when the unsent changes last counted a reply as progress */
    bool expired; /* the session ends when the sent changes have their replies */
};

changes_t *changes_new (conn_t *conn, requests_t *requests, early_t *early)
{
    changes_t *self = calloc (1, sizeof *self);
    assert (self);
    self->conn = conn;
    self->requests = requests;
    self->early = early;
    self->arena = arena_new (8 * 1024 * 1024);
    self->busy = BUSY_MIN;
    self->by_id = map_new (0);
    TAILQ_INIT (&self->live);
    TAILQ_INIT (&self->wait);
    return self;
}

void changes_destroy (changes_t **self_p)
{
    changes_t *self = *self_p;

    if (!self)
        return;
    map_destroy (&self->by_id, NULL);
    arena_destroy (&self->arena);
    free (self);
    *self_p = NULL;
}

void changes_add (changes_t *self, op_t *op, change_t *change)
{
    change->op = op;
    change->caller = op->call ? op->call->caller : (local_user_t){0};
    change->groups = op->call ? op->call->groups : (local_groups_t){0};
    change->fence = fence_new (op->dfs);
    change->since = change->fence.began;
    change->id = ++self->early->state->request;
    change->message = 0;
    change->sent = false;
    map_put (self->by_id, change->id, change);
    TAILQ_INSERT_TAIL (&self->live, change, live);
    TAILQ_INSERT_TAIL (&self->wait, change, wait);
    self->n_live++;
    self->n_wait++;
}

static message_t *message_of (changes_t *self, uint64_t seq)
{
    for (size_t i = 0; i < MESSAGES; i++)
        if (seq && self->messages[i].seq == seq)
            return &self->messages[i];
    return NULL;
}

/* CHANGE is no longer under way by its message. */
static void land (changes_t *self, change_t *change)
{
    message_t *message = message_of (self, change->message);
    if (message && --message->open == 0)
        message->seq = 0;
    change->message = 0;
}

void changes_drop (changes_t *self, change_t *change)
{
    if (change->id == 0)
        return;
    if (change->message)
        land (self, change);
    else {
        TAILQ_REMOVE (&self->wait, change, wait);
        self->n_wait--;
    }
    map_remove (self->by_id, change->id);
    TAILQ_REMOVE (&self->live, change, live);
    self->n_live--;
    change->id = 0;
}

bool changes_unsure (const changes_t *self, const op_t *op)
{
    const change_t *change;

    TAILQ_FOREACH (change, &self->live, live)
    if (change->sent && (!op || change->op == op))
        return true;
    return false;
}

bool changes_are_overdue (const changes_t *self)
{
    const uint64_t now = clock_mono () + conn_facts (self->conn)->log_offset;
    const change_t *change;

    TAILQ_FOREACH (change, &self->live, live)
    if (change->sent &&
        MAX (now, change->sent_ns) - MIN (now, change->sent_ns) > OVERDUE)
        return true;
    return false;
}

/* Puts CHANGE back among those that wait, in order of ids. */
static void again (changes_t *self, change_t *change)
{
    change_t *at = TAILQ_FIRST (&self->wait);

    if (change->message == 0)
        return;
    land (self, change);
    while (at && at->id < change->id)
        at = TAILQ_NEXT (at, wait);
    if (at)
        TAILQ_INSERT_BEFORE (at, change, wait);
    else
        TAILQ_INSERT_TAIL (&self->wait, change, wait);
    self->n_wait++;
}

/* BUSY: somebody does others' work first, which is no standstill. */
static void message_again (changes_t *self, uint64_t seq, bool busy)
{
    change_t *change;

    TAILQ_FOREACH (change, &self->live, live)
    if (change->message == seq) {
        if (busy)
            op_progress (change->op);
        again (self, change);
    }
}

void changes_resend (changes_t *self)
{
    change_t *change;

    TAILQ_FOREACH (change, &self->live, live)
    again (self, change);
    self->not_before = 0;
    self->expired = false;
}

static void finish (changes_t *self, change_t *change, int code,
                    const Dfs__OpResult *result, const dfs_error_t *err)
{
    trace_since (op_hops (change->op), "change", change->since, 0);
    op_progress (change->op);
    if (code == 0 && result && result->exposed && change->op->call)
        change->op->call->exposed |= result->exposed;
    changes_drop (self, change);
    change->done (change, code, result, err);
}

void changes_expire (changes_t *self)
{
    change_t *change = TAILQ_FIRST (&self->live);
    dfs_error_t err;

    fail (&err, DFS_EEXPIRED,
          "the session expired: the request may or may not have been applied");
    while (change)
        if (change->sent) {
            finish (self, change, err.code, NULL, &err);
            change = TAILQ_FIRST (&self->live); /* done () may have dropped any */
        } else
            change = TAILQ_NEXT (change, live);
}

/* One message of what waits; false when all of that is too far ahead of the oldest one
 * that is not answered. */
static bool send_message (changes_t *self, message_t *message, uint64_t now)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Change body = DFS__CHANGE__INIT;
    Dfs__Request *requests[MESSAGE_OPS];
    change_t *change, *took[MESSAGE_OPS];
    size_t n = 0, len = 0;
    const early_t *early = self->early;
    uint64_t oldest = MIN (TAILQ_FIRST (&self->live)->id, early_oldest (early));
    dfs_error_t err;

    if (early->reconnected)
        return false;
    arena_reset (self->arena);
    TAILQ_FOREACH (change, &self->wait, wait)
    {
        if (n == MESSAGE_OPS || change->id >= oldest + WINDOW)
            break;
        if (self->expired && !change->sent)
            continue;
        Dfs__Request *request = message_new (self->arena, request);
        Dfs__Op *op = message_new (self->arena, op);
        request->request = change->id;
        request->op = op;
        request->has_attr = request->attr = change->attr;
        message_tell (request, caller_uid, change->caller.uid);
        message_tell (request, author_only, change->caller.author_only);
        message_tell (request, copies, change->caller.copies);
        change->build (change, self->arena, op);
        request->fence = fence_message (change, op, self->arena);
        if (op->op_case == DFS__OP__OP_RENAME || op->op_case == DFS__OP__OP_LINK) {
            request->caller_gids = (uint32_t *)(uintptr_t)change->groups.gids;
            request->n_caller_gids = change->groups.n;
        }
        /* The stored result of a repetition may precede other tentative results. */
        message_tell (request, early, !change->sent && early_accepts (early, op));
        /* A broker of an older release would pass over what it does not know. */
        if (early_check (early, &err) < 0 ||
            level_check_program (conn_facts (self->conn)->level_max, &request->base,
                                 &err) < 0) {
            if (n > 0) /* those before it go first */
                break;
            finish (self, change, err.code, NULL, &err);
            return true;
        }
        len += dfs__request__get_packed_size (request) + 8;
        if (n > 0 && len > MESSAGE_LEN)
            break;
        took[n] = change;
        requests[n++] = request;
    }
    if (n == 0)
        return false;
    body.requests = requests;
    body.n_requests = n;
    message_set (&body, done_below, oldest);
    env.body_case = DFS__ENVELOPE__BODY_CHANGE;
    env.change = &body;
    env.version = ENVELOPE_VERSION;
    message_set (&env, session, conn_facts (self->conn)->session);
    message_set (&env, seq, requests_seq (self->requests));
    message_set (&env, time_left_ms, (uint32_t)(took[0]->op->dfs->timeout_ns / MS));
    /* Changes of several calls travel together, under the number of the first. */
    const call_t *call = took[0]->op->call;
    message_tell (&env, trace, call ? call->number : 0);
    env.has_traced = env.traced = op_hops (took[0]->op) != NULL;
    zmq_msg_t msg;
    zmq_msg_init_size (&msg, dfs__envelope__get_packed_size (&env));
    dfs__envelope__pack (&env, zmq_msg_data (&msg));
    if (conn_send (self->conn, &msg) < 0) {
        zmq_msg_close (&msg);
        self->not_before = now + BUSY_MIN;
        return true;
    }
    message->seq = env.seq;
    message->open = n;
    message->sent_at = now;
    message->due = now + SILENCE;
    for (size_t i = 0; i < n; i++) {
        TAILQ_REMOVE (&self->wait, took[i], wait);
        took[i]->message = env.seq;
        if (!took[i]->sent) {
            took[i]->welcome = conn_welcomes (self->conn);
            took[i]->sent_ns = now + conn_facts (self->conn)->log_offset;
        }
        took[i]->sent = true;
    }
    self->n_wait -= n;
    return true;
}

uint64_t changes_flush (changes_t *self, uint64_t now)
{
    uint64_t next = UINT64_MAX;
    size_t busy = 0;
    message_t *unused = NULL;

    if (!conn_up (self->conn))
        return UINT64_MAX;
    if (self->expired && !changes_unsure (self, NULL)) {
        conn_renew (self->conn);
        return now;
    }
    for (size_t i = 0; i < MESSAGES; i++)
        if (self->messages[i].seq && self->messages[i].due <= now)
            message_again (self, self->messages[i].seq, false);
    while (self->n_wait > 0) {
        busy = 0;
        unused = NULL;
        for (size_t i = 0; i < MESSAGES; i++)
            if (self->messages[i].seq)
                busy++;
            else
                unused = &self->messages[i];
        if (self->not_before > now || !unused ||
            (busy >= MESSAGES_ANY && self->n_wait < MESSAGE_OPS))
            break;
        uint64_t until =
            coalesce_deadline (&self->gather, self->n_wait, self->n_live - self->n_wait,
                               TAILQ_FIRST (&self->wait)->since, now);
        if (until > 0) {
            next = until;
            break;
        }
        if (!send_message (self, unused, now))
            break;
    }
    if (self->n_wait > 0 && self->not_before > now)
        next = self->not_before;
    for (size_t i = 0; i < MESSAGES; i++)
        if (self->messages[i].seq && self->messages[i].due < next)
            next = self->messages[i].due;
    return next;
}

static bool transient (int code)
{
    return code == DFS_EAGAIN || code == DFS_ENOTLEADER;
}

/* The delay doubles once per attempt, however many of its changes were refused. */
static void wait_a_little (changes_t *self, uint64_t now)
{
    if (now < self->not_before)
        return;
    self->not_before = now + self->busy;
    self->busy = self->busy * 2 < BUSY_MAX ? self->busy * 2 : BUSY_MAX;
}

/* Returns true if the refusal of an expired session shows that CHANGE was never
 * applied. A session does not expire while it has a connection. */
static bool was_not_applied (const changes_t *self, const change_t *change,
                             const Dfs__OpResult *refusal)
{
    return !change->sent || change->welcome == conn_welcomes (self->conn) ||
           (refusal->reason && refusal->reason->number == REASON_EXPIRED_BEFORE);
}

/* Changes of several calls travel together: the first that wants to know gets it. */
static void note_answer (const changes_t *self, const Dfs__Envelope *env)
{
    const change_t *change;

    TAILQ_FOREACH (change, &self->live, live)
    if (change->message == env->seq && op_hops (change->op)) {
        trace_answer (op_hops (change->op), env);
        return;
    }
}

/* The broker is working through the changes of this handle, though perhaps slowly
 * because of a rate limit. Those that are not sent yet must not time out. */
static void advance_unsent (changes_t *self, uint64_t now)
{
    const change_t *change;

    if (now - self->advanced_at < ADVANCE_STEP)
        return;
    self->advanced_at = now;
    TAILQ_FOREACH (change, &self->wait, wait)
    op_progress (change->op);
}

/* The broker has queued MESSAGE, and will answer it without another attempt. */
static void message_held (changes_t *self, message_t *message, uint64_t now)
{
    const change_t *change;

    message->due = now + SILENCE;
    TAILQ_FOREACH (change, &self->live, live)
    if (change->message == message->seq)
        op_progress (change->op);
}

/* CHANGE is NULL if its caller has given up. The session still sees its effect. */
static void note_tentative (changes_t *self, const Dfs__ChangeResult *result,
                            change_t *change, uint64_t now)
{
    Dfs__Op op = DFS__OP__INIT;

    arena_reset (self->arena);
    if (change)
        change->build (change, self->arena, &op);
    early_note (self->early, result, &op, now);
}

bool changes_answer (changes_t *self, const Dfs__Envelope *env, uint64_t now)
{
    dfs_error_t err = {0};
    int code = env->status ? env->status->code : 0;

    if (env->has_spent_us)
        note_answer (self, env);
    message_t *message = env->has_seq ? message_of (self, env->seq) : NULL;
    if (env->body_case == DFS__ENVELOPE__BODY_CHANGED ||
        (message && code == DFS_EAGAIN))
        advance_unsent (self, now);
    if (message && code == DFS_EAGAIN && env->status->held) {
        message_held (self, message, now);
        return true;
    }
    if (message)
        coalesce_record_reply (&self->gather, now - message->sent_at);
    if (env->body_case == DFS__ENVELOPE__BODY_CHANGED && code >= 0) {
        for (size_t i = 0; i < env->changed->n_results; i++) {
            const Dfs__ChangeResult *r = env->changed->results[i];
            change_t *change = map_get (self->by_id, r->request);
            code = r->result->has_code ? r->result->code : 0;
            if (r->tentative && code == 0)
                note_tentative (self, r, change, now);
            if (!change || code > 0)
                continue;
            if (transient (code)) {
                if (code == DFS_EAGAIN)
                    op_progress (change->op);
                again (self, change);
                wait_a_little (self, now);
                continue;
            }
            if (code == DFS_EEXPIRED && was_not_applied (self, change, r->result)) {
                again (self, change);
                change->sent = false; /* it waits for the next session */
                self->expired = true;
                continue;
            }
            self->busy = BUSY_MIN;
            fail (&err, code, "%.400s",
                  r->result->text ? r->result->text : dfs_error_text (code));
            if (r->result->reason)
                error_set_reason (&err, r->result->reason->number, NULL, 0);
            finish (self, change, code, r->result, &err);
        }
        return true;
    }
    if (!message || code >= 0)
        return message != NULL;
    /* the message as a whole was refused */
    if (transient (code)) {
        message_again (self, env->seq, code == DFS_EAGAIN);
        wait_a_little (self, now);
        return true;
    }
    fail (&err, code, "%.400s",
          env->status->text ? env->status->text : dfs_error_text (code));
    uint64_t seq = env->seq;
    change_t *change = TAILQ_FIRST (&self->live);
    while (change)
        if (change->message == seq) {
            finish (self, change, code, NULL, &err);
            change = TAILQ_FIRST (&self->live); /* done () may have dropped any */
        } else
            change = TAILQ_NEXT (change, live);
    return true;
}
