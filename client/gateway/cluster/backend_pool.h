/* SPDX-License-Identifier: MPL-2.0 */
/* The cluster as each of those sees it who come by a gateway: a handle for each, kept
 * while they come. The gateway's own may nothing by itself. Any thread. */
#ifndef CLIENT_GATEWAY_CLUSTER_BACKEND_POOL_H
#define CLIENT_GATEWAY_CLUSTER_BACKEND_POOL_H

#include "client/gateway/cluster/backend.h"

typedef struct backend_pool backend_pool_t;

/* CONFIG and USER are borrowed for its life. */
backend_pool_t *backend_pool_new (const char *config, const char *user);
/* Nobody may have one any more. */
void backend_pool_destroy (backend_pool_t **self_p);
/* That of AS (dfs_open_as), until backend_pool_release. Nothing is connected before it
 * is used. */
backend_t *backend_pool_acquire (backend_pool_t *self, const char *as);
void backend_pool_release (backend_pool_t *self, backend_t **backend_p);

#endif
