/* SPDX-License-Identifier: MPL-2.0 */
/* Decides which requests wait, and serves the waiting items when they are due. */
#include <stdlib.h>

#include "broker/links/limits/throttle_private.h"
#include "broker/links/membership/registry.h"
#include "broker/links/proposals/pending.h"
#include "broker/links/transport/reply.h"
#include "common/memory.h"
#include "msgs/transport/request.h"

/* With this many requests in flight, the broker's queue counts as long. */
#define LONG_LOOKUPS  128
#define LONG_LISTINGS 16
#define LONG_CHANGES  2048

#define TOO_MANY_TEXT "too many requests of this user are waiting: try again"

throttle_t *throttle_new (link_handler_f *serve)
{
    throttle_t *self = memory_zalloc (sizeof *self);

    self->serve = serve;
    self->rates = rates_new ();
    self->shares = shares_new ();
    self->by_conn = map_new (0);
    self->wake = UINT64_MAX;
    return self;
}

void throttle_destroy (throttle_t **self_p)
{
    throttle_t *self = *self_p;

    if (!self)
        return;
    LIST_EACH (held_queue_t, queue, &self->queues, node)
        held_discard (self, queue);
    map_destroy (&self->by_conn, NULL);
    shares_destroy (&self->shares);
    rates_destroy (&self->rates);
    free (self);
    *self_p = NULL;
}

/* The waiting items reserve again in the same order, so a new limit applies to them. */
void throttle_update (links_t *links)
{
    throttle_t *self = links->throttle;
    const mail_directory_t *directory = links->registry->directory;
    list_t queues = {0};

    list_move_all (&queues, &self->queues);
    LIST_EACH (held_queue_t, queue, &queues, node)
        rates_refund (queue->account, &queue->reserved);
    rates_update (self->rates, directory->users, directory->n_users);
    LIST_EACH (held_queue_t, queue, &queues, node) {
        queue->account = rates_account (self->rates, queue->user);
        held_advance (links, queue);
    }
}

const rate_account_t *throttle_account (links_t *links, const session_t *session)
{
    return rates_account (links->throttle->rates,
                          session->acts_for ? session->acts_for : session->user);
}

/* --- serving --- */

/* Returns true if ENV would join a long queue of the broker. Fetch and Place requests
 * pass through the core without waiting for a quorum or a disk. */
static bool is_congested (const links_t *links, const Dfs__Envelope *env)
{
    if (env->body_case == DFS__ENVELOPE__BODY_CHANGE)
        return map_count (links->pending->by_cookie) >= LONG_CHANGES;
    if (env->body_case == DFS__ENVELOPE__BODY_LIST && links->n_listing >= LONG_LISTINGS)
        return true;
    return !items_separable (env) && links->n_lookups >= LONG_LOOKUPS;
}

static bool must_yield (const links_t *links, const user_share_t *share,
                        const Dfs__Envelope *env, const rate_cost_t *cost)
{
    return cost->of[RATE_OPS] > 0 && is_congested (links, env) &&
           shares_exceeded (links->throttle->shares, share);
}

/* Serves the first N items of HELD. The reply to a part of a Fetch or a Place has no
 * sequence number, so the client regards the request as open until its last part.
 * Returns false if the whole request was refused. */
static bool serve_items (links_t *links, conn_t *conn, const held_t *held, size_t n)
{
    job_t *job = held->job;
    Dfs__Envelope *env = job->env;
    const size_t count = items_count (env);
    const uint64_t seq = env->seq;

    held_prepare_reply (links, held, conn->session);
    if (n < count) {
        items_set_count (env, n);
        env->seq = 0;
    }
    arena_reset (links->scratch);
    int rc = links->throttle->serve (links, conn, job);
    if (n < count) {
        env->seq = seq;
        items_set_count (env, count);
        items_remove (env, 0, n);
    }
    if (rc < 0)
        reply_error (links, job, rc, job->err.text);
    return rc >= 0;
}

/* Serves the items of HELD, the first entry of QUEUE, that are due. Returns true if
 * HELD is finished. */
static bool serve_first (links_t *links, conn_t *conn, held_queue_t *queue,
                         const held_t *held)
{
    const size_t count = items_count (held->job->env);
    size_t n = 0;

    if (held->reply) {
        arena_reset (links->scratch);
        reply_send (links, held->job);
        return true;
    }
    while (n < count && queue->due <= links->now) {
        shares_count (links->throttle->shares, queue->share,
                      queue->reserved.of[RATE_OPS]);
        if (++n < count)
            held_reserve (links, queue, held, n);
    }
    if (serve_items (links, conn, held, n))
        return n == count;
    if (n < count)
        rates_refund (queue->account, &queue->reserved);
    return true;
}

/* Serves all that is due in QUEUE. Returns false if the queue no longer exists. */
static bool serve_queue (links_t *links, held_queue_t *queue)
{
    throttle_t *self = links->throttle;
    conn_t *conn = map_get (links->front.by_number, queue->conn);

    if (!conn || !conn->session || conn->session->id != queue->session) {
        held_discard (self, queue);
        return false;
    }
    list_remove (&queue->deferred);
    while (queue->due <= links->now) {
        held_t *held = held_first (queue);

        if (must_yield (links, queue->share, held->job->env, &queue->reserved)) {
            list_push (&self->deferred, &queue->deferred);
            break;
        }
        if (!serve_first (links, conn, queue, held))
            break;
        held_remove (self, queue, held);
        if (!held_advance (links, queue))
            return false;
    }
    if (queue->notice_at <= links->now)
        held_notice (links, queue, conn->session);
    held_wake_at (self, queue->due > links->now ? queue->due : links->now);
    held_wake_at (self, queue->notice_at);
    return true;
}

