/* SPDX-License-Identifier: MPL-2.0 */
/* The key files of a user's vaults (end-to-end encrypted directories).
 *
 * Each file, vault-USER-HASH in the keys directory, holds the token of one generation
 * at one path, and never changes. A new key is stored with the suffix ".pending" before
 * the cluster knows it, so that a crash cannot lose it. Such a pending key decrypts
 * data, but protects no path. A key whose path was released has the same suffix.
 * The caller serializes all calls on one vaults_t. */
#ifndef CLIENT_LIB_KEYS_VAULTS_H
#define CLIENT_LIB_KEYS_VAULTS_H

#include <time.h>

#include "common/error.h"
#include "msgs/crypto/segments.h"

/* With this many older secrets, a token stays short enough for dfs 0.3.0. */
enum { VAULT_OLDER_MAX = 32 };

typedef struct vault {
    uint64_t id;
    uint32_t generation;
    uint8_t secret[SECRET_LEN];
    uint8_t older[VAULT_OLDER_MAX]
                 [SECRET_LEN]; /* preceding generations, newest first */
    uint32_t n_older;
    bool exposed; /* other users can access its file, so the key must not be used */
    bool compress;
    bool pending;
    char *path; /* normalized; owned */
    char *file; /* of a loaded key, or NULL; owned */
} vault_t;

typedef struct vaults {
    const char *dir, *user; /* borrowed; DIR is NULL if the handle has no vaults */
    vault_t *all;
    size_t n, cap;
    struct timespec loaded; /* the modification time of DIR; zero forces a reload */
    dfs_error_t damage;     /* describes a key file that could not be loaded, if any */
} vaults_t;

void vault_clear (vault_t *self);
/* Returns the secret of GENERATION, or NULL if SELF lacks it. */
const uint8_t *vault_secret (const vault_t *self, uint32_t generation);
/* Returns an owned token. */
char *vault_encode (const vault_t *self);
int vault_decode (const char *token, vault_t *out, dfs_error_t *err);

void vaults_clear (vaults_t *self);
/* Loads the key files again if the directory has changed. */
int vaults_refresh (vaults_t *self, dfs_error_t *err);
/* Adds a copy of VAULT that applies at PATH, and that exists only in memory. */
void vaults_borrow (vaults_t *self, const vault_t *vault, const char *path);
/* Writes the file of VAULT durably. A confirmed key replaces its pending file. */
int vaults_save (vaults_t *self, const vault_t *vault, dfs_error_t *err);
/* Renames the file of the loaded VAULT, so that the key is PENDING or confirmed. */
int vaults_set_pending (vaults_t *self, const vault_t *vault, bool pending,
                        dfs_error_t *err);
int vaults_remove (vaults_t *self, const vault_t *vault, dfs_error_t *err);

#endif
