/* SPDX-License-Identifier: MPL-2.0 */
/* The socket has no monitor and never reconnects. Every fault shows as a message that
 * cannot be sent, a refusal or a late reply. */
#include "client/lib/session/follower.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/lib/session/client.h"
#include "client/lib/session/hello.h"
#include "client/lib/session/leader.h"
#include "common/memory.h"
#include "msgs/transport/envelope.h"

#define OFFER_LIFE  (10 * SEC)
#define LINGER      (5 * SEC) /* after an offer, for the messages of workers */
#define HELLO_WAIT  (3 * SEC)
#define LATE_MIN    (20 * MS)
#define LATE_FACTOR 4 /* of the leader's latency, in addition to LATE_MIN */
#define LATE_MAX    (250 * MS)
#define PAUSE_MIN   (1 * SEC) /* after a fault; doubles while the faults continue */
#define PAUSE_MAX   (16 * SEC)
#define FETCH_MAX   (256 * KIB) /* the leader balances larger reads among the workers */

enum follower_state {
    FOLLOWER_CLOSED,
    FOLLOWER_CONNECTING,
    FOLLOWER_GREETED, /* the Hello is sent */
    FOLLOWER_UP,
    FOLLOWER_REFUSING, /* it may have lost the session, so the next offer reconnects */
};

struct follower {
    void *ctx;
    dfs_t *dfs;
    char name[64];
    uint64_t offer_until;
    bool offered;  /* the last offer has not ended with a fault */
    bool answered; /* a read during this offer */
    uint64_t pause, paused_until;
    uint64_t leader_ns; /* moving average */
    enum follower_state state;
    void *sock;
    bool drained; /* see sock_input_item */
    uint64_t hello_until;
};

follower_t *follower_new (void *ctx, dfs_t *dfs)
{
    follower_t *self = memory_zalloc (sizeof *self);

    self->ctx = ctx;
    self->dfs = dfs;
    return self;
}

static void disconnect (follower_t *self)
{
    sock_close (&self->sock);
    self->state = FOLLOWER_CLOSED;
}

void follower_destroy (follower_t **self_p)
{
    if (*self_p)
        disconnect (*self_p);
    free (*self_p);
    *self_p = NULL;
}

/* The leader also gets every retry of a piece, because it knows the workers best. */
static bool is_small_fetch (const Dfs__Fetch *fetch)
{
    uint64_t bytes = 0;

    for (size_t i = 0; i < fetch->n_pieces; i++) {
        if (fetch->pieces[i]->n_avoid > 0)
            return false;
        bytes += fetch->pieces[i]->length;
    }
    return bytes <= FETCH_MAX && !fetch->test;
}

bool follower_suits (const Dfs__Envelope *env)
{
    switch (env->body_case) {
    case DFS__ENVELOPE__BODY_STAT:
        return !env->stat->has_changed_after;
    case DFS__ENVELOPE__BODY_OPEN:
    case DFS__ENVELOPE__BODY_EXTENTS:
        return true;
    case DFS__ENVELOPE__BODY_FETCH:
        return is_small_fetch (env->fetch);
    default:
        return false;
    }
}

void follower_offer (follower_t *self, const char *name, uint64_t now)
{
    if (now < self->paused_until || now < self->offer_until || *self->dfs->only_broker)
        return;
    if (self->state != FOLLOWER_UP || strcmp (name, self->name) != 0)
        disconnect (self);
    if (self->offered)
        self->pause = 0;
    snprintf (self->name, sizeof self->name, "%s", name);
    self->offer_until = now + OFFER_LIFE;
    self->offered = true;
    self->answered = false;
}

void follower_compare (follower_t *self, uint64_t leader_ns)
{
    self->leader_ns = (7 * self->leader_ns + MIN (leader_ns, LATE_MAX)) / 8;
}

static void end_offer (follower_t *self, const char *why, uint64_t now)
{
    if (!self->offered)
        return;
    client_log (self->dfs, LOG_DEBUG, "follower_left broker=%s why=\"%s\"", self->name,
                why);
    self->offered = false;
    self->offer_until = now;
    self->pause = MIN (MAX (2 * self->pause, PAUSE_MIN), PAUSE_MAX);
    self->paused_until = now + self->pause;
}

