/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/session/streams.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/clock.h"
#include "common/net/resolve.h"
#include "common/net/tcp_conn.h"
#include "common/units.h"

#define STREAMS    256
#define TROUBLE_NS (30 * SEC) /* how long a failed connection explains an error */
#define RATE_NS    (200 * MS) /* the shortest period of a measurement */
#define RATES      5          /* TCP pauses for a whole period now and then */
#define ACTIVE_MIN (16 * KIB) /* fewer bytes may be a handshake or heartbeats */

/* Frames that come by CURVE, and sealed ones: nobody can pass off one as the other. */
enum way { WAY_CURVE, WAY_SEALED, WAYS };

typedef struct stream {
    uint32_t worker; /* 0: free */
    char name[64];
    char host[256]; /* as it was named */
    uint16_t port;
    char endpoint[80];
    enum way way;
    /* Of a sealed stream. It outlives the connection, because the worker may offer the
     * same key again, and a new counter would accept old frames. */
    aead_t *aead;
    uint32_t last_worker;
    int fd;            /* of its connection, which libzmq owns; -1: none yet */
    uint64_t received; /* bytes on FD at the last measurement */
} stream_t;

struct streams {
    void *ctx;
    const sock_identity_t *id;
    void *pull[WAYS]; /* made with the first stream */
    bool drained[WAYS]; /* see sock_input_item */
    void *monitor[WAYS];
    stream_t streams[STREAMS];
    /* The last failed connection attempt; see streams_trouble. */
    char trouble[320];
    uint32_t trouble_worker;
    uint64_t trouble_until;
    uint64_t rates[RATES], measured_at; /* a ring; see streams_rate */
    size_t n_rates;
};

streams_t *streams_new (void *ctx, const sock_identity_t *id)
{
    streams_t *self = calloc (1, sizeof *self);
    assert (self);
    self->ctx = ctx;
    self->id = id;
    return self;
}

void streams_destroy (streams_t **self_p)
{
    streams_t *self = *self_p;

    if (!self)
        return;
    for (int way = 0; way < WAYS; way++) {
        if (self->monitor[way])
            sock_monitor_close (self->pull[way], &self->monitor[way]);
        sock_close (&self->pull[way]);
    }
    for (size_t i = 0; i < STREAMS; i++)
        aead_destroy (&self->streams[i].aead);
    free (self);
    *self_p = NULL;
}

static int make_pull (streams_t *self, enum way way, dfs_error_t *err)
{
    self->pull[way] = sock_new (
        self->ctx, way == WAY_SEALED ? SOCK_SEALED_STREAM_CLIENT : SOCK_STREAM_CLIENT,
        self->id, NULL, err);
    if (!self->pull[way])
        return err ? err->code : DFS_ESYS;
    self->monitor[way] = sock_monitor (
        self->ctx, self->pull[way],
        ZMQ_EVENT_CLOSED | ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_CONNECT_RETRIED |
            ZMQ_EVENT_HANDSHAKE_FAILED_AUTH | ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL |
            ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL | ZMQ_EVENT_CONNECTED,
        err);
    if (!self->monitor[way]) {
        sock_close (&self->pull[way]);
        return DFS_ESYS;
    }
    return 0;
}

/* As it is named: no name server is asked for what is connected. */
static bool is_open (const stream_t *stream, const Dfs__Worker *worker)
{
    return stream->worker == worker->id && stream->port == worker->port &&
           strcmp (stream->host, worker->host) == 0;
}

static void drop_stream (streams_t *self, stream_t *stream)
{
    zmq_disconnect (self->pull[stream->way], stream->endpoint);
    self->drained[stream->way] = false;
    stream->last_worker = stream->worker;
    stream->worker = 0;
}

/* The key of a sealed stream, or none. */
static int read_key (const Dfs__StreamReady *ready, aead_key_t *key, dfs_error_t *err)
{
    memset (key, 0, sizeof *key);
    if (!ready->has_cipher || ready->cipher == AEAD_NONE)
        return 0;
    if (ready->cipher > UINT8_MAX || !ready->has_secret ||
        ready->secret.len != sizeof key->secret)
        return fail (
            err, DFS_EPROTO,
            "the stream from worker %u has an invalid cipher or key (%zu bytes)",
            ready->worker->id, ready->secret.len);
    key->cipher = (uint8_t)ready->cipher;
    memcpy (key->secret, ready->secret.data, sizeof key->secret);
    return 0;
}

static int connect_stream (streams_t *self, stream_t *stream, const char *host,
                           const Dfs__Worker *worker, const aead_key_t *key,
                           dfs_error_t *err)
{
    uint8_t token[32];

    if (stream->way == WAY_CURVE)
        return sock_connect (self->pull[WAY_CURVE], self->id, host,
                             (uint16_t)worker->port,
                             self->id->secure ? worker->key.data : NULL, err);
    aead_t *aead = aead_new (key);
    if (!aead)
        return fail (err, DFS_EPROTO,
                     "the stream from worker %u uses unknown cipher %u", worker->id,
                     key->cipher);
    if (stream->aead && aead_stream (stream->aead) == aead_stream (aead))
        aead_destroy (&aead);
    else {
        aead_destroy (&stream->aead);
        stream->aead = aead;
    }
    aead_token (key, token);
    return sock_connect_sealed (self->pull[WAY_SEALED], host, (uint16_t)worker->port,
                                token, err);
}

