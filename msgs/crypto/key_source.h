/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the master keys from the file or the command that cluster.cfg names, and passes
 * the choices of "dfs-cluster init" to the first leader. The functions keep no state,
 * and may block. A source holds more than one key only during a rotation. */
#ifndef MSGS_CRYPTO_KEY_SOURCE_H
#define MSGS_CRYPTO_KEY_SOURCE_H

#include <stdatomic.h>
#include <sys/types.h>

#include "msgs/config/cluster.h"
#include "msgs/crypto/key_list.h"

#define KEY_SOURCE_SEED "encryption-seed" /* a file in the keys directory */
/* This line in cluster.cfg makes that file mandatory. It is a comment, because older
 * clients reject a configuration with an unknown setting. */
#define KEY_SEED_NOTE                                                                  \
    "#   Keep this line: the first start requires " KEY_SOURCE_SEED "."

typedef struct key_source {
    char *file; /* NULL if there is a command */
    char *command;
    char *dir; /* in which the command runs */
    uint64_t timeout_ns;
    bool quiet; /* the error output of a successful command is not logged */
} key_source_t;

void key_source_init (key_source_t *self, const cluster_t *cluster);
void key_source_clear (key_source_t *self);
/* Fails if other users can access a key file with MODE. */
int key_source_check_mode (const char *path, mode_t mode, dfs_error_t *err);
/* Appends the master keys to KEYS. Returns DFS_ENOENT if the file does not exist. A
 * command is killed when its time is up, or when *CANCEL (may be NULL) is true. */
int key_source_load (const key_source_t *self, const atomic_bool *cancel,
                     key_list_t *keys, dfs_error_t *err);

/* The encryption with which a new cluster starts. It contains no secret. */
typedef struct key_seed {
    uint8_t recovery[SECRET_LEN]; /* the public key */
    bool encrypt_root;
} key_seed_t;

int key_seed_write (const cluster_t *cluster, const key_seed_t *seed, dfs_error_t *err);
/* Returns 1, 0 if the cluster starts without a master key, or a negative code. */
int key_seed_read (const cluster_t *cluster, key_seed_t *seed, dfs_error_t *err);

#endif
