/* SPDX-License-Identifier: MPL-2.0 */
/* The stored form is a nonce, and a secret box of libsodium with the padded secret. */
#include "msgs/auth/access_secret.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "common/rng.h"
#include "msgs/auth/keys.h"

#define PURPOSE "chosen s3 secrets"
#define ID_CHARACTERS                                                                  \
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.@"

enum { ID_MIN = 3, SECRET_MIN = 8, NONCE = crypto_secretbox_NONCEBYTES };

int access_secret_check (const char *id, const void *secret, size_t len,
                         dfs_error_t *err)
{
    const size_t n = strspn (id, ID_CHARACTERS);
    const uint8_t *bytes = secret;

    if (id[n] || n < ID_MIN || n > ACCESS_TEXT_MAX)
        return fail (err, DFS_EINVAL,
                     "an access key ID must have %d to %d letters, digits or the "
                     "characters - _ . @",
                     ID_MIN, ACCESS_TEXT_MAX);
    if (len < SECRET_MIN || len > ACCESS_TEXT_MAX)
        return fail (err, DFS_EINVAL,
                     "the secret must have %d to %d characters, but has %zu",
                     SECRET_MIN, ACCESS_TEXT_MAX, len);
    for (size_t i = 0; i < len; i++)
        if (bytes[i] < ' ' || bytes[i] > '~')
            return fail (err, DFS_EINVAL,
                         "the secret must be one line of printable ASCII, but has "
                         "another character at position %zu",
                         i + 1);
    return 0;
}

void access_secret_encrypt (const uint8_t key[32], const ProtobufCBinaryData *secret,
                            uint8_t out[ACCESS_ENCRYPTED_LEN])
{
    uint8_t derived[32], padded[ACCESS_TEXT_MAX] = {0};

    keys_derive (key, PURPOSE, derived);
    memcpy (padded, secret->data, secret->len);
    rng_secret (out, NONCE);
    if (sodium_init () < 0 ||
        crypto_secretbox_easy (out + NONCE, padded, sizeof padded, out, derived) != 0)
        abort ();
    explicit_bzero (padded, sizeof padded);
    explicit_bzero (derived, sizeof derived);
}

bool access_secret_decrypt (const uint8_t key[32], const ProtobufCBinaryData *stored,
                            char out[ACCESS_TEXT_MAX + 1])
{
    uint8_t derived[32];

    keys_derive (key, PURPOSE, derived);
    out[ACCESS_TEXT_MAX] = 0;
    const bool good =
        stored->len == ACCESS_ENCRYPTED_LEN && sodium_init () >= 0 &&
        crypto_secretbox_open_easy ((uint8_t *)out, stored->data + NONCE,
                                    stored->len - NONCE, stored->data, derived) == 0;
    explicit_bzero (derived, sizeof derived);
    return good;
}
