/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the waiting Events requests and the leases of the queues. */
#include "broker/links/clients/event_reads.h"

#include <stdlib.h>
#include <sys/param.h>

#include "broker/links/clients/reads.h"
#include "broker/links/transport/reply.h"
#include "common/memory.h"
#include "msgs/path.h"

#define INTERVAL  (50 * MS) /* between two lookups for a waiting request */
#define WAIT_MAX  (2 * SEC)
#define LEASE_MAX (60 * SEC)

enum { WAITING_WATCHES = 256, WAITING_MAX = 512 };

typedef struct lease {
    uint64_t session, until;
} lease_t;

typedef struct event_reads {
    list_t waiting; /* holds a reference to each job */
    size_t n_waiting;
    uint64_t index;   /* the lowest log index that they have seen */
    uint64_t timeout; /* their earliest `wait_until` */
    uint64_t flushed_at;
    map_t *leases; /* by the ID of the queue */
} event_reads_t;

static void submit (links_t *links, job_t *job)
{
    job->index = links->log_index;
    reads_submit (links, job);
}

int event_reads_request (links_t *links, conn_t *conn, job_t *job)
{
    const Dfs__Events *request = job->env->events;

    (void)conn;
    if (request->path.len > PATH_MAX_LEN)
        return fail (&job->err, DFS_EPROTO,
                     "invalid Events request: the path is too long");
    uint64_t wait = MIN (request->wait_ms * MS, WAIT_MAX);
    if (job->expires)
        wait = MIN (wait, job->env->time_left_ms * MS / 2);
    if (request->has_path ? request->after != 0 : request->target != NULL)
        job->wait_until = links->now + wait;
    submit (links, job);
    return DFS_OK;
}

/* The last reader under the previous leader may still be delivering its events, so it
 * gets the first lease. A reader has no lease while its receiver fails, so the check
 * before a removal also fails as long as that reader is connected. */
static bool take_lease (links_t *links, const job_t *job, const Dfs__EventQueue *queue)
{
    const Dfs__Events *request = job->env->events;
    const uint64_t until = links->now + MIN (request->lease_ms * MS, LEASE_MAX);
    const bool removes = request->after == UINT64_MAX && !request->lease_ms;
    lease_t *lease = map_get (links->event_reads->leases, queue->id);

    if (!lease) {
        lease = memory_alloc (sizeof *lease);
        *lease = (lease_t){queue->reader, queue->reader ? until : 0};
        map_put (links->event_reads->leases, queue->id, lease);
    }
    const session_t *reader = clients_get (links->clients, lease->session);
    if (lease->session != job->session &&
        (links->now < lease->until || (removes && reader && reader->conn)))
        return false;
    *lease = (lease_t){job->session, until};
    return true;
}

static void keep_waiting (event_reads_t *self, job_t *job)
{
    const bool first = self->n_waiting++ == 0;

    self->index = first ? job->index : MIN (self->index, job->index);
    self->timeout = first ? job->wait_until : MIN (self->timeout, job->wait_until);
    list_push (&self->waiting, &job->node);
}

void event_reads_done (links_t *links, job_t *job)
{
    const Dfs__EventsReply *reply = job->answer.events_reply;
    Dfs__Events *request = job->env->events;

    if (!links->leads) {
        reply_error (links, job, reply_not_leader (links, job), job->err.text);
        return;
    }
    if (!links->event_reads) {
        links->event_reads = memory_zalloc (sizeof *links->event_reads);
        links->event_reads->leases = map_new (0);
    }
    if (request->target && reply->n_queues &&
        !take_lease (links, job, reply->queues[0]))
        job_refuse (job, DFS_EINUSE,
                    "a gateway is delivering the events of this target");
    else if (!reply->n_events && !reply->lost && !reply->more &&
             links->now < job->wait_until) {
        if (links->event_reads->n_waiting <
            (request->has_path ? WAITING_WATCHES : WAITING_MAX)) {
            request->after = reply->next;
            job->refs++;
            keep_waiting (links->event_reads, job);
            return;
        }
        job_refuse (job, DFS_EAGAIN, "too many clients are waiting for events");
    }
    reply_send (links, job);
}

uint64_t event_reads_wake (const links_t *links)
{
    const event_reads_t *self = links->event_reads;

    if (!self || self->n_waiting == 0)
        return UINT64_MAX;
    return links->log_index > self->index
               ? MIN (self->timeout, self->flushed_at + INTERVAL)
               : self->timeout;
}

void event_reads_flush (links_t *links)
{
    event_reads_t *self = links->event_reads;
    list_t jobs = {0};

    if (links->now < event_reads_wake (links))
        return;
    const bool repeats = links->now >= self->flushed_at + INTERVAL;
    if (repeats)
        self->flushed_at = links->now;
    self->n_waiting = 0;
    list_move_all (&jobs, &self->waiting);
    LIST_EACH (job_t, job, &jobs, node) {
        list_remove (&job->node);
        /* The session of a revoked user has ended, and gets no further event. */
        if (links->now >= job->wait_until ||
            !clients_get (links->clients, job->session))
            reply_send (links, job);
        else if (repeats && links->log_index > job->index) {
            arena_reset (job->out);
            submit (links, job);
        } else {
            keep_waiting (self, job);
            continue;
        }
        job_release (job);
    }
}

void event_reads_clear (links_t *links)
{
    if (!links->event_reads)
        return;
    jobs_release (&links->event_reads->waiting);
    map_destroy (&links->event_reads->leases, free);
    free (links->event_reads);
    links->event_reads = NULL;
}
