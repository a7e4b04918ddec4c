/* SPDX-License-Identifier: MPL-2.0 */
/* Master keys and secret recovery keys: their text form, and the wrapping of other keys
 * with them. The functions keep no state.
 *
 * In text, a key is a run of exactly 64 hexadecimal digits, or a transcription of them
 * in groups. All other text is ignored, and so is the rest of a line after '#'. This
 * leniency is safe for finding a key by its ID. Only an *eligible* key may become a new
 * master key: it stands alone on its line, or after a label such as "key:".
 *
 * The ID of a master key is its keywrap_id, and the ID of a recovery key is the
 * keywrap_id of its public key. */
#ifndef MSGS_CRYPTO_KEY_LIST_H
#define MSGS_CRYPTO_KEY_LIST_H

#include "common/arena.h"
#include "common/error.h"
#include "msgs/crypto/keywrap.h"

#define KEY_LIST_MAX        8
#define KEY_LIST_TEXT_MAX   16384
#define KEY_LIST_LINE       (2 * SECRET_LEN + 1)
#define RECOVERY_KEY_PREFIX "dfs-recovery-"

/* The owner must call key_list_clear, which erases the keys. */
typedef struct key_list {
    size_t n;
    uint64_t ids[KEY_LIST_MAX]; /* as master keys */
    uint8_t keys[KEY_LIST_MAX][SECRET_LEN];
    bool eligible[KEY_LIST_MAX]; /* set by key_list_parse */
} key_list_t;

void key_list_clear (key_list_t *self);
/* Appends KEY unless the list has it. Returns false if the list is full. */
bool key_list_add (key_list_t *self, const uint8_t key[SECRET_LEN]);
/* These return the borrowed master key or secret recovery key with ID, or NULL. */
const uint8_t *key_list_master (const key_list_t *self, uint64_t id);
const uint8_t *key_list_recovery (const key_list_t *self, uint64_t id);

/* Appends the keys in the LEN bytes of TEXT, and returns DFS_ENOKEY if there is none.
 * SOURCE names the text in errors. */
int key_list_parse (key_list_t *self, const char *text, size_t len, const char *source,
                    dfs_error_t *err);
/* Appends the keys in the file or pipe PATH, or on standard input for "-". The process
 * writes no core dump from then on. */
int key_list_read (key_list_t *self, const char *path, dfs_error_t *err);
/* Writes one line for each key to TEXT, without a NUL. Returns the length. */
size_t key_list_format (const key_list_t *self,
                        char text[KEY_LIST_MAX * KEY_LIST_LINE]);

/* Returns the fingerprint and both wrapped forms of SECRET in ARENA, or NULL if the
 * public key RECOVERY is invalid. */
Dfs__KeyGeneration *key_list_wrap (const uint8_t master[SECRET_LEN],
                                   const uint8_t recovery[SECRET_LEN],
                                   const uint8_t secret[SECRET_LEN], arena_t *arena);
/* Unwraps WRAPPED with a master key or a recovery key of the list. Returns false if no
 * key fits. */
bool key_list_unwrap (const key_list_t *self, const Dfs__KeyGeneration *wrapped,
                      uint8_t secret[SECRET_LEN]);

#endif
