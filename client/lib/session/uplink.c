/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/session/uplink.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/net/resolve.h"
#include "common/net/tcp_probe.h"
#include "common/units.h"

#define DIAL_NS (15 * SEC) /* each attempt has an event before, or had no socket */

typedef struct uplink {
    uint32_t worker;
    char name[64];
    char host[256]; /* as it was named */
    char address[64];
    uint16_t port;
    uint8_t key[32];
    uint16_t sealed_port;
    uint32_t cipher;
    frame_link_t *frames; /* NULL: not connected */
    bool full;            /* refused a message: wait for POLLOUT */
    bool up;              /* the handshake is over */
    uint64_t dialed_at;
    bool has_bulk;      /* the link has carried a larger chunk than FRAME_EXPRESS_MAX */
    uint64_t bulk_call; /* the call that sent the latest one */
} uplink_t;

struct uplinks {
    void *ctx;
    const sock_identity_t *id;
    uplink_t *links; /* in pairs: the main link of a worker, and its express link */
    size_t n, cap;
};

uplinks_t *uplinks_new (void *ctx, const sock_identity_t *id)
{
    uplinks_t *self = calloc (1, sizeof *self);
    assert (self);
    self->ctx = ctx;
    self->id = id;
    return self;
}

static void hang_up (uplink_t *link)
{
    frame_link_destroy (&link->frames);
    link->full = false;
}

void uplinks_destroy (uplinks_t **self_p)
{
    uplinks_t *self = *self_p;

    if (!self)
        return;
    for (size_t i = 0; i < self->n; i++)
        hang_up (&self->links[i]);
    free (self->links);
    free (self);
    *self_p = NULL;
}

static uplink_t *find (const uplinks_t *self, uint32_t worker)
{
    for (size_t i = 0; i < self->n; i++)
        if (self->links[i].worker == worker)
            return &self->links[i];
    return NULL;
}

const char *uplinks_name (const uplinks_t *self, uint32_t worker)
{
    const uplink_t *link = find (self, worker);
    return link ? link->name : "?";
}

static void set_address (uplink_t *link, const Dfs__Worker *worker, bool secure)
{
    hang_up (link);
    link->worker = worker->id;
    snprintf (link->name, sizeof link->name, "%s", worker->name);
    snprintf (link->host, sizeof link->host, "%s", worker->host);
    link->port = (uint16_t)worker->port;
    link->sealed_port = (uint16_t)worker->sealed_port;
    link->cipher = worker->cipher;
    if (secure)
        memcpy (link->key, worker->key.data, 32);
}

int uplinks_learn (uplinks_t *self, const Dfs__Worker *worker, dfs_error_t *err)
{
    uplink_t *link = find (self, worker->id);

    if (worker->id == 0 || worker->port == 0 || worker->port > 65535 ||
        worker->sealed_port > 65535)
        return fail (err, DFS_EPROTO, "the broker sent no valid port for worker %u",
                     worker->id);
    if (self->id->secure && (!worker->has_key || worker->key.len != 32))
        return fail (err, DFS_EPROTO,
                     "the broker sent no valid public key for worker %u", worker->id);
    if (!link) {
        if (self->n == self->cap) {
            self->cap = self->cap ? self->cap * 2 : 8;
            self->links = realloc (self->links, self->cap * sizeof *self->links);
            assert (self->links);
        }
        link = memset (&self->links[self->n], 0, 2 * sizeof *link);
        self->n += 2;
    } else if (link->port == worker->port && link->sealed_port == worker->sealed_port &&
               strcmp (link->host, worker->host) == 0 &&
               (!self->id->secure || memcmp (link->key, worker->key.data, 32) == 0))
        return 0;
    set_address (link, worker, self->id->secure);
    set_address (link + 1, worker, self->id->secure);
    return 0;
}

