/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the faults of the paths between nodes. If the paths from one host to several
 * others have the same fault, the condition names that host, and otherwise both ends. A
 * path to a node that is down is no fault of the network. */
#include <string.h>

#include "broker/links/conditions/conditions.h"
#include "broker/links/health/network.h"
#include "broker/links/health/state_check.h"
#include "msgs/health/path_fault.h"

#define HEARD_NS     (4 * SEC)  /* a node counts as running for this long */
#define REACHED_NS   (30 * SEC) /* likewise after a successful probe */
#define DUPLICATE_NS (12 * SEC) /* a replaced worker sends a new Hello within 8 s */
#define PATHS_MAX    256
#define NAMED_MAX    8 /* workers in one text */
#define EXAMPLES_MAX 3 /* paths in one text */

typedef struct path {
    const network_node_t *from, *to;
    enum path_fault kind;
    uint32_t port;
    Dfs__Condition *condition; /* set only in the first path of a condition */
    const char *objects[2];
    unsigned count;
} path_t;

typedef struct survey {
    links_t *links;
    condition_list_t *list;
    journal_stats_t journal;
    const network_node_t **workers; /* those that run and report */
    size_t n_workers;
    path_t paths[PATHS_MAX]; /* those with faults */
    size_t n_paths;
} survey_t;

static bool is_recent (const survey_t *self, uint64_t time, uint64_t limit)
{
    return time && self->links->now - time < limit;
}

static bool is_running (const survey_t *self, const network_node_t *node)
{
    for (size_t i = 0; i < self->journal.n_members; i++)
        if (self->journal.members[i].heard_ns < HEARD_NS &&
            strcmp (self->journal.members[i].name, node->name) == 0)
            return true;
    return is_recent (self, node->heard_at, HEARD_NS + node->interval_ns);
}

static bool lacks_broker (const network_node_t *worker, const char *broker)
{
    for (size_t i = 0; i < worker->report->n_brokers; i++)
        if (strcmp (worker->report->brokers[i], broker) == 0)
            return false;
    return true;
}

/* --- collecting paths --- */

static void add_path (survey_t *self, const network_node_t *from,
                      const network_node_t *to, enum path_fault kind, uint32_t port)
{
    if (self->n_paths < PATHS_MAX)
        self->paths[self->n_paths++] =
            (path_t){.from = from, .to = to, .kind = kind, .port = port};
}

static bool counts (const survey_t *self, const network_node_t *to,
                    const Dfs__PathFault *fault)
{
    const cluster_node_t *broker =
        cluster_broker (self->links->config.cluster, to->name);

    switch (fault->kind) {
    case PATH_MTU: /* the node has completed a handshake */
        return true;
    case PATH_PORT_CLOSED: /* BROKER_LACKS_WORKERS covers the second port */
        return is_running (self, to) && !(broker && fault->port == broker->port + 1u);
    case PATH_UNRESOLVED:
    case PATH_UNREACHABLE: /* the node may be cut off only from this broker's host */
        return is_running (self, to) ||
               (is_recent (self, to->reached_at, REACHED_NS) &&
                self->links->now - to->reached_at + HEARD_NS < fault->seconds * SEC);
    default:
        return false;
    }
}

static void collect_worker (survey_t *self, const network_node_t *worker)
{
    self->workers[self->n_workers++] = worker;
    for (size_t i = 0; i < worker->report->n_faults; i++) {
        const Dfs__PathFault *fault = worker->report->faults[i];
        const network_node_t *to = network_node (self->links, fault->peer);

        if (to && counts (self, to, fault))
            add_path (self, worker, to, (enum path_fault)fault->kind, fault->port);
    }
}

