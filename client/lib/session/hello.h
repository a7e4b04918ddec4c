/* SPDX-License-Identifier: MPL-2.0 */
/* Sends Hello, the first message on a connection to a broker. It identifies the user,
 * and states the protocol version and the format level that the library supports. Only
 * the thread that owns the socket may call the function. */
#ifndef CLIENT_LIB_SESSION_HELLO_H
#define CLIENT_LIB_SESSION_HELLO_H

#include "client/lib/session/conn.h"
#include "client/lib/session/leader.h"
#include "msgs/config/cluster.h"
#include "msgs/transport/sock.h"

typedef struct hello { /* all pointers are borrowed */
    const cluster_t *cluster;
    const sock_identity_t *id;
    const char *user;
    const char *as; /* the credential of dfs_open_as, or NULL */
    bool stale;     /* the client accepts stale reads */
    bool follower;  /* the connection is the one of follower.h */
    leader_t *brokers; /* knows the unreachable ones; NULL asks for no relay */
} hello_t;

/* Asks to resume the session RESUME, or to start a new session if RESUME is 0. Returns
 * DFS_EAGAIN if SOCK cannot accept a message yet. */
int hello_send (void *sock, const hello_t *hello, uint64_t resume);
void hello_read_welcome (const Dfs__Welcome *body, conn_facts_t *facts);

#endif
