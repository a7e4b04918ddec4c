/* SPDX-License-Identifier: MPL-2.0 */
/* Turns the faults of single nodes into findings, each of which names one culprit. The
 * nodes of a host share a finding. If the links to all hosts have the same fault, the
 * culprit is this machine. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/doctor/doctor.h"
#include "client/tool/output.h"
#include "common/memory.h"
#include "common/units.h"

#define CLOCK_TOLERANCE (5 * SEC) /* as among the brokers */

enum culprit { CULPRIT_HOST, CULPRIT_LINK, CULPRIT_CLIENT, CULPRIT_CLUSTER };

typedef struct kind {
    const char *code;
    enum culprit culprit;
    const char *text, *remedy;
} kind_t;

static const kind_t kinds[FAULTS] = {
    [FAULT_NAME] = {"name", CULPRIT_CLIENT, "host names cannot be resolved",
                    "Add the names to DNS or to /etc/hosts, and check the name servers "
                    "of this machine."},
    [FAULT_DOWN] = {"down", CULPRIT_HOST,
                    "neither this machine nor the cluster has contact with the node",
                    "Check the host and its network, and start the node."},
    [FAULT_UNREACHABLE] =
        {"unreachable", CULPRIT_LINK, "no port responds",
         "Check the routes and the firewalls, and that the host is running."},
    [FAULT_REFUSED] = {"refused", CULPRIT_HOST, "connections are refused",
                       "Start the node. If it runs, check its 'host' and 'bind' "
                       "settings, the address of its host name, and the firewall."},
    [FAULT_PORTS] = {"ports", CULPRIT_LINK, "some ports are blocked",
                     "Open the ports in the firewall. Clients need the 'port' of each "
                     "node, and all 'stream-ports' of each worker."},
    [FAULT_MTU] =
        {"mtu", CULPRIT_LINK, "small packets arrive, but full-size packets are lost",
         "Set the same MTU on the hosts and on their switch ports, and let ICMP pass."},
    [FAULT_HANDSHAKE] = {"handshake", CULPRIT_HOST,
                         "the port is open, but the node does not serve this user",
                         "Read the log of the node. It may hang or have another key, "
                         "or another program may use its port."},
    [FAULT_WRITE] =
        {"write", CULPRIT_HOST, "a test write failed",
         "Check the disks and the log of the worker, and its link to the leader."},
    [FAULT_READ] = {"read", CULPRIT_HOST, "test data could not be read back",
                    "Check the disks and the log of the worker, its MTU, and that the "
                    "firewall allows all of its 'stream-ports'."},
    [FAULT_SLOW_LINK] =
        {"slow-link", CULPRIT_LINK, "the network is slow",
         "Check the cable and the switch port, and the negotiated speed with ethtool."},
    [FAULT_LOSS] = {"packet-loss", CULPRIT_LINK, "packets are lost",
                    "Check the cable and the switch port, and the error counters with "
                    "'ip -s link'."},
    [FAULT_SLOW_WORKER] =
        {"slow-worker", CULPRIT_HOST, "the worker is far slower than the others",
         "Check the load, the disks and the network port of the host."},
    [FAULT_CLOCK] = {"clock", CULPRIT_HOST, "the clock differs from the others",
                     "Synchronize the clock with NTP."},
    [FAULT_VERSION] = {"version", CULPRIT_CLUSTER,
                       "some nodes run an older version than the others",
                       "Install the same version on all hosts, and restart the nodes."},
    [FAULT_UNCHECKED] = {"unchecked", CULPRIT_CLUSTER, "some checks could not run",
                         "Remove the cause, and run the command again. A longer "
                         "--timeout raises the time limit."},
};
static const kind_t no_leader = {
    "no-leader", CULPRIT_CLUSTER,
    "this machine cannot use a leader, so it can neither read nor write",
    "Fix the findings and conditions that name brokers."};
static const kind_t no_worker = {"no-worker", CULPRIT_CLUSTER,
                                 "no worker has passed the checks",
                                 "Fix the findings and conditions that name workers."};
static const kind_t bad_gateway = {
    "gateway", CULPRIT_HOST, "a gateway does not serve this machine",
    "Start the gateway, read its log, and open its two ports in the firewall."};
static const kind_t bad_url = {"public-url", CULPRIT_CLUSTER,
                               "a public URL does not work",
                               "Check 'web-url' and 's3-url', the name in DNS and the "
                               "certificate, and run 'dfs-cluster apply'."};
static const kind_t no_access = {
    "configuration", CULPRIT_CLIENT, "the configuration or the user's key is unusable",
    "Check --config and --user, or join the cluster with 'dfs-client join'."};

/* --- comparing the nodes --- */

static uint64_t distance (int64_t a, int64_t b)
{
    return a > b ? (uint64_t)a - (uint64_t)b : (uint64_t)b - (uint64_t)a;
}

