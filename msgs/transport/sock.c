/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/clock.h"
#include "common/net/addresses.h"
#include "common/net/resolve.h"
#include "common/units.h"
#include "msgs/frames/frame.h"
#include "msgs/transport/envelope.h"
#include "msgs/transport/sock.h"

/* Works in 4.3.4; its header declares it only among the drafts. */
#ifndef ZMQ_ZAP_ENFORCE_DOMAIN
#define ZMQ_ZAP_ENFORCE_DOMAIN 93
#endif

/* One row per kind. -1 leaves ZeroMQ's default. Why the values are what they are:
 * doc/design/network.md. */
typedef struct sock_row {
    int type;
    bool server; /* binds: CURVE server with a ZAP domain */
    const char *domain;
    int send_hwm;
    int recv_hwm;
    int linger_ms;
    int reconnect_ms; /* -1: no reconnect (ZMQ_RECONNECT_IVL = -1) */
    int reconnect_max_ms;
    int64_t max_message;
    bool mandatory; /* ROUTER */
    bool immediate; /* queue only for a live connection */
    bool sealed;    /* PLAIN in the place of CURVE */
} sock_row_t;

/* CURVE adds 33 bytes to an envelope, and libzmq counts them. */
#define CONTROL (ENVELOPE_MAX + 4096)
#define BULK    (FRAME_MAX + 4096)

/* A host that swallows packets is noticed after the first SYN was repeated once (after
 * 1 s), not when the kernel has given up (about 2 min). */
#define CONNECT_MS 2500

/* The receive mark of a CURVE server is never 1: such a connection stalls at its first
 * message (libzmq 4.3.4). */
static const sock_row_t rows[SOCK_KINDS] = {
    [SOCK_FRONT] = {ZMQ_ROUTER, true, "front", 128, 1000, 500, 100, 5000, CONTROL, true,
                    false},
    [SOCK_BACK] = {ZMQ_ROUTER, true, "back", 10000, 10000, 500, 100, 5000, CONTROL,
                   true, false},
    [SOCK_PULSE] = {ZMQ_SUB, true, "pulse", 10, 1000, 0, 100, 5000, 64 * 1024, false,
                    false},
    [SOCK_ANNOUNCE] = {ZMQ_PUB, true, "announce", 10, 10, 0, 100, 5000, 64 * 1024,
                       false, false},
    [SOCK_PEERS] = {ZMQ_ROUTER, true, "peers", 16, 16, 0, 100, 5000, CONTROL, true,
                    false},
    [SOCK_PEER] = {ZMQ_DEALER, false, NULL, 16, 16, 0, 50, 500, CONTROL, false, true},
    [SOCK_CLIENT] = {ZMQ_DEALER, false, NULL, 1000, 10000, 500, -1, 0, CONTROL, false,
                     true},
    [SOCK_RELAY] = {ZMQ_DEALER, false, NULL, 4096, 4, 500, -1, 0, CONTROL, false,
                    false},
    [SOCK_WORKER] = {ZMQ_DEALER, false, NULL, 10000, 10000, 500, 100, 1000, CONTROL,
                     false, true},
    [SOCK_WORKER_PULSE] = {ZMQ_PUB, false, NULL, 10, 10, 500, 100, 1000, 64 * 1024,
                           false, false},
    [SOCK_LISTEN] = {ZMQ_SUB, false, NULL, 10, 100, 0, 100, 1000, 64 * 1024, false,
                     false},
    [SOCK_INGEST] = {ZMQ_PULL, true, "ingest", 4, 2, 0, 100, 5000, BULK, false, false},
    [SOCK_STREAM] = {ZMQ_PUSH, true, "stream", 64, 4, 0, 100, 5000, 64 * 1024, false,
                     false},
    [SOCK_FORWARD] = {ZMQ_PUSH, false, NULL, 4, 4, 0, 100, 1000, 64 * 1024, false,
                      true},
    [SOCK_UPLINK] = {ZMQ_PUSH, false, NULL, 4, 4, 0, -1, 0, 64 * 1024, false, true},
    [SOCK_STREAM_CLIENT] = {ZMQ_PULL, false, NULL, 4, 4, 0, -1, 0, BULK, false, false},
    [SOCK_SEALED_INGEST] = {ZMQ_PULL, true, "sealed", 4, 1, 0, 100, 5000, BULK, false,
                            false, true},
    [SOCK_SEALED_PUSH] = {ZMQ_PUSH, false, NULL, 4, 4, 0, -1, 0, 64 * 1024, false, true,
                          true},
    [SOCK_SEALED_STREAM] = {ZMQ_PUSH, true, "stream", 64, 4, 0, 100, 5000, 64 * 1024,
                            false, false, true},
    [SOCK_SEALED_STREAM_CLIENT] = {ZMQ_PULL, false, NULL, 4, 32, 0, -1, 0, BULK, false,
                                   false, true},
};

