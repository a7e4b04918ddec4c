/* SPDX-License-Identifier: MPL-2.0 */
/* Builds the list of nodes, and runs a check on many of them in parallel. */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/doctor/doctor.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/thread/thread.h"
#include "msgs/auth/broker_list.h"

void doctor_fault (doctor_node_t *node, enum fault fault, const char *format, ...)
{
    char text[300], *old = node->faults[fault];
    va_list args;

    va_start (args, format);
    vsnprintf (text, sizeof text, format, args);
    va_end (args);
    if (old && strstr (old, text))
        return;
    node->faults[fault] =
        memory_printf ("%s%s%s", old ? old : "", old ? ", " : "", text);
    free (old);
}

bool doctor_is_usable (const doctor_node_t *node)
{
    for (size_t i = 0; node && i <= FAULT_LAST_FATAL; i++)
        if (node->faults[i])
            return false;
    return node != NULL;
}

bool doctor_has_time (const doctor_t *self, doctor_node_t *node)
{
    if (clock_mono () < self->deadline)
        return true;
    doctor_fault (node, FAULT_UNCHECKED, "the time limit was reached");
    return false;
}

/* --- the list --- */

static void add_port (doctor_node_t *node, const char *name, uint32_t port)
{
    if (port == 0 || port > UINT16_MAX)
        return;
    node->port_names[node->n_ports] = name;
    node->ports[node->n_ports++] =
        (tcp_target_t){.address = node->address, .port = (uint16_t)port};
}

static doctor_node_t *add_node (doctor_t *self, bool broker, const char *name,
                                const char *host, uint32_t port)
{
    doctor_node_t *node = memory_zalloc (sizeof *node);
    keypair_t pair = {0};

    snprintf (node->name, sizeof node->name, "%s", name);
    snprintf (node->host, sizeof node->host, "%s", host);
    node->broker = broker;
    add_port (node, broker ? "client" : "ingest", port);
    node->n_listening = node->n_needed = node->n_ports;
    node->has_key =
        keys_load_public (self->cluster->keys_dir, broker ? "broker" : "worker", name,
                          &pair, NULL) == 0;
    memcpy (node->key, pair.public_key, sizeof node->key);
    ARRAY_GROW (self->nodes, self->cap_nodes, self->n_nodes);
    return self->nodes[self->n_nodes++] = node;
}

static doctor_node_t *add_endpoint (doctor_t *self, bool broker, const char *name,
                                    const char *endpoint)
{
    char *host = memory_strdup (endpoint), *colon = strrchr (host, ':');

    if (colon)
        *colon = 0;
    doctor_node_t *node = add_node (
        self, broker, name, host, colon ? (uint32_t)strtoul (colon + 1, NULL, 10) : 0);
    free (host);
    return node;
}

void doctor_add_brokers (doctor_t *self)
{
    static const char *const names[DOCTOR_PORTS] = {NULL, "worker", "heartbeat",
                                                    "announcement", "peer"};
    broker_list_t list = {0};

    broker_list_load (&list, self->cluster);
    for (size_t i = 0; i < list.n && !list.all[i].retired; i++) {
        const cluster_node_t config = broker_list_node (&list.all[i]);
        uint16_t port = 0;

        cluster_broker_port (self->cluster, &config, 0, &port, NULL);
        doctor_node_t *node = add_node (self, true, config.name, config.host, port);
        for (int k = 1; k < DOCTOR_PORTS; k++)
            if (cluster_broker_port (self->cluster, &config, k, &port, NULL) == 0)
                add_port (node, names[k], port);
        node->listed = true;
        node->has_key = broker_list_key (&list.all[i], self->cluster, node->key,
                                         &(dfs_error_t){0}) == 0;
    }
    broker_list_clear (&list);
}

static void add_broker (doctor_t *self, const Dfs__BrokerStatus *broker)
{
    doctor_node_t *node = NULL;

    for (size_t i = 0; i < self->n_nodes; i++)
        if (strcmp (self->nodes[i]->name, broker->name) == 0)
            node = self->nodes[i];
    if (!node) {
        node = add_endpoint (self, true, broker->name, broker->endpoint);
        doctor_fault (node, FAULT_UNCHECKED,
                      "it is missing from this machine's cluster.cfg");
    }
    node->down = strcmp (broker->role, "down") == 0;
    if (!node->version)
        node->version = broker->version;
    if (strcmp (broker->role, "leader") == 0)
        self->leader = node;
}