static int dial (uplinks_t *self, uplink_t *link, dfs_error_t *err)
{
    int rc = resolve_peer (link->host, link->port, link->address, sizeof link->address,
                           RESOLVE_BRIEF_MS, err);

    if (rc < 0)
        return wrap (err, "worker %s", link->name);
    const frame_peer_t peer = {.host = link->address,
                               .port = link->port,
                               .key = self->id->secure ? link->key : NULL,
                               .sealed_port = link->sealed_port,
                               .cipher = link->cipher};
    link->frames = frame_link_new (self->ctx, SOCK_UPLINK, self->id, &peer, err);
    link->up = false;
    link->dialed_at = clock_mono ();
    return link->frames ? 0 : DFS_ESYS;
}

/* Megabytes may be queued in the sockets of a link with large chunks. A small chunk of
 * another call therefore takes the express link, which connects on its first use. */
static uplink_t *choose_link (uplink_t *main_link, const frame_t *frame)
{
    if (frame->stored_len > FRAME_EXPRESS_MAX) {
        main_link->has_bulk = true;
        main_link->bulk_call = frame->trace;
    }
    return main_link->has_bulk && main_link->bulk_call != frame->trace &&
                   frame->flags & FRAME_SMALL
               ? main_link + 1
               : main_link;
}

int uplinks_send (uplinks_t *self, uint32_t worker, const frame_t *frame,
                  zmq_msg_t *bytes, dfs_error_t *err)
{
    uplink_t *link = find (self, worker);

    if (!link)
        return fail (err, DFS_EUNAVAIL, "the address of worker %u is unknown", worker);
    link = choose_link (link, frame);
    int rc = link->frames ? 0 : dial (self, link, err);
    if (rc < 0)
        return rc == DFS_ETIMEOUT ? DFS_EAGAIN : DFS_EUNAVAIL;
    if (!frame_link_writable (link->frames, clock_mono ()) ||
        frame_link_send (link->frames, frame, bytes, true) < 0) {
        link->full = true;
        return DFS_EAGAIN;
    }
    return 0;
}

void uplinks_flush (uplinks_t *self)
{
    for (size_t i = 0; i < self->n; i++)
        if (self->links[i].frames)
            frame_link_flush (self->links[i].frames);
}

/* What ended LINK; NULL: nothing did. */
static const char *end_of (uplink_t *link)
{
    sock_event_t event;

    while (link->frames && frame_link_event (link->frames, &event, clock_mono ()) == 1)
        switch (event.event) {
        case ZMQ_EVENT_HANDSHAKE_SUCCEEDED:
            link->up = true;
            break;
        case ZMQ_EVENT_DISCONNECTED:
            return "closed the connection or stopped responding";
        case ZMQ_EVENT_CONNECT_RETRIED:
        case ZMQ_EVENT_CLOSED:
            return tcp_probe_explain (link->address, link->port,
                                      clock_mono () - link->dialed_at);
        default:
            return "rejected the handshake";
        }
    /* The library could not make a connection and says nothing: no descriptors. */
    if (link->frames && !link->up && clock_mono () > link->dialed_at + DIAL_NS)
        return "could not be reached";
    return NULL;
}

uint32_t uplinks_broken (uplinks_t *self, char *why, size_t cap)
{
    for (size_t i = 0; i < self->n; i++) {
        uplink_t *link = &self->links[i];
        const char *end = end_of (link);
        if (!end)
            continue;
        snprintf (why, cap, "worker %s at %s:%u %s", link->name, link->address,
                  link->port, end);
        hang_up (&self->links[i / 2 * 2]);
        hang_up (&self->links[i / 2 * 2 + 1]);
        return link->worker;
    }
    return 0;
}

size_t uplinks_poll (uplinks_t *self, zmq_pollitem_t *items, size_t cap)
{
    size_t n = 0;

    for (size_t i = 0; i < self->n && n + FRAME_LINK_ITEMS <= cap; i++) {
        uplink_t *link = &self->links[i];
        if (!link->frames)
            continue;
        n += (size_t)frame_link_poll (link->frames, link->full, items + n);
        link->full = false;
    }
    return n;
}

uint64_t uplinks_patience (const uplinks_t *self, uint64_t most)
{
    for (size_t i = 0; i < self->n; i++)
        if (self->links[i].frames && frame_link_connecting (self->links[i].frames))
            return 10 * MS;
    return most;
}
