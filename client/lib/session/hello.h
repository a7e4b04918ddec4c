/* SPDX-License-Identifier: MPL-2.0 */
/* The first message of a connection to a broker: who comes, and what they know. */
#ifndef CLIENT_LIB_SESSION_HELLO_H
#define CLIENT_LIB_SESSION_HELLO_H

#include "msgs/config/cluster.h"
#include "msgs/transport/sock.h"

typedef struct hello { /* borrows everything */
    const cluster_t *cluster;
    const sock_identity_t *id;
    const char *user;
    const char *as; /* what shows for whom USER speaks; NULL: for nobody */
    bool stale;     /* reads that may be old do */
} hello_t;

/* Asks for session RESUME again; 0: for a new one. DFS_EAGAIN: SOCK takes nothing yet. */
int hello_send (void *sock, const hello_t *who, uint64_t resume);

#endif