static bool clock_agrees (const doctor_node_t *node, int64_t offset)
{
    return node->has_clock && distance (node->clock_offset_ns, offset) <=
                                  CLOCK_TOLERANCE + node->clock_error_ns;
}

static size_t count_clocks (const doctor_t *self, int64_t offset)
{
    size_t n = distance (offset, 0) <= CLOCK_TOLERANCE;

    for (size_t i = 0; i < self->n_nodes; i++)
        n += clock_agrees (self->nodes[i], offset);
    return n;
}

static const char *describe_clock (char out[64], int64_t offset, int64_t reference)
{
    char amount[32];

    snprintf (
        out, 64, "%s %s",
        units_format_duration (amount, sizeof amount, distance (offset, reference)),
        offset > reference ? "ahead" : "behind");
    return out;
}

/* A node that the cluster does not reach either is not the fault of this link. */
static void blame_down_node (doctor_node_t *node)
{
    for (size_t i = FAULT_UNREACHABLE; node->down && i <= FAULT_REFUSED; i++)
        if (node->faults[i]) {
            node->faults[FAULT_DOWN] = node->faults[i];
            node->faults[i] = NULL;
        }
}

void doctor_compare (doctor_t *self)
{
    const char *newest = "";
    char text[64];

    for (size_t i = 0; i < self->n_nodes; i++) {
        const doctor_node_t *node = self->nodes[i];

        if (node->has_clock && !clock_agrees (node, self->clock_offset_ns) &&
            count_clocks (self, node->clock_offset_ns) >
                count_clocks (self, self->clock_offset_ns))
            self->clock_offset_ns = node->clock_offset_ns;
        if (node->version && strverscmp (node->version, newest) > 0)
            newest = node->version;
    }
    for (size_t i = 0; i < self->n_nodes; i++) {
        doctor_node_t *node = self->nodes[i];

        blame_down_node (node);
        if (node->has_clock && !clock_agrees (node, self->clock_offset_ns))
            doctor_fault (
                node, FAULT_CLOCK, "%s",
                describe_clock (text, node->clock_offset_ns, self->clock_offset_ns));
        if (node->version && strcmp (node->version, newest) != 0)
            doctor_fault (node, FAULT_VERSION, "%s instead of %s", node->version,
                          newest);
        if (doctor_is_usable (node) && (!node->has_clock || !node->version))
            doctor_fault (node, FAULT_UNCHECKED, "its %s is unknown",
                          node->has_clock ? "version" : "clock");
    }
}

const char *doctor_node_result (const doctor_node_t *node)
{
    for (size_t i = 0; i < FAULTS; i++)
        if (node->faults[i])
            return kinds[i].code;
    return "ok";
}

/* --- findings --- */

/* Returns true if FAULT affects several hosts, and every other host has failed before
 * that check. */
static bool affects_all_hosts (const doctor_t *self, enum fault fault)
{
    const doctor_node_t *first = NULL;
    bool several = false;

    for (size_t i = 0; i < self->n_nodes; i++) {
        const doctor_node_t *node = self->nodes[i];
        bool untested = node->local;

        for (size_t k = 0; k < fault && k <= FAULT_HANDSHAKE; k++)
            untested |= node->faults[k] != NULL;
        if (untested)
            continue;
        if (!node->faults[fault])
            return false;
        first = first ? first : node;
        several |= strcmp (first->address, node->address) != 0;
    }
    return several;
}

static json_t *add_finding (json_t *all, const kind_t *kind, enum dfs_severity severity,
                            enum culprit culprit, const char *host)
{
    static const char *const culprits[] = {"host", "link", "client", "cluster"};
    static const char *const prefixes[] = {"host ", "the link to host ", "this machine",
                                           ""};
    char *text = memory_printf ("%s%s%s%s", prefixes[culprit], host ? host : "",
                                culprit == CULPRIT_CLUSTER ? "" : ": ", kind->text);
    json_t *finding =
        json_pack ("{s:s, s:s, s:s, s:o, s:[], s:o, s:[], s:s}", "code", kind->code,
                   "severity", dfs_severity_name (severity), "culprit",
                   culprits[culprit], "host", host ? out_text (host) : json_null (),
                   "nodes", "text", out_text (text), "details", "remedy", kind->remedy);

    free (text);
    json_array_append_new (all, finding);
    return finding;
}

static void add_detail (json_t *finding, const char *text)
{
    json_array_append_new (json_object_get (finding, "details"), out_text (text));
}

static const char *error_text (const dfs_error_t *error, bool for_report)
{
    return for_report ? dfs_error_text (error->code) : error->text;
}

static void add_node (json_t *finding, const doctor_node_t *node, enum fault fault,
                      bool for_report)
{
    const bool has_error = node->error.code < 0 && fault <= FAULT_LAST_FATAL;
    char *text = memory_printf ("%s: %s%s%s", node->name, node->faults[fault],
                                has_error ? ": " : "",
                                has_error ? error_text (&node->error, for_report) : "");

    json_array_append_new (json_object_get (finding, "nodes"), out_text (node->name));
    add_detail (finding, text);
    free (text);
}