static void collect_broker (survey_t *self, const journal_member_t *m,
                            const network_node_t *from)
{
    for (size_t i = 0; i < self->journal.n_members; i++) {
        const journal_member_t *other = &self->journal.members[i];
        const cluster_node_t *to =
            cluster_broker (self->links->config.cluster, other->name);

        if (to && m->unconnected >> i & 1 && other->heard_ns < HEARD_NS)
            add_path (self, from, network_node (self->links, to->name),
                      PATH_UNREACHABLE, to->port ? to->port + 4u : 0);
    }
}

/* --- naming the cause --- */

/* Returns 0, 1 or 2 if HOST has paths with this fault to no, one or several hosts. */
static int count_partners (const survey_t *self, const network_host_t *host,
                           enum path_fault kind)
{
    const network_host_t *first = NULL;

    for (const path_t *p = self->paths; p < self->paths + self->n_paths; p++) {
        const network_host_t *other =
            p->from->host == host ? p->to->host : p->from->host;

        if (p->kind != kind || (p->from->host != host && p->to->host != host))
            continue;
        if (first && first != other)
            return 2;
        first = other;
    }
    return first != NULL;
}

/* Returns true if the hosts of A and B have a path with this fault. */
static bool has_fault (const survey_t *self, const network_node_t *a,
                       const network_node_t *b, enum path_fault kind)
{
    for (const path_t *p = self->paths; p < self->paths + self->n_paths; p++)
        if (p->kind == kind && ((p->from->host == a->host && p->to->host == b->host) ||
                                (p->from->host == b->host && p->to->host == a->host)))
            return true;
    return false;
}

static void choose_objects (const survey_t *self, path_t *path)
{
    const network_host_t *from = path->from->host, *to = path->to->host;

    if (path->kind == PATH_PORT_CLOSED) {
        path->objects[0] = path->to->name;
    } else if (from == to || count_partners (self, to, path->kind) > 1) {
        path->objects[0] = to->name;
    } else if (count_partners (self, from, path->kind) > 1) {
        path->objects[0] = from->name;
    } else {
        const bool swap = strcmp (from->name, to->name) > 0;

        path->objects[swap] = from->name;
        path->objects[!swap] = to->name;
    }
}

static const char *port_purpose (const links_t *links, const path_t *path)
{
    const cluster_node_t *broker =
        cluster_broker (links->config.cluster, path->to->name);
    const cluster_node_t *worker =
        cluster_worker (links->config.cluster, path->to->name);

    if (broker && path->port == broker->port)
        return " (the port for clients)";
    if (!worker || !worker->port || path->port == worker->port)
        return "";
    if (!worker->stream_lo)
        return " (set stream-ports, because downloads use arbitrary ports otherwise)";
    return links_printf (links, " (stream-ports %u-%u)", worker->stream_lo,
                         worker->stream_hi);
}

static char *describe (const links_t *links, const path_t *path)
{
    const char *verb =
        path->kind == PATH_MTU          ? "can send only small packets to"
        : path->kind == PATH_UNRESOLVED ? "cannot resolve the host name of"
        : path->port ? links_printf (links, "cannot connect to port %u of", path->port)
                     : "cannot connect to";

    return links_printf (
        links, "%s on %s %s %s on %s%s", path->from->name, path->from->host->name, verb,
        path->to->name, path->to->host->name,
        path->kind == PATH_PORT_CLOSED ? port_purpose (links, path) : "");
}

static void report_path (survey_t *self, path_t *path)
{
    /* Lost packets also break connections. */
    if (path->kind != PATH_MTU && has_fault (self, path->from, path->to, PATH_MTU))
        return;
    choose_objects (self, path);
    for (path_t *first = self->paths; first < path; first++) {
        if (!first->condition || first->kind != path->kind ||
            first->objects[0] != path->objects[0] ||
            first->objects[1] != path->objects[1])
            continue;
        if (++first->count <= EXAMPLES_MAX)
            first->condition->text =
                links_printf (self->links, "%s; %s", first->condition->text,
                              first->count < EXAMPLES_MAX ? describe (self->links, path)
                                                          : "more paths are affected");
        return;
    }
    path->condition =
        condition_add (self->list,
                       path->kind == PATH_MTU           ? COND_NETWORK_MTU
                       : path->kind == PATH_PORT_CLOSED ? COND_PORT_CLOSED
                                                        : COND_NETWORK_UNREACHABLE,
                       path->objects[0], "%s", describe (self->links, path));
    if (path->objects[1])
        condition_add_object (self->list, path->condition, path->objects[1]);
}

