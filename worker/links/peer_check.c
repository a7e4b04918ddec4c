/* SPDX-License-Identifier: MPL-2.0 */
/* Each round attempts connections to the ports of some peers, which only their kernels
 * notice, and sends a burst to one peer. Both take the peers in rotation. Failed paths
 * are checked again in every round, so that a remedy shows soon. */
#include "worker/links/peer_check.h"

#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/memory.h"
#include "common/net/resolve.h"
#include "common/net/traffic.h"
#include "common/thread/thread.h"
#include "common/units.h"
#include "msgs/transport/envelope.h"

#define ROUND_NS      (4 * SEC)
#define SOON_NS       (1 * SEC) /* until the round that follows a new finding */
#define CONNECT_MS    1300      /* allows for one lost SYN */
#define RESOLVE_MS    50
#define ROUND_PEERS   16
#define BATCH_MAX     (ROUND_PEERS + PATH_FAULTS_MAX)
#define FAILURES_MIN  2  /* before a fault is reported */
#define SLOW_RUN      4  /* after so many slow bursts in a row, the own link is slow, */
#define SLOW_EVERY    8  /* and only one of this many bursts has the full size */
#define DISTANT_EVERY 64 /* one of this many bursts to another site has the full size  \
                          */

enum { BROKER_CLIENT_PORT, BROKER_WORKER_PORT, BROKER_PORTS = 4 };

typedef struct results {
    size_t n_faults;
    struct fault {
        char peer[64];
        enum path_fault kind;
        uint16_t port;
        uint64_t since;
    } faults[PATH_FAULTS_MAX];
    char measured[64];
    uint32_t number;
    net_path_t path;
} results_t;

struct peer_check {
    peer_list_t *list;
    directory_t *directory;
    const sock_identity_t *identity;
    const atomic_size_t *welcomed;
    traffic_t traffic; /* belongs to the link thread */

    pthread_t thread;
    atomic_bool stopping;
    sem_t wake;
    pthread_mutex_t lock; /* protects `results` */
    results_t results;

    probed_peer_t *peers;
    size_t n_peers;
    size_t next_connect, next_burst;
    uint32_t slow_run; /* the number of slow bursts since the last fast one */
    bool hurry;   /* the next round starts soon */
    bool compare; /* the last burst was slow or lost, so try a path that was fast */
};

static bool is_broker (const probed_peer_t *peer)
{
    return peer->node.id == 0;
}

static uint16_t burst_port (const probed_peer_t *peer)
{
    return (uint16_t)(peer->node.port + (is_broker (peer) ? BROKER_WORKER_PORT : 0));
}

static void publish_faults (peer_check_t *self)
{
    results_t *out = &self->results;

    pthread_mutex_lock (&self->lock);
    out->n_faults = 0;
    for (size_t i = 0; i < self->n_peers && out->n_faults < PATH_FAULTS_MAX; i++) {
        const probed_peer_t *peer = &self->peers[i];
        struct fault *fault = &out->faults[out->n_faults];

        if (peer->wrong_mtu)
            *fault = (struct fault){"", PATH_MTU, burst_port (peer), peer->burst_at};
        else if (peer->failures >= FAILURES_MIN)
            *fault =
                (struct fault){"", peer->fault, peer->failed_port, peer->failed_at};
        else
            continue;
        memcpy (fault->peer, peer->node.name, sizeof fault->peer);
        out->n_faults++;
    }
    pthread_mutex_unlock (&self->lock);
}

/* --- connection attempts --- */

static void set_fault (peer_check_t *self, probed_peer_t *peer, enum path_fault fault,
                       uint16_t port)
{
    peer->fault = fault;
    peer->failed_port = port;
    peer->failures = fault == PATH_OK ? 0 : peer->failures + 1;
    if (peer->failures == 1) {
        peer->failed_at = clock_mono ();
        self->hurry = true;
    }
}

