/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <zmq.h>
#include <stdatomic.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/units.h"
#include "msgs/transport/message_limit.h"
#include "msgs/transport/bad_peers.h"
#include "msgs/frames/bundle.h"
#include "worker/flow/ingest.h"
#include "worker/flow/stream_keys.h"
#include "worker/links/actor.h"

enum {
    BURST = 64,                    /* messages …           */
    BURST_BYTES = 8 * 1024 * 1024, /* … or bytes per wake-up */
    TICK_MS = 1000,
};

/* One by CURVE, and one for sealed frames. */
enum { DOOR_CURVE, DOOR_SEALED, DOORS };

typedef struct door {
    void *socket; /* NULL: there is none */
    void *monitor;
    bad_peers_t bad_peers;
    message_limit_t *endless;
    uint16_t port;
} door_t;

struct ingest {
    ingest_config_t config;
    door_t doors[DOORS];
    stream_keys_t *senders;
    assemble_t *assemble;
    actor_t *actor;
    uint64_t next_expire, next_hash;
    atomic_uint_least64_t bytes;
    atomic_uint_least64_t sealed; /* of those */
    atomic_uint_least64_t garbage;
};

/* Logged at powers of two: a flood of garbage must not become a flood of lines. */
static void note_garbage (ingest_t *self, zmq_msg_t *msg, const char *why)
{
    uint64_t n = atomic_fetch_add (&self->garbage, 1) + 1;
    if ((n & (n - 1)) != 0)
        return;
    const char *peer = zmq_msg_gets (msg, "Peer-Address");
    char quoted_peer[128], quoted_why[256];
    log_warn ("ingest_garbage", "peer=%s n=%llu text=%s",
              log_quote (quoted_peer, sizeof quoted_peer, peer ? peer : "?"),
              (unsigned long long)n, log_quote (quoted_why, sizeof quoted_why, why));
}

static void sender_of (zmq_msg_t *msg, sender_t *sender)
{
    sender->fd = zmq_msg_get (msg, ZMQ_SRCFD);
    sender->has_key = zap_message_key (msg, sender->key) == 0;
}

/* Opens what came by the sealed door; *LEN gets the length of the packed header. */
static int open_frame (ingest_t *self, zmq_msg_t *header, zmq_msg_t *body, size_t *len,
                       sender_t *sender, dfs_error_t *err)
{
    aead_body_t seal;
    int rc = stream_keys_open_header (self->senders, zmq_msg_data (header), *len,
                                      sender, &seal, err);
    if (rc == DFS_OK)
        rc = aead_open_body (&seal, zmq_msg_data (body), zmq_msg_size (body), err);
    *len -= AEAD_TRAILER;
    return rc;
}

static int take_bundle (ingest_t *self, const sender_t *sender, zmq_msg_t *body,
                        size_t *bytes, uint64_t now, dfs_error_t *err)
{
    frame_t frame;
    zmq_msg_t its;
    size_t at = 0;
    int rc;

    zmq_msg_init (&its);
    while ((rc = bundle_next (zmq_msg_data (body), zmq_msg_size (body), &at, &frame,
                              &its, err)) == 1) {
        *bytes += frame.length;
        assemble_frame (self->assemble, &frame, sender, &its, now);
    }
    zmq_msg_close (&its);
    return rc;
}

