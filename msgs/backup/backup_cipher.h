/* SPDX-License-Identifier: MPL-2.0 */
/* Encrypts and decrypts the pieces of a backup. A piece becomes a salt, followed by the
 * segment format. The functions keep no state.
 *
 * The salt is an HMAC of the plaintext, so a repeated request gets the same ciphertext,
 * and different pieces never share a GCM key. The place of a piece enters the key
 * derivation, so a piece is not authentic anywhere else. */
#ifndef MSGS_BACKUP_BACKUP_CIPHER_H
#define MSGS_BACKUP_BACKUP_CIPHER_H

#include "msgs/crypto/segments.h"

#define BACKUP_PLACE_ENTRIES UINT64_MAX

typedef struct backup_place {
    const uint8_t *cluster_id; /* 16 bytes */
    uint64_t index;            /* of the state, or of the last entry in the piece */
    uint64_t offset;           /* in the state, or BACKUP_PLACE_ENTRIES */
} backup_place_t;

/* Returns the length of the ciphertext for LEN bytes. LEN must not be 0. */
size_t backup_cipher_length (size_t len);
/* Returns the length of the plaintext, or 0 if no piece has a ciphertext of LEN bytes.
 */
size_t backup_cipher_plain_length (size_t len);
void backup_cipher_encrypt (const uint8_t key[SECRET_LEN], const backup_place_t *place,
                            const uint8_t *data, size_t len, uint8_t *out);
/* Returns false if the LEN bytes of DATA are not authentic. */
bool backup_cipher_decrypt (const uint8_t key[SECRET_LEN], const backup_place_t *place,
                            const uint8_t *data, size_t len, uint8_t *out);

#endif