/* Stream ports listen only during a read. A firewall rule covers a range, so the ends
 * of the range stand for all of it. */
static void add_stream_ports (doctor_node_t *node, uint32_t sealed, uint32_t first,
                              uint32_t last)
{
    add_port (node, "encrypted ingest", sealed);
    node->n_listening = node->n_ports;
    add_port (node, "first stream", first);
    if (last > first)
        add_port (node, "last stream", last - (last == sealed));
    node->n_needed = node->n_ports;
}

static void add_worker (doctor_t *self, const Dfs__WorkerStatus *worker)
{
    doctor_node_t *node = add_endpoint (self, false, worker->name, worker->endpoint);

    node->worker = worker;
    node->version = worker->version;
    node->down =
        strcmp (worker->state, "dead") == 0 || strcmp (worker->state, "suspect") == 0;
    add_stream_ports (node, worker->sealed_port, worker->stream_lo, worker->stream_hi);
    if (worker->key.len == sizeof node->key) {
        memcpy (node->key, worker->key.data, sizeof node->key);
        node->has_key = true;
    }
    node->has_clock = self->source->has_clock && worker->clock_ns && !node->down;
    node->clock_offset_ns = (int64_t)(worker->clock_ns - worker->clock_received_ns +
                                      (uint64_t)self->source->clock_offset_ns);
    node->clock_error_ns = self->source->clock_error_ns;
}

/* The quality of a broker's status. */
enum rank { RANK_NONE, RANK_NO_LEADER, RANK_FOLLOWER, RANK_LEADER };

static enum rank rank (const doctor_node_t *node)
{
    if (!node || !node->reply)
        return RANK_NONE;
    const Dfs__ClusterStatusReply *reply = node->reply;
    for (size_t i = 0; i < reply->n_brokers; i++)
        if (strcmp (reply->brokers[i]->role, "leader") == 0)
            return strcmp (reply->brokers[i]->name, node->name) == 0 ? RANK_LEADER
                                                                     : RANK_FOLLOWER;
    return RANK_NO_LEADER;
}

bool doctor_leads (const doctor_node_t *node)
{
    return rank (node) == RANK_LEADER;
}

void doctor_add_members (doctor_t *self)
{
    for (size_t i = 0; i < self->n_nodes; i++)
        if (rank (self->nodes[i]) > rank (self->source))
            self->source = self->nodes[i];
    if (!self->source) {
        for (size_t i = 0; i < self->cluster->n_workers; i++) {
            const cluster_node_t *config = &self->cluster->workers[i];

            if (config->port)
                add_stream_ports (
                    add_node (self, false, config->name, config->host, config->port), 0,
                    config->stream_lo, config->stream_hi);
        }
        return;
    }
    const Dfs__ClusterStatusReply *reply = self->source->reply;
    for (size_t i = 0; i < reply->n_brokers; i++)
        add_broker (self, reply->brokers[i]);
    for (size_t i = 0; i < reply->n_workers; i++)
        if (strcmp (reply->workers[i]->state, "removed") != 0)
            add_worker (self, reply->workers[i]);
}

void doctor_clear (doctor_t *self)
{
    for (size_t i = 0; i < self->n_nodes; i++) {
        doctor_node_t *node = self->nodes[i];

        for (size_t k = 0; k < FAULTS; k++)
            free (node->faults[k]);
        message_free (&node->reply);
        dfs_status_clear (&node->status);
        free (node);
    }
    json_decref (self->gateways);
    free (self->nodes);
    cluster_destroy (&self->cluster);
    explicit_bzero (self, sizeof *self);
}

/* --- parallel checks --- */

typedef struct round {
    const doctor_t *doctor;
    doctor_check_f *check;
    atomic_size_t next;
} round_t;

static void *check_nodes (void *arg)
{
    round_t *round = arg;

    for (size_t i; (i = round->next++) < round->doctor->n_nodes;)
        if (doctor_is_usable (round->doctor->nodes[i]))
            round->check (round->doctor, round->doctor->nodes[i]);
    return NULL;
}

void doctor_each (const doctor_t *self, size_t first, size_t threads,
                  doctor_check_f *check)
{
    round_t round = {self, check, first};
    pthread_t helpers[DOCTOR_THREADS];
    size_t n = 0;

    while (n + 1 < threads && first + n + 1 < self->n_nodes &&
           thread_start (&helpers[n], 0, check_nodes, &round) == 0)
        n++;
    check_nodes (&round);
    while (n > 0)
        pthread_join (helpers[--n], NULL);
}