const char *sock_domain (enum sock_kind kind)
{
    return rows[kind].domain;
}

static int set_int (void *s, int option, int value)
{
    return zmq_setsockopt (s, option, &value, sizeof value);
}

/* The kernel closes a connection whose peer has acknowledged nothing for this many
 * seconds. */
static int silence_limit (enum sock_kind kind)
{
    switch (kind) {
    case SOCK_PEER:
        return 3;
    case SOCK_WORKER:
    case SOCK_WORKER_PULSE:
    case SOCK_LISTEN:
        return 5;
    case SOCK_FRONT:
    case SOCK_INGEST:
    case SOCK_SEALED_INGEST:
    case SOCK_STREAM:
    case SOCK_SEALED_STREAM:
        return 20;
    default:
        return 8;
    }
}

/* A relay fails before its client gives up on the follower. */
static int connect_limit_ms (enum sock_kind kind)
{
    return kind == SOCK_RELAY ? 400 : kind == SOCK_PEER ? 1000 : CONNECT_MS;
}

/* Keepalive covers an idle connection, and ZMQ_TCP_MAXRT covers unacknowledged data.
 * The latter would also disconnect a client that pauses its download, so the worker's
 * session limits a stream instead. */
static int set_deadlines (void *s, enum sock_kind kind)
{
    int limit = silence_limit (kind), idle = limit / 2;
    bool stream = kind == SOCK_STREAM || kind == SOCK_SEALED_STREAM;

    return set_int (s, ZMQ_TCP_KEEPALIVE, 1) < 0 ||
                   set_int (s, ZMQ_TCP_KEEPALIVE_IDLE, idle) < 0 ||
                   set_int (s, ZMQ_TCP_KEEPALIVE_INTVL, 1) < 0 ||
                   set_int (s, ZMQ_TCP_KEEPALIVE_CNT, limit - idle) < 0 ||
                   set_int (s, ZMQ_TCP_MAXRT, stream ? 0 : limit * 1000) < 0
               ? -1
               : 0;
}

static int set_security (void *s, const sock_row_t *row, const sock_identity_t *id,
                         const char *domain)
{
    const char *d = domain ? domain : row->domain;
    if (!id || !id->secure || (row->sealed && !row->server))
        return 0;
    if (row->sealed)
        return set_int (s, ZMQ_PLAIN_SERVER, 1) < 0 ||
                       zmq_setsockopt (s, ZMQ_ZAP_DOMAIN, d, strlen (d)) < 0 ||
                       set_int (s, ZMQ_ZAP_ENFORCE_DOMAIN, 1) < 0
                   ? -1
                   : 0;
    if (row->server)
        return set_int (s, ZMQ_CURVE_SERVER, 1) < 0 ||
                       zmq_setsockopt (s, ZMQ_CURVE_SECRETKEY, id->keys.secret_key,
                                       32) < 0 ||
                       zmq_setsockopt (s, ZMQ_ZAP_DOMAIN, d, strlen (d)) < 0 ||
                       set_int (s, ZMQ_ZAP_ENFORCE_DOMAIN, 1) < 0
                   ? -1
                   : 0;
    return zmq_setsockopt (s, ZMQ_CURVE_PUBLICKEY, id->keys.public_key, 32) < 0 ||
                   zmq_setsockopt (s, ZMQ_CURVE_SECRETKEY, id->keys.secret_key, 32) < 0
               ? -1
               : 0;
}

/* What many senders at once can make an ingest hold is this and one frame more for
 * each; 1 stalls under CURVE (libzmq 4.3.4). */
static int receive_mark (enum sock_kind kind, const sock_identity_t *id)
{
    bool secure = id && id->secure;

    return kind == SOCK_INGEST && !secure ? 1 : rows[kind].recv_hwm;
}

