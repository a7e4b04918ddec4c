/* SPDX-License-Identifier: MPL-2.0 */
/* The brokers that a client tries: those in its cluster.cfg, and those that the cluster
 * has announced. The last announcement that differed is kept in the file
 * cluster.cfg.brokers. The configured address of a broker takes precedence, because the
 * client may need another route than the servers. One thread may use a list. */
#ifndef MSGS_AUTH_BROKER_LIST_H
#define MSGS_AUTH_BROKER_LIST_H

#include "common/arena.h"
#include "msgs/config/cluster.h"
#include "msgs/control.pb-c.h"

typedef struct listed_broker {
    char name[64], host[256];
    uint16_t port; /* as in cluster_node_t */
    bool learned;  /* KEY is valid; otherwise the key is in the keys directory */
    bool retired;  /* it is configured, but was not announced */
    uint8_t key[32];
} listed_broker_t;

typedef struct broker_list {
    listed_broker_t *all; /* the retired brokers come last */
    size_t n, cap;
} broker_list_t;

/* Adds the brokers of CLUSTER and of the saved announcement that SELF lacks. Returns
 * true if there were any. */
bool broker_list_load (broker_list_t *self, const cluster_t *cluster);
/* Applies a valid announcement, and tries to save it. Returns true if SELF has changed.
 */
bool broker_list_learn (broker_list_t *self, const cluster_t *cluster,
                        const Dfs__BrokerList *announced);
void broker_list_clear (broker_list_t *self);

/* Returns the name and address of BROKER, which the result borrows. */
cluster_node_t broker_list_node (listed_broker_t *broker);
int broker_list_key (const listed_broker_t *broker, const cluster_t *cluster,
                     uint8_t key[32], dfs_error_t *err);

/* Builds the announcement of a broker in ARENA. It borrows from CLUSTER. Returns NULL
 * if a key is unreadable. */
Dfs__BrokerList *broker_list_announce (const cluster_t *cluster, arena_t *arena);

#endif
