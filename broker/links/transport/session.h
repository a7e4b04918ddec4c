/* SPDX-License-Identifier: MPL-2.0 */
/* Who is on the other side: connections of a ROUTER (known by its routing id, watched
 * by file descriptor) and clients' sessions, which outlive a connection for some
 * seconds. Reactor thread. */
#ifndef BROKER_LINKS_TRANSPORT_SESSION_H
#define BROKER_LINKS_TRANSPORT_SESSION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "broker/core/event.h"
#include "common/list.h"
#include "common/map.h"
#include "msgs/transport/message_limit.h"
#include "msgs/transport/envelope.h"
#include "msgs/transport/bad_peers.h"

/* A client may come back that long. Then nobody waits for the locks that it has; it
 * counts them as lost before. */
#define SESSION_GRACE_NS 30000000000ULL
#define SESSION_RESULTS  64
#define SESSION_RECENT    16
#define SESSIONS_MAX     65536
#define CONNS_MAX        65536 /* of one ROUTER that said hello */

typedef struct session session_t;

/* A peer that said hello. */
typedef struct conn {
    uint64_t number; /* never used again in this process */
    route_t route;
    int fd;
    bool has_key;
    uint8_t key[32];
    session_t *session; /* client */
    bool watches;       /* it hears what others change... */
    bool missed;        /* ...and could not be told the last time */
    /* what its queue could not take (outbox.h) */
    list_t kept;
    size_t n_kept;
    size_t kept_bytes;
    list_t blocked; /* in its link's list */
    /* worker */
    uint32_t worker;
    uint64_t sender; /* session id it sends chunks under */
    uint64_t hello_seq;
    uint64_t heard; /* when the core was last told of a sign of life */
    bool welcomed;
    uint8_t address[16]; /* of its other end (locality.h); zeros: it has none */
    char name[CORE_NAME_MAX];
    char host[CORE_HOST_MAX];
} conn_t;

/* One ROUTER. */
typedef struct link {
    const char *name;
    void *sock;
    void *monitor;
    bad_peers_t bad_peers;
    endless_t *endless;
    map_t *by_route;
    map_t *by_fd;
    map_t *by_number;
    list_t blocked; /* those for whom something is kept */
} link_t;

struct session {
    uint64_t id;
    uint64_t trace; /* of its running operation, 0: none told */
    bool traced;    /* it wants to know where the time goes */
    /* its latest questions, a ring */
    struct {
        uint64_t seq; /* 0: answered */
        uint64_t came;
        uint64_t trace;
        const char *kind; /* static */
    } asked[SESSION_RECENT];
    size_t n_asked;
    size_t n_listing; /* at storage */
    uint32_t user;
    uint32_t speaks; /* a gateway's: for whom; 0: for nobody */
    uint64_t login_id, login_expires; /* the token of that user's web session, or 0 */
    bool stale;      /* reads that may be old do */
    bool invited;    /* it may only join */
    uint32_t cipher; /* its best for sealed frames; 0: it knows none */
    bool has_key;
    uint8_t key[32];
    conn_t *conn; /* NULL: gone, may come back */
    uint64_t gone_at;
    uint64_t heard; /* monotonic: its last message */
    /* results that wait to be sent together */
    struct {
        uint64_t request;
        Dfs__OpResult *result;
    } changed[SESSION_RESULTS];
    size_t n_changed;
    size_t changed_bytes;
    uint64_t changed_seq; /* of the Change they answer, 0: of several */
    list_t touched;       /* in the list of sessions with such results */
    list_t verifies;      /* Verify requests that wait for the workers */
};

typedef struct clients {
    map_t *by_id;
    map_t *senders; /* session ids of workers → conn_t */
} clients_t;

void link_init (link_t *link, const char *name);
/* Closes nothing: the socket is its owner's. */
void link_clear (link_t *link);
/* A connection that says hello: the one it had already, or a new one. NULL when there
 * are too many, when the routing id is not one that a ROUTER gave, or when it is gone:
 * its descriptor has a newer connection, which would be taken for it. */
conn_t *link_register (link_t *link, const envelope_from_t *from);
/* By the routing id of a message; NULL when it said no hello. */
conn_t *link_by_route (const link_t *link, const route_t *route);
/* The connection with that descriptor, or NULL. */
conn_t *link_by_fd (const link_t *link, int fd);
/* Reads what the socket's monitor tells: a connection that has ended, or NULL when that
 * is all. */
conn_t *link_next_closed (link_t *link, uint64_t now);
/* Forgets and frees. */
void link_remove_conn (link_t *link, conn_t **conn_p);

clients_t *clients_new (void);
void clients_destroy (clients_t **self_p);
session_t *clients_get (const clients_t *self, uint64_t id);
/* A session under ID (0: a new random one); NULL when there are too many. */
session_t *clients_add (clients_t *self, uint64_t id);
void clients_remove (clients_t *self, session_t **session_p);
/* Ends all of them. */
void clients_clear (clients_t *self);
/* There are as many as there may be. */
bool clients_full (const clients_t *self);
/* Sessions whose grace ended at NOW into OUT, at most MAX; returns their number. */
size_t clients_expired (const clients_t *self, uint64_t now, session_t **out,
                        size_t max);

#endif
