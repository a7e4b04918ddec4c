/* SPDX-License-Identifier: MPL-2.0 */
/* Caches the names of users, keys and links by their numbers. A new name takes effect
 * here within ten seconds. Any thread may call these functions. */
#ifndef CLIENT_GATEWAY_CLUSTER_NAME_CACHE_H
#define CLIENT_GATEWAY_CLUSTER_NAME_CACHE_H

#include "client/gateway/cluster/status_cache.h"

typedef struct name_cache name_cache_t;

/* Borrows all arguments. */
name_cache_t *name_cache_new (const char *config, const char *user);
void name_cache_destroy (name_cache_t **self_p);
/* Returns the name of ID, or "#ID" if it is not known. The caller frees it. The call
 * may ask the brokers with a short timeout. If they are known to be unreachable, it
 * does so only for an ID that is new. */
char *name_cache_find (name_cache_t *self, uint32_t id);

#endif