/* --- single nodes --- */

static void check_follower (const survey_t *self, const network_node_t *broker)
{
    const char *names = "";
    size_t n = 0;

    for (size_t i = 0; i < self->n_workers; i++) {
        const network_node_t *worker = self->workers[i];

        if (lacks_broker (worker, broker->name) &&
            !has_fault (self, worker, broker, PATH_UNREACHABLE) &&
            !has_fault (self, worker, broker, PATH_MTU) && ++n <= NAMED_MAX)
            names = links_printf (self->links, "%s%s%s", names, n > 1 ? ", " : "",
                                  worker->name);
    }
    if (n)
        condition_add (
            self->list, COND_BROKER_LACKS_WORKERS, broker->name,
            "broker %s lacks the connection or the chunk list of %s%s, so it "
            "could not serve all replicas as the leader",
            broker->name, names, n > NAMED_MAX ? " and others" : "");
}

static void check_speed (const survey_t *self, const network_host_t *host)
{
    if (host->slow)
        condition_add (
            self->list, COND_NETWORK_SLOW, host->name,
            "the network link of %s carries only about %u Mbit/s, while other "
            "hosts are much faster",
            host->name, (host->slow_kbit + 500) / 1000);
}

/* One late Hello may come from a process that has ended, so it takes two. */
static bool check_duplicate (const survey_t *self, const network_node_t *worker)
{
    if (!is_recent (self, worker->returned_at[1], DUPLICATE_NS))
        return false;
    const char *a = worker->processes[0].address;
    const char *b = worker->processes[1].address;
    condition_add (
        self->list, COND_WORKER_DUPLICATE, worker->name,
        "two processes, at %s and %s, claim to be worker %s, whose host is %s",
        strcmp (a, b) < 0 ? a : b, strcmp (a, b) < 0 ? b : a, worker->name,
        worker->host->name);
    return true;
}

void conditions_network (links_t *links, const mail_totals_t *mail,
                         Dfs__ClusterStatusReply *out, condition_list_t *list)
{
    survey_t self = {.links = links, .list = list};
    const char *leader = links_leader (links);
    const network_node_t *followers[JOURNAL_MEMBERS];
    size_t n_followers = 0;

    (void)mail;
    journal_stats (links->journal, &self.journal);
    self.workers = links_alloc (links, (out->n_workers + 1) * sizeof (void *));
    for (size_t i = 0; i < self.journal.n_members; i++) {
        const journal_member_t *m = &self.journal.members[i];
        const network_node_t *broker = network_node (links, m->name);

        if (!broker || m->heard_ns >= HEARD_NS)
            continue;
        network_set_traffic (broker->host, m->self ? links->check->traffic.mbit
                                                   : m->word.traffic_mbit);
        check_speed (&self, broker->host);
        collect_broker (&self, m, broker);
        if (leader && strcmp (leader, m->name) != 0 && m->part == JOURNAL_VOTER)
            followers[n_followers++] = broker;
    }
    for (size_t i = 0; i < out->n_workers; i++) {
        const network_node_t *worker = network_node (links, out->workers[i]->name);

        if (!worker || check_duplicate (&self, worker) || !is_running (&self, worker))
            continue;
        check_speed (&self, worker->host);
        if (worker->report)
            collect_worker (&self, worker);
    }
    for (size_t i = 0; i < self.n_paths; i++)
        report_path (&self, &self.paths[i]);
    for (size_t i = 0; i < n_followers; i++)
        check_follower (&self, followers[i]);
}
