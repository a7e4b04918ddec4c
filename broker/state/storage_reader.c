/* SPDX-License-Identifier: MPL-2.0 */
/* The reader thread: what takes long, and what is asked about a moment that has passed.
 * It sees only what is committed. */
#include <pthread.h>
#include <stdlib.h>

#include "broker/namespace/query/erase_check.h"
#include "broker/namespace/query/shred_check.h"
#include "broker/state/storage_private.h"
#include "common/clock.h"
#include "common/log.h"

#define POLICY_RECORDS 20000 /* looked at before others have their turn */

/* Everything acknowledged before it was asked must be in there, as far as it changes
 * the answer: a moment that has passed stays as it was. */
bool storage_reader_knows (const storage_t *self, const job_t *job)
{
    const request_row_t *row = request_row (job->env);
    const uint64_t at = request_subject (job->env).at;

    if (at && row->properties & READ_PAST)
        return namespace_readers_know (self->tables.ns, at) &&
               namespace_access_committed (self->tables.ns, job->user);
    const bool durable = job->index <= namespace_durable (self->tables.ns);
    if (job->env->body_case == DFS__ENVELOPE__BODY_LIST)
        return durable ||
               namespace_listing_committed (self->tables.ns, job->env->list, job->user);
    return row->thread == ON_READER && durable;
}

/* A listing, or a history. */
static void read_listing (storage_t *self, job_t *job)
{
    const Dfs__List *list =
        job->env->body_case == DFS__ENVELOPE__BODY_LIST ? job->env->list : NULL;
    Dfs__Listing *listing = NULL;
    Dfs__HistoryReply *history = NULL;
    dfs_error_t err;

    if (job->expires && clock_mono () >= job->expires) /* nobody waits for it */
        return;
    namespace_reader_lost (self->reader, job->lost);
    namespace_reader_ask_as (self->reader, job->user);
    int code = list ? namespace_list (self->reader, list, job->out, &listing, &err)
                    : namespace_history (self->reader, job->env->history, job->out,
                                         &history, &err);
    namespace_reader_ask_as (self->reader, 0);
    namespace_reader_lost (self->reader, NULL);
    if (code < 0)
        job_refuse (job, code, err.text);
    else
        envelope_put (&job->answer, list ? &listing->base : &history->base);
}

/* What is asked about a moment. */
static void read_moment (storage_t *self, job_t *job)
{
    tables_t tables = {.handle_key = self->tables.handle_key,
                       .hmac_id = self->tables.hmac_id,
                       .master_keys = self->tables.master_keys};
    dfs_error_t err;

    tables.ns = namespace_reader_begin (self->reader, &err);
    if (!tables.ns) {
        job_refuse (job, err.code, err.text);
        return;
    }
    lookup_job (&tables, job);
    namespace_reader_end (self->reader);
}

static void read_job (storage_t *self, job_t *job)
{
    namespace_reader_use_token (self->reader, job->token);
    if (request_row (job->env)->thread == ON_READER) {
        read_listing (self, job);
        atomic_fetch_sub (&self->listings, 1);
    } else
        read_moment (self, job);
    namespace_reader_use_token (self->reader, NULL);
    const bool suspects = job->lost && job->lost->n_suspects > 0 &&
                          job->answer.body_case == DFS__ENVELOPE__BODY_LISTING;

    mailbox_push (suspects ? self->in : self->config.out, job);
}

/* A piece at a time: listings do not wait for all of it. */
static void read_policy (storage_t *self, mail_totals_t *mail)
{
    dfs_error_t err;

    mail->code = namespace_policy_use (self->reader, &mail->use, POLICY_RECORDS, &err);
    if (mail->code < 0)
        log_error ("policy_use", "err=\"%s\"", err.text);
    else if (!mail->job && mail->use.directories + mail->use.files > 0)
        mail->code = 0; /* a health condition needs no counts */
    mailbox_push (mail->code > 0 ? self->reader_in : self->config.out, mail);
}

static void check_change (storage_t *self, mail_change_t *mail)
{
    mail->commit.code =
        mail->erase ? erase_check_step (self->reader, mail->erase, POLICY_RECORDS)
                    : shred_check_step (self->reader, mail->shred, POLICY_RECORDS);
    mailbox_push (mail->commit.code > 0 ? self->reader_in : self->config.out, mail);
}

uint64_t storage_reader_busy_since (const storage_t *self)
{
    return atomic_load (&self->reader_busy_since);
}

static void *reader_main (void *arg)
{
    storage_t *self = arg;

    for (;;) {
        atomic_store (&self->reader_busy_since, 0);
        mail_t *mail = mailbox_wait (self->reader_in, -1);
        if (mail == NULL)
            continue;
        if (mail->kind == MAIL_STOP) {
            mail_free (mail);
            return NULL;
        }
        atomic_store (&self->reader_busy_since, clock_mono ());
        if (mail->kind == MAIL_TOTALS)
            read_policy (self, (mail_totals_t *)mail);
        else if (mail->kind == MAIL_CHANGE)
            check_change (self, (mail_change_t *)mail);
        else
            read_job (self, (job_t *)mail);
    }
}

void storage_start_reader (storage_t *self)
{
    if (pthread_create (&self->reader_thread, NULL, reader_main, self))
        abort ();
    self->reading = true;
    self->selfcheck = selfcheck_new (self);
}

void storage_stop_reader (storage_t *self)
{
    if (!self->reading)
        return;
    selfcheck_destroy (&self->selfcheck);
    mailbox_push (self->reader_in, mail_new (MAIL_STOP, sizeof (mail_t)));
    pthread_join (self->reader_thread, NULL);
    self->reading = false;
}
