/* SPDX-License-Identifier: MPL-2.0 */
/* What the doors of one gateway share. Made before the first request and left as it is;
 * each member looks after its own threads. */
#ifndef GATEWAY_GATEWAY_H
#define GATEWAY_GATEWAY_H

#include "client/gateway/cluster/backend_pool.h"
#include "client/gateway/cluster/keyring.h"
#include "client/gateway/cluster/status_cache.h"
#include "client/gateway/metrics/request_stats.h"
#include "msgs/config/cluster.h"

typedef struct gateway {
    const cluster_t *cluster;
    const cluster_node_t *node;
    uint8_t key[32];    /* of its user: what tokens and secrets are made from */
    backend_t *backend; /* for whom a request is; else the gateway's own */
    backend_pool_t *backend_pool; /* of all who come */
    status_cache_t *status_cache;
    request_stats_t *stats;
    keyring_t *keyring;
    uint16_t s3_port;
} gateway_t;

#endif
