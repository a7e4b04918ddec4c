/* SPDX-License-Identifier: MPL-2.0 */
/* Each check samples the byte counters of a bounded number of connections, in
 * rotation. */
#include <assert.h>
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
    LOOKS_MAX = 512,  /* connections per check, which takes 1 ms */
    FREE_RATE = 1024, /* bytes per second allowed for ZeroMQ's heartbeats */
    SMALL = 64 * 1024 /* a connection with no more in flight is idle */
};

typedef struct caller {
    int fd;
    size_t place;     /* index in `conns` */
    bool heard;       /* a message was read since `baseline` was set */
    uint64_t brought; /* byte count at or after the end of the last message */
    uint64_t at;      /* time at which `baseline` was set */
    uint64_t now;     /* byte count at the current check */
    char from[64];
} caller_t;

struct endless {
    const char *door;
    map_t *by_fd;
    caller_t **callers;
    size_t n;
    size_t cap;
    size_t next;      /* index of the next connection to check */
    uint64_t soon_at; /* earliest time of the next check */
    uint64_t look_at; /* time at which the next check is due */
};

message_limit_t *message_limit_new (const char *door)
{
    message_limit_t *self = memory_zalloc (sizeof *self);
    self->door = door;
    self->by_fd = map_new (0); /* the kernel chooses the descriptors */
    return self;
}

void message_limit_destroy (message_limit_t **self_p)
{
    message_limit_t *self = *self_p;
    if (!self)
        return;
    map_destroy (&self->by_fd, free);
    free (self->callers);
    free (self);
    *self_p = NULL;
}

static void drop (message_limit_t *self, caller_t *caller)
{
    caller_t *last = self->callers[--self->n];
    self->callers[caller->place] = last;
    last->place = caller->place;
    map_remove (self->by_fd, (uint64_t)caller->fd);
    free (caller);
}

static caller_t *add (message_limit_t *self, int fd)
{
    if (self->n == self->cap) {
        self->cap = self->cap ? 2 * self->cap : 4;
        self->callers = realloc (self->callers, self->cap * sizeof (caller_t *));
        assert (self->callers);
    }
    caller_t *caller = memory_zalloc (sizeof *caller);
    caller->place = self->n;
    self->callers[self->n++] = caller;
    map_put (self->by_fd, (uint64_t)fd, caller);
    return caller;
}

void message_limit_event (message_limit_t *self, const struct sock_event *event, uint64_t now)
{
    caller_t *caller = map_get (self->by_fd, (uint64_t)event->value);
    if (event->event == ZMQ_EVENT_DISCONNECTED && caller)
        drop (self, caller);
    if (event->event != ZMQ_EVENT_ACCEPTED || event->value < 0)
        return;
    if (!caller)
        caller = add (self, event->value);
    if (self->look_at > now + MESSAGE_LIMIT_INTERVAL)
        self->soon_at = self->look_at = now + MESSAGE_LIMIT_INTERVAL;
    *caller = (caller_t){.fd = event->value, .place = caller->place, .at = now};
    peername_text (caller->fd, caller->from, sizeof caller->from);
}

void message_limit_received (message_limit_t *self, int fd)
{
    caller_t *caller = map_get (self->by_fd, (uint64_t)fd);
    if (caller)
        caller->heard = true;
}

static bool readable (void *sock)
{
    int events = 0;
    size_t len = sizeof events;
    return zmq_getsockopt (sock, ZMQ_EVENTS, &events, &len) != 0 || events & ZMQ_POLLIN;
}

/* The descriptor may have been reused for another connection. */
static bool is_there (const caller_t *caller)
{
    char from[sizeof caller->from];
    peername_text (caller->fd, from, sizeof from);
    return strcmp (from, caller->from) == 0;
}

void message_limit_disconnect (const message_limit_t *self, int fd)
{
    const caller_t *caller = map_get (self->by_fd, (uint64_t)fd);
    if (caller && is_there (caller))
        tcp_conn_shutdown (fd);
}

/* Disconnects CONN if it exceeds the limit. Returns false if much of its data is in
 * flight. */
static bool judge (const message_limit_t *self, caller_t *caller, uint64_t now)
{
    uint64_t free_bytes = (now - caller->at) / SEC * FREE_RATE;
    if (caller->heard || caller->now < caller->brought) {
        caller->heard = false;
        caller->brought = caller->now;
        caller->at = now;
        return true;
    }
    if (caller->now - caller->brought <= MESSAGE_LIMIT_BYTES + free_bytes)
        return caller->now - caller->brought <= SMALL + free_bytes;
    if (!is_there (caller))
        return true;
    log_warn ("bad_peer",
              "door=%s peer=%s text=\"the peer is sending a message that exceeds the "
              "size limit\"",
              self->door, caller->from);
    tcp_conn_shutdown (caller->fd);
    return false;
}

/* An overdue check, which was skipped because the socket was readable, may wait for
 * another interval. */
uint64_t message_limit_next_check (const message_limit_t *self, uint64_t now)
{
    if (!self->n)
        return UINT64_MAX;
    return self->look_at > now ? self->look_at : now + MESSAGE_LIMIT_INTERVAL;
}

void message_limit_check (message_limit_t *self, void *sock, uint64_t now)
{
    size_t n = self->n < LOOKS_MAX ? self->n : LOOKS_MAX;
    if (now < self->soon_at || readable (sock))
        return;
    self->soon_at = self->look_at = now + MESSAGE_LIMIT_INTERVAL;
    for (size_t i = 0; i < n; i++) {
        caller_t *caller = self->callers[(self->next + i) % self->n];
        if (!tcp_conn_bytes_read (caller->fd, &caller->now))
            caller->now = caller->brought;
    }
    /* A message may have become complete before the counters were sampled. */
    if (readable (sock))
        return;
    bool quiet = n == self->n;
    for (size_t i = 0; i < n; i++)
        quiet &= judge (self, self->callers[(self->next + i) % self->n], now);
    /* The range of times lets a thread with several sockets check them all in one
     * wake-up. */
    if (quiet) {
        self->soon_at = now + MESSAGE_LIMIT_IDLE_INTERVAL / 2;
        self->look_at = now + MESSAGE_LIMIT_IDLE_INTERVAL;
    }
    self->next = n ? (self->next + n) % self->n : 0;
}
