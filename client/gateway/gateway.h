/* SPDX-License-Identifier: MPL-2.0 */
/* The state that the S3 API and the web interface of one gateway share. It is set up
 * before the first request and does not change afterwards. Each member does its own
 * locking. A request handler works on a copy whose backend is that of the request's
 * user. */
#ifndef CLIENT_GATEWAY_GATEWAY_H
#define CLIENT_GATEWAY_GATEWAY_H

#include "client/gateway/cluster/backend_pool.h"
#include "client/gateway/cluster/keyring.h"
#include "client/gateway/cluster/status_cache.h"
#include "client/gateway/metrics/request_stats.h"
#include "msgs/config/cluster.h"

typedef struct gateway {
    const cluster_t *cluster;
    const cluster_node_t *node;
    /* key of the gateway's user, from which tokens and secrets are derived */
    uint8_t key[32];
    backend_t *backend;     /* of the request's user, or else of the gateway itself */
    const char *as;         /* the token of the request's web session, or NULL */
    const char *password;   /* of a link, during passwords_run; else NULL */
    backend_t *own_backend; /* of the gateway itself; set in web requests */
    backend_pool_t *backend_pool; /* the backends of all users and access keys */
    status_cache_t *status_cache;
    request_stats_t *stats;
    keyring_t *keyring;
    uint16_t s3_port;
} gateway_t;

#endif
