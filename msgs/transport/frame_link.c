/* SPDX-License-Identifier: MPL-2.0 */
/* A state machine sends the key, connects to the AEAD port, and falls back to CURVE if
 * that port is unreachable. */
#include "msgs/transport/frame_link.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/frames/bundle.h"

#define EVENTS                                                                         \
    (ZMQ_EVENT_CONNECTED | ZMQ_EVENT_CONNECT_RETRIED | ZMQ_EVENT_CLOSED |              \
     ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_HANDSHAKE_FAILED_AUTH |                        \
     ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL | ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL |      \
     ZMQ_EVENT_HANDSHAKE_SUCCEEDED)
#define CONNECT_TIMEOUT_NS (500 * MS) /* then the AEAD port counts as blocked */
#define RETRY_NS           (10 * MS)  /* the worker did not have the key yet */
#define BUNDLE_BYTES       ((size_t)120 * 1024) /* malloc uses mmap from 128 KiB on */

enum state {
    STATE_CURVE,      /* frames use the CURVE connection */
    STATE_SEND_KEY,   /* the key must be sent first */
    STATE_CONNECTING, /* the AEAD connection is being established */
    STATE_RETRY,      /* connect at `due`, when the worker may have the key */
    STATE_SEALED,
};

struct frame_link {
    void *ctx;
    const sock_identity_t *id;
    char host[128];
    uint16_t sealed_port;
    enum state state;
    void *curve, *curve_monitor;
    void *sealed, *sealed_monitor;
    bool drained; /* both monitors; see sock_input_item */
    aead_key_t key;
    aead_t *aead;
    bundle_t bundle; /* allocated while it holds frames; SEALED has space for it */
    bool reached;    /* the AEAD port has accepted a TCP connection */
    uint64_t due;    /* start of the next attempt, or timeout of this one */
};

static void close_socket (void **sock, void **monitor)
{
    if (*monitor)
        sock_monitor_close (*sock, monitor);
    sock_close (sock);
}

static void *open_socket (frame_link_t *self, enum sock_kind kind, void **monitor,
                          dfs_error_t *err)
{
    void *sock = sock_new (self->ctx, kind, self->id, NULL, err);

    *monitor = sock ? sock_monitor (self->ctx, sock, EVENTS, err) : NULL;
    if (sock && !*monitor)
        sock_close (&sock);
    return sock;
}

frame_link_t *frame_link_new (void *ctx, enum sock_kind kind, const sock_identity_t *id,
                              const frame_peer_t *peer, dfs_error_t *err)
{
    frame_link_t *self = memory_zalloc (sizeof *self);
    enum aead_cipher cipher = AEAD_NONE;

    self->ctx = ctx;
    self->id = id;
    self->sealed_port = peer->sealed_port;
    snprintf (self->host, sizeof self->host, "%s", peer->host);
    if (id->secure && peer->sealed_port)
        cipher = aead_choose (aead_best (), peer->cipher);
    if (cipher != AEAD_NONE) {
        aead_new_key (cipher, &self->key);
        self->aead = aead_new (&self->key);
        self->state = STATE_SEND_KEY;
    }
    self->curve = open_socket (self, kind, &self->curve_monitor, err);
    if (!self->curve ||
        sock_connect (self->curve, id, peer->host, peer->port, peer->key, err) < 0)
        frame_link_destroy (&self);
    return self;
}

void frame_link_destroy (frame_link_t **self_p)
{
    frame_link_t *self = *self_p;

    if (!self)
        return;
    close_socket (&self->sealed, &self->sealed_monitor);
    close_socket (&self->curve, &self->curve_monitor);
    aead_destroy (&self->aead);
    free (self->bundle.data);
    free (self);
    *self_p = NULL;
}

static void fall_back_to_curve (frame_link_t *self, const char *why)
{
    log_info ("frames_by_curve", "peer=%s port=%u why=\"%s\"", self->host,
              self->sealed_port, why);
    close_socket (&self->sealed, &self->sealed_monitor);
    self->state = STATE_CURVE;
}

static bool can_write (void *sock)
{
    int events = 0;
    size_t len = sizeof events;

    return zmq_getsockopt (sock, ZMQ_EVENTS, &events, &len) == 0 &&
           events & ZMQ_POLLOUT;
}

static void send_key (frame_link_t *self)
{
    uint8_t message[AEAD_KEY_MESSAGE];

    aead_key_pack (&self->key, message);
    if (can_write (self->curve) &&
        zmq_send (self->curve, message, sizeof message, ZMQ_DONTWAIT) >= 0) {
        self->state = STATE_RETRY;
        self->due = 0;
    }
}

static void connect_sealed (frame_link_t *self, uint64_t now)
{
    dfs_error_t err = {0};
    uint8_t token[32];

    aead_token (&self->key, token);
    close_socket (&self->sealed, &self->sealed_monitor);
    self->sealed = open_socket (self, SOCK_SEALED_PUSH, &self->sealed_monitor, &err);
    if (!self->sealed || sock_connect_sealed (self->sealed, self->host,
                                              self->sealed_port, token, &err) < 0) {
        fall_back_to_curve (self, err.text);
        return;
    }
    self->state = STATE_CONNECTING;
    self->due = now + CONNECT_TIMEOUT_NS;
}

