/* SPDX-License-Identifier: MPL-2.0 */
/* A node's ports depend only on its rank among the nodes of its role on its host, so
 * all hosts use the same ports. */
#include "client/cluster/service/layout.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/cluster/node.h"
#include "client/cluster/seed.h"
#include "client/tool/tool.h"
#include "common/memory.h"

/* The stream ports stay below the kernel's ephemeral range. */
enum { PORTS = 65536, STREAM_RANGES = 11, STREAM_SHIFTS = 997 };

unsigned layout_count_hosts (const char *hosts)
{
    unsigned n = 1;

    for (; *hosts; hosts++)
        n += *hosts == ',';
    return n;
}

/* Returns item I of LIST, round-robin and without blanks around it. */
static char *item (const char *list, unsigned i)
{
    for (i %= layout_count_hosts (list); i > 0; i--)
        list += strcspn (list, ",") + 1;
    list += strspn (list, " ");
    int len = (int)strcspn (list, ",");
    while (len > 0 && list[len - 1] == ' ')
        len--;
    return memory_printf ("%.*s", len, list);
}

/* Counts the nodes before node I that share its machine. */
static unsigned rank (const layout_role_t *role, unsigned i)
{
    char *host = item (role->hosts, i);
    const bool local = node_is_local (host); /* this machine may have several names */
    unsigned n = 0;

    while (i-- > 0) {
        char *other = item (role->hosts, i);
        n += strcasecmp (host, other) == 0 || (local && node_is_local (other));
        free (other);
    }
    free (host);
    return n;
}

static unsigned most_on_a_host (const layout_role_t *role)
{
    unsigned most = 0;

    for (unsigned i = 0; i < role->n; i++)
        most += rank (role, i) == most;
    return most;
}

bool layout_any_host (const layout_t *self, bool (*test) (const char *host))
{
    const layout_role_t *const roles[] = {&self->brokers, &self->workers,
                                          &self->gateways};
    bool found = false;

    for (size_t r = 0; r < 3; r++)
        for (unsigned i = 0; !found && i < roles[r]->n; i++) {
            char *host = item (roles[r]->hosts, i);
            found = test (host);
            free (host);
        }
    return found;
}

static unsigned port_at (const layout_t *self, unsigned offset)
{
    if (self->base_port + offset >= PORTS)
        tool_usage (
            "--base-port: %u is too high: the ports of the nodes would exceed 65535",
            self->base_port);
    return self->base_port ? self->base_port + offset : 0;
}

/* Returns the value of `data` for the worker NAME, with a directory on each of DISKS.
 */
static char *worker_data (const char *disks, const char *name)
{
    char *list = memory_strdup ("");

    for (unsigned i = 0; i < layout_count_hosts (disks); i++) {
        char *disk = item (disks, i);
        if (!*disk || strpbrk (disk, "#\n"))
            tool_usage (
                "--disks: a path must not be empty, or contain '#' or a newline");
        char *longer = memory_printf ("%s%s%s/%s", list, i ? ", " : "", disk, name);
        free (disk);
        free (list);
        list = longer;
    }
    return list;
}

static void print_workers (const layout_t *self, unsigned offset, FILE *file)
{
    const unsigned most = most_on_a_host (&self->workers);
    const unsigned width =
        LAYOUT_STREAM_PORTS * STREAM_RANGES / MAX (most, STREAM_RANGES);
    /* A worker always listens on the last port of its range, so clusters that share
     * hosts get ranges that end differently. */
    unsigned first =
        LAYOUT_STREAM_FIRST + (self->base_port - LAYOUT_BASE_PORT) % STREAM_SHIFTS;

    /* The ranges move down if the other ports would be among them. */
    if (self->base_port + offset + most + LAYOUT_STREAM_PORTS > first &&
        self->base_port < first + most * width)
        first -= most * width + 3 * LAYOUT_STREAM_PORTS;
    fputs ("\nworkers\n", file);
    for (unsigned i = 0; i < self->workers.n; i++) {
        const unsigned at = rank (&self->workers, i);
        char *host = item (self->workers.hosts, i),
             *name = memory_printf ("w%u", i + 1);
        char *data = worker_data (self->worker_data ? self->worker_data : "data", name);
        char *location = node_path (self->one_location ? "local" : host, name, "");
        seed_node_text (file, name, host, port_at (self, offset + at), data, location);
        if (self->base_port && !cluster_is_loopback (host))
            fprintf (file, "        stream-ports = %u-%u\n", first + at * width,
                     first + (at + 1) * width - 1);
        free (location);
        free (data);
        free (name);
        free (host);
    }
}

