/* SPDX-License-Identifier: MPL-2.0 */
/* A token has the form "EXPIRES-ID-MAC". The MAC is an HMAC-SHA-256 under a key that is
 * derived for the token's purpose. */
#include "msgs/auth/token.h"

#include <inttypes.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/hash/digest.h"
#include "common/rng.h"
#include "msgs/auth/keys.h"

#define SIGNED_LEN  33 /* "EXPIRES-ID", with 16 hexadecimal digits each */
#define PURPOSE_MAX 160

int token_key (const cluster_t *cluster, const char *user, uint8_t key[32],
               dfs_error_t *err)
{
    keypair_t pair;
    int rc = keys_load_secret (cluster->keys_dir, "user", user, &pair, err);
    if (rc == 0)
        keys_derive (pair.secret_key, "gateway", key);
    explicit_bzero (&pair, sizeof pair);
    return rc;
}

static void sign (const uint8_t key[32], const char *purpose, const char *signed_text,
                  char out[2 * DIGEST_LEN + 1])
{
    uint8_t derived[32], mac[DIGEST_LEN];
    keys_derive (key, purpose, derived);
    digest_hmac (derived, sizeof derived, signed_text, SIGNED_LEN, mac);
    digest_hex (mac, sizeof mac, out);
}

void token_make (const uint8_t key[32], const char *purpose, uint64_t expires,
                 char text[TOKEN_TEXT])
{
    char mac[2 * DIGEST_LEN + 1];
    snprintf (text, TOKEN_TEXT, "%016" PRIx64 "-%016" PRIx64, expires,
              rng_secret_u64 ());
    sign (key, purpose, text, mac);
    snprintf (text + SIGNED_LEN, TOKEN_TEXT - SIGNED_LEN, "-%s", mac);
}

bool token_check (const uint8_t key[32], const char *purpose, const char *text,
                  uint64_t now, uint64_t *id)
{
    char mac[2 * DIGEST_LEN + 1];
    uint64_t expires;
    if (strlen (text) != SIGNED_LEN + sizeof mac || text[SIGNED_LEN] != '-')
        return false;
    sign (key, purpose, text, mac);
    if (CRYPTO_memcmp (mac, text + SIGNED_LEN + 1, sizeof mac - 1) != 0)
        return false;
    return sscanf (text, "%16" SCNx64 "-%16" SCNx64, &expires, id) == 2 &&
           (expires == 0 || now < expires);
}

#define USER_PREFIX_LEN 9 /* "USER-", with 8 hexadecimal digits */

static void purpose_of (const char *purpose, uint32_t user, char out[PURPOSE_MAX])
{
    snprintf (out, PURPOSE_MAX, "%s of user %" PRIu32, purpose, user);
}

void token_make_for_user (const uint8_t key[32], const char *purpose, uint32_t user,
                          uint64_t expires, char text[TOKEN_USER])
{
    char derived[PURPOSE_MAX];
    purpose_of (purpose, user, derived);
    snprintf (text, USER_PREFIX_LEN + 1, "%08" PRIx32 "-", user);
    token_make (key, derived, expires, text + USER_PREFIX_LEN);
}

uint32_t token_check_user (const uint8_t key[32], const char *purpose, const char *text,
                           uint64_t now)
{
    char derived[PURPOSE_MAX];
    uint32_t user;
    uint64_t id;
    if (strlen (text) <= USER_PREFIX_LEN || text[USER_PREFIX_LEN - 1] != '-' ||
        sscanf (text, "%8" SCNx32, &user) != 1)
        return 0;
    purpose_of (purpose, user, derived);
    return token_check (key, derived, text + USER_PREFIX_LEN, now, &id) ? user : 0;
}

bool token_parse (const char *text, uint64_t *id, uint64_t *expires)
{
    return strlen (text) > USER_PREFIX_LEN &&
           sscanf (text + USER_PREFIX_LEN, "%16" SCNx64 "-%16" SCNx64, expires, id) ==
               2;
}

uint32_t token_user (const char *text)
{
    return (uint32_t)strtoul (text, NULL, 16);
}

void token_secret (const uint8_t key[32], const char *id, char secret[TOKEN_SECRET])
{
    char purpose[64];
    uint8_t raw[32];
    snprintf (purpose, sizeof purpose, "s3 secret %s", id);
    keys_derive (key, purpose, raw);
    EVP_EncodeBlock ((unsigned char *)secret, raw, 30);
    explicit_bzero (raw, sizeof raw);
}
