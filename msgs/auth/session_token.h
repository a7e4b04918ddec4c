/* SPDX-License-Identifier: MPL-2.0 */
/* The session token of a temporary credential names an access key, an expiry time and
 * the grants that narrow the key. The token alone proves nothing: its holder signs with
 * a secret that depends on the token and on the secret of that key. The functions keep
 * no state. */
#ifndef MSGS_AUTH_SESSION_TOKEN_H
#define MSGS_AUTH_SESSION_TOKEN_H

#include <stdbool.h>

#include "msgs/auth/token.h"
#include "msgs/entry.pb-c.h"

enum {
    SESSION_TOKEN_MAX = 4096, /* characters; proxies accept such a header or URL */
    SESSION_TOKEN_DIR = 1,    /* the root, which is the directory of each grant */
};

typedef struct session_credential {
    char id[21], secret[TOKEN_SECRET];
} session_credential_t;

/* Returns true if TEXT, which may be NULL, begins like a session token. */
bool session_token_has_prefix (const char *text);
/* Returns an owned string, which may exceed SESSION_TOKEN_MAX. */
char *session_token_encode (const Dfs__SessionToken *token);
/* Returns an owned message, or NULL if TEXT is NULL or not a well-formed token. */
Dfs__SessionToken *session_token_decode (const char *text);
/* Derives the credential of the token TEXT from both secrets of its parent key. */
void session_token_derive (const char *text, const char *secret, const char *acl_secret,
                           session_credential_t *out);

#endif
