/* SPDX-License-Identifier: MPL-2.0 */
/* The cluster as each of those sees it who come by a gateway: a handle for each, kept
 * while they come. The gateway's own may nothing by itself. Any thread. */
#ifndef CLIENT_GATEWAY_CLUSTER_BACKEND_POOL_H
#define CLIENT_GATEWAY_CLUSTER_BACKEND_POOL_H

#include "client/gateway/cluster/backend.h"

typedef struct stores stores_t;

/* CONFIG and USER are borrowed for its life. */
stores_t *stores_new (const char *config, const char *user);
/* Nobody may have one any more. */
void stores_destroy (stores_t **self_p);
/* That of AS (dfs_open_as), until stores_give. Nothing is connected before it is
 * used. */
store_t *stores_take (stores_t *self, const char *as);
void stores_give (stores_t *self, store_t **store_p);

#endif
