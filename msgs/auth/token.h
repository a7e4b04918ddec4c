/* SPDX-License-Identifier: MPL-2.0 */
/* Tokens that let somebody in at a gateway. Whoever has the key makes them, and whoever
 * has it too checks them, without asking the other: brokers have one for who comes in
 * as a user, a gateway and who has the key of its user one for figures. Plain
 * functions. */
#ifndef MSGS_AUTH_TOKEN_H
#define MSGS_AUTH_TOKEN_H

#include <stdbool.h>
#include <stdint.h>

#include "msgs/config/cluster.h"

#define TOKEN_TEXT 128

/* What a token is for; one for one purpose is none for another. */
#define TOKEN_SESSION "gateway session" /* a browser that has logged in */
#define TOKEN_METRICS "gateway metrics" /* a program that reads figures */

/* The key of USER from which all that is made. */
int token_key (const cluster_t *cluster, const char *user, uint8_t key[32],
               dfs_error_t *err);
/* EXPIRES in seconds since 1970; 0: never. */
void token_make (const uint8_t key[32], const char *purpose, uint64_t expires,
                 char text[TOKEN_TEXT]);
/* Whether TEXT is one, at NOW (seconds). ID is different for each token. */
bool token_check (const uint8_t key[32], const char *purpose, const char *text,
                  uint64_t now, uint64_t *id);

/* The same, and it names a USER: brokers make them, with a key that they alone have. */
#define TOKEN_USER (TOKEN_TEXT + 9)
void token_of_user (const uint8_t key[32], const char *purpose, uint32_t user,
                    uint64_t expires, char text[TOKEN_USER]);
/* The user whom TEXT names; 0: it is none, or not at NOW. */
uint32_t token_user (const uint8_t key[32], const char *purpose, const char *text,
                     uint64_t now);
/* What tells such tokens apart, and when TEXT ends; false: it is none by its form. */
bool token_read (const char *text, uint64_t *id, uint64_t *expires);

/* The secret of the key of access ID, which follows from KEY. */
#define TOKEN_SECRET 41
void token_secret (const uint8_t key[32], const char *id, char secret[TOKEN_SECRET]);

#endif
