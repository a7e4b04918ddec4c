/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zmq.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/net/listen.h"
#include "common/net/tcp_conn.h"
#include "common/thread/mailbox.h"
#include "common/units.h"
#include "msgs/control.pb-c.h"
#include "msgs/transport/bad_peers.h"
#include "msgs/transport/sock.h"
#include "msgs/transport/zap.h"

#include "broker/journal/transport/peers_private.h"

#define BURST      64  /* messages in one wake */
#define RESOLVE_MS 200 /* between questions for addresses of peers that are not up */
#define REFUSED_MS 60000
#define LINKS_MAX  32

_Static_assert(PEERS_POLL_ITEMS >= 3 + 2 * LINKS_MAX, "see peers_poll_items");

/* Requests from other threads to the owner of the sockets. */
enum order_kind { ORDER_ANSWER, ORDER_ADDRESS, ORDER_SET };

typedef struct order {
    enum order_kind what;
    enum peers_kind kind;
    char name[JOURNAL_NAME];
    char host[256];
    uint16_t port;
    peers_route_t route;
    journal_broker_t *brokers; /* owned, with their names */
    size_t n;
    size_t len;
    uint8_t bytes[];
} order_t;

struct peers {
    peers_config_t config;
    char name[JOURNAL_NAME];
    peer_env_t env;
    void *router;
    void *monitor; /* of the router */
    bad_peers_t bad_peers;
    uint16_t port;
    mailbox_t *orders;
    bool drained; /* the router; see sock_input_item */
    peer_t links[LINKS_MAX];
    size_t n_links;
    uint64_t dropped; /* messages of bad senders */
    _Atomic uint64_t refused_until;

    pthread_t resolver;
    bool resolving;
    pthread_mutex_t lock; /* guards the rest */
    pthread_cond_t wake;
    bool stop;
    size_t n_down; /* whose addresses are wanted */
    char down[LINKS_MAX][JOURNAL_NAME];
};

static order_t *order_new (enum order_kind what, size_t len)
{
    order_t *order = calloc (1, sizeof *order + len);
    if (!order)
        abort ();
    order->what = what;
    order->len = len;
    return order;
}

static void free_brokers (journal_broker_t *brokers, size_t n)
{
    for (size_t i = 0; i < n; i++)
        free ((void *)(uintptr_t)brokers[i].name);
    free (brokers);
}

static void order_free (void *item)
{
    order_t *order = item;
    free_brokers (order->brokers, order->n);
    free (order);
}

/* --- the resolver: a thread that may wait --- */

static void *resolve (void *arg)
{
    peers_t *self = arg;
    pthread_mutex_lock (&self->lock);
    while (!self->stop) {
        char names[LINKS_MAX][JOURNAL_NAME];
        size_t n = self->n_down;
        memcpy (names, self->down, n * sizeof names[0]);
        pthread_mutex_unlock (&self->lock);
        for (size_t i = 0; i < n; i++) {
            order_t *order = order_new (ORDER_ADDRESS, 0);
            dfs_error_t err;
            memcpy (order->name, names[i], sizeof order->name);
            if (self->config.peers.address (names[i], order->host, sizeof order->host,
                                            &order->port, self->config.peers.arg,
                                            &err) == DFS_OK)
                mailbox_push (self->orders, order);
            else
                order_free (order);
        }
        struct timespec until;
        clock_gettime (CLOCK_MONOTONIC, &until);
        until.tv_nsec += RESOLVE_MS * 1000000L;
        if (until.tv_nsec >= 1000000000L) {
            until.tv_nsec -= 1000000000L;
            until.tv_sec++;
        }
        pthread_mutex_lock (&self->lock);
        if (!self->stop && self->n_down)
            pthread_cond_timedwait (&self->wake, &self->lock, &until);
        while (!self->stop && !self->n_down)
            pthread_cond_wait (&self->wake, &self->lock);
    }
    pthread_mutex_unlock (&self->lock);
    return NULL;
}

static void want_addresses (peers_t *self)
{
    pthread_mutex_lock (&self->lock);
    size_t before = self->n_down;
    self->n_down = 0;
    for (size_t i = 0; i < self->n_links; i++)
        if (!self->links[i].up)
            memcpy (self->down[self->n_down++], self->links[i].name, JOURNAL_NAME);
    if (self->n_down && !before)
        pthread_cond_signal (&self->wake);
    pthread_mutex_unlock (&self->lock);
}

/* --- the owner of the sockets --- */

static peer_t *peer_of (peers_t *self, const char *name)
{
    for (size_t i = 0; i < self->n_links; i++)
        if (strcmp (self->links[i].name, name) == 0)
            return &self->links[i];
    return NULL;
}

