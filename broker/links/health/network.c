/* SPDX-License-Identifier: MPL-2.0 */
/* A slow probe has two ends, and other traffic can slow it down too. It therefore
 * counts against a host only if the other end is a witness: a host that is known to be
 * fast, and is not busy. One fast probe, or fast traffic, clears a host. */
#include "broker/links/health/network.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/links/membership/registry.h"
#include "common/memory.h"
#include "common/net/peername.h"
#include "msgs/health/path_fault.h"
#include "msgs/transport/net_probe.h"

#define SLOW_SCORE 3
#define BUSY_MBIT  5 /* less traffic fills no queue, even at 10 Mbit/s */

/* The keys are hashes of names. Only an administrator can add names. */
struct network {
    map_t *nodes, *hosts;
};

struct network *network_new (void)
{
    struct network *self = memory_zalloc (sizeof *self);

    self->nodes = map_new (0);
    self->hosts = map_new (0);
    return self;
}

static void free_node (void *entry)
{
    network_node_t *node = entry;

    dfs__network_report__free_unpacked (node->report, NULL);
    free (node);
}

void network_destroy (struct network **self_p)
{
    if (!*self_p)
        return;
    map_destroy (&(*self_p)->nodes, free_node);
    map_destroy (&(*self_p)->hosts, free);
    free (*self_p);
    *self_p = NULL;
}

static void *find_or_add (map_t *map, const char *name, size_t size)
{
    const uint64_t key = map_hash_bytes (name, strlen (name));

    if (!map_get (map, key))
        map_put (map, key, memory_zalloc (size));
    return map_get (map, key);
}

network_node_t *network_node (links_t *links, const char *name)
{
    const Dfs__Member *worker = registry_worker (links->registry, name);
    const cluster_node_t *listed = worker
                                       ? cluster_worker (links->config.cluster, name)
                                       : cluster_broker (links->config.cluster, name);

    if (!worker && !listed)
        return NULL;
    const char *host = listed ? listed->host : worker->host;
    network_node_t *node = find_or_add (links->network->nodes, name, sizeof *node);
    if (!node->host || strcmp (node->host->name, host) != 0) {
        node->host = find_or_add (links->network->hosts, host, sizeof *node->host);
        snprintf (node->name, sizeof node->name, "%s", name);
        snprintf (node->host->name, sizeof node->host->name, "%s", host);
    }
    return node;
}

void network_hello (links_t *links, const conn_t *conn, uint64_t incarnation)
{
    network_node_t *node = network_node (links, conn->name);
    size_t at = 0;

    if (!node || !incarnation)
        return;
    while (at < NETWORK_PROCESSES - 1 && node->processes[at].incarnation != incarnation)
        at++;
    if (at > 0 && node->processes[at].incarnation == incarnation) {
        node->returned_at[1] = node->returned_at[0];
        node->returned_at[0] = links->now;
    }
    memmove (node->processes + 1, node->processes, at * sizeof *node->processes);
    node->processes[0].incarnation = incarnation;
    peername_text (conn->fd, node->processes[0].address,
                   sizeof node->processes->address);
}

static void clear (network_host_t *host)
{
    host->slow = host->confirmed = false;
    host->score = host->slow_kbit = 0;
    host->witness = NULL;
}

void network_set_traffic (network_host_t *host, uint32_t mbit)
{
    host->traffic_mbit = mbit < UINT32_MAX / 1000 ? mbit : UINT32_MAX / 1000;
    const uint32_t kbit = host->traffic_mbit * 1000;
    if (kbit >= NET_SLOW_KBIT)
        clear (host);
    if (kbit >= NET_FAST_KBIT && kbit > host->fast_kbit)
        host->fast_kbit = kbit;
}

static void add_slow_probe (network_host_t *host, const network_host_t *other,
                            const Dfs__PathSpeed *speed)
{
    const uint32_t traffic = host->traffic_mbit * 1000;
    const uint32_t kbit =
        traffic > speed->capacity_kbit ? traffic : speed->capacity_kbit;

    if (!other->fast_kbit || other->slow ||
        other->traffic_mbit * 1000 >= NET_FAST_KBIT || kbit >= NET_SLOW_KBIT)
        return;
    /* The probe has waited in a queue that other hosts have filled. */
    if (speed->rtt_us >= NET_LOCAL_US && host->traffic_mbit < BUSY_MBIT)
        return;
    host->confirmed |= host->witness && host->witness != other;
    host->witness = other;
    host->score += host->score < SLOW_SCORE;
    host->slow |= host->confirmed && host->score == SLOW_SCORE;
    host->slow_kbit = kbit;
}

static void add_probe (network_host_t *host, const network_host_t *other,
                       const Dfs__PathSpeed *speed)
{
    if (speed->throughput_kbit >= NET_FAST_KBIT) {
        host->fast_kbit = speed->throughput_kbit;
        clear (host);
    } else if (speed->capacity_kbit >= NET_SLOW_KBIT) {
        if (host->score && --host->score == 0)
            clear (host);
    } else if (speed->capacity_kbit) {
        add_slow_probe (host, other, speed);
    }
}

void network_add_speed (network_host_t *a, network_host_t *b,
                        const Dfs__PathSpeed *speed)
{
    add_probe (a, b, speed);
    add_probe (b, a, speed);
}

static Dfs__NetworkReport *copy_report (links_t *links,
                                        const Dfs__NetworkReport *report)
{
    uint8_t *bytes =
        links_alloc (links, dfs__network_report__get_packed_size (report) + 1);

    return dfs__network_report__unpack (NULL, dfs__network_report__pack (report, bytes),
                                        bytes);
}

void network_heartbeat (links_t *links, const Dfs__Heartbeat *beat)
{
    network_node_t *node = network_node (
        links, registry_worker_by_id (links->registry, beat->worker)->name);
    const Dfs__NetworkReport *report = beat->network;

    if (!node || beat->incarnation != node->processes[0].incarnation)
        return;
    const uint32_t known =
        node->report && node->report->speed ? node->report->speed->number : 0;
    node->heard_at = links->now;
    node->interval_ns = beat->interval_ns;
    dfs__network_report__free_unpacked (node->report, NULL);
    node->report = NULL;
    if (!report || report->n_faults > PATH_FAULTS_MAX)
        return;
    node->report = copy_report (links, report);
    if (!report->speed)
        return;
    network_set_traffic (node->host, report->traffic_mbit);
    network_node_t *peer = report->speed->number != known
                               ? network_node (links, report->speed->peer)
                               : NULL;
    if (peer) {
        peer->reached_at = links->now;
        network_add_speed (node->host, peer->host, report->speed);
    }
}
