/* SPDX-License-Identifier: MPL-2.0 */
/* The directory keys that a handle knows. It learns managed keys from the replies of
 * brokers, and end-to-end keys only from the user's key files. Keys stay in memory
 * until the handle is closed. Any thread may call these functions.
 *
 * A broker can lie, so this module enforces two rules for vaults. Below the path of a
 * vault, it accepts neither plaintext nor another key. And it never encrypts under an
 * older generation than the newest one in the key files. */
#ifndef CLIENT_LIB_KEYS_DIRKEYS_H
#define CLIENT_LIB_KEYS_DIRKEYS_H

#include "client/lib/keys/vaults.h"
#include "client/lib/util/extents.h"
#include "msgs/crypto/chunk_crypto.h"

typedef struct dirkeys dirkeys_t;

/* Says how to encrypt new data. It is all zeros if the key has not been looked up. */
typedef struct write_key {
    bool checked; /* the key was looked up */
    uint64_t id;  /* 0: the destination is not encrypted */
    uint32_t generation;
    bool compress;
    bool
        any_generation; /* the change is valid even if the key was replaced meanwhile */
    content_keys_t keys;
} write_key_t;

/* Borrows both arguments. KEYS_DIR may be NULL, and the handle then has no vaults. */
dirkeys_t *dirkeys_new (const char *keys_dir, const char *user);
void dirkeys_destroy (dirkeys_t **self_p);

/* Loads changed key files. A call does this once, before it checks paths. */
int dirkeys_refresh (dirkeys_t *self, dfs_error_t *err);
/* Gives the caller exclusive access to the key files, until dirkeys_unlock. */
vaults_t *dirkeys_lock (dirkeys_t *self);
void dirkeys_unlock (dirkeys_t *self);

/* Returns DFS_ENOKEY if PATH is inside a vault whose key is not ID. PATH may be NULL.
 */
int dirkeys_check_path (dirkeys_t *self, const char *path, uint64_t id,
                        dfs_error_t *err);
/* Checks that new data may be stored under the key ID (may be 0). A damaged key file
 * may belong to any path, so it limits writes to the vaults with intact key files. */
int dirkeys_check_write (dirkeys_t *self, uint64_t id, dfs_error_t *err);
/* Checks the key ID (may be 0) that a broker has reported for PATH, and learns its
 * generations from INFO. Returns DFS_ENOKEY if no generation is available. */
int dirkeys_accept (dirkeys_t *self, const char *path, uint64_t id,
                    const Dfs__KeyInfo *info, dfs_error_t *err);
/* Gets the keys of a GENERATION of the accepted key ID. */
int dirkeys_get (dirkeys_t *self, uint64_t id, uint32_t generation, content_keys_t *out,
                 dfs_error_t *err);
/* Gets the keys that decrypt EXTENT of a file with the key ID, if ID is not 0. Refuses
 * plaintext in an encrypted file, and ciphertext in a plain one. */
int dirkeys_for_extent (dirkeys_t *self, uint64_t id, const extent_t *extent,
                        content_keys_t *out, dfs_error_t *err);
/* Gets the newest generation of the accepted key INFO. COMPRESS says that the policy
 * asks for compression. */
int dirkeys_get_newest (dirkeys_t *self, const Dfs__KeyInfo *info, bool compress,
                        write_key_t *out, dfs_error_t *err);

/* A cache of one second's lookups, so that a program that writes many small files does
 * not repeat the lookup for each. dirkeys_recall returns false after a miss. */
void dirkeys_remember (dirkeys_t *self, const write_key_t *key, uint32_t policy);
bool dirkeys_recall (dirkeys_t *self, uint64_t id, uint32_t policy, write_key_t *out);

/* Fills OUT for a change whose extents were encrypted with KEY, and returns it. Returns
 * NULL if the key has not been looked up. */
Dfs__KeyUse *write_key_describe (const write_key_t *key, Dfs__KeyUse *out);

#endif
