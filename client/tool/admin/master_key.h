/* SPDX-License-Identifier: MPL-2.0 */
/* Creates and rotates master keys and recovery keys, for dfs-cluster and dfs-client.
 * The functions run on the main thread, and report their progress with tool_say. */
#ifndef CLIENT_TOOL_ADMIN_MASTER_KEY_H
#define CLIENT_TOOL_ADMIN_MASTER_KEY_H

#include "client/lib/dfs.h"
#include "msgs/crypto/key_source.h"

/* Adds a random key to KEYS. */
void master_key_generate (key_list_t *keys);
/* Prepares the keys of a new cluster: prints a recovery key as below, and creates the
 * master key file unless it has a key or a command provides one. */
int master_key_create (const cluster_t *cluster, uint8_t recovery[SECRET_LEN],
                       dfs_error_t *err);
/* Returns true if stdout is /dev/null. */
bool master_key_output_is_lost (void);
/* Creates a recovery key, and prints its secret on stdout even with --quiet. Fails if
 * the secret could not be written and synced, so that such a key is never used. */
int master_key_new_recovery (uint8_t public_key[SECRET_LEN], dfs_error_t *err);

enum master_key_goal {
    MASTER_KEY_INIT,
    MASTER_KEY_ROTATE,
    MASTER_KEY_ROTATE_RECOVERY, /* replaces the recovery key too */
    MASTER_KEY_RECOVER,         /* does nothing if the leader's source has the key */
};

typedef struct master_key_change {
    enum master_key_goal goal;
    const key_list_t *recovery_keys; /* for MASTER_KEY_RECOVER */
    /* Copies the key file to the brokers' hosts. If this is NULL, the user is told to
     * do that. */
    int (*deploy) (void *arg, dfs_error_t *err);
    void *arg;
    bool dry_run; /* only says which keys a rotation would retire */
} master_key_change_t;

/* Gives the cluster a new master key. If this machine has the cluster's key file, the
 * function maintains that file. Otherwise the brokers' key source must already offer
 * the new key. After an interruption at any point, the same call continues. */
int master_key_change (dfs_t *dfs, const cluster_t *cluster,
                       const master_key_change_t *change, dfs_error_t *err);

#endif
