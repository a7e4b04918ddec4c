/* SPDX-License-Identifier: MPL-2.0 */
/* Checks credentials against the WebAccount in a user's record. */
#include "msgs/auth/account.h"

#include <openssl/crypto.h>
#include <string.h>

#include "common/hash/digest.h"
#include "common/units.h"

enum { PASSES_MAX = 8, PASSWORD_CHARACTERS_MIN = 10, PASSWORD_BYTES_MAX = 256 };

int account_check_length (const char *password, dfs_error_t *err)
{
    size_t characters = 0;

    for (const char *p = password; *p; p++)
        characters += (*p & 0xc0) != 0x80;
    if (characters < PASSWORD_CHARACTERS_MIN || strlen (password) > PASSWORD_BYTES_MAX)
        return fail (err, DFS_EINVAL,
                     "a password needs at least %d characters, and at most %d bytes",
                     PASSWORD_CHARACTERS_MIN, PASSWORD_BYTES_MAX);
    return 0;
}

bool account_is_person (const Dfs__User *user)
{
    return user && !user->owner && !user->group && !user->gateway && !user->removed &&
           !user->has_origin;
}

bool account_is_external (const Dfs__User *user)
{
    return account_is_person (user) && user->external && !user->admin &&
           !user->disabled;
}

bool account_cost_is_valid (const Dfs__Password *password)
{
    return password && password->salt.len == ACCOUNT_SALT_LEN &&
           password->passes >= ACCOUNT_PASSES && password->passes <= PASSES_MAX &&
           password->memory_kib == ACCOUNT_MEMORY_KIB;
}

bool account_digests_match (const ProtobufCBinaryData *a, const ProtobufCBinaryData *b)
{
    return a->len == DIGEST_LEN && b->len == DIGEST_LEN &&
           CRYPTO_memcmp (a->data, b->data, DIGEST_LEN) == 0;
}

static bool is_active (const Dfs__User *user)
{
    return account_is_person (user) && !user->disabled && user->web;
}

bool account_password_matches (const Dfs__User *user,
                               const ProtobufCBinaryData *verifier)
{
    return is_active (user) && user->web->password &&
           account_digests_match (&user->web->password->verifier, verifier);
}

bool account_invitation_matches (const Dfs__User *user,
                                 const ProtobufCBinaryData *digest, uint64_t now)
{
    return is_active (user) && now < user->web->invited_until_ns &&
           account_digests_match (&user->web->invitation, digest);
}

bool account_session_is_live (const Dfs__User *user, const Dfs__WebSession *session,
                              uint64_t now)
{
    bool has_key =
        !session->has_machine ||
        (user->has_key && account_digests_match (&user->key, &session->machine));

    for (size_t i = 0; !has_key && i < user->n_keys; i++)
        has_key = account_digests_match (&user->keys[i]->key, &session->machine);
    return has_key && now / SEC < session->expires;
}

const Dfs__WebSession *account_session (const Dfs__User *user, uint64_t id,
                                        uint64_t now)
{
    for (size_t i = 0; user && user->web && i < user->web->n_sessions; i++) {
        const Dfs__WebSession *session = user->web->sessions[i];

        if (session->id == id && account_session_is_live (user, session, now))
            return session;
    }
    return NULL;
}
