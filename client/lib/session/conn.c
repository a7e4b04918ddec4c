/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/session/conn.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config.h"

#include "client/lib/session/conn_private.h"
#include "client/lib/session/hello.h"
#include "common/clock.h"
#include "common/net/tcp_probe.h"
#include "common/units.h"
#include "msgs/transport/envelope.h"

conn_t *conn_new (void *ctx, const cluster_t *cluster, const sock_identity_t *id,
                  const char *user, const char *as, bool stale, const char *only,
                  uint64_t session)
{
    conn_t *self = calloc (1, sizeof *self);
    assert (self);
    self->facts.session = session;
    self->ctx = ctx;
    self->cluster = cluster;
    self->id = id;
    self->user = user;
    self->as = as;
    self->leader = leader_new (cluster, only);
    self->stale = stale;
    self->backoff = RETRY_MIN;
    self->hello_wait = leader_brokers (self->leader) > 1 ? HELLO_FIRST : HELLO_WAIT;
    fail (&self->why, DFS_EUNAVAIL, "no broker responded");
    return self;
}

static void drop (conn_t *self)
{
    if (self->monitor)
        sock_monitor_close (self->sock, &self->monitor);
    sock_close (&self->sock);
    self->up = false;
    self->greeted = self->drained = false;
    self->scout_at = 0;
}

void conn_destroy (conn_t **self_p)
{
    conn_t *self = *self_p;

    if (!self)
        return;
    drop (self);
    leader_destroy (&self->leader);
    free (self);
    *self_p = NULL;
}

void conn_set_fresh (conn_t *self, bool (*fresh) (void *arg),
                     bool (*unsure) (void *arg), void *arg)
{
    self->fresh = fresh;
    self->unsure = unsure;
    self->fresh_arg = arg;
}

bool conn_up (const conn_t *self)
{
    return self->up;
}

bool conn_absent (const conn_t *self)
{
    return self->absent;
}

uint64_t conn_heard (const conn_t *self)
{
    return self->heard_at;
}

uint64_t conn_resolving (const conn_t *self)
{
    return self->resolving_at;
}

const conn_facts_t *conn_facts (const conn_t *self)
{
    return &self->facts;
}

static bool several (const conn_t *self)
{
    return leader_brokers (self->leader) > 1;
}

int conn_failure (const conn_t *self, dfs_error_t *err)
{
    char text[480];

    if (several (self) && !self->failed) {
        leader_why (self->leader, text, sizeof text);
        return fail (err, DFS_EUNAVAIL, "cannot find a leader among the brokers (%s)",
                     text);
    }
    return fail_from (err, self->why.code, &self->why);
}

/* The next try: of several brokers each is tried at once, and then after a while. */
static void plan (conn_t *self, uint64_t now)
{
    uint64_t most = several (self) ? RETRY_SEVERAL : RETRY_MAX;

    drop (self);
    self->pinged_at = 0;
    self->retry_at = now;
    if (++self->tries % leader_brokers (self->leader) != 0)
        return;
    self->retry_at += self->backoff;
    self->backoff = self->backoff * 2 < most ? self->backoff * 2 : most;
    if (now != self->resolving_at)
        self->hello_wait =
            self->hello_wait * 2 < HELLO_WAIT ? self->hello_wait * 2 : HELLO_WAIT;
}

/* Gives up the current attempt and plans the next one. CAUSE does not name the broker:
 * conn_failure lists it after the broker's name. */
static void retry (conn_t *self, const char *cause, uint64_t now)
{
    leader_failed (self->leader, cause, true);
    plan (self, now);
}

/* Records an error of the current broker and retries. FMT continues a sentence whose
 * subject is the broker. */
__attribute__ ((format (printf, 4, 5))) static void
broker_failed (conn_t *self, int code, uint64_t now, const char *fmt, ...)
{
    char cause[400];
    const int n =
        snprintf (cause, sizeof cause, "%s:%u ", self->at.host, self->at.port);
    va_list args;

    va_start (args, fmt);
    vsnprintf (cause + n, sizeof cause - (size_t)n, fmt, args);
    va_end (args);
    fail (&self->why, code, "broker %s at %s", self->at.name, cause);
    retry (self, cause, now);
}