/* Returns true if PEER has an address. An address is kept while it
 * works, so that an idle cluster sends no DNS queries. */
static bool resolve (peer_check_t *self, probed_peer_t *peer)
{
    addresses_t found = {.n = 1};

    if (peer->address[0] && peer->fault == PATH_OK)
        return true;
    int rc = resolve_peer (peer->node.host, burst_port (peer), found.all[0],
                           ADDRESS_TEXT, RESOLVE_MS, NULL);
    if (rc < 0) {
        if (rc != DFS_ETIMEOUT)
            set_fault (self, peer, PATH_UNRESOLVED, 0);
        return false;
    }
    memcpy (peer->address, found.all[0], ADDRESS_TEXT);
    peer->local |= addresses_find_local (&found) != NULL;
    return true;
}

static size_t count_ports (const probed_peer_t *peer)
{
    return is_broker (peer) ? BROKER_PORTS : peer->stream_port ? 2 : 1;
}

static bool is_closed (const peer_check_t *self, const probed_peer_t *peer,
                       const tcp_target_t *target)
{
    if (target->result == TCP_PORT_OPEN)
        return false;
    /* A firewall may keep workers from the client ports, but then from all of them. */
    if (is_broker (peer) && target->port == peer->node.port) {
        for (size_t i = 0; i < self->n_peers; i++)
            if (self->peers[i].serves_clients && !self->peers[i].local)
                return true;
        return false;
    }
    /* Stream ports other than the AEAD port listen only during a download. */
    return target->result == TCP_PORT_UNREACHABLE ||
           target->port != peer->stream_port || target->port == peer->node.sealed_port;
}

static void judge_ports (peer_check_t *self, probed_peer_t *peer,
                         const tcp_target_t *targets)
{
    bool responds = false;
    uint16_t closed = 0;

    peer->open = targets[burst_port (peer) - peer->node.port].result == TCP_PORT_OPEN;
    peer->serves_clients =
        is_broker (peer) && targets[BROKER_CLIENT_PORT].result == TCP_PORT_OPEN;
    peer->wrong_mtu &= peer->open;
    for (size_t i = 0; i < count_ports (peer); i++) {
        responds |= targets[i].result != TCP_PORT_UNREACHABLE;
        if (!closed && is_closed (self, peer, &targets[i]))
            closed = targets[i].port;
    }
    if (responds)
        set_fault (self, peer, closed ? PATH_PORT_CLOSED : PATH_OK, closed);
    else
        set_fault (self, peer, PATH_UNREACHABLE, burst_port (peer));
}

/* HINTED may be NULL. */
static void check_ports (peer_check_t *self, const probed_peer_t *hinted)
{
    probed_peer_t *batch[BATCH_MAX + 1];
    tcp_target_t targets[(BATCH_MAX + 1) * BROKER_PORTS];
    size_t n = 0, n_targets = 0, n_failed = 0;

    for (size_t i = 0; i < self->n_peers && !self->stopping; i++) {
        probed_peer_t *peer = &self->peers[(self->next_connect + i) % self->n_peers];
        bool due = i < ROUND_PEERS || peer == hinted ||
                   (peer->failures && n_failed++ < PATH_FAULTS_MAX);

        if (!due || !resolve (self, peer))
            continue;
        batch[n++] = peer;
        for (size_t k = 0; k < count_ports (peer); k++)
            targets[n_targets++] = (tcp_target_t){
                .address = peer->address,
                .port = k && !is_broker (peer) ? peer->stream_port
                                               : (uint16_t)(peer->node.port + k)};
    }
    self->next_connect += ROUND_PEERS;
    tcp_probe_all (targets, n_targets, CONNECT_MS, &self->stopping);
    for (size_t i = 0, at = 0; i < n; at += count_ports (batch[i++]))
        judge_ports (self, batch[i], &targets[at]);
}

/* --- bursts --- */

