/* SPDX-License-Identifier: MPL-2.0 */
/* Reports the event queues that have stalled or overflowed, on the reactor thread. Each
 * call judges the previous list of the queues, and requests the next one. */
#include <inttypes.h>

#include "broker/links/conditions/conditions.h"

#define STALL_TIME (20 * SEC)

static void judge (const Dfs__EventQueue *queue, uint64_t now, condition_list_t *list)
{
    if (queue->first < queue->next && now > queue->progress_ns + STALL_TIME)
        condition_add (list, COND_EVENTS_STALLED, queue->target,
                       "webhook %s receives no events, and its queue holds %" PRIu64
                       " of at most %" PRIu32,
                       queue->target, queue->next - queue->first, queue->limit);
    if (queue->overflow)
        condition_add (list, COND_EVENTS_DROPPED, queue->target,
                       "the full queue of webhook %s has lost %" PRIu64 " event%s",
                       queue->target, queue->overflow, queue->overflow == 1 ? "" : "s");
}

void conditions_events (links_t *links, condition_list_t *list)
{
    const job_t *found = links->queues_found;

    if (!links_is_serving (links)) {
        job_release (links->queues_found);
        links->queues_found = NULL;
        return;
    }
    for (size_t i = 0; found && i < found->answer.events_reply->n_queues; i++)
        judge (found->answer.events_reply->queues[i], found->log_time, list);
    if (links->queue_scan)
        return;
    job_t *job = links->queue_scan = job_new ();
    job->env = message_new (job->arena, envelope);
    job->log_time = links_log_time (links);
    envelope_put (job->env, message_new (job->arena, events));
    envelope_answer (&job->answer, job->env);
    storage_push (links->storage, &job->head);
}

void conditions_events_done (links_t *links, job_t *job)
{
    links->queue_scan = NULL;
    if (job->answer.status)
        job_release (job);
    else {
        job_release (links->queues_found);
        links->queues_found = job;
    }
}
