/* SPDX-License-Identifier: MPL-2.0 */
/* CURVE keys on disk, in CZMQ's certificate format (NAME with the public key, 0644, and
 * NAME_secret with both, 0600), and the cluster's HMAC keys. Plain functions. */
#ifndef MSGS_AUTH_KEYS_H
#define MSGS_AUTH_KEYS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/error.h"

#define KEY_TEXT      41         /* Z85 of 32 bytes and a NUL */
#define KEY_USER      64         /* name of a user and a NUL */
#define KEYS_EVERYONE "everyone" /* who has a key: no user is called so */

typedef struct keypair {
    uint8_t public_key[32];
    uint8_t secret_key[32];
    char public_text[KEY_TEXT];
    char secret_text[KEY_TEXT]; /* empty when only the public key is known */
} keypair_t;

int keys_generate (keypair_t *pair);
/* Files are DIR/ROLE-NAME and DIR/ROLE-NAME_secret; ROLE is broker, worker or user. */
int keys_save (const char *dir, const char *role, const char *name,
               const keypair_t *pair, dfs_error_t *err);
/* The public half of somebody else's. */
int keys_save_public (const char *dir, const char *role, const char *name,
                      const uint8_t public_key[32], dfs_error_t *err);
void keys_forget (const char *dir, const char *role, const char *name);
/* A secret file that others may read is refused (DFS_EAUTH). */
int keys_load_secret (const char *dir, const char *role, const char *name,
                      keypair_t *pair, dfs_error_t *err);
int keys_load_public (const char *dir, const char *role, const char *name,
                      keypair_t *pair, dfs_error_t *err);
/* DFS_EINVAL, with what is allowed, when no user can have this NAME. */
int keys_check_user (const char *name, dfs_error_t *err);
/* Likewise of somebody of another cluster: "anna@b". */
int keys_check_guest (const char *name, dfs_error_t *err);
/* The two functions above have the rules below format level 5. A client calls these
 * instead, for the name of a program key and of a remote user. See also user_name.h. */
int keys_validate_user (const char *name, dfs_error_t *err);
int keys_validate_guest (const char *name, dfs_error_t *err);
/* Whether FILE of DIR is the public key of a user, whose NAME it tells. What an editor
 * left, or a copy of another user's key, is none; one that cannot be read yet is. */
bool keys_is_user (const char *dir, const char *file, char name[KEY_USER]);
int keys_text_to_raw (const char *text, uint8_t raw[32]);
void keys_raw_to_text (const uint8_t raw[32], char text[KEY_TEXT]);

/* 32 random bytes in DIR/cluster-hmac (0600, hex), held by brokers only. Nothing is
 * sealed with them: each purpose has a key of its own, derived from them, of which the
 * others cannot be told. */
int keys_hmac_save (const char *dir, const uint8_t key[32], dfs_error_t *err);
/* Loads the key and its public *ID. The upper half of the ID is the generation, or 0
 * before the first rotation, and its lower half is a fingerprint. */
int keys_hmac_read (const char *dir, uint8_t key[32], uint64_t *id, dfs_error_t *err);
#define KEYS_HMAC_GENERATION(id) ((uint32_t)((id) >> 32))
/* Replaces the file by a random key of a higher generation, whose ID is *ID. */
int keys_hmac_rotate (const char *dir, uint64_t *id, dfs_error_t *err);
#define KEYS_GRANT  "grant"  /* workers have it too */
#define KEYS_HANDLE "handle" /* brokers alone */
void keys_derive (const uint8_t master[32], const char *purpose, uint8_t key[32]);

#endif