/* Handles an event of the AEAD connection. Returns true if the owner must see it. */
static bool handle_event (frame_link_t *self, const sock_event_t *event, uint64_t now)
{
    if (self->state != STATE_CONNECTING)
        return self->state == STATE_SEALED;
    switch (event->event) {
    case ZMQ_EVENT_CONNECTED:
        self->reached = true;
        break;
    case ZMQ_EVENT_HANDSHAKE_SUCCEEDED:
        self->state = STATE_SEALED;
        break;
    case ZMQ_EVENT_HANDSHAKE_FAILED_AUTH:
    case ZMQ_EVENT_DISCONNECTED:
        self->state = STATE_RETRY;
        self->due = now + RETRY_NS;
        break;
    default:
        fall_back_to_curve (
            self, "the peer's port for AEAD-encrypted frames rejected the connection");
    }
    return false;
}

int frame_link_event (frame_link_t *self, sock_event_t *event, uint64_t now)
{
    self->drained = false;
    while (self->sealed_monitor && sock_monitor_read (self->sealed_monitor, event))
        if (handle_event (self, event, now))
            return 1;
    while (sock_monitor_read (self->curve_monitor, event))
        if (event->event != ZMQ_EVENT_CONNECTED)
            return 1;
    self->drained = true;
    return 0;
}

bool frame_link_writable (frame_link_t *self, uint64_t now)
{
    sock_event_t event;

    if (self->bundle.data)
        return true;
    /* On a busy machine, an event that occurred before the timeout may be read after
     * it. */
    while (self->state == STATE_CONNECTING &&
           sock_monitor_read (self->sealed_monitor, &event)) {
        self->drained = false;
        handle_event (self, &event, now);
    }
    if (self->state == STATE_SEND_KEY)
        send_key (self);
    if (self->state == STATE_RETRY && now >= self->due)
        connect_sealed (self, now);
    if (self->state == STATE_CONNECTING && !self->reached && now >= self->due)
        fall_back_to_curve (self,
                            "the peer's port for AEAD-encrypted frames is unreachable");
    return (self->state == STATE_SEALED && can_write (self->sealed)) ||
           (self->state == STATE_CURVE && can_write (self->curve));
}

static void free_bundle (void *data, void *hint)
{
    (void)hint;
    free (data);
}

void frame_link_flush (frame_link_t *self)
{
    zmq_msg_t body;

    if (!self->bundle.data)
        return;
    const frame_t header = bundle_header (&self->bundle);
    int rc = zmq_msg_init_data (&body, self->bundle.data, self->bundle.len, free_bundle,
                                NULL);
    assert (rc == 0);
    self->bundle = (bundle_t){0};
    /* The send fails only if the connection is gone, and an event tells the owner
     * so. */
    if (frame_send (self->sealed, self->aead, &header, &body, false) < 0)
        zmq_msg_close (&body);
}

int frame_link_send (frame_link_t *self, const frame_t *frame, zmq_msg_t *body,
                     bool shared)
{
    if (self->state != STATE_SEALED)
        return frame_send (self->curve, NULL, frame, body, shared);
    if (self->bundle.data && !bundle_fits (&self->bundle, frame->length)) {
        frame_link_flush (self);
        if (!can_write (self->sealed))
            return DFS_EAGAIN;
    }
    if (frame->length > BUNDLE_FRAME_MAX)
        return frame_send (self->sealed, self->aead, frame, body, shared);
    if (!self->bundle.data)
        self->bundle =
            (bundle_t){.data = memory_alloc (BUNDLE_BYTES), .cap = BUNDLE_BYTES};
    bundle_add (&self->bundle, frame, zmq_msg_data (body));
    zmq_msg_close (body);
    zmq_msg_init (body);
    return DFS_OK;
}

bool frame_link_sealed (const frame_link_t *self)
{
    return self->state == STATE_SEALED;
}

bool frame_link_connecting (const frame_link_t *self)
{
    return self->state == STATE_CONNECTING || self->state == STATE_RETRY;
}

int frame_link_poll (const frame_link_t *self, bool write, zmq_pollitem_t *items)
{
    int n = 0;

    items[n++] = sock_input_item (self->curve_monitor, self->drained);
    if (self->sealed)
        items[n++] = sock_input_item (self->sealed_monitor, self->drained);
    if (write && (self->state == STATE_CURVE || self->state == STATE_SEND_KEY))
        items[n++] = (zmq_pollitem_t){.socket = self->curve, .events = ZMQ_POLLOUT};
    if (write && self->state == STATE_SEALED)
        items[n++] = (zmq_pollitem_t){.socket = self->sealed, .events = ZMQ_POLLOUT};
    return n;
}
