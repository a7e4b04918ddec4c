/* SPDX-License-Identifier: MPL-2.0 */
/* Signed tokens that authenticate requests to a gateway. Any holder of the key can
 * create and verify tokens without contacting another holder. Brokers have the key for
 * user logins. A gateway shares the key for metrics with the holders of its user's
 * secret key. The module has no state, and any thread may call it. */
#ifndef MSGS_AUTH_TOKEN_H
#define MSGS_AUTH_TOKEN_H

#include <stdbool.h>
#include <stdint.h>

#include "msgs/config/cluster.h"

#define TOKEN_TEXT 128

/* A token is valid only for the purpose for which it was created. */
#define TOKEN_SESSION "gateway session" /* a browser that has logged in */
#define TOKEN_METRICS "gateway metrics" /* a program that reads metrics */

/* Derives the key for tokens from the secret key file of USER. */
int token_key (const cluster_t *cluster, const char *user, uint8_t key[32],
               dfs_error_t *err);
/* Creates a token. EXPIRES is in seconds since 1970, or 0 for no expiry. */
void token_make (const uint8_t key[32], const char *purpose, uint64_t expires,
                 char text[TOKEN_TEXT]);
/* Returns true if TEXT is a valid token at NOW, in seconds since 1970. *ID receives the
 * token's unique ID. */
bool token_check (const uint8_t key[32], const char *purpose, const char *text,
                  uint64_t now, uint64_t *id);

/* Creates a token that also names USER. Brokers create these tokens with a key that
 * only they have. */
#define TOKEN_USER (TOKEN_TEXT + 9)
void token_make_for_user (const uint8_t key[32], const char *purpose, uint32_t user,
                          uint64_t expires, char text[TOKEN_USER]);
/* Returns the user that TEXT names, or 0 if TEXT is not a valid token at NOW. */
uint32_t token_check_user (const uint8_t key[32], const char *purpose, const char *text,
                           uint64_t now);
/* Extracts the ID and expiry of a user's token without verifying it. Returns false if
 * TEXT is malformed. */
bool token_parse (const char *text, uint64_t *id, uint64_t *expires);
/* Returns the user that TEXT names without verifying it, or 0 if TEXT is empty. */
uint32_t token_user (const char *text);

/* Derives the secret of the access key ID from KEY. */
#define TOKEN_SECRET 41
void token_secret (const uint8_t key[32], const char *id, char secret[TOKEN_SECRET]);

#endif
