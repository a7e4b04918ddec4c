/* SPDX-License-Identifier: MPL-2.0 */
/* Creates master keys and recovery keys for dfs-cluster and dfs-client. The functions
 * run on the main thread. */
#ifndef CLIENT_TOOL_MASTER_KEY_H
#define CLIENT_TOOL_MASTER_KEY_H

#include "msgs/crypto/key_source.h"

/* Creates the master key file of CLUSTER, unless it exists or a command provides the
 * key. Returns 1 if it has created the file, 0 if not, or a negative code. */
int master_key_ensure_file (const cluster_t *cluster, dfs_error_t *err);
/* Creates a recovery key, and prints its secret on stdout even with --quiet. Fails if
 * the secret could not be written, so that such a key is never used. */
int master_key_new_recovery (uint8_t public_key[SECRET_LEN], dfs_error_t *err);

#endif
