/* SPDX-License-Identifier: MPL-2.0 */
/* The state of a connection, which conn.c and conn_relay.c share. */
#ifndef CLIENT_LIB_SESSION_CONN_PRIVATE_H
#define CLIENT_LIB_SESSION_CONN_PRIVATE_H

#include "client/lib/session/conn.h"
#include "client/lib/session/leader.h"
#include "common/units.h"

#define RETRY_MIN     (50 * MS)
#define RETRY_MAX     (500 * MS)
#define RETRY_SEVERAL (200 * MS) /* one of them will lead soon */
#define HELLO_WAIT    (3 * SEC)  /* for the welcome, before another try */
#define HELLO_FIRST   (500 * MS) /* the same, while others may answer at once */
#define SCOUT_AFTER   (10 * MS)  /* without a TCP connection, the others are probed */
#define QUIET         (400 * MS) /* then the broker is asked for a sign of life... */
#define QUIET_WAIT    (600 * MS) /* ...and others, when it gives none */
#define QUIET_LONGER  3          /* doublings of that, for machines with much to do */

struct conn {
    void *ctx;
    const cluster_t *cluster;
    const sock_identity_t *id;
    const char *user;
    const char *as;
    leader_t *leader;
    leader_address_t at;
    void *sock;    /* NULL: waits for retry_at */
    void *monitor; /* PAIR of sock */
    bool greeted;  /* hello is sent: the socket takes nothing before it is connected */
    bool drained;  /* see sock_input_item */
    bool up;
    bool failed;       /* permanently */
    bool absent;       /* the one tried last refuses connections, or has no port */
    uint64_t retry_at; /* sock == NULL: connect then; !up: give this try up then */
    uint64_t backoff, dialed_at, resolving_at;
    uint64_t hello_wait;
    unsigned tries; /* since it was up */
    bool stale;     /* any broker is good */
    uint64_t heard_at;
    uint64_t pinged_at; /* 0: not since it was heard */
    unsigned silences;  /* times that one was given up that only had much to do */
    char silent[64];    /* the one given up last, "" once another one leads */
    conn_facts_t facts;
    bool (*fresh) (void *arg);
    bool (*unsure) (void *arg);
    void *fresh_arg;
    bool renew; /* another session is needed */
    uint64_t welcomes;
    bool used;            /* something was sent since conn_begin */
    bool resumes;         /* the session of the facts, by the last hello */
    uint64_t scout_at;    /* when to look for a better broker; 0: not in this try */
    char relayed_to[64];  /* the leader, if the broker relays; otherwise "" */
    uint64_t direct_at;   /* when to test the direct path to that leader */
    uint64_t direct_wait; /* between these tests */
    dfs_error_t why;      /* the last trouble */
};

/* Records whether WELCOME has come through a relay. */
void conn_relay_welcomed (conn_t *self, const Dfs__Welcome *welcome, uint64_t now);
/* Returns true if the connection is relayed, and the leader is reachable again. The
 * leader is then the next broker to be picked. The call may block for 50 ms. */
bool conn_relay_obsolete (conn_t *self, uint64_t now);

#endif
