/* SPDX-License-Identifier: MPL-2.0 */
/* libzmq authenticates a connection, and the probe then takes its descriptor over. The
 * probe starts a message and resets the connection before the message is complete. The
 * node's libzmq discards those bytes without decrypting them. */
#include "msgs/transport/net_probe.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/net/tcp_probe.h"
#include "common/units.h"

#define HANDSHAKE_NS (4 * SEC)
#define CANCEL_MS    50
#define PORT_MS      1500
#define EVENTS                                                                         \
    (ZMQ_EVENT_CONNECTED | ZMQ_EVENT_CLOSED | ZMQ_EVENT_DISCONNECTED |                 \
     ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_HANDSHAKE_FAILED_AUTH)

/* The ZMTP header of a frame of 448 KiB, which is longer than any burst. */
static const uint8_t frame_header[] = {2, 0, 0, 0, 0, 0, 7, 0, 0};

/* Stores a duplicate of the connection's descriptor in *FD. */
static enum net_result await_handshake (const net_probe_t *probe, void *monitor,
                                        int *fd)
{
    const uint64_t end = clock_mono () + HANDSHAKE_NS;
    zmq_pollitem_t item = sock_monitor_item (monitor);
    sock_event_t event;
    int connection = -1;

    while (!(probe->cancel && *probe->cancel)) {
        if (!sock_monitor_read (monitor, &event)) {
            if (clock_mono () > end)
                break;
            sock_poll (&item, 1, CANCEL_MS);
        } else if (event.event == ZMQ_EVENT_CONNECTED) {
            connection = event.value;
        } else if (event.event == ZMQ_EVENT_HANDSHAKE_SUCCEEDED) {
            /* libzmq reports a disconnection before it closes the descriptor. Without
             * that event, the number cannot have been reused for another file. */
            *fd = fcntl (connection, F_DUPFD_CLOEXEC, 0);
            return *fd >= 0 && !sock_monitor_read (monitor, &event) && errno == EAGAIN
                       ? NET_OK
                       : NET_INCONCLUSIVE;
        } else if (event.event == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH) {
            return NET_REJECTED;
        } else {
            break;
        }
    }
    return connection < 0 ? NET_UNREACHABLE : NET_NO_HANDSHAKE;
}

/* Uses its own context, whose end guarantees that libzmq has released the
 * connection. */
static enum net_result authenticate (const net_probe_t *probe, int *fd)
{
    enum net_result result = NET_INCONCLUSIVE;
    void *ctx = zmq_ctx_new ();

    if (!ctx)
        return result;
    void *sock = sock_new (ctx, probe->kind, probe->identity, NULL, NULL);
    void *monitor = sock ? sock_monitor (ctx, sock, EVENTS, NULL) : NULL;
    if (monitor && sock_connect (sock, probe->identity, probe->address, probe->port,
                                 probe->key, NULL) == DFS_OK)
        result = await_handshake (probe, monitor, fd);
    sock_monitor_close (sock, &monitor);
    sock_close (&sock);
    while (zmq_ctx_term (ctx) < 0 && errno == EINTR)
        continue;
    return result;
}

enum net_result net_probe (const net_probe_t *probe, net_path_t *path)
{
    tcp_target_t target = {.address = probe->address, .port = probe->port};
    int fd = -1;
    enum net_result result = authenticate (probe, &fd);

    *path = (net_path_t){0};
    if (result == NET_OK) {
        enum tcp_burst burst = tcp_burst (fd, frame_header, sizeof frame_header,
                                          probe->measure, probe->cancel, path);
        if (burst != TCP_BURST_DELIVERED)
            result = burst == TCP_BURST_DROPPED ? NET_MTU : NET_INCONCLUSIVE;
    }
    if (fd >= 0)
        close (fd);
    if (result != NET_MTU && result != NET_UNREACHABLE)
        return result;
    /* The host may have failed during the burst, and libzmq reports no cause. */
    tcp_probe_all (&target, 1, PORT_MS, probe->cancel);
    if (target.result == TCP_PORT_OPEN)
        return result == NET_MTU ? NET_MTU : NET_INCONCLUSIVE;
    return target.result == TCP_PORT_REFUSED ? NET_REFUSED : NET_UNREACHABLE;
}