void *sock_new (void *ctx, enum sock_kind kind, const sock_identity_t *id,
                const char *domain, dfs_error_t *err)
{
    const sock_row_t *row = &rows[kind];
    void *s = zmq_socket (ctx, row->type);
    if (!s) {
        fail (err, DFS_ESYS, "cannot create a socket: %s", zmq_strerror (errno));
        return NULL;
    }
    int rc = set_int (s, ZMQ_SNDHWM, row->send_hwm);
    if (rc == 0)
        rc = set_int (s, ZMQ_RCVHWM, receive_mark (kind, id));
    if (rc == 0)
        rc = set_int (s, ZMQ_LINGER, row->linger_ms);
    if (rc == 0)
        rc = set_int (s, ZMQ_IPV6, 1);
    if (rc == 0)
        rc = set_int (s, ZMQ_HANDSHAKE_IVL, 3000);
    if (rc == 0 && !row->server)
        rc = set_int (s, ZMQ_CONNECT_TIMEOUT, connect_limit_ms (kind));
    if (rc == 0)
        rc = set_int (s, ZMQ_BACKLOG, 512);
    if (rc == 0)
        rc = set_int (s, ZMQ_RECONNECT_IVL, row->reconnect_ms);
    if (rc == 0 && row->reconnect_ms > 0)
        rc = set_int (s, ZMQ_RECONNECT_IVL_MAX, row->reconnect_max_ms);
    if (rc == 0)
        rc = zmq_setsockopt (s, ZMQ_MAXMSGSIZE, &row->max_message,
                             sizeof row->max_message);
    if (rc == 0 && row->mandatory)
        rc = set_int (s, ZMQ_ROUTER_MANDATORY, 1);
    if (rc == 0 && row->immediate)
        rc = set_int (s, ZMQ_IMMEDIATE, 1);
    if (rc == 0 && row->type == ZMQ_SUB)
        rc = zmq_setsockopt (s, ZMQ_SUBSCRIBE, "", 0);
    if (rc == 0)
        rc = set_deadlines (s, kind);
    if (rc == 0)
        rc = set_security (s, row, id, domain);
    if (rc < 0) {
        fail (err, DFS_ESYS, "cannot set socket options: %s", zmq_strerror (errno));
        zmq_close (s);
        return NULL;
    }
    return s;
}

int sock_bind (void *sock, const char *host, uint16_t port, uint16_t *bound,
               dfs_error_t *err)
{
    char endpoint[256], address[64];
    /* ZeroMQ accepts the name of an interface, but not the name of a host. */
    if (addresses_is_host_name (host)) {
        if (resolve_local (host, address, sizeof address, RESOLVE_FULL_MS, err) < 0)
            return err ? wrap (err, "cannot bind") : DFS_EUNAVAIL;
        host = address;
    }
    if (port)
        snprintf (endpoint, sizeof endpoint, "tcp://%s:%u", host, port);
    else
        snprintf (endpoint, sizeof endpoint, "tcp://%s:*", host);
    /* A socket that was closed a moment ago may still hold the port: its close is done
     * by the I/O thread. */
    int rc = zmq_bind (sock, endpoint);
    for (int i = 0; rc < 0 && errno == EADDRINUSE && port && i < 20; i++) {
        nanosleep (&(struct timespec){.tv_nsec = 10000000}, NULL);
        rc = zmq_bind (sock, endpoint);
    }
    if (rc < 0 && errno == EADDRINUSE)
        return fail (err, DFS_EINUSE,
                     "port %u on %s is already in use by another program", port,
                     strcmp (host, "*") == 0 ? "this machine" : host);
    if (rc < 0)
        return fail (err, error_from_errno (errno), "cannot bind to %s: %s", endpoint,
                     zmq_strerror (errno));
    if (!bound)
        return DFS_OK;
    size_t len = sizeof endpoint;
    unsigned p = 0;
    rc = zmq_getsockopt (sock, ZMQ_LAST_ENDPOINT, endpoint, &len);
    const char *colon = rc == 0 ? strrchr (endpoint, ':') : NULL;
    if (!colon || sscanf (colon, ":%u", &p) != 1 || p == 0 || p > 65535)
        return fail (err, DFS_EINTERNAL, "cannot determine the port of %s", endpoint);
    *bound = (uint16_t)p;
    return DFS_OK;
}

int sock_connect (void *sock, const sock_identity_t *id, const char *host,
                  uint16_t port, const uint8_t server_key[32], dfs_error_t *err)
{
    char endpoint[256];
    snprintf (endpoint, sizeof endpoint, "tcp://%s:%u", host, port);
    if (id && id->secure) {
        if (!server_key)
            return fail (err, DFS_EAUTH,
                         "cannot connect to %s: the peer's public key is unknown",
                         endpoint);
        if (zmq_setsockopt (sock, ZMQ_CURVE_SERVERKEY, server_key, 32) < 0)
            return fail (err, DFS_ESYS, "%s: %s", endpoint, zmq_strerror (errno));
    }
    if (zmq_connect (sock, endpoint) < 0)
        return fail (err, DFS_ESYS, "cannot connect to %s: %s", endpoint,
                     zmq_strerror (errno));
    return DFS_OK;
}

