/* SPDX-License-Identifier: MPL-2.0 */
/* Sends a Hello to the client port of each broker in parallel, and reads the epoch of
 * the Welcome. A broker that does not reply proves nothing. */
#include "broker/fence.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/net/resolve.h"
#include "common/units.h"
#include "msgs/transport/envelope.h"

#define MARKER "%s/journal/superseded"
enum { INTERVAL_MS = 1000, REPLY_MS = 2000 };

typedef struct query {
    void *sock, *monitor;
} query_t;

/* The replies of brokers with a higher incarnation have shown these facts. */
typedef struct replies {
    bool superseded, has_leader;
} replies_t;

void fence_derive_key (const uint8_t cluster_hmac[32], keypair_t *pair)
{
    keys_derive (cluster_hmac, LINKS_FENCE_NAME, pair->secret_key);
    keys_raw_to_text (pair->secret_key, pair->secret_text);
    zmq_curve_public (pair->public_text, pair->secret_text);
    keys_text_to_raw (pair->public_text, pair->public_key);
}

bool fence_is_superseded (const char *data_dir)
{
    char *path = memory_printf (MARKER, data_dir);
    const bool exists = access (path, F_OK) == 0;

    free (path);
    return exists;
}

static int refuse (const fence_t *self, dfs_error_t *err)
{
    return fail (err, DFS_ECLUSTER,
                 "the cluster was recovered without broker %s, so its metadata is "
                 "superseded: unless its host was replaced, readmit it with "
                 "'dfs-cluster recover --apply'",
                 self->node->name);
}

static void end_query (query_t *query)
{
    if (query->monitor)
        sock_monitor_close (query->sock, &query->monitor);
    sock_close (&query->sock);
}

static bool begin_query (const fence_t *self, const cluster_t *cluster,
                         const cluster_node_t *peer, query_t *query)
{
    keypair_t key = {0};
    dfs_error_t err;
    char address[64];
    uint16_t port;

    *query = (query_t){0};
    if (cluster_broker_port (cluster, peer, 0, &port, &err) < 0 ||
        resolve_peer (peer->host, port, address, sizeof address, RESOLVE_BRIEF_MS,
                      &err) < 0 ||
        (self->id.secure &&
         keys_load_public (cluster->keys_dir, "broker", peer->name, &key, &err) < 0))
        return false;
    query->sock = sock_new (self->zmq, SOCK_CLIENT, &self->id, NULL, &err);
    if (query->sock)
        query->monitor = sock_monitor (self->zmq, query->sock,
                                       ZMQ_EVENT_HANDSHAKE_SUCCEEDED |
                                           ZMQ_EVENT_CLOSED | ZMQ_EVENT_DISCONNECTED,
                                       &err);
    if (query->monitor &&
        sock_connect (query->sock, &self->id, address, port,
                      self->id.secure ? key.public_key : NULL, &err) == 0)
        return true;
    end_query (query);
    return false;
}

static int send_hello (const fence_t *self, void *sock)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Hello hello = DFS__HELLO__INIT;
    char name[] = LINKS_FENCE_NAME;
    uint8_t id[sizeof self->cluster->id];

    memcpy (id, self->cluster->id, sizeof id);
    hello.version_min = hello.version_max = ENVELOPE_VERSION;
    hello.cluster_id = (ProtobufCBinaryData){sizeof id, id};
    hello.role = DFS__ROLE__ROLE_BROKER;
    hello.name = name;
    envelope_put (&env, &hello.base);
    return envelope_send (sock, NULL, 0, &env);
}

/* Returns true when the query has ended. */
static bool continue_query (const fence_t *self, query_t *query, replies_t *replies)
{
    arena_t *arena = arena_new (ENVELOPE_ARENA);
    envelope_from_t from;
    Dfs__Envelope *env;
    sock_event_t event;
    dfs_error_t err;
    const int rc = envelope_recv (query->sock, false, false, arena, &from, &env, &err);
    bool ended = rc != 0;

    if (rc > 0 && env->body_case == DFS__ENVELOPE__BODY_WELCOME &&
        env->welcome->epoch->incarnation > self->incarnation) {
        replies->superseded = true;
        replies->has_leader |= env->welcome->leader != NULL;
    }
    arena_destroy (&arena);
    while (!ended && sock_monitor_read (query->monitor, &event) > 0)
        ended = event.event != ZMQ_EVENT_HANDSHAKE_SUCCEEDED ||
                send_hello (self, query->sock) < 0;
    return ended;
}

/* Ends all N QUERIES. */
static replies_t await_replies (const fence_t *self, query_t *queries, size_t n)
{
    const uint64_t deadline = clock_mono () + REPLY_MS * MS;
    replies_t replies = {0};

    for (uint64_t now;
         n > 0 && !replies.has_leader && (now = clock_mono ()) < deadline;) {
        zmq_pollitem_t items[2 * JOURNAL_MEMBERS + 1] = {
            {.fd = self->stop_fd, .events = ZMQ_POLLIN}};
        for (size_t i = 0; i < n; i++) {
            items[2 * i + 1] = sock_input_item (queries[i].sock, false);
            items[2 * i + 2] = sock_input_item (queries[i].monitor, false);
        }
        sock_poll (items, (int)(2 * n + 1), (long)((deadline - now) / MS + 1));
        if (items[0].revents)
            break;
        for (size_t i = n; i-- > 0;)
            if (continue_query (self, &queries[i], &replies)) {
                end_query (&queries[i]);
                queries[i] = queries[--n];
            }
    }
    while (n > 0)
        end_query (&queries[--n]);
    return replies;
}

