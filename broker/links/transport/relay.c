/* SPDX-License-Identifier: MPL-2.0 */
/* The leader believes Hello.relayed on a broker's connection, so relay_forward
 * overwrites that field in every Hello. It packs each message again for the same
 * reason: the leader then sees exactly what this broker has decoded.
 *
 * A relay reads from the leader only while the client's send queue is empty, so the
 * leader sees a slow client as it would without the relay. In the other direction, a
 * ROUTER cannot pause a single client, so a full queue ends the relay. */
#include "broker/links/transport/relay.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "broker/links/transport/locality.h"
#include "broker/links/transport/outbox.h"
#include "broker/links/transport/reply.h"
#include "common/memory.h"
#include "common/net/resolve.h"
#include "msgs/features.h"

#define RELAYS_MAX   256        /* each takes three of ZeroMQ's 1,023 sockets */
#define QUEUED_MAX   (64 * MIB) /* toward the leader, for all relays together */
#define FAILURES_MIN 2          /* in a row, before the leader counts as unreachable */
#define FAILURE_AGE  (10 * SEC) /* longer than a handover takes */

#define END_EVENTS                                                                     \
    (ZMQ_EVENT_CLOSED | ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_CONNECT_RETRIED)

typedef struct relay {
    conn_t *conn;
    void *sock, *monitor;
    bool replied; /* the leader has sent a message */
    list_t node;
    list_t due_node;
} relay_t;

struct relays {
    int epoll; /* the descriptors of all sockets and monitors */
    list_t all;
    list_t due; /* the relays that may have messages or events */
    size_t n;
    size_t failures;    /* consecutive relays that ended before the leader replied */
    uint64_t failed_at; /* monotonic time of the last one */
};

/* ZeroMQ's I/O thread frees the messages, which can outlive their relay. */
static atomic_size_t queued_bytes;

relays_t *relays_new (void)
{
    const int epoll = epoll_create1 (EPOLL_CLOEXEC);
    relays_t *self = epoll < 0 ? NULL : memory_zalloc (sizeof *self);

    if (self)
        self->epoll = epoll;
    return self;
}

int relays_fd (const relays_t *self)
{
    return self->epoll;
}

/* --- one relay --- */

static void set_due (relays_t *self, relay_t *relay)
{
    list_remove (&relay->due_node);
    list_push (&self->due, &relay->due_node);
}

/* OPERATION is EPOLL_CTL_ADD or EPOLL_CTL_DEL. The trigger is the edge, because a relay
 * with a slow client leaves its descriptor readable. */
static bool update_epoll (relays_t *self, relay_t *relay, int operation)
{
    struct epoll_event event = {.events = EPOLLIN | EPOLLET, .data.ptr = relay};
    const int a = epoll_ctl (self->epoll, operation,
                             sock_input_item (relay->sock, true).fd, &event);
    const int b = epoll_ctl (self->epoll, operation,
                             sock_monitor_item (relay->monitor).fd, &event);

    return a == 0 && b == 0;
}

static void free_relay (relays_t *self, relay_t *relay)
{
    update_epoll (self, relay, EPOLL_CTL_DEL);
    sock_monitor_close (relay->sock, &relay->monitor);
    sock_close (&relay->sock);
    list_remove (&relay->node);
    list_remove (&relay->due_node);
    relay->conn->relay = NULL;
    self->n--;
    free (relay);
}

void relay_close (links_t *links, conn_t *conn)
{
    if (conn->relay)
        free_relay (links->relays, conn->relay);
}

void relays_destroy (relays_t **self_p)
{
    relays_t *self = *self_p;

    if (!self)
        return;
    LIST_EACH (relay_t, relay, &self->all, node)
        free_relay (self, relay);
    close (self->epoll);
    free (self);
    *self_p = NULL;
}

/* Returns false, and frees CONN, if the client has disconnected. The monitor reports
 * that too, but not if the connection ended before its Hello was read. */
