/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps waiting clients from timing out, and recognizes the requests that they repeat.
 *
 * A notice is a DFS_EAGAIN with Status.held. Clients of releases 1 and 2 do not know
 * that flag. They repeat the request, and they give up on single items after a fixed
 * time. The broker returns such items to them first, except for the first item of a
 * queue, which keeps the session's turn. */
#include "broker/links/limits/throttle_private.h"
#include "broker/links/transport/reply.h"
#include "msgs/features.h"

/* Older clients wait 10 s for a piece and 20 s for a grant. A notice may be 2 s late.
 */
#define OLD_PIECE_WAIT (7 * SEC)
#define OLD_CHUNK_WAIT (15 * SEC)
#define OLD_PIECE_SLOW (200 * MS) /* soon after this, they blame the worker */

static void send_notice (links_t *links, session_t *session, uint64_t seq)
{
    static char text[] = "the request waits for a rate limit or for other users";
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Status status = DFS__STATUS__INIT;

    status.code = DFS_EAGAIN;
    status.text = text;
    message_set (&status, held, true);
    message_set (&env, seq, seq);
    env.status = &status;
    reply_to_session (links, session, &env);
}

/* Returns true if an older client is about to give up on the items of HELD. It repeats
 * changes in a new message after any notice. */
static bool is_overdue (const links_t *links, const held_queue_t *queue,
                        const held_t *held)
{
    uint64_t wait = queue->class == HELD_READS    ? OLD_PIECE_WAIT
                    : queue->class == HELD_CHUNKS ? OLD_CHUNK_WAIT
                                                  : 0;

    return items_separable (held->job->env) && links->now - held->since >= wait;
}

/* Refuses the items of HELD, so that an older client asks for them again. The first
 * item of QUEUE stays. */
static void return_items (links_t *links, held_queue_t *queue, held_t *held,
                          session_t *session)
{
    Dfs__Envelope *env = held->job->env;
    bool first = held == held_first (queue), changes = queue->class == HELD_CHANGES;

    arena_reset (links->scratch);
    /* The refusal of a change is also the notice for the change that stays. */
    reply_to_session_id (links, session->id, first ? 0 : env->seq,
                         items_refusal (links->scratch, env, first && !changes));
    if (!first) {
        held_remove (links->throttle, queue, held);
        return;
    }
    items_set_count (env, 1);
    if (!changes)
        send_notice (links, session, env->seq);
}

void held_notice (links_t *links, held_queue_t *queue, session_t *session)
{
    LIST_EACH (held_t, held, &queue->held, node)
        if (session->level < FEATURE_HELD_REQUESTS && is_overdue (links, queue, held))
            return_items (links, queue, held, session);
        else
            send_notice (links, session, held->job->env->seq);
    queue->notice_at = links->now + queue->notice_interval;
}

static bool holds_seq (throttle_t *self, const conn_t *conn, uint64_t seq)
{
    for (int class = 0; class < HELD_CLASSES; class ++) {
        const held_queue_t *queue = held_find (self, conn, (enum held_class) class);

        if (!queue)
            continue;
        LIST_EACH (const held_t, held, &queue->held, node)
            if (held->job->env->seq == seq)
                return true;
    }
    return false;
}

bool held_is_repeat (links_t *links, const conn_t *conn, enum held_class class,
                     job_t *job)
{
    Dfs__Envelope *env = job->env;

    if (env->seq != 0 && holds_seq (links->throttle, conn, env->seq))
        return true;
    const held_queue_t *queue = held_find (links->throttle, conn, class);
    const held_t *first = queue ? held_first (queue) : NULL;
    if (!first || conn->session->level >= FEATURE_HELD_REQUESTS ||
        !is_overdue (links, queue, first))
        return false;
    for (size_t i = items_count (env); i-- > 0;)
        if (items_repeats (first->job->env, env, i))
            items_remove (env, i, 1);
    if (items_count (env) > 0)
        return false;
    reply_with (links, job, items_refusal (links->scratch, env, 0));
    return true;
}

/* An older client measures a worker's delay from the time of its Fetch. It would cancel
 * a held piece as soon as it learns the worker, but it accepts the data without that.
 */
void held_prepare_reply (const links_t *links, const held_t *held, session_t *session)
{
    if (session->level < FEATURE_HELD_REQUESTS &&
        held->job->env->body_case == DFS__ENVELOPE__BODY_FETCH &&
        links->now - held->since >= OLD_PIECE_SLOW)
        session->hide_workers_until = links->now + SEC;
}