/* HEADER was received and has more parts. */
static void take_message (ingest_t *self, door_t *door, zmq_msg_t *header,
                          size_t *bytes, uint64_t now)
{
    zmq_msg_t body;
    zmq_msg_init (&body);
    bool extra = false;
    if (zmq_msg_recv (&body, door->socket, ZMQ_DONTWAIT) < 0)
        goto out;
    while (zmq_msg_more (&body)) {
        extra = true;
        if (zmq_msg_recv (&body, door->socket, ZMQ_DONTWAIT) < 0)
            goto out;
    }
    dfs_error_t err = {0};
    frame_t frame;
    sender_t sender;
    size_t len = zmq_msg_size (header);
    int rc = DFS_OK;
    sender_of (header, &sender);
    bool sealed = door == &self->doors[DOOR_SEALED];
    if (sealed)
        rc = open_frame (self, header, &body, &len, &sender, &err);
    if (rc == DFS_OK)
        rc = frame_unpack (zmq_msg_data (header), len, &frame, &err);
    if (rc == DFS_OK && !extra && frame.kind == FRAME_DATA) {
        *bytes += zmq_msg_size (&body);
        assemble_frame (self->assemble, &frame, &sender, &body, now);
    } else if (rc == DFS_OK && !extra && frame.kind == FRAME_BUNDLE && sealed)
        rc = take_bundle (self, &sender, &body, bytes, now, &err);
    else if (rc == DFS_OK)
        rc = fail (&err, DFS_EPROTO,
                   "expected a data frame with a header and a payload");
    if (rc < 0)
        note_garbage (self, header, err.text);
out:
    zmq_msg_close (&body);
}

/* Of one part: a key for the sealed door, or nothing that belongs here. */
static void take_key (ingest_t *self, const door_t *door, zmq_msg_t *msg)
{
    dfs_error_t err = {0};
    sender_t sender;
    sender_of (msg, &sender);
    if (door != &self->doors[DOOR_CURVE] || !self->senders)
        note_garbage (self, msg, "unexpected single-part message");
    else if (stream_keys_add (self->senders, zmq_msg_data (msg), zmq_msg_size (msg),
                              &sender, &err) < 0)
        note_garbage (self, msg, err.text);
}

static void read_monitor (ingest_t *self, door_t *door, uint64_t now)
{
    sock_event_t event;
    while (sock_monitor_read (door->monitor, &event)) {
        bad_peers_event (&door->bad_peers, "ingest", &event, now);
        message_limit_event (door->endless, &event, now);
        if (event.event != ZMQ_EVENT_DISCONNECTED)
            continue;
        assemble_lost (self->assemble, event.value, now);
        if (self->senders && door == &self->doors[DOOR_CURVE])
            stream_keys_disconnected (self->senders, event.value, now);
    }
}

static void drain (ingest_t *self, door_t *door, uint64_t now)
{
    size_t bytes = 0;
    for (int i = 0; i < BURST && bytes < BURST_BYTES; i++) {
        zmq_msg_t header;
        zmq_msg_init (&header);
        if (zmq_msg_recv (&header, door->socket, ZMQ_DONTWAIT) < 0) {
            zmq_msg_close (&header);
            break;
        }
        /* The disconnect of an earlier connection with this descriptor comes first. */
        read_monitor (self, door, now);
        message_limit_received (door->endless, zmq_msg_get (&header, ZMQ_SRCFD));
        if (zmq_msg_more (&header))
            take_message (self, door, &header, &bytes, now);
        else
            take_key (self, door, &header);
        zmq_msg_close (&header);
    }
    atomic_fetch_add (&self->bytes, bytes);
    if (door == &self->doors[DOOR_SEALED])
        atomic_fetch_add (&self->sealed, bytes);
    assemble_flush (self->assemble);
}

/* For ever while nobody is connected and nothing is under way. */
static long next_wait (const ingest_t *self)
{
    uint64_t now = clock_mono (), next = self->next_hash;
    for (const door_t *door = self->doors; door < self->doors + DOORS; door++)
        if (door->endless && message_limit_next_check (door->endless, now) < next)
            next = message_limit_next_check (door->endless, now);
    bool expires = !assemble_idle (self->assemble) ||
                   (self->senders && stream_keys_any (self->senders));
    if (expires && self->next_expire < next)
        next = self->next_expire;
    if (next == UINT64_MAX)
        return -1;
    return next > now ? (long)((next - now) / MS) + 1 : 0;
}

