/* SPDX-License-Identifier: MPL-2.0 */
/* Hashes the passwords of users and links. Argon2id runs here, in the calling thread,
 * so a broker never sees a password or spends time on one. Any thread may call these
 * functions. */
#ifndef CLIENT_LIB_ACCESS_PASSWORD_H
#define CLIENT_LIB_ACCESS_PASSWORD_H

#include "common/hash/digest.h"
#include "msgs/auth/account.h"

typedef struct new_password {
    Dfs__Password record;
    uint8_t salt[ACCOUNT_SALT_LEN], verifier[DIGEST_LEN];
} new_password_t;

/* Gives SELF a random salt and the current cost, but no verifier. */
void password_choose_salt (new_password_t *self);
int password_hash (const char *password, const Dfs__Password *cost,
                   uint8_t hash[DIGEST_LEN], dfs_error_t *err);
/* Checks the length of PASSWORD, and fills SELF with the record to store. */
int password_make (new_password_t *self, const char *password, dfs_error_t *err);

#endif