static void publish_speed (peer_check_t *self, const probed_peer_t *peer,
                           const net_path_t *path)
{
    pthread_mutex_lock (&self->lock);
    memcpy (self->results.measured, peer->node.name, sizeof self->results.measured);
    self->results.number++;
    self->results.path = *path;
    pthread_mutex_unlock (&self->lock);
}

/* Counts a burst to PEER, and returns whether it has the full size. */
static bool is_full_burst (peer_check_t *self, probed_peer_t *peer)
{
    if (peer->rtt_us >= NET_LOCAL_US)
        return ++peer->bursts % DISTANT_EVERY == 0;
    return self->slow_run < SLOW_RUN || ++self->slow_run % SLOW_EVERY == 0;
}

static void send_burst (peer_check_t *self, probed_peer_t *peer, bool measure)
{
    const net_probe_t probe = {.address = peer->address,
                               .port = burst_port (peer),
                               .kind = is_broker (peer) ? SOCK_WORKER : SOCK_UPLINK,
                               .identity = self->identity,
                               .key = peer->node.key,
                               .measure = measure && is_full_burst (self, peer),
                               .cancel = &self->stopping};
    net_path_t path;
    enum net_result result = net_probe (&probe, &path);

    if (result == NET_MTU && !peer->wrong_mtu) {
        result = net_probe (&probe, &path);
        self->hurry = self->compare = true;
    }
    peer->burst_at = clock_mono ();
    if (result != NET_NO_HANDSHAKE && result != NET_INCONCLUSIVE)
        peer->wrong_mtu = result == NET_MTU;
    peer->fast &= result == NET_OK;
    publish_faults (self);
    if (result != NET_OK)
        return;
    /* A peer counts as distant while all of its round trips have included a queue, so
     * the first pass over the peers is quick. */
    self->hurry |= !peer->rtt_us && path.rtt_us;
    if (!peer->rtt_us || path.rtt_us < peer->rtt_us)
        peer->rtt_us = path.rtt_us;
    if (peer->rtt_us >= NET_LOCAL_US)
        path.capacity_kbit = 0; /* a link between sites may be slow */
    if (path.capacity_kbit) {
        const bool slow = path.capacity_kbit < NET_SLOW_KBIT;

        self->hurry |= slow && peer->fast;
        self->compare |= slow;
        peer->fast = !slow;
        peer->slow = slow;
        self->slow_run = slow ? self->slow_run + 1 : 0;
    }
    if (measure)
        publish_speed (self, peer, &path);
}

/* Repeats the oldest lost bursts until one is lost again. */
static void recheck_mtu (peer_check_t *self)
{
    for (int tries = 0; tries < PATH_FAULTS_MAX; tries++) {
        probed_peer_t *oldest = NULL;

        for (size_t i = 0; i < self->n_peers; i++)
            if (self->peers[i].wrong_mtu &&
                (!oldest || self->peers[i].burst_at < oldest->burst_at))
                oldest = &self->peers[i];
        if (!oldest)
            return;
        send_burst (self, oldest, false);
        if (oldest->wrong_mtu)
            return;
    }
}

/* A broker needs no bursts if a worker on its host receives them. */
static bool needs_burst (const peer_check_t *self, const probed_peer_t *peer)
{
    for (size_t i = 0; is_broker (peer) && i < self->n_peers; i++)
        if (!is_broker (&self->peers[i]) && self->peers[i].open &&
            strcmp (self->peers[i].address, peer->address) == 0)
            return false;
    return peer->open && !peer->local && !peer->wrong_mtu;
}

/* A peer that has just become slow gets the next turn too. A host without workers sends
 * no bursts of its own, so its confirmation would otherwise take a whole rotation. */