void layout_print (const layout_t *self, FILE *file)
{
    const unsigned brokers_end = most_on_a_host (&self->brokers) * LAYOUT_BROKER_PORTS;
    const unsigned workers = (brokers_end + 9) / 10 * 10;
    const unsigned workers_end = workers + most_on_a_host (&self->workers);
    const unsigned gateways = MAX ((workers_end + 9) / 10 * 10, LAYOUT_GATEWAY_OFFSET);

    fputs ("brokers\n", file);
    for (unsigned i = 0; i < self->brokers.n; i++) {
        char *host = item (self->brokers.hosts, i), data[32];
        snprintf (data, sizeof data, "data/b%u", i + 1);
        seed_node_text (file, data + strlen ("data/"), host,
                        port_at (self, rank (&self->brokers, i) * LAYOUT_BROKER_PORTS),
                        data, NULL);
        free (host);
    }
    print_workers (self, workers, file);
    if (self->gateways.n > 0)
        fputs ("\ngateways\n", file);
    for (unsigned i = 0; i < self->gateways.n; i++) {
        char *host = item (self->gateways.hosts, i);
        fprintf (
            file, "    g%u\n        host = %s\n        port = %u\n        user = %s\n",
            i + 1, host,
            port_at (self, gateways + rank (&self->gateways, i) * LAYOUT_GATEWAY_PORTS),
            self->gateway_user);
        free (host);
    }
}

static void say_rule (const char *protocol, const bool *open)
{
    const char *separator = "";

    tool_say ("    %s dport { ", protocol);
    for (unsigned port = 1; port < PORTS; port++) {
        if (open[port] && !open[port - 1]) {
            tool_say ("%s%u", separator, port);
            separator = ", ";
        } else if (open[port] && !open[port + 1])
            tool_say ("-%u", port);
    }
    tool_say (" } accept\n");
}

static void allow (bool *open, unsigned first, unsigned n)
{
    for (unsigned port = first; first > 0 && port < MIN (first + n, PORTS); port++)
        open[port] = true;
}

void layout_say_firewall (const cluster_t *cluster)
{
    bool *tcp = memory_zalloc (PORTS + 1), *udp = memory_zalloc (PORTS + 1);

    for (size_t i = 0; i < cluster->n_brokers; i++) {
        allow (tcp, cluster->brokers[i].port, LAYOUT_BROKER_PORTS);
        allow (udp, cluster->brokers[i].port + LAYOUT_BROKER_PORTS - 1U, 1);
    }
    for (size_t i = 0; i < cluster->n_workers; i++) {
        const cluster_node_t *worker = &cluster->workers[i];
        allow (tcp, worker->port, 1);
        allow (tcp, worker->stream_lo, worker->stream_hi + 1U - worker->stream_lo);
    }
    for (size_t i = 0; i < cluster->n_gateways; i++)
        allow (tcp, cluster->gateways[i].port, LAYOUT_GATEWAY_PORTS);
    if (cluster->n_gateways == 0) /* for "gateway add" */
        allow (tcp, cluster->brokers[0].port + LAYOUT_GATEWAY_OFFSET,
               LAYOUT_GATEWAY_PORTS);
    tool_say (
        "if the hosts have a firewall, allow these ports on each (nftables syntax):\n");
    say_rule ("tcp", tcp);
    say_rule ("udp", udp);
    free (udp);
    free (tcp);
}
