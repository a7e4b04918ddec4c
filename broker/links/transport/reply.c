/* SPDX-License-Identifier: MPL-2.0 */
/* Implements replies and notifications, and logs refused and slow requests. */
#include "broker/links/transport/reply.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "broker/links/transport/outbox.h"
#include "common/clock.h"

/* Errors below this exit status describe the file, such as "not found" or "exists", and
 * are ordinary results. The other errors are refusals. */
#define REFUSAL_STATUS 5

static void log_send_failure (links_t *self, const link_t *link,
                              const envelope_from_t *from, int code)
{
    if (code == DFS_EAGAIN)
        links_log_dropped (self, link->name, from,
                           "the peer is not reading its replies");
    else if (code != DFS_EUNAVAIL)
        links_log_dropped (self, link->name, from, dfs_error_name (code));
}

static int send_job_reply (job_t *job)
{
    conn_t *conn = link_by_route (job->link, &job->from.route);

    return conn ? outbox_send (job->link, conn, &job->answer)
                : envelope_send (job->link->sock, &job->from.route, 0, &job->answer);
}

/* Logs an error reply with the trace ID of its request. */
static void log_refusal (const job_t *job)
{
    const Dfs__Status *status = job->answer.status;
    char text[256];

    if (!job->answer.has_trace || !status || status->code >= 0)
        return;
    enum log_level level =
        dfs_error_status (status->code) >= REFUSAL_STATUS ? LOG_INFO : LOG_DEBUG;
    if (log_get_level () >= level)
        log_event (level, "refused", "req=%016" PRIx64 " code=%s err=%s",
                   job->answer.trace, dfs_error_name (status->code),
                   log_quote (text, sizeof text, status->text ? status->text : ""));
}

/* Measures the latency of the request that ANSWER replies to. A slow request is logged,
 * and a traced session receives the time in the reply. */
static void record_latency (links_t *self, session_t *session, Dfs__Envelope *answer)
{
    if (!answer->has_seq || answer->seq == 0)
        return;
    for (size_t i = 0; i < SESSION_RECENT; i++) {
        if (session->recent[i].seq != answer->seq)
            continue;
        uint64_t now = clock_mono ();
        uint64_t spent = now > session->recent[i].received_at
                             ? now - session->recent[i].received_at
                             : 0;

        session->recent[i].seq = 0;
        if (log_is_slow (spent))
            log_warn ("slow", "req=%016" PRIx64 " kind=%s ms=%" PRIu64,
                      session->recent[i].trace, session->recent[i].kind,
                      (uint64_t)(spent / MS));
        if (session->traced) {
            message_set (answer, spent_us, spent / 1000);
            answer->node = self->config.broker->name;
            answer->kind = (char *)(uintptr_t)session->recent[i].kind;
        }
        return;
    }
}

int reply_send (links_t *self, job_t *job)
{
    session_t *session =
        job->session ? clients_get (self->clients, job->session) : NULL;

    log_refusal (job);
    if (session)
        record_latency (self, session, &job->answer);
    int rc = send_job_reply (job);

    if (rc == DFS_ETOOBIG) {
        job_refuse (job, DFS_ETOOBIG, "the reply is too large for one message");
        rc = send_job_reply (job);
    }
    if (rc < 0)
        log_send_failure (self, job->link, &job->from, rc);
    return rc;
}

int reply_with (links_t *self, job_t *job, const ProtobufCMessage *message)
{
    envelope_put (&job->answer, message);
    reply_send (self, job);
    return DFS_OK;
}

void reply_error (links_t *self, job_t *job, int code, const char *text)
{
    const char *leader = code == DFS_ENOTLEADER ? links_leader (self) : NULL;

    if (code == DFS_EPROTO)
        links_log_dropped (self, job->link->name, &job->from, text);
    if (code == DFS_EPROTO && !(job->env && job->env->has_seq))
        return;
    job_refuse (job, code, text);
    if (leader)
        job->answer.status->leader = links_strdup (self, leader);
    reply_send (self, job);
}

void reply_to_session (links_t *self, session_t *session, Dfs__Envelope *env)
{
    if (!session->conn)
        return;
    message_set (env, session, session->id);
    record_latency (self, session, env);
    int rc = outbox_send (&self->front, session->conn, env);
    if (rc < 0)
        log_send_failure (self, &self->front, NULL, rc);
}

void reply_to_session_id (links_t *self, uint64_t id, uint64_t seq,
                          const ProtobufCMessage *message)
{
    session_t *session = clients_get (self->clients, id);
    Dfs__Envelope env = DFS__ENVELOPE__INIT;

    if (!session)
        return;
    message_tell (&env, seq, seq);
    envelope_put (&env, message);
    reply_to_session (self, session, &env);
}

int reply_why_not_leader (const links_t *self, dfs_error_t *err)
{
    const char *name = self->config.broker->name, *leader = links_leader (self);

    if (self->unfit)
        return fail (err, DFS_ENOTLEADER, "the metadata of broker %s may be corrupt",
                     name);
    if (self->stalled)
        return fail (err, DFS_ENOTLEADER,
                     "the metadata disk of broker %s is not responding", name);
    if (!leader)
        return fail (err, DFS_ENOTLEADER,
                     "there is no leader: the brokers have no quorum");
    if (strcmp (leader, name) == 0)
        return fail (err, DFS_ENOTLEADER,
                     "this broker was just elected leader and is not ready yet");
    return fail (err, DFS_ENOTLEADER, "this broker is not the leader: the leader is %s",
                 leader);
}

int reply_not_leader (const links_t *self, job_t *job)
{
    return reply_why_not_leader (self, &job->err);
}

void reply_end_all_sessions (links_t *self)
{
    Dfs__Status status = DFS__STATUS__INIT;
    const char *leader = links_leader (self);
    char name[sizeof self->leader], text[] = "this broker is no longer the leader";
    session_t *session;
    size_t pos = 0;

    status.code = DFS_ENOTLEADER;
    status.text = text;
    if (leader) {
        snprintf (name, sizeof name, "%s", leader);
        status.leader = name;
    }
    while ((session = map_next (self->clients->by_id, &pos))) {
        Dfs__Envelope env = DFS__ENVELOPE__INIT;

        env.status = &status;
        reply_to_session (self, session, &env);
        if (session->conn)
            session->conn->session = NULL;
    }
    clients_clear (self->clients);
}

int reply_admin_done (links_t *self, job_t *job)
{
    static Dfs__AdminReply reply = DFS__ADMIN_REPLY__INIT;

    return reply_with (self, job, &reply.base);
}
