/* SPDX-License-Identifier: MPL-2.0 */
/* Handles the Admin requests that transfer the leadership or replace a broker that has
 * lost its disk. The journal performs the operation in the background, and the client
 * repeats its request until the reply has the outcome. This code runs on the reactor
 * thread. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/links/clients/frontend.h"
#include "broker/links/transport/reply.h"
#include "common/memory.h"
#include "msgs/check.h"

/* A transfer or replacement that is running, or whose outcome has not been reported
 * yet. */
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
    LIST_EACH (broker_op_t, op, &self->broker_ops, node)
        free (op);
    list_init (&self->broker_ops);
}

void frontend_broker_op_done (links_t *self, const mail_journal_t *mail)
{
    LIST_EACH (broker_op_t, e, &self->broker_ops, node) {
        if (e->cookie != mail->cookie)
            continue;
        e->ended = true;
        e->code = mail->code;
        memcpy (e->text, mail->text, sizeof e->text);
        log_info ("brokers_errand", "action=%d broker=%s code=%s", (int)e->action,
                  e->broker, dfs_error_name (mail->code));
    }
}

static broker_op_t *start_op (links_t *self, Dfs__AdminAction action,
                              const char *broker)
{
    static uint64_t last; /* reactor thread only */
    broker_op_t *op = memory_zalloc (sizeof *op);

    op->cookie = ++last;
    op->action = action;
    snprintf (op->broker, sizeof op->broker, "%s", broker);
    list_push (&self->broker_ops, &op->node);
    log_info ("brokers_admin", "action=%d broker=%s", (int)action, broker);
    if (action == DFS__ADMIN_ACTION__ADMIN_BROKERS_TRANSFER)
        journal_transfer (self->journal, broker, op->cookie);
    else
        journal_replace (self->journal, broker, broker, op->cookie);
    return op;
}

int frontend_brokers (links_t *self, job_t *job)
{
    const Dfs__Admin *request = job->env->admin;
    Dfs__AdminReply out = DFS__ADMIN_REPLY__INIT;
    broker_op_t *op = NULL;
    int rc = DFS_OK;

    if (check_text (request->broker, CORE_NAME_MAX - 1, "the broker name", &job->err) <
        0)
        return job->err.code;
    if (!cluster_broker (self->config.cluster, request->broker))
        return fail (&job->err, DFS_ENOENT, "no such broker");
    if (request->action == DFS__ADMIN_ACTION__ADMIN_BROKERS_TRANSFER &&
        strcmp (request->broker, self->config.broker->name) == 0)
        return reply_admin_done (self, job);
    LIST_EACH (broker_op_t, e, &self->broker_ops, node)
        if (e->action == request->action && strcmp (e->broker, request->broker) == 0)
            op = e;
    if (!op)
        op = start_op (self, request->action, request->broker);
    out.has_going = out.going = !op->ended;
    if (op->ended) {
        if (op->code < 0)
            rc = fail (&job->err, op->code, "%s",
                       op->text[0] ? op->text : dfs_error_text (op->code));
        list_remove (&op->node);
        free (op);
    }
    return rc < 0 ? rc : reply_with (self, job, &out.base);
}
