/* SPDX-License-Identifier: MPL-2.0 */
/* Handles the Admin requests that transfer the leadership or change the set of brokers.
 * The journal performs the operation in the background, and the client
 * repeats its request until the reply has the outcome. This code runs on the reactor
 * thread. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/links/clients/frontend.h"
#include "broker/links/transport/reply.h"
#include "common/memory.h"
#include "msgs/auth/broker_list.h"
#include "msgs/check.h"
#include "msgs/features.h"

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

void frontend_announce_brokers (links_t *self)
{
    Dfs__Ping ping = DFS__PING__INIT;
    size_t pos = 0;

    arena_reset (self->broker_list_arena);
    self->broker_list =
        broker_list_announce (self->config.cluster, self->broker_list_arena);
    for (session_t *session; (session = map_next (self->clients->by_id, &pos));) {
        Dfs__Envelope env = DFS__ENVELOPE__INIT;
        env.broker_list = self->broker_list;
        envelope_put (&env, &ping.base);
        if (session->level >= FEATURE_BROKER_CHANGES)
            reply_to_session (self, session, &env);
    }
}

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

/* A change takes effect before it is committed, so a removal that leaves no reachable
 * majority would stop the cluster. */
static int check_removal (links_t *self, const char *broker, dfs_error_t *err)
{
    journal_stats_t journal;
    size_t voters = 0, healthy = 0;

    journal_stats (self->journal, &journal);
    for (size_t i = 0; i < journal.n_members; i++) {
        const journal_member_t *member = &journal.members[i];
        if (member->part == JOURNAL_VOTER && strcmp (member->name, broker) != 0) {
            voters++;
            healthy += member->connected && member->trouble == JOURNAL_WELL;
        }
    }
    return healthy > voters / 2 ? 0
                                : fail (err, DFS_EINUSE,
                                        "the quorum needs this broker, because only "
                                        "%zu of the %zu other voters are healthy",
                                        healthy, voters);
}

/* An outcome that no client has collected must not answer a request after a later
 * change. */
static void forget_outcomes (links_t *self, const char *broker)
{
    LIST_EACH (broker_op_t, op, &self->broker_ops, node)
        if (op->ended && strcmp (op->broker, broker) == 0) {
            list_remove (&op->node);
            free (op);
        }
}

static broker_op_t *start_op (links_t *self, Dfs__AdminAction action,
                              const char *broker)
{
    static uint64_t last; /* reactor thread only */
    broker_op_t *op = memory_zalloc (sizeof *op);

    forget_outcomes (self, broker);
    op->cookie = ++last;
    op->action = action;
    snprintf (op->broker, sizeof op->broker, "%s", broker);
    list_push (&self->broker_ops, &op->node);
    log_info ("brokers_admin", "action=%d broker=%s", (int)action, broker);
    if (action == DFS__ADMIN_ACTION__ADMIN_BROKERS_TRANSFER)
        journal_transfer (self->journal, broker, op->cookie);
    else if (action == DFS__ADMIN_ACTION__ADMIN_BROKERS_REMOVE)
        journal_replace (self->journal, broker, NULL, op->cookie);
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
    bool removes = request->action == DFS__ADMIN_ACTION__ADMIN_BROKERS_REMOVE;
    if (!removes && !cluster_broker (self->config.cluster, request->broker))
        return fail (&job->err, DFS_ENOENT, "no such broker");
    if (request->action == DFS__ADMIN_ACTION__ADMIN_BROKERS_TRANSFER &&
        strcmp (request->broker, self->config.broker->name) == 0)
        return reply_admin_done (self, job);
    LIST_EACH (broker_op_t, e, &self->broker_ops, node)
        if (e->action == request->action && strcmp (e->broker, request->broker) == 0)
            op = e;
    if (!op && removes && check_removal (self, request->broker, &job->err) < 0)
        return job->err.code;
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
