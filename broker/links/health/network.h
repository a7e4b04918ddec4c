/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the results of the workers' network probes, and derives the speed of each host
 * from them. Every broker does so, and a new leader therefore has the results already.
 * Only the reactor thread uses this module. See doc/design/network.md. */
#ifndef BROKER_LINKS_HEALTH_NETWORK_H
#define BROKER_LINKS_HEALTH_NETWORK_H

#include "broker/links/context.h"

#define NETWORK_PROCESSES 4

typedef struct network_host {
    char name[CORE_HOST_MAX];
    uint32_t traffic_mbit;
    uint32_t fast_kbit; /* the latest speed of NET_FAST_KBIT or more, or 0 */
    bool slow;
    uint32_t slow_kbit; /* the speed at the latest slow probe */
    unsigned score;     /* rises with slow probes, and falls with others */
    const struct network_host *witness; /* the other end of the last slow probe */
    bool confirmed;                     /* the slow probes have different witnesses */
    /* The state of connectivity.c. The times name the ticks that found such paths. */
    const struct network_host *mtu_partner; /* of the first path with a wrong MTU */
    uint64_t mtu_counted_at;                /* at least one path */
    uint64_t mtu_failed_at;                 /* paths to at least two hosts */
} network_host_t;

/* A broker or worker. All times are monotonic, and 0 means never. */
typedef struct network_node {
    char name[CORE_NAME_MAX];
    network_host_t *host;
    uint64_t reached_at; /* the last successful probe of this node */

    /* The remaining fields are set only for workers. */
    uint64_t heard_at, interval_ns; /* of its heartbeats */
    Dfs__NetworkReport *report;     /* NULL for a release that has no probes */
    struct network_process {
        uint64_t incarnation;
        char address[64];
    } processes[NETWORK_PROCESSES]; /* the senders of its last Hellos, newest first */
    uint64_t returned_at[2]; /* when a replaced process sent a Hello, newest first */
} network_node_t;

struct network *network_new (void);
void network_destroy (struct network **self_p);
/* Returns the node NAME, or NULL if the cluster has no such broker or worker. Nodes and
 * hosts live as long as the reactor. */
network_node_t *network_node (links_t *links, const char *name);
void network_hello (links_t *links, const conn_t *conn, uint64_t incarnation);
/* BEAT must come from a registered worker. */
void network_heartbeat (links_t *links, const Dfs__Heartbeat *beat);
void network_set_traffic (network_host_t *host, uint32_t mbit);
/* Records a probe between the hosts A and B. */
void network_add_speed (network_host_t *a, network_host_t *b,
                        const Dfs__PathSpeed *speed);

#endif