/* The broker does not lead; LEADER does, as far as it knows (NULL: it does not). */
static void redirect (conn_t *self, const Dfs__Status *status, uint64_t now)
{
    fail (&self->why, DFS_EUNAVAIL, "broker %s: %.200s", self->at.name,
          status->text ? status->text : dfs_error_text (status->code));
    leader_failed (self->leader,
                   status->text ? status->text : dfs_error_text (status->code), false);
    if (status->leader && status->leader[0])
        leader_redirect (self->leader, status->leader);
    plan (self, now);
}

static int greet (conn_t *self)
{
    const hello_t who = {self->cluster, self->id, self->user,  self->as,
                         self->stale,   false,    self->leader};
    self->resumes = self->facts.session &&
                    !(self->welcomes && self->fresh && self->fresh (self->fresh_arg));
    self->drained = false;
    return hello_send (self->sock, &who, self->resumes ? self->facts.session : 0);
}

static void start (conn_t *self)
{
    dfs_error_t err = {0};
    int rc = leader_pick (self->leader, &self->at, &err);
    uint64_t now = self->dialed_at = clock_mono ();

    if (rc == DFS_ETIMEOUT)
        self->resolving_at = now;
    if (rc == DFS_EUNAVAIL) {
        self->absent = true;
        leader_missed (self->leader);
    }
    if (rc == 0) {
        self->sock = sock_new (self->ctx, SOCK_CLIENT, self->id, NULL, &err);
        if (!self->sock)
            rc = err.code;
    }
    if (rc == 0) {
        self->monitor = sock_monitor (
            self->ctx, self->sock,
            ZMQ_EVENT_CONNECT_RETRIED | ZMQ_EVENT_CLOSED | ZMQ_EVENT_DISCONNECTED |
                ZMQ_EVENT_HANDSHAKE_FAILED_AUTH | ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL |
                ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL | ZMQ_EVENT_HANDSHAKE_SUCCEEDED |
                ZMQ_EVENT_CONNECTED,
            &err);
        if (!self->monitor)
            rc = err.code;
    }
    if (rc == 0)
        rc = sock_connect (self->sock, self->id, self->at.host, self->at.port,
                           self->id->secure ? self->at.key : NULL, &err);
    if (rc < 0) {
        if (err.code < 0)
            self->why = err;
        if (err.code == DFS_ECONFIG || err.code == DFS_EAUTH)
            self->failed = true;
        retry (self, *self->at.cause ? self->at.cause : self->why.text, now);
        return;
    }
    self->retry_at = now + self->hello_wait;
    self->scout_at = several (self) ? now + SCOUT_AFTER : 0;
}

/* A broker that hangs up in the middle of a handshake looks like one with another key:
 * several in a row are believed, of brokers that never had the right one. */
static void handshake_failed (conn_t *self, const sock_event_t *event, uint64_t now)
{
    self->absent = false;
    if (event->event == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH) {
        self->failed = leader_key (self->leader, LEADER_KEY_REFUSED);
        broker_failed (self, DFS_EAUTH, now, "rejects the key of user %s", self->user);
    } else if (leader_key (self->leader, LEADER_KEY_DOUBTFUL)) {
        self->failed = true;
        if (event->event == ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL)
            broker_failed (self, DFS_EAUTH, now,
                           "uses a different 'security' setting than %s",
                           self->cluster->path);
        else
            broker_failed (self, DFS_EAUTH, now, "does not match its public key in %s",
                           self->cluster->keys_dir);
    } else
        broker_failed (self, DFS_EUNAVAIL, now, "did not complete the handshake");
}

static enum conn_news watch (conn_t *self, uint64_t now)
{
    sock_event_t event;
    bool was_up = self->up;

