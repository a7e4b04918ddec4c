/* SPDX-License-Identifier: MPL-2.0 */
/* Which broker to talk to: goes round the known brokers, prefers the one that
 * was named leader, and finds its address, port and key. One thread. */
#ifndef CLIENT_LIB_SESSION_LEADER_H
#define CLIENT_LIB_SESSION_LEADER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/error.h"
#include "msgs/config/cluster.h"
#include "msgs/control.pb-c.h"

typedef struct leader leader_t;

typedef struct leader_address {
    const char *name; /* valid until the next leader_pick */
    char host[128];   /* numeric */
    uint16_t port;
    uint8_t key[32]; /* with security */
    /* Why leader_pick failed, without the broker's name. Empty if it succeeded, or if
     * its error does not name the broker. */
    char cause[100];
} leader_address_t;

/* Borrows CLUSTER. If ONLY names a known broker, no other one is picked. */
leader_t *leader_new (const cluster_t *cluster, const char *only);
void leader_destroy (leader_t **self_p);
/* Takes note of the brokers that the cluster has announced. */
void leader_learn (leader_t *self, const Dfs__BrokerList *announced);
/* The broker to try now. Resolves its name and reads its port again, since a restarted
 * broker may have another. Returns DFS_ETIMEOUT while the name lookup is in flight. */
int leader_pick (leader_t *self, leader_address_t *address, dfs_error_t *err);
/* The one picked last did not answer (SILENT: it is left alone for a second, when there
 * are others), or does not lead: WHY. */
void leader_failed (leader_t *self, const char *why, bool silent);
/* What a handshake with the one picked last says of the key that we have for it;
 * NOTHING when it was not there at all. Returns true when no broker has its key, as far
 * as can be told: each failed several times in a row and never succeeded. What accepts
 * connections for a broker that is down, and closes them, looks the same. REFUSED: it
 * does not let our key in; true when that was said so often that it is no broker which
 * has yet to hear of a new key. */
enum leader_key {
    LEADER_KEY_NOTHING,
    LEADER_KEY_RIGHT,
    LEADER_KEY_DOUBTFUL,
    LEADER_KEY_REFUSED,
};
bool leader_key (leader_t *self, enum leader_key key);
/* NAME leads, the one picked last says. Returns 1 when that is another one that was not
 * silent just now, which is the next to be picked, else 0. */
int leader_hint (leader_t *self, const char *name);
/* Works like leader_hint for the name in a refusal. Hints can be outdated and form a
 * cycle, so after several that led to no leader, every broker is tried once in turn. */
void leader_redirect (leader_t *self, const char *name);

#define LEADER_SCOUTED_MAX 16 /* brokers that the following functions consider */
/* Records that the broker picked last has accepted no connection, or sent no reply. */
void leader_missed (leader_t *self);
/* Stores the brokers that were missed in the last second in NAMES, and returns their
 * number. The names are valid until the next leader_pick or leader_learn. */
size_t leader_unreachable (leader_t *self, char *names[LEADER_SCOUTED_MAX]);
/* Probes all brokers. If the one picked last is unreachable, returns the name of a
 * reachable one, and otherwise NULL. It acts only once for each broker until the next
 * leader_answered, so a distant broker gets its full time at the second attempt. */
const char *leader_scout (leader_t *self);
/* Returns true if broker NAME accepts a connection within 50 ms. */
bool leader_reaches (leader_t *self, const char *name);
/* Ends a search, because a Welcome has arrived. */
void leader_answered (leader_t *self);

size_t leader_brokers (const leader_t *self);
/* What each of several said or did last, into TEXT. */
void leader_why (const leader_t *self, char *text, size_t cap);

#endif