/* A worker gets its previous slot again, and others get an unused one if possible. */
static bool is_better_slot (const stream_t *slot, const stream_t *best, uint32_t worker)
{
    return !best || slot->last_worker == worker ||
           (best->last_worker != worker && best->last_worker && !slot->last_worker);
}

static void note_trouble (streams_t *self, uint32_t worker, const char *name,
                          const char *cause)
{
    snprintf (self->trouble, sizeof self->trouble, "; worker %.63s: %.240s",
              name ? name : "?", cause);
    self->trouble_worker = worker;
    self->trouble_until = clock_mono () + TROUBLE_NS;
}

static void note_closed_port (streams_t *self, const stream_t *stream)
{
    char cause[240];

    snprintf (cause, sizeof cause,
              "cannot connect to port %u on %.100s (the firewall must allow the "
              "worker's stream-ports)",
              stream->port, stream->host);
    note_trouble (self, stream->worker, stream->name, cause);
}

const char *streams_trouble (const streams_t *self)
{
    return clock_mono () < self->trouble_until ? self->trouble : "";
}

int streams_open (streams_t *self, const Dfs__StreamReady *ready, dfs_error_t *err)
{
    const Dfs__Worker *worker = ready->worker;
    char host[64], endpoint[80];
    aead_key_t key;
    stream_t *at = NULL;

    if (worker->id == 0 || worker->port == 0 || worker->port > 65535)
        return fail (err, DFS_EPROTO, "the stream from worker %u has no valid port",
                     worker->id);
    if (self->id->secure && (!worker->has_key || worker->key.len != 32))
        return fail (err, DFS_EPROTO,
                     "the stream from worker %u has no valid public key", worker->id);
    for (size_t i = 0; i < STREAMS; i++)
        if (is_open (&self->streams[i], worker))
            return 0;
    int rc = read_key (ready, &key, err);
    enum way way = key.cipher == AEAD_NONE ? WAY_CURVE : WAY_SEALED;
    if (rc < 0)
        return rc;
    rc = resolve_peer (worker->host, (uint16_t)worker->port, host, sizeof host,
                       RESOLVE_BRIEF_MS, err);
    if (rc < 0 && err)
        note_trouble (self, worker->id, worker->name, err->text);
    if (rc == 0 && !self->pull[way])
        rc = make_pull (self, way, err);
    if (rc < 0)
        return rc;
    snprintf (endpoint, sizeof endpoint, "tcp://%s:%u", host, worker->port);
    for (size_t i = 0; i < STREAMS; i++) {
        if (self->streams[i].worker == 0) {
            if (is_better_slot (&self->streams[i], at, worker->id))
                at = &self->streams[i];
        } else if (strcmp (self->streams[i].endpoint, endpoint) == 0)
            return 0;
    }
    if (!at)
        return fail (err, DFS_EAGAIN, "cannot read from more than %d workers at once",
                     STREAMS);
    at->way = way;
    self->drained[way] = false;
    rc = connect_stream (self, at, host, worker, &key, err);
    if (rc < 0)
        return rc;
    at->worker = worker->id;
    at->fd = -1;
    at->port = (uint16_t)worker->port;
    snprintf (at->name, sizeof at->name, "%s", worker->name ? worker->name : "?");
    snprintf (at->host, sizeof at->host, "%s", worker->host);
    snprintf (at->endpoint, sizeof at->endpoint, "%s", endpoint);
    return 0;
}

/* Which stream HEAD is of, and whether it is that one's next. */
static int open_header (streams_t *self, zmq_msg_t *head, aead_body_t *body,
                        dfs_error_t *err)
{
    const void *data = zmq_msg_data (head);
    size_t len = zmq_msg_size (head);
    uint64_t name = aead_stream_of (data, len);

    for (size_t i = 0; i < STREAMS; i++)
        if (self->streams[i].worker && self->streams[i].way == WAY_SEALED &&
            aead_stream (self->streams[i].aead) == name)
            return aead_open (self->streams[i].aead, data, len, body, err);
    return fail (err, DFS_EPROTO, "frame belongs to an unknown stream");
}