    while (self->monitor && sock_monitor_read (self->monitor, &event) == 1)
        switch (event.event) {
        case ZMQ_EVENT_CONNECTED:
            self->scout_at = 0;
            break;
        case ZMQ_EVENT_HANDSHAKE_SUCCEEDED:
            leader_key (self->leader, LEADER_KEY_RIGHT);
            self->absent = false;
            break;
        case ZMQ_EVENT_HANDSHAKE_FAILED_AUTH:
        case ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL:
        case ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL:
            handshake_failed (self, &event, now);
            return self->failed ? CONN_FAILED : was_up ? CONN_DOWN : CONN_NOTHING;
        default: /* closed, refused, disconnected */
            leader_key (self->leader, LEADER_KEY_NOTHING);
            self->absent = event.event != ZMQ_EVENT_DISCONNECTED;
            if (self->absent)
                leader_missed (self->leader);
            broker_failed (self, DFS_EUNAVAIL, now, "%s",
                           self->absent
                               ? tcp_probe_explain (self->at.host, self->at.port,
                                                    now - self->dialed_at)
                               : "closed the connection or stopped responding");
            return was_up ? CONN_DOWN : CONN_NOTHING;
        }
    return CONN_NOTHING;
}

/* Leaves a broker that accepts no connection, if another one does. */
static enum conn_news scout (conn_t *self, uint64_t now)
{
    const char *other = leader_scout (self->leader);
    const enum conn_news news = watch (self, now); /* the probe has taken time */

    if (other && self->scout_at) {
        leader_missed (self->leader);
        leader_failed (self->leader, "does not respond", false);
        leader_hint (self->leader, other);
        drop (self);
        self->retry_at = now;
    }
    self->scout_at = 0;
    return news;
}

/* A broker that stopped, or whose network ended, hangs nothing up. With others to ask
 * it is not waited for. */
static enum conn_news listen_for (conn_t *self, uint64_t now)
{
    unsigned doublings = self->silences < QUIET_LONGER ? self->silences : QUIET_LONGER;

    if (!several (self) || !self->up || now < self->heard_at + QUIET)
        return CONN_NOTHING;
    if (self->pinged_at == 0) {
        Dfs__Envelope env = DFS__ENVELOPE__INIT;
        Dfs__Ping body = DFS__PING__INIT;

        env.body_case = DFS__ENVELOPE__BODY_PING;
        env.ping = &body;
        envelope_send (self->sock, NULL, 0, &env);
        self->drained = false;
        self->pinged_at = now;
    } else if (now >= self->pinged_at + (QUIET_WAIT << doublings)) {
        self->silences++;
        snprintf (self->silent, sizeof self->silent, "%s", self->at.name);
        leader_missed (self->leader);
        broker_failed (self, DFS_EUNAVAIL, now, "does not respond");
        return CONN_DOWN;
    }
    return CONN_NOTHING;
}

enum conn_news conn_tick (conn_t *self, bool read_monitor, uint64_t now)
{
    enum conn_news news = CONN_NOTHING;

    if (self->failed)
        return CONN_FAILED;
    if (self->renew) {
        self->renew = false;
        self->facts.session = 0;
        fail (&self->why, DFS_EEXPIRED, "session has expired");
        news = self->up ? CONN_DOWN : CONN_NOTHING;
        retry (self, self->why.text, now);
    } else if (self->sock && read_monitor)
        news = watch (self, now);
    if (self->scout_at && now >= self->scout_at)
        news = scout (self, now);
    if (conn_relay_obsolete (self, now)) {
        drop (self);
        self->retry_at = now;
        news = CONN_DOWN;
    }
    if (self->sock && !self->greeted)
        self->greeted = greet (self) == 0;
    if (self->sock && !self->up && now >= self->retry_at) {
        self->absent = false;
        leader_missed (self->leader);
        broker_failed (self, DFS_EUNAVAIL, now, "does not respond");
    }
    if (news == CONN_NOTHING)
        news = listen_for (self, now);
    if (!self->failed && !self->sock && now >= self->retry_at)
        start (self);
    return self->failed ? CONN_FAILED : news;
}

uint64_t conn_next (const conn_t *self)
{
    if (self->up || self->failed)
        return UINT64_MAX;
    return self->scout_at ? self->scout_at : self->retry_at;
}

int conn_poll (conn_t *self, zmq_pollitem_t *items)
{
    if (!self->sock)
        return 0;
    items[0] = sock_input_item (self->sock, self->greeted && self->drained);
    if (!self->greeted)
        items[0].events |= ZMQ_POLLOUT;
    items[1] = sock_monitor_item (self->monitor);
    return 2;
}

bool conn_begin (conn_t *self)
{
    bool anew = self->failed;

    self->used = false;
    if (anew) {
        drop (self);
        self->failed = false;
        self->facts.session = 0;
        self->retry_at = 0;
    }
    return anew;
}