int sock_connect_sealed (void *sock, const char *host, uint16_t port,
                         const uint8_t token[32], dfs_error_t *err)
{
    char endpoint[256], text[KEY_TEXT];
    snprintf (endpoint, sizeof endpoint, "tcp://%s:%u", host, port);
    keys_raw_to_text (token, text);
    if (zmq_setsockopt (sock, ZMQ_PLAIN_USERNAME, text, strlen (text)) < 0 ||
        zmq_setsockopt (sock, ZMQ_PLAIN_PASSWORD, "-", 1) < 0 ||
        zmq_connect (sock, endpoint) < 0)
        return fail (err, DFS_ESYS, "cannot connect to %s: %s", endpoint,
                     zmq_strerror (errno));
    return DFS_OK;
}

void sock_detach (void *sock, void *monitor)
{
    char endpoint[256];
    size_t len = sizeof endpoint;
    if (!sock || zmq_getsockopt (sock, ZMQ_LAST_ENDPOINT, endpoint, &len) < 0 ||
        !endpoint[0] || zmq_unbind (sock, endpoint) < 0)
        return;
    uint64_t deadline = clock_mono () + SEC;
    for (uint64_t now; monitor && (now = clock_mono ()) < deadline;) {
        sock_event_t event;
        zmq_pollitem_t item = {.socket = monitor, .events = ZMQ_POLLIN};
        if (!sock_monitor_read (monitor, &event))
            sock_poll_ns (&item, 1, (int64_t)(deadline - now));
        else if (event.event == ZMQ_EVENT_CLOSED)
            return;
    }
}

void sock_close (void **sock_p)
{
    if (*sock_p) {
        int rc = zmq_close (*sock_p);
        assert (rc == 0);
    }
    *sock_p = NULL;
}

void *sock_monitor (void *ctx, void *sock, int events, dfs_error_t *err)
{
    char endpoint[64];
    snprintf (endpoint, sizeof endpoint, "inproc://dfs-monitor-%p", sock);
    if (zmq_socket_monitor (sock, endpoint, events) < 0) {
        fail (err, DFS_ESYS, "cannot monitor a socket: %s", zmq_strerror (errno));
        return NULL;
    }
    void *pair = zmq_socket (ctx, ZMQ_PAIR);
    int zero = 0;
    size_t len = sizeof zero;
    /* The descriptor tells of the first event only when somebody has looked in vain. */
    if (pair && zmq_setsockopt (pair, ZMQ_LINGER, &zero, sizeof zero) == 0 &&
        zmq_setsockopt (pair, ZMQ_RCVHWM, &zero, sizeof zero) == 0 &&
        zmq_connect (pair, endpoint) == 0 &&
        zmq_getsockopt (pair, ZMQ_EVENTS, &zero, &len) == 0)
        return pair;
    fail (err, DFS_ESYS, "cannot monitor a socket: %s", zmq_strerror (errno));
    if (pair)
        zmq_close (pair);
    zmq_socket_monitor (sock, NULL, 0);
    return NULL;
}

void sock_monitor_close (void *sock, void **pair_p)
{
    if (!*pair_p)
        return;
    zmq_socket_monitor (sock, NULL, 0);
    zmq_close (*pair_p);
    *pair_p = NULL;
}

zmq_pollitem_t sock_monitor_item (void *pair)
{
    return sock_input_item (pair, true);
}

int sock_monitor_read (void *pair, sock_event_t *event)
{
    uint8_t head[6];
    int n = zmq_recv (pair, head, sizeof head, ZMQ_DONTWAIT);
    if (n < 0)
        return 0;
    uint16_t kind;
    int32_t value;
    memcpy (&kind, head, 2);
    memcpy (&value, head + 2, 4);
    event->event = kind;
    event->value = value;
    n = zmq_recv (pair, event->endpoint, sizeof event->endpoint - 1, ZMQ_DONTWAIT);
    size_t len = n < 0 ? 0 : (size_t)n;
    if (len > sizeof event->endpoint - 1)
        len = sizeof event->endpoint - 1;
    event->endpoint[len] = 0;
    return 1;
}
