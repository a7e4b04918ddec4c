/* SPDX-License-Identifier: MPL-2.0 */
/* Checks the network between this machine and the nodes. */
#include <poll.h>
#include <string.h>

#include "client/cli/doctor/doctor.h"
#include "common/clock.h"
#include "common/net/resolve.h"
#include "common/units.h"

#define OTHER_PORTS_MS    1500 /* a firewall may hide the ports that only nodes use */
#define STATUS_POLL_MS    200
#define BURSTS_MIN        5 /* if none of them loses packets */
#define BURSTS_MAX        12
#define LOSSY_BURSTS      4
#define LOSSY_RETRANSMITS 3 /* about 1% of the packets of a burst */

static void check_name (const doctor_t *self, doctor_node_t *node)
{
    addresses_t parsed;

    if (node->n_ports == 0) {
        doctor_fault (node, FAULT_DOWN, "it is not running");
    } else if (resolve_peer (node->host, node->ports[0].port, node->address,
                             sizeof node->address, (int)self->options.timeout_ms,
                             &node->error) < 0) {
        node->address[0] = 0;
        doctor_fault (node, FAULT_NAME, "%s", node->host);
    } else {
        node->local =
            addresses_parse (node->address, &parsed) && addresses_find_local (&parsed);
    }
}

static bool any_responds (const tcp_target_t *ports, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (ports[i].result != TCP_PORT_UNREACHABLE)
            return true;
    return false;
}

static void check_ports (const doctor_t *self, doctor_node_t *node)
{
    const uint64_t end = clock_mono () + self->options.timeout_ms * MS;

    tcp_probe_all (node->ports, node->n_needed, (int)self->options.timeout_ms, NULL);
    /* The kernel fails a connection early when an ARP request expires. That request may
     * be older than the probe, and may have been lost in a fault that has ended. */
    const uint64_t now = clock_mono ();
    if (!any_responds (node->ports, node->n_needed) && now < end)
        tcp_probe_all (node->ports, node->n_needed, (int)((end - now) / MS), NULL);
    if (node->n_ports > node->n_needed)
        tcp_probe_all (node->ports + node->n_needed, node->n_ports - node->n_needed,
                       OTHER_PORTS_MS, NULL);
    const bool responds = any_responds (node->ports, node->n_ports);
    if (!responds || node->ports[0].result == TCP_PORT_REFUSED) {
        doctor_fault (node, responds ? FAULT_REFUSED : FAULT_UNREACHABLE, "%s:%u",
                      node->address, node->ports[0].port);
        return;
    }
    for (size_t i = 0; i < node->n_needed; i++)
        if (node->ports[i].result <
            (i < node->n_listening ? TCP_PORT_OPEN : TCP_PORT_REFUSED))
            doctor_fault (node, FAULT_PORTS, "%s port %u", node->port_names[i],
                          node->ports[i].port);
}

static enum net_result probe (const doctor_t *self, const doctor_node_t *node,
                              bool measure, net_path_t *path)
{
    const net_probe_t request = {.address = node->address,
                                 .port = node->ports[0].port,
                                 .kind = node->broker ? SOCK_CLIENT : SOCK_UPLINK,
                                 .identity = &self->identity,
                                 .key = self->identity.secure ? node->key : NULL,
                                 .measure = measure};

    return net_probe (&request, path);
}

static void check_packets (const doctor_t *self, doctor_node_t *node)
{
    const uint64_t end = clock_mono () + self->options.timeout_ms * MS;
    enum net_result result = NET_INCONCLUSIVE;

    if (!self->has_identity || (self->identity.secure && !node->has_key)) {
        doctor_fault (
            node, FAULT_UNCHECKED,
            "the MTU test needs an accepted user key and the node's public key");
        return;
    }
    for (int i = 0; i < DOCTOR_ATTEMPTS && result != NET_OK && clock_mono () < end; i++)
        result = probe (self, node, false, &node->path);
    if (result == NET_MTU)
        doctor_fault (node, FAULT_MTU, "this machine assumes an MTU of %u",
                      node->path.mtu);
    else if (result == NET_REJECTED)
        doctor_fault (node, FAULT_HANDSHAKE, "it rejects the key of this user");
    else if (result == NET_NO_HANDSHAKE)
        doctor_fault (node, FAULT_HANDSHAKE, "no handshake on port %u",
                      node->ports[0].port);
    else if (result != NET_OK)
        doctor_fault (node, FAULT_UNCHECKED, "the MTU test was inconclusive");
    if (result != NET_OK)
        node->path.mtu = 0;
}

