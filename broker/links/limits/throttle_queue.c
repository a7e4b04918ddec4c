/* SPDX-License-Identifier: MPL-2.0 */
/* Manages the queues of held requests, their memory and their reservations. */
#include <stdlib.h>

#include "broker/links/limits/throttle_private.h"
#include "common/memory.h"

#define HELD_BYTES_USER (32 * MIB)
#define HELD_BYTES_ALL  (256 * MIB)
#define WAKE_STEP       (5 * MS) /* items that are due in one step are served together */
#define NOTICE_MIN      (100 * MS)
#define NOTICE_MAX      (2 * SEC)

static uint64_t key_of (uint64_t conn, enum held_class class)
{
    return conn * HELD_CLASSES + class;
}

held_queue_t *held_find (throttle_t *self, const conn_t *conn, enum held_class class)
{
    held_queue_t *queue = map_get (self->by_conn, key_of (conn->number, class));

    if (queue && (!conn->session || conn->session->id != queue->session)) {
        held_discard (self, queue);
        return NULL;
    }
    return queue;
}

held_t *held_first (const held_queue_t *queue)
{
    return list_empty (&queue->held) ? NULL : LIST_OF (queue->held.next, held_t, node);
}

void held_wake_at (throttle_t *self, uint64_t when)
{
    when += WAKE_STEP - when % WAKE_STEP;
    if (when < self->wake)
        self->wake = when;
}

void held_reserve (links_t *links, held_queue_t *queue, const held_t *held, size_t i)
{
    throttle_t *self = links->throttle;

    queue->reserved = held->reply ? items_reply_cost (&held->job->answer)
                                  : items_cost (held->job->env, i, 1);
    queue->due = rates_reserve (queue->account, &queue->reserved, links->now);
    list_remove (&queue->node);
    list_push (&self->queues, &queue->node);
    held_wake_at (self, queue->due);
}

/* A client must get several notices within its timeout. */
static uint64_t notice_interval (const job_t *job)
{
    uint64_t interval =
        job->env->has_time_left_ms ? job->env->time_left_ms * MS / 4 : NOTICE_MAX;

    return interval < NOTICE_MIN   ? NOTICE_MIN
           : interval > NOTICE_MAX ? NOTICE_MAX
                                   : interval;
}

static held_queue_t *new_queue (throttle_t *self, const conn_t *conn,
                                enum held_class class, const job_t *job)
{
    held_queue_t *queue = memory_zalloc (sizeof *queue);

    queue->conn = conn->number;
    queue->class = class;
    queue->session = job->session;
    queue->user = job->user;
    queue->account = rates_account (self->rates, job->user);
    queue->share =
        shares_get (self->shares, queue->account->share, queue->account->weight);
    queue->notice_at = queue->notice_interval = UINT64_MAX;
    map_put (self->by_conn, key_of (conn->number, class), queue);
    return queue;
}

/* Each user may hold one request in any case, so that nobody is locked out. */
static bool has_space (throttle_t *self, uint32_t user, size_t bytes)
{
    const rate_account_t *account = rates_account (self->rates, user);
    size_t used =
        shares_get (self->shares, account->share, account->weight)->held_bytes;

    return used == 0 || (used + bytes <= HELD_BYTES_USER &&
                         self->held_bytes + bytes <= HELD_BYTES_ALL);
}

/* The time that a request is held is not a slow reply of the broker. */
static void stop_timing (session_t *session, uint64_t seq)
{
    for (size_t i = 0; i < SESSION_RECENT; i++)
        if (session->recent[i].seq == seq)
            session->recent[i].seq = 0;
}

held_queue_t *held_add (links_t *links, const conn_t *conn, enum held_class class,
                        job_t *job, bool reply)
{
    throttle_t *self = links->throttle;
    size_t bytes = sizeof *job + arena_size (job->arena) + arena_size (job->out);
    uint64_t interval = notice_interval (job);

    if (!has_space (self, job->user, bytes))
        return NULL;
    held_queue_t *queue = held_find (self, conn, class);
    if (!queue)
        queue = new_queue (self, conn, class, job);
    held_t *held = memory_zalloc (sizeof *held);
    *held = (held_t){.job = job, .reply = reply, .since = links->now, .bytes = bytes};
    job->refs++;
    stop_timing (conn->session, job->env->seq);
    list_push (&queue->held, &held->node);
    queue->share->held_bytes += bytes;
    self->held_bytes += bytes;
    if (interval < queue->notice_interval)
        queue->notice_interval = interval;
    if (links->now + interval < queue->notice_at)
        queue->notice_at = links->now + interval;
    held_wake_at (self, queue->notice_at);
    if (held == held_first (queue))
        held_reserve (links, queue, held, 0);
    return queue;
}

void held_remove (throttle_t *self, held_queue_t *queue, held_t *held)
{
    queue->share->held_bytes -= held->bytes;
    self->held_bytes -= held->bytes;
    list_remove (&held->node);
    job_release (held->job);
    free (held);
}

static void free_queue (throttle_t *self, held_queue_t *queue)
{
    map_remove (self->by_conn, key_of (queue->conn, queue->class));
    list_remove (&queue->node);
    list_remove (&queue->deferred);
    free (queue);
}

bool held_advance (links_t *links, held_queue_t *queue)
{
    const held_t *held = held_first (queue);

    if (!held) {
        free_queue (links->throttle, queue);
        return false;
    }
    held_reserve (links, queue, held, 0);
    return true;
}

void held_discard (throttle_t *self, held_queue_t *queue)
{
    rates_refund (queue->account, &queue->reserved);
    LIST_EACH (held_t, held, &queue->held, node)
        held_remove (self, queue, held);
    free_queue (self, queue);
}
