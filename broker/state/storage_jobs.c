/* SPDX-License-Identifier: MPL-2.0 */
/* Answers the requests of clients on the storage thread, or passes them to the reader
 * thread or the backup thread. */
#include "broker/state/storage_private.h"
#include "common/clock.h"
#include "common/units.h"
#include "msgs/features.h"

#define BATCH_MAX  16
#define BATCH_TIME (MS / 10) /* a lookup that waits for the disk ends its batch */

/* Refuses the lookups of a gateway without versioning in a versioned bucket. */
static int check_gateway (namespace_t *ns, job_t *job, dfs_error_t *err)
{
    int rc = 0;

    if (job->client_level >= FEATURE_VERSIONS ||
        !(request_row (job->env)->properties & READ_OBJECTS))
        return 0;
    const request_subject_t subject = request_subject (job->env);
    for (size_t i = 0; rc == 0 && i < subject.n_paths; i++)
        rc = namespace_check_gateway (ns, job->user, job->client_level,
                                      &(where_t){subject.bases ? subject.bases[i] : 0,
                                                 subject.paths[i].data,
                                                 subject.paths[i].len},
                                      err);
    return rc;
}

/* Commits the databases for JOB. Returns false if it had to refuse JOB instead. */
static bool commit_for (storage_t *self, job_t *job)
{
    if (storage_commit (self))
        return true;
    job_refuse (job, DFS_EAGAIN, "recent changes are not committed yet: try again");
    return false;
}

static bool list_small (tables_t *tables, job_t *job)
{
    Dfs__Listing *listing;
    dfs_error_t err;
    const int rc = namespace_list_small (tables->ns, job->env->list, job->user,
                                         job->out, &listing, &err);

    if (rc < 0)
        job_refuse (job, rc, err.text);
    else if (rc > 0)
        envelope_put (&job->answer, &listing->base);
    return rc != 0;
}

/* Answers JOB, and notes the tentative entry for which its reply must wait. Returns
 * false for a listing that needs the reader. */
static bool look_up (tables_t *tables, job_t *job)
{
    tentative_t *tentative = tables->tentative;
    const unsigned properties = request_row (job->env)->properties;
    bool answered = true;

    tentative_begin_lookup (tentative, properties & READ_COMMITTED ? 0 : job->session);
    if (!(properties & READ_OBSERVED) || request_subject (job->env).at)
        tentative_read_all (tentative);
    namespace_observe (tables->ns, tentative_any (tentative) ? tentative : NULL);
    namespace_use_token (tables->ns, job->token);
    if (job->env->body_case == DFS__ENVELOPE__BODY_LIST)
        answered = list_small (tables, job);
    else
        lookup_job (tables, job);
    namespace_use_token (tables->ns, NULL);
    namespace_observe (tables->ns, NULL);
    job->head.needs = tentative->needs;
    return answered;
}

/* Returns true if JOB has an answer whose pages the caller must confirm. Otherwise it
 * has passed JOB on. */
static bool answer (storage_t *self, job_t *job)
{
    if (self->broken && !self->reading) { /* an installation has failed */
        job_refuse (job, DFS_EUNAVAIL,
                    "the metadata database of this broker has failed");
        mailbox_push (self->config.out, job);
        return false;
    }
    dfs_error_t err;
    if (check_gateway (self->tables.ns, job, &err) < 0) {
        job_refuse (job, err.code, err.text);
        return true;
    }
    const enum request_thread thread = request_row (job->env)->thread;
    bool list = job->env->body_case == DFS__ENVELOPE__BODY_LIST;
    bool known = storage_reader_knows (self, job);

    self->n_jobs++;
    if (job->lost) { /* it is back from the reader */
        const bool confirmed = lookup_lost_confirm (&self->tables, job);
        mailbox_push (confirmed ? self->config.out : self->in, job);
        return false;
    }
    if (list && !known && look_up (&self->tables, job))
        return true;
    if (thread == ON_READER) {
        if (!known && !commit_for (self, job))
            return true;
        atomic_fetch_add (&self->listings, 1);
        if (list && job->env->list->lost)
            lookup_lost_begin (&self->tables, job);
        mailbox_push (self->reader_in, job);
        return false;
    }
    /* A page of a listing may take long, so lookups do not wait for it. */
    if (known && atomic_load (&self->listings) == 0) {
        mailbox_push (self->reader_in, job);
        return false;
    }
    if (thread == ON_BACKUP) {
        job->in_force = lookup_keys_in_force (&self->tables);
        /* A backup copies only what is durable. */
        if ((namespace_durable (self->tables.ns) < job->in_force.renew ||
             backups_will_copy (self->backups, job->env->backup)) &&
            !commit_for (self, job))
            return true;
        backups_push (self->backups, job);
        return false;
    }
    look_up (&self->tables, job);
    if (!job->head.needs) /* the worker would not wait for the commit */
        steps_prefetch (self, job);
    return true;
}

void storage_do_job (storage_t *self, job_t *job)
{
    if (!answer (self, job))
        return;
    storage_check_reads (self);
    mailbox_push (self->config.out, job);
}

void storage_do_change (storage_t *self, mail_change_t *mail)
{
    const bool scans = mail->shred || mail->erase;
    const bool for_reader = scans && storage_commit (self);

    if (!scans)
        lookup_change (&self->tables, mail);
    else if (!for_reader)
        mail->commit.code = DFS_EAGAIN;
    if (mail->result)
        mail->head.needs = self->tables.tentative->last;
    storage_check_reads (self);
    mailbox_push (for_reader ? self->reader_in : self->config.out, mail);
}

void storage_do_touched (storage_t *self, mail_touched_t *mail)
{
    mail->n =
        namespace_filter_touched (self->tables.ns, mail->user, mail->inodes, mail->n);
    storage_check_reads (self);
    mailbox_push (self->config.out, mail);
}

void storage_do_totals (storage_t *self, mail_totals_t *mail)
{
    const bool for_reader = mail->use.policy && storage_commit (self);

    storage_check_cache (self);
    storage_check_disks (self);
    if (!mail->use.policy)
        lookup_totals (&self->tables, mail);
    else if (!for_reader)
        mail->code = DFS_EAGAIN;
    mailbox_push (for_reader ? self->reader_in : self->config.out, mail);
}

/* Waiting lookups share most of their pages, so they are confirmed together. */
void storage_answer_lookup (storage_t *self)
{
    job_t *answered[BATCH_MAX], *job = mailbox_pop (self->lookups);
    size_t n = 0;

    if (!job)
        return;
    const uint64_t end = clock_mono () + BATCH_TIME;
    while (job) {
        if (answer (self, job))
            answered[n++] = job;
        job = n < BATCH_MAX && clock_mono () < end ? mailbox_pop (self->lookups) : NULL;
    }
    storage_check_reads (self);
    for (size_t i = 0; i < n; i++)
        mailbox_push (self->config.out, answered[i]);
}

void tables_pause (tables_t *tables)
{
    if (tables->pausing)
        storage_answer_lookup (tables->pausing);
}