static int request_status (dfs_t *dfs, doctor_node_t *node)
{
    int rc = dfs_status (dfs, &node->status, &node->error);
    const uint64_t wall = clock_wall (), start = clock_mono ();

    if (rc == 0)
        rc = client_status_reply (dfs, &node->reply, &node->error);
    if (rc < 0)
        return rc;
    const Dfs__ClusterStatusReply *reply = node->reply;
    node->has_clock = reply->has_clock_ns;
    node->clock_error_ns = (clock_mono () - start) / 2;
    node->clock_offset_ns = (int64_t)(reply->clock_ns - wall - node->clock_error_ns);
    for (size_t i = 0; i < reply->n_brokers; i++)
        if (strcmp (reply->brokers[i]->name, node->name) == 0)
            node->version = reply->brokers[i]->version;
    return 0;
}

/* A worker that has just connected has not reported its clock and its ports yet. */
static bool lacks_heartbeats (const doctor_node_t *node)
{
    const Dfs__ClusterStatusReply *reply = node->reply;

    for (size_t i = 0;
         reply->has_clock_ns && doctor_leads (node) && i < reply->n_workers; i++)
        if (strcmp (reply->workers[i]->state, "up") == 0 &&
            !reply->workers[i]->has_clock_received_ns)
            return true;
    return false;
}

static int await_status (const doctor_t *self, dfs_t *dfs, doctor_node_t *node)
{
    const uint64_t end = clock_mono () + self->options.timeout_ms * MS;
    int rc;

    while ((rc = request_status (dfs, node)) == 0 && lacks_heartbeats (node) &&
           clock_mono () < end) {
        dfs_status_clear (&node->status);
        message_free (&node->reply);
        node->version = NULL;
        poll (NULL, 0, STATUS_POLL_MS);
    }
    return rc;
}

static void check_session (const doctor_t *self, doctor_node_t *node)
{
    dfs_options_t options = self->options;

    if (!node->listed)
        return;
    options.stale = true;
    dfs_t *dfs = client_open_broker (&options, node->name, &node->error);
    if (!dfs || await_status (self, dfs, node) < 0)
        doctor_fault (node, FAULT_HANDSHAKE, "%s", dfs ? "no status" : "no session");
    dfs_close (&dfs);
}

void doctor_check_network (const doctor_t *self, doctor_node_t *node)
{
    static doctor_check_f *const steps[] = {check_name, check_ports, check_packets,
                                            check_session};

    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++)
        if (doctor_is_usable (node) && doctor_has_time (self, node))
            steps[i](self, node);
}

/* Returns true near 10 or 100 Mbit/s. */
static bool is_ethernet_speed (uint32_t kbit)
{
    return (kbit > 7000 && kbit < 12000) || (kbit > 70000 && kbit < 120000);
}

/* A link to another site may be slow by design. Losses slow down any link, so they
 * point to a slow port only at a speed that a port can negotiate. */
static bool is_slow (const net_path_t *path)
{
    if (path->retransmits >= LOSSY_RETRANSMITS &&
        !is_ethernet_speed (path->capacity_kbit))
        return false;
    return path->capacity_kbit > 0 && path->capacity_kbit < NET_SLOW_KBIT &&
           path->rtt_us < NET_LOCAL_US;
}

static void check_link (const doctor_t *self, doctor_node_t *node)
{
    int bursts = 0, slow = 0, lossy = 0;

    for (int i = 0;
         i < (lossy ? BURSTS_MAX : BURSTS_MIN) && doctor_has_time (self, node); i++) {
        net_path_t path;

        if (probe (self, node, true, &path) != NET_OK)
            continue;
        node->path = path;
        bursts++;
        slow += is_slow (&path);
        lossy += path.retransmits >= LOSSY_RETRANSMITS;
        if (slow == DOCTOR_ATTEMPTS && slow == bursts) {
            doctor_fault (node, FAULT_SLOW_LINK, "about %u Mbit/s",
                          (path.capacity_kbit + 500) / 1000);
            return;
        }
        if (lossy == LOSSY_BURSTS) {
            doctor_fault (node, FAULT_LOSS, "%d of %d bursts had losses", lossy,
                          bursts);
            return;
        }
        /* Further bursts to another site would take too long. */
        if (path.rtt_us >= NET_LOCAL_US && !lossy)
            return;
    }
    if (bursts < DOCTOR_ATTEMPTS)
        doctor_fault (node, FAULT_UNCHECKED, "the test of the link was inconclusive");
}

/* The measurements run one at a time, because they share the link of this machine. */
void doctor_check_links (const doctor_t *self)
{
    for (size_t i = 0; i < self->n_nodes; i++) {
        doctor_node_t *node = self->nodes[i];
        const doctor_node_t *twin = NULL;

        if (node->local || node->path.mtu == 0)
            continue;
        for (size_t k = 0; k < i && !twin; k++)
            if (self->nodes[k]->path.mtu &&
                strcmp (self->nodes[k]->address, node->address) == 0)
                twin = self->nodes[k];
        if (!twin) {
            check_link (self, node);
            continue;
        }
        node->path = twin->path;
        for (enum fault fault = FAULT_SLOW_LINK; fault <= FAULT_LOSS; fault++)
            if (twin->faults[fault])
                doctor_fault (node, fault, "%s", twin->faults[fault]);
    }
}