void throttle_flush (links_t *links)
{
    throttle_t *self = links->throttle;
    list_t queues = {0};

    shares_decay (self->shares, links->now);
    /* The broker's queue may have become shorter in this wakeup. */
    while (!list_empty (&self->deferred)) {
        held_queue_t *queue = LIST_OF (self->deferred.next, held_queue_t, deferred);

        if (must_yield (links, queue->share, held_first (queue)->job->env,
                        &queue->reserved))
            break;
        serve_queue (links, queue);
    }
    if (links->now < self->wake)
        return;
    self->wake = UINT64_MAX;
    list_move_all (&queues, &self->queues);
    LIST_EACH (held_queue_t, queue, &queues, node)
        serve_queue (links, queue);
    /* The queues that have reserved again in this pass come last. */
    list_move_all (&queues, &self->queues);
    list_move_all (&self->queues, &queues);
}

uint64_t throttle_wake (const throttle_t *self)
{
    return self->wake;
}

/* --- admission --- */

static enum held_class class_of (const Dfs__Envelope *env)
{
    switch (request_row (env)->cost) {
    case COST_PIECES:
        return HELD_READS;
    case COST_CHUNKS:
        return HELD_CHUNKS;
    case COST_CHANGES:
        return HELD_CHANGES;
    default:
        return HELD_LOOKUPS;
    }
}

static void hold (links_t *links, const conn_t *conn, enum held_class class, job_t *job,
                  bool reply)
{
    held_queue_t *queue = held_add (links, conn, class, job, reply);

    if (queue)
        serve_queue (links, queue);
    else
        reply_error (links, job, DFS_EAGAIN, TOO_MANY_TEXT);
}

bool throttle_request (links_t *links, conn_t *conn, job_t *job)
{
    throttle_t *self = links->throttle;
    const enum held_class class = class_of (job->env);
    const size_t count = items_count (job->env);

    if (count == 0 || count > ITEMS_MAX || request_row (job->env)->cost == COST_FREE)
        return false;
    const bool any_held = !list_empty (&self->queues);
    if (any_held && held_is_repeat (links, conn, class, job))
        return true;
    const rate_account_t *account = rates_account (self->rates, job->user);
    user_share_t *share = shares_get (self->shares, account->share, account->weight);
    const rate_cost_t cost = items_cost (job->env, 0, items_count (job->env));
    if ((any_held && held_find (self, conn, class)) ||
        must_yield (links, share, job->env, &cost) ||
        !rates_take (account, &cost, links->now)) {
        hold (links, conn, class, job, false);
        return true;
    }
    shares_count (self->shares, share, cost.of[RATE_OPS]);
    return false;
}

bool throttle_reply (links_t *links, job_t *job)
{
    const rate_cost_t cost = items_reply_cost (&job->answer);

    if (cost.of[RATE_READ] == 0 ||
        rates_take (rates_account (links->throttle->rates, job->user), &cost,
                    links->now))
        return false;
    /* Without its session, the client repeats the request. */
    const conn_t *conn = link_by_route (&links->front, &job->from.route);
    if (conn && conn->session && conn->session->id == job->session)
        hold (links, conn, HELD_READS, job, true);
    return true;
}

/* --- refunds --- */

void throttle_refund_write (links_t *links, const session_t *session, uint64_t bytes)
{
    const rate_account_t *account = throttle_account (links, session);
    const rate_cost_t cost = {.of[RATE_WRITE] = bytes};

    if (account->n == 0 || bytes == 0)
        return;
    rates_refund (account, &cost);
    held_queue_t *queue =
        session->conn ? held_find (links->throttle, session->conn, HELD_CHUNKS) : NULL;
    if (!queue)
        return;
    /* The next chunk need not wait for the refunded ones. */
    rates_refund (account, &queue->reserved);
    uint64_t due = rates_reserve (account, &queue->reserved, links->now);
    if (due < queue->due) {
        queue->due = due;
        serve_queue (links, queue);
    }
}

static int compare_piece (const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return x < y ? -1 : x > y;
}

/* Removes the pieces in the sorted CANCEL from the Fetch in ENV. An empty CANCEL
 * matches all pieces. Returns true if the first piece was removed. */
static bool remove_canceled (Dfs__Envelope *env, const Dfs__Cancel *cancel)
{
    bool removed = false;

    for (size_t i = env->fetch->n_pieces; i-- > 0;) {
        removed = cancel->n_pieces == 0 ||
                  bsearch (&env->fetch->pieces[i]->piece, cancel->pieces,
                           cancel->n_pieces, sizeof *cancel->pieces, compare_piece);
        if (removed)
            items_remove (env, i, 1);
    }
    return removed;
}

void throttle_cancel (links_t *links, const conn_t *conn, Dfs__Cancel *cancel)
{
    held_queue_t *queue = held_find (links->throttle, conn, HELD_READS);
    bool first = true, paid_removed = false;

    if (!queue)
        return;
    if (cancel->n_pieces > 1)
        qsort (cancel->pieces, cancel->n_pieces, sizeof *cancel->pieces, compare_piece);
    LIST_EACH (held_t, held, &queue->held, node) {
        Dfs__Envelope *env = held->job->env;

        if (!held->reply && remove_canceled (env, cancel) && first)
            paid_removed = true;
        first = false;
        if (items_count (env) > 0)
            continue;
        reply_with (links, held->job, items_refusal (links->scratch, env, 0));
        held_remove (links->throttle, queue, held);
    }
    if (paid_removed) {
        rates_refund (queue->account, &queue->reserved);
        held_advance (links, queue);
    }
}