static void measure_one_peer (peer_check_t *self)
{
    const bool compare = self->compare;

    self->compare = false;
    for (size_t i = 0; compare && i < self->n_peers; i++)
        if (self->peers[i].fast && needs_burst (self, &self->peers[i])) {
            send_burst (self, &self->peers[i], true);
            return;
        }
    for (size_t i = 0; i < self->n_peers; i++, self->next_burst++) {
        probed_peer_t *peer = &self->peers[self->next_burst % self->n_peers];
        const bool was_slow = peer->slow;

        if (needs_burst (self, peer)) {
            send_burst (self, peer, true);
            self->next_burst += was_slow || !peer->slow;
            return;
        }
    }
}

static void run_round (peer_check_t *self)
{
    const uint32_t failed = directory_take_failed (self->directory);
    probed_peer_t *hinted = NULL;

    self->peers = peer_list_update (self->list, self->directory, &self->n_peers);
    for (size_t i = 0; failed && i < self->n_peers; i++)
        if (self->peers[i].node.id == failed)
            hinted = &self->peers[i];
    check_ports (self, hinted);
    publish_faults (self);
    if (!self->compare)
        recheck_mtu (self);
    if (hinted && needs_burst (self, hinted))
        send_burst (self, hinted, false);
    measure_one_peer (self);
}

static void *run (void *arg)
{
    peer_check_t *self = arg;

    for (uint64_t pause = SOON_NS; !thread_sem_wait (&self->wake, pause);) {
        const uint64_t start = clock_mono ();

        self->hurry = false;
        if (*self->welcomed)
            run_round (self);
        const uint64_t spent = clock_mono () - start;
        pause = self->hurry || spent > ROUND_NS - SOON_NS ? SOON_NS : ROUND_NS - spent;
    }
    return NULL;
}

/* --- on the link thread --- */

static void free_check (peer_check_t *self)
{
    sem_destroy (&self->wake);
    pthread_mutex_destroy (&self->lock);
    free (self);
}

peer_check_t *peer_check_new (peer_list_t *list, directory_t *directory,
                              const sock_identity_t *identity,
                              const atomic_size_t *welcomed, dfs_error_t *err)
{
    peer_check_t *self = memory_zalloc (sizeof *self);

    self->list = list;
    self->directory = directory;
    self->identity = identity;
    self->welcomed = welcomed;
    sem_init (&self->wake, 0, 0);
    pthread_mutex_init (&self->lock, NULL);
    if (thread_start (&self->thread, 0, run, self) == 0)
        return self;
    free_check (self);
    fail (err, DFS_ESYS, "cannot start the thread that probes the network");
    return NULL;
}

void peer_check_destroy (peer_check_t **self_p)
{
    peer_check_t *self = *self_p;

    if (!self)
        return;
    self->stopping = true;
    sem_post (&self->wake);
    pthread_join (self->thread, NULL);
    free_check (self);
    *self_p = NULL;
}

Dfs__NetworkReport *peer_check_report (peer_check_t *self, arena_t *arena, uint64_t now)
{
    Dfs__NetworkReport *report = message_new (arena, network_report);
    results_t *results = arena_alloc (arena, sizeof *results);

    pthread_mutex_lock (&self->lock);
    *results = self->results;
    pthread_mutex_unlock (&self->lock);
    for (size_t i = 0; i < results->n_faults; i++) {
        struct fault *in = &results->faults[i];
        Dfs__PathFault *out = message_new (arena, path_fault);

        out->peer = in->peer;
        out->kind = in->kind;
        out->port = in->port;
        out->seconds = now > in->since ? (uint32_t)((now - in->since) / SEC) : 0;
        message_add (arena, report, faults, out);
    }
    if (results->number) {
        report->speed = message_new (arena, path_speed);
        report->speed->peer = results->measured;
        report->speed->number = results->number;
        report->speed->throughput_kbit = results->path.throughput_kbit;
        report->speed->capacity_kbit = results->path.capacity_kbit;
        report->speed->rtt_us = results->path.rtt_us;
        message_tell (report, traffic_mbit, traffic_mbit (&self->traffic, now));
    }
    return report;
}