static int recv_from (streams_t *self, enum way way, frame_t *frame, zmq_msg_t *bytes,
                      aead_body_t *body, dfs_error_t *err)
{
    zmq_msg_t head, rest;
    int rc = 0;

    body->key.cipher = AEAD_NONE;
    zmq_msg_init (&head);
    self->drained[way] = false;
    if (zmq_msg_recv (&head, self->pull[way], ZMQ_DONTWAIT) < 0) {
        self->drained[way] = errno == EAGAIN;
        zmq_msg_close (&head);
        return errno == EAGAIN || errno == EINTR
                   ? 0
                   : fail (err, DFS_EINTERNAL, "%s", zmq_strerror (errno));
    }
    bool more = zmq_msg_more (&head);
    size_t trailer = way == WAY_SEALED ? AEAD_TRAILER : 0;
    if (way == WAY_SEALED)
        rc = open_header (self, &head, body, err);
    if (rc == 0)
        rc = frame_unpack (zmq_msg_data (&head), zmq_msg_size (&head) - trailer, frame,
                           err);
    zmq_msg_close (&head);
    if (more) {
        if (zmq_msg_recv (bytes, self->pull[way], ZMQ_DONTWAIT) < 0)
            return fail (err, DFS_EPROTO, "frame has no payload");
        more = zmq_msg_more (bytes);
    }
    while (more) {
        rc = fail (err, DFS_EPROTO, "frame has too many parts");
        zmq_msg_init (&rest);
        if (zmq_msg_recv (&rest, self->pull[way], ZMQ_DONTWAIT) < 0)
            break;
        more = zmq_msg_more (&rest);
        zmq_msg_close (&rest);
    }
    if (rc < 0)
        return DFS_EPROTO;
    if (frame->kind == FRAME_BUNDLE && way != WAY_SEALED)
        return fail (err, DFS_EPROTO,
                     "received a bundle on a stream without AEAD encryption");
    if (frame->kind != FRAME_REFUSE && zmq_msg_size (bytes) != frame->length)
        return fail (err, DFS_EPROTO, "frame has %zu bytes instead of %u",
                     zmq_msg_size (bytes), frame->length);
    return 1;
}

int streams_recv (streams_t *self, frame_t *frame, zmq_msg_t *bytes, aead_body_t *body,
                  dfs_error_t *err)
{
    int rc = 0;

    for (int way = 0; way < WAYS && rc == 0; way++)
        if (self->pull[way])
            rc = recv_from (self, way, frame, bytes, body, err);
    return rc;
}

uint32_t streams_ended (streams_t *self)
{
    sock_event_t event;

    for (int way = 0; way < WAYS; way++)
        while (self->monitor[way] && sock_monitor_read (self->monitor[way], &event))
            for (size_t i = 0; i < STREAMS; i++) {
                stream_t *stream = &self->streams[i];
                if (stream->worker == 0 || (int)stream->way != way ||
                    strcmp (stream->endpoint, event.endpoint) != 0)
                    continue;
                uint32_t worker = stream->worker;
                if (event.event == ZMQ_EVENT_CONNECTED) {
                    stream->fd = event.value;
                    stream->received = 0;
                    if (worker == self->trouble_worker)
                        self->trouble_until = 0;
                    break;
                }
                if (event.event == ZMQ_EVENT_CLOSED)
                    note_closed_port (self, stream);
                drop_stream (self, stream);
                return worker;
            }
    return 0;
}

/* The kernel's counters also show the frames that have arrived in part. */
static void measure_rate (streams_t *self, uint64_t now)
{
    uint64_t sum = 0, received;
    size_t active = 0;

    for (stream_t *stream = self->streams; stream < self->streams + STREAMS; stream++) {
        if (stream->worker == 0 || !tcp_conn_bytes_read (stream->fd, &received) ||
            received < stream->received + ACTIVE_MIN)
            continue;
        sum += received - stream->received;
        stream->received = received;
        active++;
    }
    self->rates[self->n_rates++ % RATES] =
        active > 1 ? sum * (SEC / MS) / ((now - self->measured_at) / MS) : 0;
    self->measured_at = now;
}

uint64_t streams_rate (streams_t *self, uint64_t now)
{
    uint64_t highest = 0;

    if (now >= self->measured_at + RATES * RATE_NS) { /* Idle time says nothing. */
        measure_rate (self, now);
        memset (self->rates, 0, sizeof self->rates);
    }
    if (now >= self->measured_at + RATE_NS)
        measure_rate (self, now);
    for (size_t i = 0; i < RATES; i++)
        highest = MAX (highest, self->rates[i]);
    return highest;
}

bool streams_flows (const streams_t *self, uint32_t worker, uint64_t period)
{
    for (const stream_t *stream = self->streams; stream < self->streams + STREAMS;
         stream++)
        if (worker != 0 && stream->worker == worker)
            return tcp_conn_idle (stream->fd, period) < period;
    return false;
}

int streams_poll_frames (const streams_t *self, zmq_pollitem_t *items)
{
    int n = 0;

    for (int way = 0; way < WAYS; way++)
        if (self->pull[way])
            items[n++] = sock_input_item (self->pull[way], self->drained[way]);
    return n;
}

int streams_poll_monitors (const streams_t *self, zmq_pollitem_t *items)
{
    int n = 0;

    for (int way = 0; way < WAYS; way++)
        if (self->pull[way])
            items[n++] = sock_monitor_item (self->monitor[way]);
    return n;
}
