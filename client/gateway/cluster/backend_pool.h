/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps one backend for each user and access key that is using the gateway, and closes
 * idle ones. Requests need these backends because the gateway's own identity has no
 * permissions. Any thread may call these functions. */
#ifndef CLIENT_GATEWAY_CLUSTER_BACKEND_POOL_H
#define CLIENT_GATEWAY_CLUSTER_BACKEND_POOL_H

#include "client/gateway/cluster/backend.h"

typedef struct backend_pool backend_pool_t;

/* The pool borrows CONFIG and USER for its lifetime. */
backend_pool_t *backend_pool_new (const char *config, const char *user);
/* All backends must have been released. */
void backend_pool_destroy (backend_pool_t **self_p);
/* Returns the backend of the identity AS (dfs_open_as), which stays valid until
 * backend_pool_release. The backend connects on first use. */
backend_t *backend_pool_acquire (backend_pool_t *self, const char *as);
void backend_pool_release (backend_pool_t *self, backend_t **backend_p);

#endif
