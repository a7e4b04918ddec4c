/* SPDX-License-Identifier: MPL-2.0 */
/* Looks up and caches S3 access keys. A change to a key or to its owner takes effect
 * here within a second. Any thread may call these functions.
 *
 * Access keys are stored in the metadata. Legacy keys are listed in the file
 * ACCESS_KEYS_FILE instead, and their secrets are derived from the gateway's key. */
#ifndef CLIENT_GATEWAY_CLUSTER_KEYRING_H
#define CLIENT_GATEWAY_CLUSTER_KEYRING_H

#include "client/gateway/cluster/backend.h"
#include "client/tool/admin/access_keys.h"
#include "msgs/auth/token.h"

typedef struct keyring keyring_t;

typedef struct keyring_key {
    char secret[DFS_CREDENTIAL_SIZE], acl_secret[DFS_CREDENTIAL_SIZE];
    char *dir;      /* the key's directory; the caller frees it */
    uint32_t owner; /* a user ID; 0 if it is not known, as for a legacy key */
    bool read_only;
    bool has_policy;      /* each request must pass dfs_s3_may */
    uint32_t actions;     /* of all its grants; 0: only the gateway enforces DIR */
    enum dfs_right right; /* on DIR itself */
    char identity[DFS_CREDENTIAL_SIZE]; /* for dfs_open_as; "" for a legacy key */
} keyring_key_t;

/* Borrows BACKEND and MASTER, from which the secrets of legacy keys are derived. */
keyring_t *keyring_new (backend_t *backend, const uint8_t master[32]);
void keyring_destroy (keyring_t **self_p);
/* Fills KEY with the access key ID. Returns DFS_ENOENT if there is no such key. */
int keyring_find (keyring_t *self, const char *id, keyring_key_t *key,
                  dfs_error_t *err);

#endif