static bool is_connected (const journal_stats_t *stats, const char *name)
{
    bool connected = false;

    for (size_t i = 0; i < stats->n_members; i++)
        connected |=
            stats->members[i].connected && strcmp (stats->members[i].name, name) == 0;
    return connected;
}

/* The only voter of a restored log has no other members, so CLUSTER counts too. */
static bool any_missing (const cluster_t *cluster, const journal_stats_t *stats)
{
    bool missing = false;

    for (size_t i = 0; i < stats->n_members; i++)
        missing |= !stats->members[i].connected;
    for (size_t i = 0; i < cluster->n_brokers; i++)
        missing |= !is_connected (stats, cluster->brokers[i].name);
    return missing;
}

/* Asks the brokers that are not connected in STATS, or all if STATS is NULL. */
static replies_t query_brokers (const fence_t *self, const cluster_t *cluster,
                                const journal_stats_t *stats)
{
    query_t queries[JOURNAL_MEMBERS];
    size_t n = 0;

    for (size_t i = 0; i < cluster->n_brokers && n < JOURNAL_MEMBERS; i++) {
        const cluster_node_t *peer = &cluster->brokers[i];
        if (strcmp (peer->name, self->node->name) != 0 &&
            (!stats || !is_connected (stats, peer->name)))
            n += begin_query (self, cluster, peer, &queries[n]);
    }
    return await_replies (self, queries, n);
}

static int ask (const fence_t *self, const cluster_t *cluster,
                const journal_stats_t *stats, dfs_error_t *err)
{
    if (!self->incarnation || !query_brokers (self, cluster, stats).superseded)
        return DFS_OK;
    char *path = memory_printf (MARKER, self->node->data[0]);
    io_replace (path, "", 0, 0600, NULL); /* the broker stops even if this fails */
    free (path);
    return refuse (self, err);
}

int fence_check (fence_t *self, uint32_t incarnation, dfs_error_t *err)
{
    self->incarnation = incarnation;
    self->stop_fd = -1;
    return fence_is_superseded (self->node->data[0])
               ? refuse (self, err)
               : ask (self, self->cluster, NULL, err);
}

int fence_check_restore (fence_t *self, dfs_error_t *err)
{
    self->incarnation = 0;
    self->stop_fd = -1;
    if (!query_brokers (self, self->cluster, NULL).has_leader)
        return DFS_OK;
    return fail (err, DFS_ECONFLICT,
                 "the cluster still has a leader, whose changes a restore would undo: "
                 "readmit broker %s with 'dfs-cluster replace', or stop all brokers "
                 "first",
                 self->node->name);
}

static void *watch (void *arg)
{
    fence_t *self = arg;
    struct pollfd stop = {.fd = self->stop_fd, .events = POLLIN};
    cluster_t *current = NULL;
    journal_stats_t stats;
    dfs_error_t err;
    int rc = DFS_OK;

    while (rc == DFS_OK && poll (&stop, 1, INTERVAL_MS) <= 0) {
        journal_stats (self->journal, &stats);
        if (!any_missing (current ? current : self->cluster, &stats))
            continue;
        if (!self->incarnation)
            self->incarnation = links_incarnation (self->links);
        /* Brokers may have been added or moved since the start. */
        cluster_destroy (&current);
        current = cluster_load (self->cluster->path, &err);
        rc = ask (self, current ? current : self->cluster, &stats, &err);
    }
    cluster_destroy (&current);
    if (rc < 0)
        fatal_report (self->fatal, &err);
    return NULL;
}

/* A restored broker leads alone, so it asks again before it reports its start: brokers
 * that start together miss each other in fence_check. The journal may not have listed
 * its members yet. */
int fence_start (fence_t *self, dfs_error_t *err)
{
    journal_stats_t stats;
    size_t voters = 0;

    journal_stats (self->journal, &stats);
    for (size_t i = 0; i < stats.n_members; i++)
        voters += stats.members[i].part == JOURNAL_VOTER;
    if (self->incarnation > 1 && voters <= 1 &&
        ask (self, self->cluster, &stats, err) < 0)
        return err->code;
    self->stop_fd = eventfd (0, EFD_CLOEXEC);
    if (self->stop_fd < 0)
        return fail_errno (err, "cannot create an event descriptor");
    if (pthread_create (&self->thread, NULL, watch, self) == 0)
        return DFS_OK;
    close (self->stop_fd);
    return fail (err, DFS_ESYS, "cannot start a thread");
}

void fence_stop (fence_t *self)
{
    eventfd_write (self->stop_fd, 1);
    pthread_join (self->thread, NULL);
    close (self->stop_fd);
}
