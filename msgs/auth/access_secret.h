/* SPDX-License-Identifier: MPL-2.0 */
/* The rules for access keys with a chosen ID and secret. Such a secret cannot be
 * derived, so the metadata stores it, encrypted with a key that only the brokers have.
 * The functions keep no state. */
#ifndef MSGS_AUTH_ACCESS_SECRET_H
#define MSGS_AUTH_ACCESS_SECRET_H

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>

#include "common/error.h"

enum {
    ACCESS_TEXT_MAX = 128, /* bytes of an ID or a secret */
    ACCESS_ENCRYPTED_LEN = 24 + 16 + ACCESS_TEXT_MAX,
};

/* Returns DFS_EINVAL unless ID and the LEN bytes of SECRET are valid. */
int access_secret_check (const char *id, const void *secret, size_t len,
                         dfs_error_t *err);
/* Encrypts a valid SECRET. The result does not reveal its length. */
void access_secret_encrypt (const uint8_t key[32], const ProtobufCBinaryData *secret,
                            uint8_t out[ACCESS_ENCRYPTED_LEN]);
/* Returns false for a wrong key or altered data. */
bool access_secret_decrypt (const uint8_t key[32], const ProtobufCBinaryData *stored,
                            char out[ACCESS_TEXT_MAX + 1]);

#endif