static const journal_broker_t *find (const journal_broker_t *brokers, size_t n,
                                     const char *name)
{
    for (size_t i = 0; i < n; i++)
        if (strcmp (brokers[i].name, name) == 0)
            return &brokers[i];
    return NULL;
}

static void set_links (peers_t *self, const journal_broker_t *brokers, size_t n)
{
    const char *domain = sock_domain (SOCK_PEERS);
    zap_t *zap = self->config.peers.zap;
    for (size_t i = 0; i < self->n_links;) {
        peer_t *link = &self->links[i];
        const journal_broker_t *now = find (brokers, n, link->name);
        if (now && memcmp (now->key, link->key, sizeof link->key) == 0) {
            i++;
            continue;
        }
        if (zap)
            zap_forbid (zap, domain, link->key);
        peer_release (link);
        *link = self->links[--self->n_links];
        if (!link->first)
            link->end = &link->first;
    }
    for (size_t i = 0; i < n && self->n_links < LINKS_MAX; i++) {
        if (strcmp (brokers[i].name, self->name) == 0 ||
            peer_of (self, brokers[i].name))
            continue;
        if (zap)
            zap_allow (zap, domain, brokers[i].key, DFS__ROLE__ROLE_BROKER,
                       brokers[i].name);
        peer_init (&self->links[self->n_links++], &brokers[i]);
    }
}

static void obey (peers_t *self, order_t *order)
{
    peer_t *link;
    switch (order->what) {
    case ORDER_ANSWER:
        peers_route_on (self->router, &order->route, self->name, order->kind,
                        order->bytes, order->len);
        self->drained = false;
        break;
    case ORDER_ADDRESS:
        link = peer_of (self, order->name);
        if (link)
            peers_link_address (link, &self->env, order->host, order->port);
        break;
    case ORDER_SET:
        set_links (self, order->brokers, order->n);
        break;
    }
    order_free (order);
}

/* The name a sender gives must be that of its key. */
static bool is_sender (peers_t *self, const peers_message_t *message, bool secure,
                       const uint8_t key[32])
{
    char name[JOURNAL_NAME];
    if (!self->config.peers.zap)
        return peer_of (self, message->name) != NULL;
    return secure &&
           zap_lookup (self->config.peers.zap, sock_domain (SOCK_PEERS), key, name,
                       sizeof name) == DFS__ROLE__ROLE_BROKER &&
           strcmp (name, message->name) == 0;
}

/* A sender whose key was revoked learns of that only from a new handshake. FD may have
 * been reused, so it must still belong to the router's port. */
static void disconnect_revoked (const peers_t *self, int fd, const uint8_t key[32])
{
    if (!zap_lookup (self->config.peers.zap, sock_domain (SOCK_PEERS), key, NULL, 0) &&
        listen_port (fd) == self->port)
        tcp_conn_shutdown (fd);
}

static void hear (peers_t *self)
{
    for (int i = 0; i < BURST; i++) {
        peers_message_t message;
        bool secure;
        uint8_t key[32];
        int rc = peers_receive_from (self->router, &message, &secure, key);
        self->drained = rc == 0;
        if (rc == 0)
            return;
        if (rc > 0 && is_sender (self, &message, secure, key)) {
            self->config.received (&message, self->config.arg);
            continue;
        }
        if (rc > 0 && secure && self->config.peers.zap)
            disconnect_revoked (self, message.fd, key);
        if (self->dropped++ % 1000 == 0)
            log_warn ("peer_dropped", "messages=%llu",
                      (unsigned long long)self->dropped);
        if (rc > 0)
            free (message.bytes);
    }
}

/* Fills ITEMS: orders, router, then monitors and sockets that have a backlog. */
int peers_poll_items (peers_t *self, zmq_pollitem_t *items)
{
    int n = 0;
    items[n++] =
        (zmq_pollitem_t){.fd = mailbox_fd (self->orders), .events = ZMQ_POLLIN};
    items[n++] = sock_input_item (self->router, self->drained);
    items[n++] = sock_monitor_item (self->monitor);
    for (size_t i = 0; i < self->n_links; i++) {
        peer_t *link = &self->links[i];
        link->item = (size_t)n;
        items[n++] = sock_monitor_item (link->monitor);
        if (link->first && link->up)
            items[n++] = (zmq_pollitem_t){.socket = link->sock, .events = ZMQ_POLLOUT};
    }
    return n;
}

uint64_t peers_deadline (const peers_t *self)
{
    uint64_t next = UINT64_MAX;
    for (size_t i = 0; i < self->n_links; i++)
        if (self->links[i].retry_at && self->links[i].retry_at < next)
            next = self->links[i].retry_at;
    return next;
}

