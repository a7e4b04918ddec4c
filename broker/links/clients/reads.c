/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the batches of linearizable reads and the limits on listings. */
#include "broker/links/clients/reads.h"

#include <stdlib.h>
#include <sys/param.h>

#include "broker/links/transport/reply.h"
#include "common/memory.h"
#include "msgs/transport/request.h"

#define CONFIRM_TIMEOUT (3 * SEC)
#define LISTING_MAX     256 /* listings in flight, in total and for each session */
#define LISTING_SESSION 16

/* Reads that share one confirmation. */
typedef struct read_batch {
    list_t node;
    uint64_t cookie;
    uint64_t requested_at; /* monotonic */
    bool confirmed;
    uint64_t index; /* must be applied before the reads run */
    list_t jobs;    /* the batch holds a reference to each job */
} read_batch_t;

struct reads {
    list_t batches;   /* waiting for a confirmation or for their index */
    list_t collected; /* jobs of this wakeup */
    uint64_t last_cookie;
    link_handler_f *serve;
};

reads_t *reads_new (link_handler_f *serve)
{
    reads_t *self = memory_zalloc (sizeof *self);

    self->serve = serve;
    return self;
}

void reads_destroy (reads_t **self_p)
{
    reads_t *self = *self_p;

    if (!self)
        return;
    jobs_release (&self->collected);
    LIST_EACH (read_batch_t, batch, &self->batches, node) {
        jobs_release (&batch->jobs);
        free (batch);
    }
    free (self);
    *self_p = NULL;
}

/* Counts a listing, or refuses it and returns false. Listings are slow and run one at a
 * time, so one client's listings must not starve the other clients. */
static bool admit_listing (links_t *links, job_t *job)
{
    session_t *session = clients_get (links->clients, job->session);

    if (links->n_listing >= LISTING_MAX ||
        (session && session->n_listing >= LISTING_SESSION)) {
        reply_error (links, job, DFS_EAGAIN,
                     "too many directory listings are in progress");
        return false;
    }
    links->n_listing++;
    if (session)
        session->n_listing++;
    return true;
}

void reads_submit (links_t *links, job_t *job)
{
    if (job->env->body_case != DFS__ENVELOPE__BODY_LIST)
        links->n_lookups++;
    else if (!admit_listing (links, job))
        return;
    job->refs++;
    job->log_time = links_log_time (links);
    if (request_row (job->env)->thread == ON_STORAGE_FIRST)
        storage_push_lookup (links->storage, job);
    else
        storage_push (links->storage, &job->head);
}

void reads_request_totals (links_t *links, job_t *job, uint32_t worker)
{
    mail_totals_t *mail = mail_new (MAIL_TOTALS, sizeof *mail);

    mail->job = job;
    mail->worker = worker;
    if (job->env->body_case == DFS__ENVELOPE__BODY_ADMIN &&
        job->env->admin->action == DFS__ADMIN_ACTION__ADMIN_POLICY_REMOVE)
        mail->use.policy = job->env->admin->policy->id;
    links->n_lookups++;
    storage_push (links->storage, &mail->head);
}

void reads_next_round (links_t *links, job_t *job)
{
    job->round++;
    reads_request_totals (links, job, 0);
}

void reads_submit_linearizable (links_t *links, job_t *job)
{
    if (!links_is_replicated (links)) {
        reads_submit (links, job);
        return;
    }
    job->refs++;
    links->n_lookups++;
    list_push (&links->reads->collected, &job->node);
}

void reads_flush (links_t *links)
{
    reads_t *self = links->reads;

    if (list_empty (&self->collected))
        return;
    read_batch_t *batch = memory_zalloc (sizeof *batch);
    batch->cookie = ++self->last_cookie;
    batch->requested_at = links->now;
    list_move_all (&batch->jobs, &self->collected);
    list_push (&self->batches, &batch->node);
    journal_read_point (links->journal, batch->cookie);
}

/* Another broker may be the leader by now. This error makes the client try the other
 * brokers, and then this broker again. */
static void refuse_unconfirmed (links_t *links, job_t *job)
{
    job_refuse (job, DFS_ENOTLEADER, "the leader cannot reach a quorum of brokers");
    reply_send (links, job);
}

static void finish_on_follower (links_t *links, job_t *job, int code)
{
    arena_reset (links->scratch);
    code = code < 0 ? reply_not_leader (links, job)
                    : links->reads->serve (
                          links, link_by_route (job->link, &job->from.route), job);
    if (code < 0)
        reply_error (links, job, code, job->err.text);
}

/* Users and their keys are checked in the registry, so it must be current too. */
static bool is_applied (const links_t *links, uint64_t index)
{
    return MAX (links->log_index, links->tentative) >= index && !links->directory_due;
}

/* Frees BATCH. Its reads go to the storage thread if CODE is DFS_OK, and are refused
 * otherwise. */
static void finish_batch (links_t *links, read_batch_t *batch, int code)
{
    LIST_EACH (job_t, job, &batch->jobs, node) {
        list_remove (&job->node);
        links->n_lookups--;
        if (job->on_follower)
            finish_on_follower (links, job, code);
        else if (code == DFS_OK) {
            if (request_row (job->env)->thread == ON_READER)
                job->index = MAX (links->log_index, links->tentative);
            reads_submit (links, job);
        } else if (code == DFS_ENOTLEADER)
            reply_error (links, job, reply_not_leader (links, job), job->err.text);
        else if (code == DFS_EAGAIN)
            reply_error (links, job, code,
                         "the broker is behind in applying the metadata log");
        else
            refuse_unconfirmed (links, job);
        job_release (job);
    }
    list_remove (&batch->node);
    free (batch);
}

void reads_confirmed (links_t *links, const mail_journal_t *mail)
{
    LIST_EACH (read_batch_t, batch, &links->reads->batches, node) {
        if (batch->cookie != mail->cookie)
            continue;
        batch->confirmed = true;
        batch->index = mail->index;
        if (mail->code < 0 || is_applied (links, mail->index))
            finish_batch (links, batch, mail->code);
    }
}

void reads_applied (links_t *links)
{
    LIST_EACH (read_batch_t, batch, &links->reads->batches, node)
        if (batch->confirmed && is_applied (links, batch->index))
            finish_batch (links, batch, DFS_OK);
}

void reads_tick (links_t *links)
{
    LIST_EACH (read_batch_t, batch, &links->reads->batches, node)
        if (links->now - batch->requested_at >= CONFIRM_TIMEOUT)
            finish_batch (links, batch, batch->confirmed ? DFS_EAGAIN : DFS_EUNAVAIL);
}

void reads_step_down (links_t *links)
{
    reads_flush (links);
    LIST_EACH (read_batch_t, batch, &links->reads->batches, node)
        finish_batch (links, batch, DFS_ENOTLEADER);
}
