/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the tables of connections and sessions. */
#include "broker/links/transport/session.h"

#include <stdlib.h>
#include <string.h>

#include "broker/links/transport/outbox.h"
#include "broker/state/mail.h"
#include "common/memory.h"
#include "common/rng.h"
#include "msgs/transport/sock.h"

void link_init (link_t *link, const char *name)
{
    memset (link, 0, sizeof *link);
    link->name = name;
    link->endless = message_limit_new (name);
    link->by_route = map_new (rng_secret_u64 ());
    link->by_fd = map_new (rng_secret_u64 ());
    link->by_number = map_new (rng_secret_u64 ());
}

void link_clear (link_t *link)
{
    conn_t *conn;
    size_t pos = 0;

    if (!link->by_number)
        return;
    while ((conn = map_next (link->by_number, &pos))) {
        outbox_clear (conn);
        dfs__mount_state__free_unpacked (conn->mount, NULL);
        free (conn->filter);
        free (conn);
    }
    map_destroy (&link->by_route, NULL);
    map_destroy (&link->by_fd, NULL);
    map_destroy (&link->by_number, NULL);
    message_limit_destroy (&link->endless);
}

/* A routing ID that a ROUTER assigns is a zero byte followed by a 32-bit number.
 * Returns false for any other ID, because dfs programs never choose their own. */
static bool route_number (const route_t *route, uint64_t *number)
{
    if (route->len != 5 || route->id[0] != 0)
        return false;
    *number = 0;
    for (int i = 1; i < 5; i++)
        *number = *number << 8 | route->id[i];
    return true;
}

conn_t *link_by_route (const link_t *link, const route_t *route)
{
    uint64_t number;

    return route_number (route, &number) ? map_get (link->by_route, number) : NULL;
}

conn_t *link_by_fd (const link_t *link, int fd)
{
    return map_get (link->by_fd, (uint64_t)fd);
}

/* Returns true if ROUTE was assigned after the route of CONN. A ROUTER numbers its
 * connections with a 32-bit counter, which may wrap. */
static bool is_newer_route (uint64_t route, const conn_t *conn)
{
    uint64_t other;

    return route_number (&conn->route, &other) &&
           (int32_t)((uint32_t)route - (uint32_t)other) > 0;
}

conn_t *link_register (link_t *link, const envelope_from_t *from)
{
    static uint64_t last; /* reactor thread only */
    uint64_t route;

    if (!route_number (&from->route, &route))
        return NULL;
    conn_t *conn = map_get (link->by_route, route);
    if (conn)
        return conn;
    const conn_t *same_fd = link_by_fd (link, from->fd);
    if ((same_fd && !is_newer_route (route, same_fd)) ||
        map_count (link->by_number) >= CONNS_MAX)
        return NULL;
    conn = memory_zalloc (sizeof *conn);
    conn->number = ++last;
    conn->route = from->route;
    conn->fd = from->fd;
    conn->has_key = from->has_key;
    memcpy (conn->key, from->key, sizeof conn->key);
    map_put (link->by_route, route, conn);
    map_put (link->by_fd, (uint64_t)conn->fd, conn);
    map_put (link->by_number, conn->number, conn);
    return conn;
}

conn_t *link_next_closed (link_t *link, uint64_t now)
{
    sock_event_t event;

    while (sock_monitor_read (link->monitor, &event)) {
        conn_t *conn = link_by_fd (link, event.value);

        bad_peers_event (&link->bad_peers, link->name, &event, now);
        message_limit_event (link->endless, &event, now);
        if (event.event != ZMQ_EVENT_DISCONNECTED)
            continue;
        link->disconnects++;
        if (conn)
            return conn;
    }
    return NULL;
}

void link_remove_conn (link_t *link, conn_t **conn_p)
{
    conn_t *conn = *conn_p;
    uint64_t route;

    if (route_number (&conn->route, &route))
        map_remove (link->by_route, route);
    if (map_get (link->by_fd, (uint64_t)conn->fd) == conn)
        map_remove (link->by_fd, (uint64_t)conn->fd);
    map_remove (link->by_number, conn->number);
    outbox_clear (conn);
    dfs__mount_state__free_unpacked (conn->mount, NULL);
    free (conn->filter);
    free (conn);
    *conn_p = NULL;
}

static void free_session (void *entry)
{
    session_t *session = entry;

    jobs_release (&session->verifies);
    free (session->token);
    free (session);
}

clients_t *clients_new (void)
{
    clients_t *self = memory_zalloc (sizeof *self);

    self->by_id = map_new (rng_secret_u64 ());
    self->senders = map_new (rng_secret_u64 ());
    return self;
}

void clients_destroy (clients_t **self_p)
{
    clients_t *self = *self_p;

    if (!self)
        return;
    map_destroy (&self->by_id, free_session);
    map_destroy (&self->senders, NULL);
    free (self);
    *self_p = NULL;
}

session_t *clients_get (const clients_t *self, uint64_t id)
{
    return map_get (self->by_id, id);
}

bool clients_full (const clients_t *self)
{
    return map_count (self->by_id) >= SESSIONS_MAX;
}

session_t *clients_add (clients_t *self, uint64_t id)
{
    if (clients_full (self))
        return NULL;
    while (id == 0 || clients_get (self, id) || map_get (self->senders, id))
        id = rng_secret_u64 ();
    session_t *session = memory_zalloc (sizeof *session);
    session->id = id;
    map_put (self->by_id, id, session);
    return session;
}

void clients_remove (clients_t *self, session_t **session_p)
{
    map_remove (self->by_id, (*session_p)->id);
    free_session (*session_p);
    *session_p = NULL;
}

void clients_clear (clients_t *self)
{
    map_destroy (&self->by_id, free_session);
    self->by_id = map_new (rng_secret_u64 ());
}

size_t clients_expired (const clients_t *self, uint64_t now, session_t **out,
                        size_t max)
{
    session_t *session;
    size_t pos = 0, n = 0;

    while (n < max && (session = map_next (self->by_id, &pos)))
        if (!session->conn && now - session->disconnected_at >= SESSION_GRACE_NS)
            out[n++] = session;
    return n;
}