void follower_late (follower_t *self, uint64_t now)
{
    end_offer (self, "a reply is late", now);
}

void follower_reset (follower_t *self)
{
    disconnect (self);
    self->offer_until = 0;
}

static void start_connection (follower_t *self, uint64_t now)
{
    const dfs_t *dfs = self->dfs;
    leader_t *brokers = leader_new (dfs->cluster, self->name);
    leader_address_t at;
    dfs_error_t err = {0};

    if (leader_pick (brokers, &at, &err) == 0 && strcmp (at.name, self->name) == 0 &&
        (self->sock = sock_new (self->ctx, SOCK_CLIENT, &dfs->id, NULL, &err)) &&
        sock_connect (self->sock, &dfs->id, at.host, at.port,
                      dfs->id.secure ? at.key : NULL, &err) == 0) {
        self->state = FOLLOWER_CONNECTING;
        self->drained = false;
        self->hello_until = now + HELLO_WAIT;
    } else {
        disconnect (self);
        end_offer (self, "cannot connect", now);
    }
    leader_destroy (&brokers);
}

uint64_t follower_send (follower_t *self, zmq_msg_t *msg, uint64_t now)
{
    zmq_msg_t copy;

    if (now >= self->offer_until)
        return 0;
    if (self->state == FOLLOWER_CLOSED)
        start_connection (self, now);
    if (self->state != FOLLOWER_UP)
        return 0;
    zmq_msg_init (&copy);
    zmq_msg_copy (&copy, msg);
    self->drained = false;
    if (zmq_msg_send (&copy, self->sock, ZMQ_DONTWAIT) >= 0)
        return now + MIN (LATE_MIN + LATE_FACTOR * self->leader_ns, LATE_MAX);
    zmq_msg_close (&copy);
    disconnect (self);
    end_offer (self, "the connection was closed", now);
    return 0;
}

int follower_poll (follower_t *self, zmq_pollitem_t *item, uint64_t now)
{
    const bool connecting = self->state == FOLLOWER_CONNECTING;

    if ((connecting || self->state == FOLLOWER_GREETED) && now >= self->hello_until) {
        disconnect (self);
        end_offer (self, "the broker does not respond", now);
    }
    if (self->sock && now >= self->offer_until + LINGER)
        disconnect (self);
    if (!self->sock)
        return 0;
    *item = sock_input_item (self->sock, self->drained && !connecting);
    if (connecting)
        item->events |= ZMQ_POLLOUT;
    return 1;
}

/* The session has the same ID on both brokers, so a worker needs only one stream. */
static void send_hello (follower_t *self)
{
    const dfs_t *dfs = self->dfs;
    const hello_t who = {.cluster = dfs->cluster,
                         .id = &dfs->id,
                         .user = dfs->user,
                         .as = dfs->as,
                         .follower = true};

    if (hello_send (self->sock, &who, dfs->session) == 0)
        self->state = FOLLOWER_GREETED;
}

static bool is_welcome (const follower_t *self, const Dfs__Envelope *env)
{
    const conn_facts_t *facts = conn_facts (self->dfs->conn);

    return env->body_case == DFS__ENVELOPE__BODY_WELCOME &&
           env->welcome->session == facts->session &&
           env->welcome->epoch->incarnation == facts->incarnation;
}

Dfs__Envelope *follower_recv (follower_t *self, arena_t *arena, uint64_t now)
{
    envelope_from_t from;
    Dfs__Envelope *env;

    if (self->state == FOLLOWER_CONNECTING)
        send_hello (self);
    if (!self->sock)
        return NULL;
    int rc = envelope_recv (self->sock, false, false, arena, &from, &env, NULL);
    self->drained = rc == 0;
    if (rc != 1)
        return NULL;
    if (env->status && env->status->code != 0) {
        self->state = FOLLOWER_REFUSING;
        end_offer (self, "the broker refused a request", now);
    } else if (self->state == FOLLOWER_GREETED) {
        if (is_welcome (self, env))
            self->state = FOLLOWER_UP;
        return NULL;
    } else if (env->has_seq && !self->answered) {
        self->answered = true;
        client_log (self->dfs, LOG_DEBUG, "follower_reads broker=%s", self->name);
    }
    return env;
}
