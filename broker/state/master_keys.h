/* SPDX-License-Identifier: MPL-2.0 */
/* Holds the master keys of a broker. Its own thread reads the key source, and retries
 * while a wanted key is missing. The broker never writes to the source. Any thread may
 * call these functions, and only master_keys_new, master_keys_destroy and
 * master_keys_recheck wait. */
#ifndef BROKER_STATE_MASTER_KEYS_H
#define BROKER_STATE_MASTER_KEYS_H

#include "msgs/crypto/key_source.h"

typedef struct master_keys master_keys_t;

/* The part of ClusterKeys that other threads than the storage thread need. */
typedef struct keys_in_force {
    uint64_t master, previous, next; /* IDs, or 0 */
    uint64_t changed, cleared;       /* log indexes; the second is namespace_cleared */
    uint64_t renew;                  /* the later one: no worker's backup crosses it */
    uint32_t serial;
    bool rewrapping;
    uint8_t recovery[SECRET_LEN];
} keys_in_force_t;

typedef struct master_keys_status {
    bool loading;
    bool tried; /* the source has been read, or has failed, at least once */
    size_t n;
    uint64_t ids[KEY_LIST_MAX];  /* of the keys that the source last provided */
    bool eligible[KEY_LIST_MAX]; /* the key may become a new master key */
    size_t n_eligible;
    dfs_error_t trouble; /* of the last attempt */
} master_keys_status_t;

/* Waits briefly for the first attempt to read the source of CLUSTER. */
master_keys_t *master_keys_new (const cluster_t *cluster);
void master_keys_destroy (master_keys_t **self_p);
/* Reads the key file that CLUSTER names, on the caller's thread, for the next function.
 * The module's own thread repeats a key command instead. */
void master_keys_recheck (master_keys_t *self, const cluster_t *cluster);
/* Fails if the source lacked a master key in use when it was last read. */
int master_keys_check_source (master_keys_t *self, dfs_error_t *err);
/* Reads the source again. If CLUSTER is not NULL, it names the source from now on. */
void master_keys_reload (master_keys_t *self, const cluster_t *cluster);
/* Names the keys to load. They stay in memory even if the source loses them. */
void master_keys_want (master_keys_t *self, const keys_in_force_t *keys);
/* Says whether another broker with the keys is about to take over the leadership. */
void master_keys_set_handover (master_keys_t *self, bool handover);

/* SELF may be NULL in the remaining functions, and then holds no key. */
void master_keys_status (master_keys_t *self, master_keys_status_t *out);
/* Copies the key ID to KEY, unless KEY is NULL. Returns DFS_ENOKEY with the reason and
 * the remedy, or DFS_EAGAIN if a repeated request is likely to succeed soon. */
int master_keys_get (master_keys_t *self, uint64_t id, uint8_t key[SECRET_LEN],
                     dfs_error_t *err);
/* Creates the random key SECRET, and wraps it with KEYS into ARENA. */
int master_keys_generate (master_keys_t *self, const keys_in_force_t *keys,
                          uint8_t secret[SECRET_LEN], arena_t *arena,
                          Dfs__KeyGeneration **out, dfs_error_t *err);
int master_keys_unwrap (master_keys_t *self, const Dfs__KeyGeneration *wrapped,
                        uint8_t secret[SECRET_LEN], dfs_error_t *err);

#endif
