/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks the connections of unknown outcome in a fixed array, oldest first. */
#include <string.h>

#include "common/log.h"
#include "common/net/peername.h"
#include "common/net/tcp_conn.h"
#include "common/units.h"
#include "msgs/transport/bad_peers.h"
#include "msgs/transport/sock.h"

static void remove_open (bad_peers_t *self, unsigned at)
{
    self->n_open--;
    memmove (&self->open[at], &self->open[at + 1],
             (self->n_open - at) * sizeof self->open[0]);
}

static void on_accept (bad_peers_t *self, int fd)
{
    if (self->n_open == BAD_PEERS_OPEN) {
        /* The oldest connection is the most likely to have finished its handshake. */
        remove_open (self, 0);
        self->succeeded -= self->succeeded > 0;
    }
    self->open[self->n_open].fd = fd;
    peername_text (fd, self->open[self->n_open].from, sizeof self->open[0].from);
    self->n_open++;
}

static void report (bad_peers_t *self, const char *socket_name, const char *from,
                    const char *why, uint64_t now)
{
    self->bad++;
    if (self->logged_at && now - self->logged_at < SEC)
        return;
    self->logged_at = now;
    log_warn ("bad_peer", "door=%s peer=%s total=%llu text=\"%s\"", socket_name, from,
              (unsigned long long)self->bad, why);
}

static void on_disconnect (bad_peers_t *self, const char *socket_name, int fd,
                           uint64_t now)
{
    const char *why = self->why;
    self->why = NULL;
    unsigned at = 0;
    while (at < self->n_open && self->open[at].fd != fd)
        at++;
    bool open = at < self->n_open;
    if (why)
        report (self, socket_name, open ? self->open[at].from : "-", why, now);
    else if (open && self->succeeded)
        self->succeeded--;
    else if (open)
        report (self, socket_name, self->open[at].from,
                "the peer did not send a valid handshake", now);
    if (open)
        remove_open (self, at);
}

void bad_peers_drain (bad_peers_t *self, const char *socket_name, void *monitor,
                      uint64_t now)
{
    sock_event_t event;
    while (sock_monitor_read (monitor, &event))
        bad_peers_event (self, socket_name, &event, now);
}

void bad_peers_event (bad_peers_t *self, const char *socket_name,
                      const struct sock_event *event, uint64_t now)
{
    switch (event->event) {
    case ZMQ_EVENT_LISTENING:
        /* A probe (tcp_probe.h) from an overloaded host sends its reset late. */
        tcp_conn_defer_accept (event->value);
        break;
    case ZMQ_EVENT_ACCEPTED:
        on_accept (self, event->value);
        break;
    case ZMQ_EVENT_HANDSHAKE_SUCCEEDED:
    case ZMQ_EVENT_HANDSHAKE_FAILED_AUTH: /* the ZAP handler has logged it */
        if (++self->succeeded >= self->n_open)
            self->n_open = self->succeeded = 0;
        break;
    case ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL:
        self->why = "the peer's handshake violates the protocol";
        break;
    case ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL:
        self->why = "the peer did not complete the handshake";
        break;
    case ZMQ_EVENT_DISCONNECTED:
        on_disconnect (self, socket_name, event->value, now);
        break;
    default:
        break;
    }
}
