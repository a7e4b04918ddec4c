/* SPDX-License-Identifier: MPL-2.0 */
/* doc/format/gateway.md specifies the token and the derivation. */
#include "msgs/auth/session_token.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/bytes.h"
#include "common/hash/digest.h"
#include "msgs/auth/access_secret.h"
#include "msgs/auth/key_grant.h"
#include "msgs/auth/text_token.h"

#define PREFIX "dfss1_"

bool session_token_has_prefix (const char *text)
{
    return text && strncmp (text, PREFIX, strlen (PREFIX)) == 0;
}

char *session_token_encode (const Dfs__SessionToken *token)
{
    return text_token_encode (PREFIX, &token->base);
}

/* An unknown field could be a restriction of a later release. */
static bool is_valid (const Dfs__SessionToken *token)
{
    const Dfs__OpKeyEdit as_key = {
        .access = token->access, .grants = token->grants, .n_grants = token->n_grants};

    for (size_t i = 0; i < token->n_grants; i++) {
        const Dfs__KeyGrant *grant = token->grants[i];

        if (grant->base.n_unknown_fields || grant->dir != SESSION_TOKEN_DIR)
            return false;
    }
    return !token->base.n_unknown_fields && key_grant_check (&as_key, NULL) == 0 &&
           strlen (token->access) <= ACCESS_TEXT_MAX;
}

Dfs__SessionToken *session_token_decode (const char *text)
{
    if (!session_token_has_prefix (text) || strlen (text) > SESSION_TOKEN_MAX)
        return NULL;
    Dfs__SessionToken *token =
        text_token_decode (PREFIX, &dfs__session_token__descriptor, text);

    if (token && is_valid (token))
        return token;
    dfs__session_token__free_unpacked (token, NULL);
    return NULL;
}

/* ACL_SECRET is always strong, so the result does not help to guess a chosen SECRET. */
void session_token_derive (const char *text, const char *secret, const char *acl_secret,
                           session_credential_t *out)
{
    uint8_t key[DIGEST_LEN], id[DIGEST_LEN];

    digest_hmac (acl_secret, strlen (acl_secret), text, strlen (text), key);
    digest_hmac (key, sizeof key, secret, strlen (secret), key);
    digest_sha256 (key, sizeof key, id);
    snprintf (out->id, sizeof out->id, "DFST%016" PRIX64, get_le64 (id));
    token_secret (key, out->id, out->secret);
    explicit_bzero (key, sizeof key);
}
