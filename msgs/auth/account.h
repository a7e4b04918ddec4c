/* SPDX-License-Identifier: MPL-2.0 */
/* The rules for the passwords and sessions of the web interface, on which the brokers
 * and libdfs agree. The module has no state, and any thread may call it. */
#ifndef MSGS_AUTH_ACCOUNT_H
#define MSGS_AUTH_ACCOUNT_H

#include <stdbool.h>

#include "common/error.h"
#include "msgs/entry.pb-c.h"

enum {
    ACCOUNT_SALT_LEN = 16,
    ACCOUNT_PASSES = 3,             /* of Argon2id, for a new password */
    ACCOUNT_MEMORY_KIB = 64 * 1024, /* of Argon2id; no password may ask for more */
    ACCOUNT_TEXT_MAX = 63,          /* bytes in the address or browser of a session */
    ACCOUNT_SESSIONS_MAX = 32,      /* of one user */
    ACCOUNT_SESSION_DAYS = 30,
};

/* Fails with DFS_EINVAL if a new PASSWORD is too short or too long. */
int account_check_length (const char *password, dfs_error_t *err);
/* Returns true if USER, which may be NULL, is a user of this cluster who can have a
 * password. */
bool account_is_person (const Dfs__User *user);
/* Returns true if a gateway that has authenticated USER may start a session. */
bool account_is_external (const Dfs__User *user);
/* Returns true if the salt and the cost of PASSWORD, which may be NULL, are valid. */
bool account_cost_is_valid (const Dfs__Password *password);
/* Compares two SHA-256 digests in constant time. Other lengths never match. */
bool account_digests_match (const ProtobufCBinaryData *a, const ProtobufCBinaryData *b);
/* Returns true if USER, which may be NULL, is active and has a password with VERIFIER.
 */
bool account_password_matches (const Dfs__User *user,
                               const ProtobufCBinaryData *verifier);
/* Works like account_password_matches for an invitation at the log time NOW. */
bool account_invitation_matches (const Dfs__User *user,
                                 const ProtobufCBinaryData *digest, uint64_t now);
/* Returns false if SESSION has expired at the log time NOW, or if it came from a login
 * link whose machine key USER no longer has. */
bool account_session_is_live (const Dfs__User *user, const Dfs__WebSession *session,
                              uint64_t now);
/* Returns the live session ID of USER, or NULL. USER may be NULL. */
const Dfs__WebSession *account_session (const Dfs__User *user, uint64_t id,
                                        uint64_t now);

#endif
