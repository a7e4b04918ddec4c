/* SPDX-License-Identifier: MPL-2.0 */
/* Chooses the policy of each file for "put --replicas", so that only the replica count
 * of the file changes. The function runs on the main thread, and caches its last
 * result. */
#ifndef CLIENT_CLI_TRANSFER_PUT_REPLICAS_H
#define CLIENT_CLI_TRANSFER_PUT_REPLICAS_H

#include "client/lib/dfs.h"

typedef struct put_replicas {
    uint32_t count;         /* 0: the option is not given */
    uint32_t base, variant; /* the last result */
} put_replicas_t;

/* Returns the policy for a file at PATH. Exits with a message on failure. */
uint32_t put_replicas_policy (put_replicas_t *self, dfs_t *dfs, const char *path);

#endif