bool conn_used (const conn_t *self)
{
    return self->used;
}

uint64_t conn_welcomes (const conn_t *self)
{
    return self->welcomes;
}

void conn_renew (conn_t *self)
{
    self->renew = true;
}

int conn_send (conn_t *self, zmq_msg_t *msg)
{
    self->drained = false;
    if (!self->up || zmq_msg_send (msg, self->sock, ZMQ_DONTWAIT) < 0)
        return DFS_EAGAIN;
    self->used = true;
    return 0;
}

static enum conn_news welcome (conn_t *self, const Dfs__Envelope *env)
{
    uint64_t now = clock_mono ();

    if (env->status && env->status->code < 0) {
        int code = env->status->code;
        if (code == DFS_ENOTLEADER) {
            redirect (self, env->status, now);
            return CONN_NOTHING;
        }
        const char *text =
            env->status->text ? env->status->text : dfs_error_text (code);
        fail (&self->why, code, "broker %s: %.200s", self->at.name, text);
        if (code != DFS_EAGAIN && code != DFS_EUNAVAIL)
            self->failed = true;
        retry (self, text, now);
        return self->failed ? CONN_FAILED : CONN_NOTHING;
    }
    const Dfs__Welcome *body = env->welcome;
    if (body->version != ENVELOPE_VERSION || body->session == 0) {
        self->failed = true;
        broker_failed (self, DFS_EVERSION, now, "uses unsupported protocol version %u",
                       body->version);
        return CONN_FAILED;
    }
    if (body->epoch->incarnation < self->facts.incarnation) {
        broker_failed (self, DFS_EUNAVAIL, now, "has metadata from before a recovery");
        return CONN_NOTHING;
    }
    /* It passed over whom this is about, and would take the gateway itself for them. */
    if (self->as && !body->speaks) {
        self->failed = true;
        broker_failed (self, DFS_EVERSION, now,
                       "is too old to support gateways: install dfs %s on that broker",
                       PACKAGE_VERSION);
        return CONN_FAILED;
    }
    if (self->resumes && self->facts.session != body->session && self->unsure &&
        self->unsure (self->fresh_arg)) {
        fail (&self->why, DFS_ESTALE,
              "the session expired: the request may or may not have been applied");
        self->failed = true;
        drop (self);
        return CONN_FAILED;
    }
    hello_read_welcome (body, &self->facts);
    conn_relay_welcomed (self, body, now);
    self->scout_at = 0;
    self->heard_at = now;
    self->pinged_at = 0;
    /* Another one leads: it was silent indeed. */
    if (*self->silent && strcmp (self->silent, self->at.name) != 0)
        self->silences = 0;
    *self->silent = 0;
    self->up = true;
    self->welcomes++;
    self->tries = 0;
    self->backoff = RETRY_MIN;
    self->hello_wait = several (self) ? HELLO_FIRST : HELLO_WAIT;
    return CONN_UP;
}

int conn_recv (conn_t *self, arena_t *arena, Dfs__Envelope **env, enum conn_news *news)
{
    envelope_from_t from;

    *news = CONN_NOTHING;
    if (!self->sock)
        return 0;
    int rc = envelope_recv (self->sock, false, false, arena, &from, env, NULL);
    self->drained = rc == 0;
    if (rc != 1)
        return rc;
    if ((*env)->broker_list)
        leader_learn (self->leader, (*env)->broker_list);
    if (!self->up) {
        if ((*env)->body_case == DFS__ENVELOPE__BODY_WELCOME ||
            ((*env)->status && (*env)->status->code < 0))
            *news = welcome (self, *env);
        *env = NULL;
        return 1;
    }
    self->heard_at = clock_mono ();
    self->pinged_at = 0;
    /* Alone, it will lead soon: what was asked is asked again. */
    if ((*env)->status && (*env)->status->code == DFS_ENOTLEADER && several (self)) {
        redirect (self, (*env)->status, self->heard_at);
        *env = NULL;
        *news = CONN_DOWN;
    } else if ((*env)->body_case == DFS__ENVELOPE__BODY_PING)
        *env = NULL;
    return 1;
}
