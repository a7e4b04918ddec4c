/* SPDX-License-Identifier: MPL-2.0 */
/* Lists the nodes that a worker probes, with their latest results. The brokers come
 * from cluster.cfg, and the workers from the directory. Any thread may call
 * peer_list_configure. Everything else belongs to the thread of peer_check.h. */
#ifndef WORKER_LINKS_PEER_LIST_H
#define WORKER_LINKS_PEER_LIST_H

#include "common/net/addresses.h"
#include "msgs/config/cluster.h"
#include "msgs/health/path_fault.h"
#include "msgs/transport/net_probe.h"
#include "worker/links/directory.h"

typedef struct peer_list peer_list_t;

typedef struct probed_peer {
    member_t node;              /* a broker has the ID 0 and its first port */
    uint16_t stream_port;       /* one of a worker's stream ports, or 0 */
    char address[ADDRESS_TEXT]; /* empty until the host name is resolved */
    bool local;                 /* it runs on this host, and gets no bursts */

    /* The results of the connection attempts. */
    enum path_fault fault;
    uint16_t failed_port;
    unsigned failures;   /* consecutive */
    uint64_t failed_at;  /* the first of them */
    bool open;           /* the port for bursts accepts connections */
    bool serves_clients; /* a broker's client port does so */

    /* The results of the bursts. */
    unsigned bursts;
    uint64_t burst_at;
    uint32_t rtt_us; /* the lowest ever, or 0 */
    bool fast, slow; /* neither, if the speed is unknown */
    bool wrong_mtu;
} probed_peer_t;

peer_list_t *peer_list_new (void);
void peer_list_destroy (peer_list_t **self_p);
/* Copies the brokers and the stream ports of CLUSTER. KEYS are the brokers' keys. */
void peer_list_configure (peer_list_t *self, const cluster_t *cluster,
                          const keypair_t *keys);
/* Returns the *N current peers, which are valid until the next call. A peer keeps its
 * results unless its host or ports have changed. The list starts after this worker, so
 * that workers that start together probe different peers. */
probed_peer_t *peer_list_update (peer_list_t *self, directory_t *directory, size_t *n);

#endif