static bool send_to_client (links_t *links, conn_t *conn, Dfs__Envelope *env)
{
    if (outbox_send (&links->front, conn, env) != DFS_EUNAVAIL)
        return true;
    relay_close (links, conn);
    link_remove_conn (&links->front, &conn);
    return false;
}

static void end_relay (links_t *links, conn_t *conn)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Status status = DFS__STATUS__INIT;
    const char *leader = links_leader (links);
    dfs_error_t why;

    relay_close (links, conn);
    status.code = reply_why_not_leader (links, &why);
    status.text = why.text;
    status.leader = leader ? links_strdup (links, leader) : NULL;
    env.status = &status;
    env.broker_list = links->broker_list;
    send_to_client (links, conn, &env);
}

void relays_end (links_t *links)
{
    LIST_EACH (relay_t, relay, &links->relays->all, node)
        end_relay (links, relay->conn);
    links->relays->failures = 0;
}

bool relays_fail (const links_t *links)
{
    const relays_t *self = links->relays;

    return self->failures >= FAILURES_MIN && links->now - self->failed_at < FAILURE_AGE;
}

/* --- toward the leader --- */

/* The length precedes the bytes of a message. */
static void free_message (void *data, void *length)
{
    (void)data;
    queued_bytes -= *(size_t *)length;
    free (length);
}

static bool send_to_leader (relay_t *relay, const Dfs__Envelope *env)
{
    const size_t len = dfs__envelope__get_packed_size (env);
    zmq_msg_t msg;

    if (queued_bytes + len > QUEUED_MAX)
        return false;
    size_t *length = memory_zalloc (sizeof *length + len);
    *length = dfs__envelope__pack (env, (uint8_t *)(length + 1));
    queued_bytes += len;
    if (zmq_msg_init_data (&msg, length + 1, len, free_message, length) < 0) {
        free_message (NULL, length);
        return false;
    }
    if (zmq_msg_send (&msg, relay->sock, ZMQ_DONTWAIT) >= 0)
        return true;
    zmq_msg_close (&msg);
    return false;
}

void relay_forward (links_t *links, conn_t *conn, Dfs__Envelope *env)
{
    if (env->body_case == DFS__ENVELOPE__BODY_HELLO) {
        Dfs__RelayedClient *client = links_new_message (links, relayed_client);

        client->key = (ProtobufCBinaryData){sizeof conn->key, conn->key};
        client->address = (ProtobufCBinaryData){sizeof conn->address, conn->address};
        env->hello->relayed = client;
    }
    /* A send may consume the signal of an incoming message. */
    set_due (links->relays, conn->relay);
    if (!send_to_leader (conn->relay, env))
        end_relay (links, conn);
}

static bool leader_accepts_relays (links_t *links)
{
    journal_stats_t journal;

    journal_stats (links->journal, &journal);
    for (size_t i = 0; i < journal.n_members; i++)
        if (strcmp (journal.members[i].name, links->leader) == 0)
            return !journal.members[i].self &&
                   journal.members[i].level >= FEATURE_RELAY;
    return false;
}

bool relay_is_wanted (links_t *links, const job_t *job)
{
    const Dfs__Hello *hello = job->env->hello;

    if (hello->relayed || hello->follower_reads)
        return false;
    for (size_t i = 0; i < hello->n_unreachable; i++)
        if (strcmp (hello->unreachable[i], links->leader) == 0)
            return leader_accepts_relays (links);
    return false;
}

static const uint8_t *find_leader_key (const links_t *links)
{
    for (size_t i = 0; links->broker_list && i < links->broker_list->n_brokers; i++)
        if (strcmp (links->broker_list->brokers[i]->name, links->leader) == 0)
            return links->broker_list->brokers[i]->key.data;
    return NULL;
}

