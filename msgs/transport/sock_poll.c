/* SPDX-License-Identifier: MPL-2.0 */
/* Implements sock_poll with ppoll on the notification descriptors of the ZeroMQ
 * sockets. The calling thread must own all the sockets. */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/transport/sock.h"

#define STACK_ITEMS 1024 /* items that fit on the stack */

/* Reading ZMQ_EVENTS processes the socket's pending notifications. Its descriptor then
 * becomes readable with the next notification. */
static int read_events (zmq_pollitem_t *item)
{
    int events = 0;
    size_t len = sizeof events;
    if (zmq_getsockopt (item->socket, ZMQ_EVENTS, &events, &len) < 0)
        return -1;
    item->revents = (short)(events & item->events);
    return 0;
}

static int prepare (zmq_pollitem_t *item, struct pollfd *fd)
{
    size_t len = sizeof fd->fd;
    item->revents = 0;
    *fd = (struct pollfd){.fd = item->fd, .events = POLLIN};
    if (item->socket)
        return zmq_getsockopt (item->socket, ZMQ_FD, &fd->fd, &len) < 0
                   ? -1
                   : read_events (item);
    fd->events = (short)((item->events & ZMQ_POLLIN ? POLLIN : 0) |
                         (item->events & ZMQ_POLLOUT ? POLLOUT : 0));
    return 0;
}

static int update_item (zmq_pollitem_t *item, const struct pollfd *fd)
{
    if (!fd->revents)
        return 0;
    if (item->socket)
        return read_events (item);
    item->revents = (short)((fd->revents & POLLIN ? ZMQ_POLLIN : 0) |
                            (fd->revents & POLLOUT ? ZMQ_POLLOUT : 0) |
                            (fd->revents & ~(POLLIN | POLLOUT) ? ZMQ_POLLERR : 0));
    return 0;
}

static int count_ready (const zmq_pollitem_t *items, int n)
{
    int ready = 0;
    for (int i = 0; i < n; i++)
        ready += items[i].revents != 0;
    return ready;
}

static int wait_for (zmq_pollitem_t *items, struct pollfd *fds, int n,
                     int64_t timeout_ns)
{
    for (int i = 0; i < n; i++)
        if (prepare (&items[i], &fds[i]) < 0)
            return -1;
    uint64_t until = timeout_ns > 0 ? clock_mono () + (uint64_t)timeout_ns : 0;
    int64_t wait = count_ready (items, n) ? 0 : timeout_ns;
    for (;;) {
        const struct timespec timeout = {.tv_sec = (time_t)(wait / (int64_t)SEC),
                                         .tv_nsec = (long)(wait % (int64_t)SEC)};
        int rc = ppoll (fds, (nfds_t)n, wait < 0 ? NULL : &timeout, NULL);
        if (rc < 0)
            return -1;
        for (int i = 0; i < n; i++)
            if (update_item (&items[i], &fds[i]) < 0)
                return -1;
        int ready = count_ready (items, n);
        if (ready || rc == 0 || wait == 0)
            return ready;
        /* The wake-up was for another event, such as a new connection or space to
         * send. */
        uint64_t now = timeout_ns > 0 ? clock_mono () : 0;
        if (timeout_ns > 0)
            wait = until > now ? (int64_t)(until - now) : 0;
    }
}

int sock_poll_ns (zmq_pollitem_t *items, int n, int64_t timeout_ns)
{
    struct pollfd on_stack[STACK_ITEMS];
    if (n <= STACK_ITEMS)
        return wait_for (items, on_stack, n, timeout_ns);
    struct pollfd *on_heap = memory_calloc ((size_t)n, sizeof *on_heap);
    int rc = wait_for (items, on_heap, n, timeout_ns), code = errno;
    free (on_heap);
    errno = code;
    return rc;
}

int sock_poll (zmq_pollitem_t *items, int n, long timeout_ms)
{
    return sock_poll_ns (items, n, timeout_ms < 0 ? -1 : timeout_ms * (int64_t)MS);
}

zmq_pollitem_t sock_input_item (void *sock, bool drained)
{
    zmq_pollitem_t item = {.fd = -1, .events = ZMQ_POLLIN};
    size_t len = sizeof item.fd;

    if (sock && (!drained || zmq_getsockopt (sock, ZMQ_FD, &item.fd, &len) < 0))
        item.socket = sock;
    return item;
}

bool sock_any_ready (const zmq_pollitem_t *items, int n)
{
    return count_ready (items, n) > 0;
}
