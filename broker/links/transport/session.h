/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks the peers of the reactor. A *link* is a listening socket. A *connection* is a
 * peer of a ROUTER that has sent a Hello; messages identify it by routing ID, and
 * monitor events by file descriptor. A *session* belongs to a client, and outlives the
 * connection for a grace period so that the client can reconnect.
 *
 * Only the reactor thread uses this module. */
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

/* A client may reconnect within this period. Afterward its locks are released. The
 * client considers them lost before that happens. */
#define SESSION_GRACE_NS 30000000000ULL
#define SESSION_RESULTS  64
#define SESSION_RECENT   16
#define SESSIONS_MAX     65536
#define CONNS_MAX        65536 /* connections of one ROUTER */

typedef struct session session_t;

/* A peer that has sent a Hello. */
typedef struct conn {
    uint64_t number; /* unique for the lifetime of the process */
    route_t route;
    int fd;
    bool has_key;
    uint8_t key[32];
    session_t *session;         /* set only for clients */
    struct relay *relay;        /* set if this follower relays for the client */
    bool relayed;               /* the client's messages pass through a follower */
    uint8_t address[16];        /* of the peer or the relayed client; may be zeros */
    bool watches;               /* subscribes to the change feed */
    bool missed;                /* the last feed message could not be sent */
    struct feed_filter *filter; /* owned; NULL if the client gets the whole feed */
    char refusal[200];          /* why a worker last refused a chunk of this client */
    uint64_t refused_at;        /* monotonic */
    /* The state of frontend_flush.c. */
    Dfs__MountState *mount; /* owned; the last report, if the client is a mount */
    uint32_t flush_number;  /* of this client's last Flush */
    uint64_t flush_round, flush_started;
    /* Messages that did not fit into the ZeroMQ queue (outbox.h). */
    list_t queue;
    size_t n_queued;
    size_t queued_bytes;
    list_t blocked; /* node in the link's `blocked` list */
    /* The remaining fields are set only for workers. */
    uint32_t worker;
    uint64_t sender; /* session ID under which the worker sends chunks */
    uint64_t hello_seq;
    uint64_t last_seen; /* when activity was last reported to the core */
    bool welcomed;
    char name[CORE_NAME_MAX];
    char host[CORE_HOST_MAX];
} conn_t;

/* A listening socket and its connections. */
typedef struct link {
    const char *name;
    void *sock;
    void *monitor;
    bad_peers_t bad_peers;
    uint64_t disconnects; /* also counts connections that were never registered */
    message_limit_t *endless;
    map_t *by_route;
    map_t *by_fd;
    map_t *by_number;
    list_t blocked; /* connections with queued messages */
} link_t;

struct session {
    uint64_t id;
    uint64_t trace; /* trace ID of the current operation, or 0 */
    bool traced;    /* the client wants timing information */
    /* Ring buffer of the latest requests, for measuring their latency. */
    struct {
        uint64_t seq; /* 0 once the reply is sent */
        uint64_t received_at;
        uint64_t trace;
        const char *kind; /* static string */
    } recent[SESSION_RECENT];
    size_t n_recent;
    size_t n_listing; /* listings in flight */
    uint32_t user;
    uint32_t acts_for;                /* user for whom a gateway acts, or 0 */
    char *token;                      /* owned; narrows that access key, or NULL */
    uint64_t login_id, login_expires; /* token of that user's web session, or 0 */
    uint8_t login_key[32];            /* the machine key that requested the token */
    bool login_recorded;              /* the web session is in User.web */
    bool stale;                       /* the client accepts stale reads */
    bool on_follower; /* the second connection of a session, for linearizable reads */
    unsigned contention; /* of its recent lookups (frontend_follower.c) */
    uint64_t lookup_at;  /* monotonic time of the last one */
    bool invited;        /* uses an invitation token, so it may only join */
    bool node;           /* uses the key of a node, which allows only two requests */
    bool decompresses;   /* the client accepts whole chunks in their stored form */
    uint32_t cipher;     /* best frame cipher of the client; 0: none */
    uint32_t level;      /* highest format level that the client's program supports */
    uint64_t hide_workers_until; /* see held_prepare_reply */
    bool has_key;
    uint8_t key[32];
    conn_t *conn; /* NULL while disconnected */
    uint64_t disconnected_at;
    uint64_t last_seen; /* monotonic time of the last message */
    /* Results of changes that wait to be sent in one message. */
    struct {
        uint64_t request;
        Dfs__OpResult *result;
        uint64_t tentative; /* as in pending_change_t, like the next member */
        uint32_t epoch_tag;
    } results[SESSION_RESULTS];
    size_t n_results;
    size_t results_bytes;
    uint64_t results_seq; /* seq of their Change message; 0 if there are several */
    list_t results_node;  /* node in the list of sessions with unsent results */
    list_t verifies;      /* Verify requests that wait for workers */
};

typedef struct clients {
    map_t *by_id;
    map_t *senders; /* session ID of a worker → conn_t */
} clients_t;

void link_init (link_t *link, const char *name);
/* Frees all connections. The caller closes the socket. */
void link_clear (link_t *link);
/* Returns the connection that sent a Hello, and creates it if necessary. Returns NULL
 * if there are too many connections, or if the ROUTER did not assign the routing ID. It
 * also returns NULL if a newer connection has the same file descriptor: the sender has
 * then disconnected, and the two would be confused. */
conn_t *link_register (link_t *link, const envelope_from_t *from);
/* Returns the connection with this routing ID, or NULL if the peer has sent no
 * Hello. */
conn_t *link_by_route (const link_t *link, const route_t *route);
/* Returns the connection with this file descriptor, or NULL. */
conn_t *link_by_fd (const link_t *link, int fd);
/* Reads monitor events until one reports a closed connection, and returns that
 * connection. Returns NULL when no events remain. */
conn_t *link_next_closed (link_t *link, uint64_t now);
/* Removes a connection from LINK and frees it. */
void link_remove_conn (link_t *link, conn_t **conn_p);

clients_t *clients_new (void);
void clients_destroy (clients_t **self_p);
session_t *clients_get (const clients_t *self, uint64_t id);
/* Creates a session with ID, or with a random ID if ID is 0 or in use. Returns NULL if
 * there are too many sessions. */
session_t *clients_add (clients_t *self, uint64_t id);
void clients_remove (clients_t *self, session_t **session_p);
/* Removes all sessions. */
void clients_clear (clients_t *self);
/* Returns true if the number of sessions has reached its limit. */
bool clients_full (const clients_t *self);
/* Stores up to MAX sessions whose grace period has ended at NOW in OUT, and returns
 * their number. */
size_t clients_expired (const clients_t *self, uint64_t now, session_t **out,
                        size_t max);

#endif
