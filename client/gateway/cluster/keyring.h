/* SPDX-License-Identifier: MPL-2.0 */
/* Keys of access as a gateway knows them. What becomes of one, or of its owner, holds
 * here within a second. Any thread. */
#ifndef CLIENT_GATEWAY_CLUSTER_KEYRING_H
#define CLIENT_GATEWAY_CLUSTER_KEYRING_H

#include "client/gateway/cluster/backend.h"
#include "client/tool/access_keys.h"
#include "msgs/auth/token.h"

typedef struct keyring keyring_t;

typedef struct keyring_key {
    char secret[TOKEN_SECRET];
    char *dir; /* owned: free it */
    bool read_only;
    bool impersonate; /* its id is for dfs_open_as; else it is a key in the file */
} keyring_key_t;

/* Borrows STORE and MASTER, from which the secrets of keys in the file follow. */
keyring_t *keyring_new (backend_t *backend, const uint8_t master[32]);
void keyring_destroy (keyring_t **self_p);
/* DFS_ENOENT: there is no key ID. */
int keyring_find (keyring_t *self, const char *id, keyring_key_t *key,
                  dfs_error_t *err);

#endif
