/* SPDX-License-Identifier: MPL-2.0 */
#include "broker/links/transport/reply.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "broker/links/transport/outbox.h"
#include "common/clock.h"
#include "config.h"

/* What the file is not, or already is, is an answer; the rest is a refusal. */
#define REFUSAL_STATUS 5

void links_end_session (links_t *self, session_t *session)
{
    event_t event = {.type = EVENT_SESSION_GONE, .u.session = {.id = session->id}};

    clients_remove (self->clients, &session);
    links_step (self, &event);
}

static void lost (links_t *self, const link_t *link, const envelope_from_t *from,
                  int code)
{
    if (code == DFS_EAGAIN)
        links_log_dropped (self, link->name, from, "the peer is not reading its replies");
    else if (code != DFS_EUNAVAIL)
        links_log_dropped (self, link->name, from, dfs_error_name (code));
}

static int send_answer (job_t *job)
{
    conn_t *conn = link_by_route (job->link, &job->from.route);

    return conn ? outbox_send (job->link, conn, &job->answer)
                : envelope_send (job->link->sock, &job->from.route, 0, &job->answer);
}

/* Answers carry the trace of their question. */
static void note_answer (const job_t *job)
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

/* ANSWER goes to SESSION: tells (if wanted) how long it took, logs it when that was
 * long. */
static void note_spent (links_t *self, session_t *session, Dfs__Envelope *answer)
{
    if (!answer->has_seq || answer->seq == 0)
        return;
    for (size_t i = 0; i < SESSION_RECENT; i++) {
        if (session->asked[i].seq != answer->seq)
            continue;
        uint64_t now = clock_mono ();
        uint64_t spent =
            now > session->asked[i].came ? now - session->asked[i].came : 0;

        session->asked[i].seq = 0;
        if (log_is_slow (spent))
            log_warn ("slow", "req=%016" PRIx64 " kind=%s ms=%" PRIu64,
                      session->asked[i].trace, session->asked[i].kind,
                      (uint64_t)(spent / MS));
        if (session->traced) {
            message_set (answer, spent_us, spent / 1000);
            answer->node = self->config.broker->name;
            answer->kind = (char *)(uintptr_t)session->asked[i].kind;
        }
        return;
    }
}

int reply_send (links_t *self, job_t *job)
{
    session_t *session =
        job->session ? clients_get (self->clients, job->session) : NULL;

    note_answer (job);
    if (session)
        note_spent (self, session, &job->answer);
    int rc = send_answer (job);

    if (rc == DFS_ETOOBIG) {
        job_refuse (job, DFS_ETOOBIG, "the reply is too large for one message");
        rc = send_answer (job);
    }
    if (rc < 0)
        lost (self, job->link, &job->from, rc);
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
    note_spent (self, session, env);
    int rc = outbox_send (&self->front, session->conn, env);
    if (rc < 0)
        lost (self, &self->front, NULL, rc);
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

int reply_not_leader (const links_t *self, job_t *job)
{
    const char *name = self->config.broker->name, *leader = links_leader (self);

    if (self->unfit)
        return fail (&job->err, DFS_ENOTLEADER,
                     "the metadata of broker %s may be corrupt", name);
    if (self->hangs)
        return fail (&job->err, DFS_ENOTLEADER,
                     "the metadata disk of broker %s is not responding", name);
    if (!leader)
        return fail (&job->err, DFS_ENOTLEADER,
                     "there is no leader: the brokers have no quorum");
    if (strcmp (leader, name) == 0)
        return fail (&job->err, DFS_ENOTLEADER,
                     "this broker was just elected leader and is not ready yet");
    return fail (&job->err, DFS_ENOTLEADER,
                 "this broker is not the leader: the leader is %s", leader);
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

/* --- what comes --- */

/* JOB came with RC, and why. */
static int take (links_t *self, job_t *job, int rc, link_find_f *find,
                 link_check_f *check)
{
    conn_t *conn = link_by_route (job->link, &job->from.route);
    const link_handler_entry_t *row = rc > 0 ? find (job->env->body_case) : NULL;

    if (rc == DFS_EVERSION && conn && conn->session)
        return fail (&job->err, rc,
                     "broker %s runs dfs %s, which does not support this request: "
                     "upgrade the broker to the client's version",
                     self->config.broker->name, PACKAGE_VERSION);
    if (rc < 0)
        return DFS_EPROTO;
    if (!row)
        return fail (&job->err, DFS_EPROTO,
                     "this type of message is not accepted on this port");
    rc = check (self, conn, job, row);
    return rc < 0 ? rc : row->handler (self, conn, job);
}

void dispatch_messages (links_t *self, link_t *link, link_find_f *find, link_check_f *check)
{
    int rc = 1;

    for (int i = 0; rc != 0 && i < DRAIN_MAX; i++) {
        job_t *job = job_new ();

        job->link = link;
        rc = envelope_recv (link->sock, true, false, job->arena, &job->from, &job->env,
                            &job->err);
        if (rc != 0) {
            endless_heard (link->endless, job->from.fd);
            arena_reset (self->scratch);
            if (job->env)
                envelope_answer (&job->answer, job->env);
            int code = take (self, job, rc, find, check);
            if (code < 0)
                reply_error (self, job, code, job->err.text);
        }
        job_release (job);
    }
}
