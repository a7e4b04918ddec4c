/* SPDX-License-Identifier: MPL-2.0 */
/* What an operator does to brokers: another one leads, one that lost its disk is taken
 * in again. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/links/clients/frontend.h"
#include "broker/links/transport/reply.h"
#include "common/memory.h"
#include "msgs/check.h"

/* A transfer or an exchange that goes on, or has ended and was not told yet. */
typedef struct broker_op {
    list_t node;
    uint64_t cookie;
    bool ended;
    int code;
    char text[256];
    Dfs__AdminAction action;
    char broker[CORE_NAME_MAX];
} broker_op_t;

void frontend_broker_ops_clear (links_t *self)
{
    LIST_EACH (broker_op_t, errand, &self->errands, node)
        free (errand);
    list_init (&self->errands);
}

void frontend_broker_op_done (links_t *self, const mail_journal_t *mail)
{
    LIST_EACH (broker_op_t, e, &self->errands, node) {
        if (e->cookie != mail->cookie)
            continue;
        e->ended = true;
        e->code = mail->code;
        memcpy (e->text, mail->text, sizeof e->text);
        log_info ("brokers_errand", "action=%d broker=%s code=%s", (int)e->action,
                  e->broker, dfs_error_name (mail->code));
    }
}

static broker_op_t *begin (links_t *self, Dfs__AdminAction action,
                               const char *broker)
{
    static uint64_t last; /* reactor thread only */
    broker_op_t *errand = memory_zalloc (sizeof *errand);

    errand->cookie = ++last;
    errand->action = action;
    snprintf (errand->broker, sizeof errand->broker, "%s", broker);
    list_push (&self->errands, &errand->node);
    log_info ("brokers_admin", "action=%d broker=%s", (int)action, broker);
    if (action == DFS__ADMIN_ACTION__ADMIN_BROKERS_TRANSFER)
        journal_transfer (self->journal, broker, errand->cookie);
    else
        journal_replace (self->journal, broker, broker, errand->cookie);
    return errand;
}

int frontend_brokers (links_t *self, job_t *job)
{
    const Dfs__Admin *ask = job->env->admin;
    Dfs__AdminReply out = DFS__ADMIN_REPLY__INIT;
    broker_op_t *errand = NULL;
    int rc = DFS_OK;

    if (check_text (ask->broker, CORE_NAME_MAX - 1, "the broker name", &job->err) < 0)
        return job->err.code;
    if (!cluster_broker (self->config.cluster, ask->broker))
        return fail (&job->err, DFS_ENOENT, "no such broker");
    if (ask->action == DFS__ADMIN_ACTION__ADMIN_BROKERS_TRANSFER &&
        strcmp (ask->broker, self->config.broker->name) == 0)
        return reply_admin_done (self, job);
    LIST_EACH (broker_op_t, e, &self->errands, node)
        if (e->action == ask->action && strcmp (e->broker, ask->broker) == 0)
            errand = e;
    if (!errand)
        errand = begin (self, ask->action, ask->broker);
    out.has_going = out.going = !errand->ended;
    if (errand->ended) {
        if (errand->code < 0)
            rc = fail (&job->err, errand->code, "%s",
                       errand->text[0] ? errand->text : dfs_error_text (errand->code));
        list_remove (&errand->node);
        free (errand);
    }
    return rc < 0 ? rc : reply_with (self, job, &out.base);
}