/* The journal has resolved the leader's name already, so no lookup is awaited. */
static int connect_to_leader (links_t *links, relay_t *relay, dfs_error_t *err)
{
    const links_config_t *config = &links->config;
    const cluster_node_t *leader = cluster_broker (config->cluster, links->leader);
    char address[64];
    uint16_t port;

    if (!leader)
        return fail (err, DFS_ECONFIG, "cluster.cfg does not list the leader");
    if (cluster_broker_port (config->cluster, leader, 0, &port, err) < 0 ||
        resolve_peer (leader->host, port, address, sizeof address, 0, err) < 0 ||
        !(relay->sock = sock_new (config->zmq, SOCK_RELAY, config->id, NULL, err)) ||
        !(relay->monitor = sock_monitor (config->zmq, relay->sock, END_EVENTS, err)))
        return err->code;
    if (!update_epoll (links->relays, relay, EPOLL_CTL_ADD))
        return fail_errno (err, "cannot poll the connection");
    return sock_connect (relay->sock, config->id, address, port,
                         find_leader_key (links), err);
}

void relay_start (links_t *links, conn_t *conn, job_t *job)
{
    relays_t *self = links->relays;
    relay_t *relay = conn->relay = memory_zalloc (sizeof *relay);
    dfs_error_t err;

    relay->conn = conn;
    list_push (&self->all, &relay->node);
    int rc = ++self->n > RELAYS_MAX
                 ? fail (&err, DFS_EAGAIN, "the limit is %d clients", RELAYS_MAX)
                 : connect_to_leader (links, relay, &err);
    if (rc < 0) {
        log_warn_limited ("relay_refused", "leader=%s err=\"%s\"", links->leader,
                          err.text);
        end_relay (links, conn);
        return;
    }
    locality_peer_address (conn->fd, conn->address);
    relay_forward (links, conn, job->env);
}

/* --- toward the client --- */

/* The leader's last messages precede the end of the connection. */
static void pass_replies (links_t *links, relay_t *relay)
{
    sock_event_t event;
    const bool ended = sock_monitor_read (relay->monitor, &event);

    for (int i = 0; i < DRAIN_MAX && relay->conn->n_queued == 0; i++) {
        envelope_from_t from;
        Dfs__Envelope *env;

        arena_reset (links->scratch);
        if (envelope_recv (relay->sock, false, false, links->scratch, &from, &env,
                           NULL) == 0) {
            list_remove (&relay->due_node);
            break;
        }
        if (!relay->replied)
            links->relays->failures = 0;
        relay->replied = true;
        if (env && !send_to_client (links, relay->conn, env))
            return;
    }
    if (!ended)
        return;
    if (!relay->replied) {
        links->relays->failures++;
        links->relays->failed_at = links->now;
    }
    end_relay (links, relay->conn);
}

bool relays_work (links_t *links, bool readable)
{
    relays_t *self = links->relays;
    struct epoll_event events[DRAIN_MAX];
    const int n = readable ? epoll_wait (self->epoll, events, DRAIN_MAX, 0) : 0;

    for (int i = 0; i < n; i++)
        set_due (self, events[i].data.ptr);
    LIST_EACH (relay_t, relay, &self->due, due_node)
        pass_replies (links, relay);
    return !list_empty (&self->due);
}

/* --- on the leader --- */

static bool is_broker_key (const links_t *links, const uint8_t key[32])
{
    for (size_t i = 0; links->broker_list && i < links->broker_list->n_brokers; i++)
        if (memcmp (links->broker_list->brokers[i]->key.data, key, 32) == 0)
            return true;
    return false;
}

int relay_accept (links_t *links, job_t *job)
{
    const Dfs__RelayedClient *client = job->env->hello->relayed;

    if (client->key.len != sizeof job->from.key || client->address.len != 16)
        return fail (&job->err, DFS_EPROTO, "the relayed client is malformed");
    if (!links->config.cluster->secure)
        return DFS_OK;
    /* The client may succeed elsewhere, so the code is not DFS_EAUTH. */
    if (!job->from.has_key || !is_broker_key (links, job->from.key))
        return fail (&job->err, DFS_EUNAVAIL,
                     "only a broker in the leader's cluster.cfg can relay a client");
    memcpy (job->from.key, client->key.data, sizeof job->from.key);
    return DFS_OK;
}
