/* SPDX-License-Identifier: MPL-2.0 */
/* The stored verifier is the SHA-256 of the Argon2id hash. */
#include "client/lib/access/password.h"

#include <sodium.h>
#include <string.h>

#include "common/rng.h"

void password_choose_salt (new_password_t *self)
{
    dfs__password__init (&self->record);
    rng_secret (self->salt, sizeof self->salt);
    self->record.salt = (ProtobufCBinaryData){sizeof self->salt, self->salt};
    self->record.passes = ACCOUNT_PASSES;
    self->record.memory_kib = ACCOUNT_MEMORY_KIB;
}

int password_hash (const char *password, const Dfs__Password *cost,
                   uint8_t hash[DIGEST_LEN], dfs_error_t *err)
{
    if (!account_cost_is_valid (cost))
        return fail (err, DFS_EVERSION,
                     "the password was set by a later release of dfs");
    if (sodium_init () < 0 ||
        crypto_pwhash (hash, DIGEST_LEN, password, strlen (password), cost->salt.data,
                       cost->passes, (size_t)cost->memory_kib * 1024,
                       crypto_pwhash_ALG_ARGON2ID13) != 0)
        return fail (err, DFS_ENOMEM, "out of memory for hashing the password");
    return 0;
}

int password_make (new_password_t *self, const char *password, dfs_error_t *err)
{
    uint8_t hash[DIGEST_LEN];
    int rc = account_check_length (password, err);

    if (rc < 0)
        return rc;
    password_choose_salt (self);
    rc = password_hash (password, &self->record, hash, err);
    if (rc < 0)
        return rc;
    digest_sha256 (hash, sizeof hash, self->verifier);
    explicit_bzero (hash, sizeof hash);
    self->record.has_verifier = true;
    self->record.verifier = (ProtobufCBinaryData){DIGEST_LEN, self->verifier};
    return 0;
}
