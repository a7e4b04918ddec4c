/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the path to a port of a broker or worker with full-size packets. Nodes of every
 * release accept the probe, and neither reply nor log it. The module has no state, and
 * any thread may call it. */
#ifndef MSGS_TRANSPORT_NET_PROBE_H
#define MSGS_TRANSPORT_NET_PROBE_H

#include "common/net/tcp_burst.h"
#include "msgs/transport/sock.h"

#define NET_SLOW_KBIT                                                                  \
    150000 /* a lower capacity suggests a port of 100 Mbit/s or less */
#define NET_FAST_KBIT 300000 /* this throughput rules such a port out */
#define NET_LOCAL_US  2000   /* a longer round trip leads to another site */

typedef struct net_probe {
    const char *address; /* numeric */
    uint16_t port;
    enum sock_kind kind; /* SOCK_UPLINK, SOCK_CLIENT or SOCK_WORKER */
    const sock_identity_t *identity;
    const uint8_t *key;        /* the node's public key, or NULL without security */
    bool measure;              /* send 384 KiB to measure the speeds */
    const atomic_bool *cancel; /* ends the probe early; may be NULL */
} net_probe_t;

enum net_result {
    NET_OK,
    NET_UNREACHABLE,
    NET_REFUSED,
    NET_REJECTED,     /* the node does not accept the caller's key */
    NET_NO_HANDSHAKE, /* the node hangs, has another key, or is another program */
    NET_MTU,          /* small packets arrive, but full-size packets do not */
    NET_INCONCLUSIVE,
};

/* Blocks for at most 8 s. PATH is filled if the result is NET_OK or NET_MTU. */
enum net_result net_probe (const net_probe_t *probe, net_path_t *path);

#endif
