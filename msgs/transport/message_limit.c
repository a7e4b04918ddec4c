/* SPDX-License-Identifier: MPL-2.0 */
/* Each check samples the byte counters of a bounded number of connections, in
 * rotation. */
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "common/map.h"
#include "common/memory.h"
#include "common/net/peername.h"
#include "common/net/tcp_conn.h"
#include "common/units.h"
#include "msgs/transport/message_limit.h"
#include "msgs/transport/sock.h"

enum {
    CHECK_CONNS_MAX = 512, /* connections per check, which takes 1 ms */
    HEARTBEAT_RATE = 1024, /* bytes per second allowed for ZeroMQ's heartbeats */
    IDLE_BYTES = 64 * 1024 /* a connection with no more in flight is idle */
};

typedef struct conn {
    int fd;
    size_t index;         /* index in `conns` */
    bool received;        /* a message was read since `baseline` was set */
    uint64_t baseline;    /* byte count at or after the end of the last message */
    uint64_t baseline_at; /* time at which `baseline` was set */
    uint64_t sampled;     /* byte count at the current check */
    char from[64];
} tracked_conn_t;

struct message_limit {
    const char *socket_name;
    map_t *by_fd;
    tracked_conn_t **conns;
    size_t n;
    size_t cap;
    size_t next;          /* index of the next connection to check */
    uint64_t earliest_at; /* earliest time of the next check */
    uint64_t due_at;      /* time at which the next check is due */
};

message_limit_t *message_limit_new (const char *socket_name)
{
    message_limit_t *self = memory_zalloc (sizeof *self);
    self->socket_name = socket_name;
    self->by_fd = map_new (0); /* the kernel chooses the descriptors */
    return self;
}

void message_limit_destroy (message_limit_t **self_p)
{
    message_limit_t *self = *self_p;
    if (!self)
        return;
    map_destroy (&self->by_fd, free);
    free (self->conns);
    free (self);
    *self_p = NULL;
}

static void drop (message_limit_t *self, tracked_conn_t *conn)
{
    tracked_conn_t *last = self->conns[--self->n];
    self->conns[conn->index] = last;
    last->index = conn->index;
    map_remove (self->by_fd, (uint64_t)conn->fd);
    free (conn);
}

static tracked_conn_t *add (message_limit_t *self, int fd)
{
    if (self->n == self->cap) {
        self->cap = self->cap ? 2 * self->cap : 4;
        self->conns =
            memory_realloc (self->conns, self->cap * sizeof (tracked_conn_t *));
    }
    tracked_conn_t *conn = memory_zalloc (sizeof *conn);
    conn->index = self->n;
    self->conns[self->n++] = conn;
    map_put (self->by_fd, (uint64_t)fd, conn);
    return conn;
}

void message_limit_event (message_limit_t *self, const struct sock_event *event,
                          uint64_t now)
{
    tracked_conn_t *conn = map_get (self->by_fd, (uint64_t)event->value);
    if (event->event == ZMQ_EVENT_DISCONNECTED && conn)
        drop (self, conn);
    if (event->event != ZMQ_EVENT_ACCEPTED || event->value < 0)
        return;
    if (!conn)
        conn = add (self, event->value);
    if (self->due_at > now + MESSAGE_LIMIT_INTERVAL)
        self->earliest_at = self->due_at = now + MESSAGE_LIMIT_INTERVAL;
    *conn =
        (tracked_conn_t){.fd = event->value, .index = conn->index, .baseline_at = now};
    peername_text (conn->fd, conn->from, sizeof conn->from);
}

void message_limit_received (message_limit_t *self, int fd)
{
    tracked_conn_t *conn = map_get (self->by_fd, (uint64_t)fd);
    if (conn)
        conn->received = true;
}

static bool readable (void *sock)
{
    int events = 0;
    size_t len = sizeof events;
    return zmq_getsockopt (sock, ZMQ_EVENTS, &events, &len) != 0 || events & ZMQ_POLLIN;
}

/* The descriptor may have been reused for another connection. */
static bool is_same_peer (const tracked_conn_t *conn)
{
    char from[sizeof conn->from];
    peername_text (conn->fd, from, sizeof from);
    return strcmp (from, conn->from) == 0;
}

void message_limit_disconnect (const message_limit_t *self, int fd)
{
    const tracked_conn_t *conn = map_get (self->by_fd, (uint64_t)fd);
    if (conn && is_same_peer (conn))
        tcp_conn_shutdown (fd);
}

/* Disconnects CONN if it exceeds the limit. Returns false if much of its data is in
 * flight. */
static bool check_conn (const message_limit_t *self, tracked_conn_t *conn, uint64_t now)
{
    uint64_t allowance = (now - conn->baseline_at) / SEC * HEARTBEAT_RATE;
    if (conn->received || conn->sampled < conn->baseline) {
        conn->received = false;
        conn->baseline = conn->sampled;
        conn->baseline_at = now;
        return true;
    }
    if (conn->sampled - conn->baseline <= MESSAGE_LIMIT_BYTES + allowance)
        return conn->sampled - conn->baseline <= IDLE_BYTES + allowance;
    if (!is_same_peer (conn))
        return true;
    log_warn ("bad_peer",
              "door=%s peer=%s text=\"the peer is sending a message that exceeds the "
              "size limit\"",
              self->socket_name, conn->from);
    tcp_conn_shutdown (conn->fd);
    return false;
}

/* An overdue check, which was skipped because the socket was readable, may wait for
 * another interval. */
uint64_t message_limit_next_check (const message_limit_t *self, uint64_t now)
{
    if (!self->n)
        return UINT64_MAX;
    return self->due_at > now ? self->due_at : now + MESSAGE_LIMIT_INTERVAL;
}

void message_limit_check (message_limit_t *self, void *sock, uint64_t now)
{
    size_t n = self->n < CHECK_CONNS_MAX ? self->n : CHECK_CONNS_MAX;
    if (now < self->earliest_at || readable (sock))
        return;
    self->earliest_at = self->due_at = now + MESSAGE_LIMIT_INTERVAL;
    for (size_t i = 0; i < n; i++) {
        tracked_conn_t *conn = self->conns[(self->next + i) % self->n];
        if (!tcp_conn_bytes_read (conn->fd, &conn->sampled))
            conn->sampled = conn->baseline;
    }
    /* A message may have become complete before the counters were sampled. */
    if (readable (sock))
        return;
    bool idle = n == self->n;
    for (size_t i = 0; i < n; i++)
        idle &= check_conn (self, self->conns[(self->next + i) % self->n], now);
    /* The range of times lets a thread with several sockets check them all in one
     * wake-up. */
    if (idle) {
        self->earliest_at = now + MESSAGE_LIMIT_IDLE_INTERVAL / 2;
        self->due_at = now + MESSAGE_LIMIT_IDLE_INTERVAL;
    }
    self->next = n ? (self->next + n) % self->n : 0;
}