static void add_fault (const doctor_t *self, enum fault fault, bool for_report,
                       json_t *all)
{
    const enum dfs_severity severity =
        fault == FAULT_UNCHECKED ? DFS_SEVERITY_UNKNOWN : DFS_SEVERITY_WARNING;
    enum culprit culprit = kinds[fault].culprit;
    json_t *by_host = json_object ();

    if (culprit == CULPRIT_LINK && affects_all_hosts (self, fault))
        culprit = CULPRIT_CLIENT;
    for (size_t i = 0; i < self->n_nodes; i++) {
        const doctor_node_t *node = self->nodes[i];
        const char *host = culprit <= CULPRIT_LINK ? node->host : NULL;
        json_t *finding = json_object_get (by_host, host ? host : "");

        if (!node->faults[fault])
            continue;
        if (!finding) {
            finding = add_finding (all, &kinds[fault], severity, culprit, host);
            json_object_set_nocheck (by_host, host ? host : "", finding);
        }
        add_node (finding, node, fault, for_report);
    }
    json_decref (by_host);
}

static bool has_usable_worker (const doctor_t *self)
{
    for (size_t i = 0; i < self->n_nodes; i++)
        if (self->nodes[i]->worker && !self->nodes[i]->worker->bucket &&
            doctor_is_usable (self->nodes[i]))
            return true;
    return false;
}

/* The two URLs of a gateway share a finding. */
static void add_gateways (const doctor_t *self, json_t *all)
{
    json_t *finding = NULL, *previous = NULL, *name, *host;
    const char *url, *problem;

    for (size_t i = 0; i < json_array_size (self->gateways); i++) {
        if (json_unpack (json_array_get (self->gateways, i), "{s:o, s:o, s:s, s:s}",
                         "name", &name, "host", &host, "url", &url, "problem",
                         &problem) < 0)
            continue;
        const kind_t *kind = json_is_null (name) ? &bad_url : &bad_gateway;
        if (!json_equal (name, previous)) {
            finding = add_finding (all, kind, DFS_SEVERITY_WARNING, kind->culprit,
                                   json_string_value (host));
            if (kind == &bad_gateway)
                json_array_append (json_object_get (finding, "nodes"), name);
        }
        previous = name;
        json_array_append_new (json_object_get (finding, "details"),
                               json_sprintf ("%s: %s", url, problem));
    }
}

json_t *doctor_findings (const doctor_t *self, bool for_report)
{
    json_t *all = json_array ();
    char text[64];

    if (self->n_nodes == 0)
        add_detail (add_finding (all, &no_access, DFS_SEVERITY_UNKNOWN,
                                 no_access.culprit, NULL),
                    error_text (&self->error, for_report));
    else if (!doctor_is_usable (self->leader))
        add_finding (all, &no_leader, DFS_SEVERITY_CRITICAL, no_leader.culprit, NULL);
    else if (!has_usable_worker (self))
        add_finding (all, &no_worker, DFS_SEVERITY_CRITICAL, no_worker.culprit, NULL);
    if (self->clock_offset_ns)
        add_detail (add_finding (all, &kinds[FAULT_CLOCK], DFS_SEVERITY_WARNING,
                                 CULPRIT_CLIENT, NULL),
                    describe_clock (text, 0, self->clock_offset_ns));
    add_gateways (self, all);
    for (enum fault fault = 0; fault < FAULTS; fault++)
        add_fault (self, fault, for_report, all);
    if (self->gateways_error.code && doctor_is_usable (self->leader)) {
        json_t *finding = add_finding (all, &kinds[FAULT_UNCHECKED],
                                       DFS_SEVERITY_UNKNOWN, CULPRIT_CLUSTER, NULL);
        add_detail (finding, "the gateways were not checked");
        add_detail (finding, error_text (&self->gateways_error, for_report));
    }
    return all;
}

enum dfs_severity doctor_state (const doctor_t *self)
{
    static const enum dfs_severity order[] = {
        DFS_SEVERITY_UNKNOWN, DFS_SEVERITY_WARNING, DFS_SEVERITY_CRITICAL};
    json_t *findings = doctor_findings (self, true);
    const char *worst =
        json_string_value (json_object_get (json_array_get (findings, 0), "severity"));
    enum dfs_severity state = DFS_SEVERITY_OK;

    for (size_t i = 0; i < sizeof order / sizeof *order; i++)
        if ((worst && strcmp (worst, dfs_severity_name (order[i])) == 0) ||
            (self->source &&
             dfs_status_health (&self->source->status)->state == order[i]))
            state = order[i];
    json_decref (findings);
    return state;
}