void peers_work (peers_t *self, const zmq_pollitem_t *items)
{
    /* Before orders, which move the links. */
    uint64_t now = clock_mono () / MS;
    for (size_t i = 0; i < self->n_links; i++)
        if (items[self->links[i].item].revents && peer_watch (&self->links[i], now))
            self->refused_until = now + REFUSED_MS;
    order_t *order;
    while ((order = mailbox_pop (self->orders)))
        obey (self, order);
    if (items[1].revents)
        hear (self);
    if (items[2].revents)
        bad_peers_drain (&self->bad_peers, "peers", self->monitor, clock_mono ());
    for (size_t i = 0; i < self->n_links; i++)
        peer_work (&self->links[i], &self->env, now);
    want_addresses (self);
}

bool peers_connected (peers_t *self, const char *name)
{
    const peer_t *link = peer_of (self, name);

    return link && link->up;
}

void peers_send (peers_t *self, const char *name, enum peers_kind kind,
                 const void *bytes, size_t len)
{
    peer_t *link = peer_of (self, name);
    if (link)
        peers_link_send (link, &self->env, kind, bytes, len);
}

/* --- calls --- */

void peers_answer (peers_t *self, const peers_route_t *route, enum peers_kind kind,
                   const void *bytes, size_t len)
{
    order_t *order = order_new (ORDER_ANSWER, len);
    order->route = *route;
    order->kind = kind;
    if (len)
        memcpy (order->bytes, bytes, len);
    mailbox_push (self->orders, order);
}

void peers_set (peers_t *self, const journal_broker_t *brokers, size_t n)
{
    order_t *order = order_new (ORDER_SET, 0);
    order->brokers = calloc (n + 1, sizeof *order->brokers);
    if (!order->brokers)
        abort ();
    for (order->n = 0; order->n < n; order->n++) {
        journal_broker_t *b = &order->brokers[order->n];
        *b = brokers[order->n];
        b->name = strdup (brokers[order->n].name);
        if (!b->name)
            abort ();
    }
    mailbox_push (self->orders, order);
}

uint16_t peers_port (const peers_t *self)
{
    return self->port;
}

bool peers_key_refused (const peers_t *self)
{
    return clock_mono () / MS < self->refused_until;
}

static int bind_router (peers_t *self, dfs_error_t *err)
{
    const journal_peers_t *p = &self->config.peers;
    self->router = sock_new (p->zmq, SOCK_PEERS, p->secret, NULL, err);
    if (!self->router)
        return err->code;
    self->monitor =
        sock_monitor (p->zmq, self->router, BAD_PEERS_EVENTS | ZMQ_EVENT_CLOSED, err);
    if (!self->monitor)
        return err->code;
    return sock_bind (self->router, p->bind ? p->bind : "*", p->port, &self->port, err);
}

static int start_resolver (peers_t *self, dfs_error_t *err)
{
    int rc = pthread_create (&self->resolver, NULL, resolve, self);
    if (rc != 0) {
        errno = rc;
        return fail_errno (err,
                           "cannot start the thread that resolves broker addresses");
    }
    self->resolving = true;
    return DFS_OK;
}

peers_t *peers_new (const peers_config_t *config, dfs_error_t *err)
{
    peers_t *self = calloc (1, sizeof *self);
    if (!self)
        abort ();
    self->config = *config;
    snprintf (self->name, sizeof self->name, "%s", config->name);
    self->env = (peer_env_t){config->peers.zmq, config->peers.secret, self->name};
    self->orders = mailbox_new ();
    pthread_condattr_t attr;
    pthread_condattr_init (&attr);
    pthread_condattr_setclock (&attr, CLOCK_MONOTONIC);
    pthread_mutex_init (&self->lock, NULL);
    pthread_cond_init (&self->wake, &attr);
    pthread_condattr_destroy (&attr);
    set_links (self, config->peers.brokers, config->peers.n);
    want_addresses (self);
    if (bind_router (self, err) != DFS_OK || start_resolver (self, err) != DFS_OK)
        peers_destroy (&self);
    return self;
}

static void stop_resolver (peers_t *self)
{
    if (self->resolving) {
        pthread_mutex_lock (&self->lock);
        self->stop = true;
        pthread_cond_signal (&self->wake);
        pthread_mutex_unlock (&self->lock);
        pthread_join (self->resolver, NULL);
        self->resolving = false;
    }
}

void peers_destroy (peers_t **self_p)
{
    peers_t *self = *self_p;
    if (!self)
        return;
    stop_resolver (self);
    for (size_t i = 0; i < self->n_links; i++)
        peer_release (&self->links[i]);
    if (self->monitor) {
        sock_detach (self->router, self->monitor);
        sock_monitor_close (self->router, &self->monitor);
    }
    sock_close (&self->router);
    mailbox_destroy (&self->orders, order_free);
    pthread_cond_destroy (&self->wake);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}
