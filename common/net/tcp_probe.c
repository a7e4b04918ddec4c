/* SPDX-License-Identifier: MPL-2.0 */
/* A probe delays the last packet of the TCP handshake and sends a reset instead. The
 * server then accepts no connection, so it does not log a failed handshake. */
#include "common/net/tcp_probe.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"

#define PREFERENCE_NS (100 * MS) /* the wait for earlier addresses once one is open */
#define TIMED_OUT_NS  (2 * SEC)  /* a refusal arrives sooner */
#define EXPLAIN_MS    300
#define CANCEL_MS     50

/* Returns a socket whose connection attempt has started, or -1. */
static int start_connect (const char *address, uint16_t port)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM,
                                   .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV};
    const struct linger reset = {.l_onoff = 1};
    const int off = 0;
    struct addrinfo *to;
    char bare[64], service[8];

    snprintf (bare, sizeof bare, "%s", address + (*address == '['));
    bare[strcspn (bare, "]")] = 0;
    snprintf (service, sizeof service, "%u", port);
    if (getaddrinfo (bare, service, &hints, &to) != 0)
        return -1;
    int fd = socket (to->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd >= 0) {
        setsockopt (fd, IPPROTO_TCP, TCP_QUICKACK, &off, sizeof off);
        setsockopt (fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
        if (connect (fd, to->ai_addr, to->ai_addrlen) < 0 && errno != EINPROGRESS) {
            close (fd);
            fd = -1;
        }
    }
    freeaddrinfo (to);
    return fd;
}

static enum tcp_port finish_connect (struct pollfd *item)
{
    int error = EIO;
    socklen_t len = sizeof error;

    getsockopt (item->fd, SOL_SOCKET, SO_ERROR, &error, &len);
    close (item->fd);
    item->fd = -1;
    return error == 0              ? TCP_PORT_OPEN
           : error == ECONNREFUSED ? TCP_PORT_REFUSED
                                   : TCP_PORT_UNREACHABLE;
}

static size_t count_pending (const struct pollfd *items, size_t n)
{
    size_t pending = 0;

    for (size_t i = 0; i < n; i++)
        pending += items[i].fd >= 0;
    return pending;
}

void tcp_probe_all (tcp_target_t *targets, size_t n, int timeout_ms,
                    const atomic_bool *cancel)
{
    struct pollfd *items = memory_zalloc (n * sizeof *items);

    for (size_t i = 0; i < n; i++) {
        items[i].fd = start_connect (targets[i].address, targets[i].port);
        items[i].events = POLLOUT;
        targets[i].result = TCP_PORT_UNREACHABLE;
    }
    const uint64_t end = clock_mono () + (uint64_t)timeout_ms * MS;
    for (bool last = false; !last && count_pending (items, n);) {
        last = clock_mono () >= end || (cancel && *cancel);
        int ready = poll (items, n, last ? 0 : CANCEL_MS);

        for (size_t i = 0; i < n && ready > 0; i++)
            if (items[i].revents)
                targets[i].result = finish_connect (&items[i]);
    }
    for (size_t i = 0; i < n; i++)
        if (items[i].fd >= 0)
            close (items[i].fd);
    free (items);
}

enum tcp_port tcp_probe_best (const char *const *addresses, size_t n, uint16_t port,
                              int timeout_ms, size_t *best)
{
    struct pollfd items[TCP_PROBE_MAX];
    enum tcp_port found = TCP_PORT_UNREACHABLE;

    *best = 0;
    for (size_t i = 0; i < n; i++)
        items[i] = (struct pollfd){start_connect (addresses[i], port), POLLOUT, 0};
    uint64_t now = clock_mono (), end = now + (uint64_t)timeout_ms * MS;
    while (now < end && count_pending (items, found == TCP_PORT_OPEN ? *best : n)) {
        int ready = poll (items, n, (int)((end - now) / MS) + 1);

        now = clock_mono ();
        for (size_t i = 0; i < n && ready > 0; i++) {
            if (!items[i].revents)
                continue;
            enum tcp_port result = finish_connect (&items[i]);
            if (result > found || (result == found && i < *best)) {
                found = result;
                *best = i;
            }
        }
        if (found == TCP_PORT_OPEN && end > now + PREFERENCE_NS)
            end = now + PREFERENCE_NS;
    }
    for (size_t i = 0; i < n; i++)
        if (items[i].fd >= 0)
            close (items[i].fd);
    return found;
}

enum tcp_port tcp_probe (const char *address, uint16_t port, int timeout_ms)
{
    size_t best;

    return tcp_probe_best (&address, 1, port, timeout_ms, &best);
}

const char *tcp_probe_explain (const char *address, uint16_t port, uint64_t elapsed_ns)
{
    /* A port that is open now was opened after the refusal. */
    return tcp_probe (address, port, elapsed_ns < TIMED_OUT_NS ? EXPLAIN_MS : 1) ==
                   TCP_PORT_UNREACHABLE
               ? "does not respond"
               : "refuses connections";
}