static void run (void *pipe, void *arg)
{
    ingest_t *self = arg;
    zmq_pollitem_t items[1 + 2 * DOORS] = {{.socket = pipe, .events = ZMQ_POLLIN}};
    int n = 1;
    for (door_t *door = self->doors; door < self->doors + DOORS; door++) {
        if (!door->socket)
            continue;
        items[n++] = sock_monitor_item (door->monitor);
        items[n++] = (zmq_pollitem_t){.socket = door->socket, .events = ZMQ_POLLIN};
    }
    for (;;) {
        int rc = sock_poll (items, n, next_wait (self));
        if ((rc < 0 && errno != EINTR) || (rc > 0 && items[0].revents))
            break;
        uint64_t now = clock_mono ();
        for (int i = 1; i < n; i += 2) {
            door_t *door = &self->doors[i / 2];
            read_monitor (self, door, now);
            if (rc > 0 && items[i + 1].revents)
                drain (self, door, now);
            message_limit_check (door->endless, door->socket, now);
        }
        self->next_hash = assemble_hash (self->assemble, now);
        if (now >= self->next_expire) {
            assemble_expire (self->assemble, now);
            if (self->senders)
                stream_keys_expire (self->senders, now);
            self->next_expire = now + TICK_MS * MS;
        }
    }
}

static int open_door (ingest_t *self, door_t *door, enum sock_kind kind, uint16_t port,
                      dfs_error_t *err)
{
    const ingest_config_t *config = &self->config;
    door->endless = message_limit_new ("ingest");
    door->socket = sock_new (config->ctx, kind, config->identity, NULL, err);
    if (door->socket)
        door->monitor = sock_monitor (config->ctx, door->socket, BAD_PEERS_EVENTS, err);
    if (!door->monitor)
        return DFS_ESYS;
    return sock_bind (door->socket, config->bind, port, &door->port, err);
}

static void close_door (door_t *door)
{
    message_limit_destroy (&door->endless);
    if (door->monitor)
        sock_monitor_close (door->socket, &door->monitor);
    sock_close (&door->socket);
}

ingest_t *ingest_new (const ingest_config_t *config, dfs_error_t *err)
{
    ingest_t *self = calloc (1, sizeof *self);
    assert (self);
    self->config = *config;
    self->assemble = assemble_new (&config->assemble);
    if (open_door (self, &self->doors[DOOR_CURVE], SOCK_INGEST, config->port, err) < 0)
        goto failed;
    if (config->identity->secure && aead_best () != AEAD_NONE) {
        door_t *door = &self->doors[DOOR_SEALED];
        dfs_error_t why = {0};
        self->senders = stream_keys_new (config->assemble.admit.zap);
        /* Without it all goes by CURVE. */
        if (open_door (self, door, SOCK_SEALED_INGEST, config->sealed_port, &why) < 0) {
            log_warn ("no_sealed_ingest", "err=\"%s\"", why.text);
            close_door (door);
            door->port = 0;
        }
    }
    self->actor = actor_new (run, self);
    if (self->actor)
        return self;
    fail (err, DFS_ESYS, "cannot start the ingest thread");
failed:
    ingest_destroy (&self);
    return NULL;
}

void ingest_stop (ingest_t *self)
{
    actor_destroy (&self->actor);
    assemble_destroy (&self->assemble);
    stream_keys_destroy (&self->senders);
    for (door_t *door = self->doors; door < self->doors + DOORS; door++)
        close_door (door);
}

void ingest_destroy (ingest_t **self_p)
{
    ingest_t *self = *self_p;
    if (!self)
        return;
    ingest_stop (self);
    free (self);
    *self_p = NULL;
}

uint16_t ingest_port (const ingest_t *self)
{
    return self->doors[DOOR_CURVE].port;
}

uint16_t ingest_sealed_port (const ingest_t *self)
{
    return self->doors[DOOR_SEALED].port;
}

uint64_t ingest_bytes (ingest_t *self, uint64_t *sealed)
{
    *sealed += atomic_load (&self->sealed);
    return atomic_load (&self->bytes);
}

uint64_t ingest_garbage (ingest_t *self)
{
    return atomic_load (&self->garbage);
}
