/* SPDX-License-Identifier: MPL-2.0 */
/* Encodes an invitation token as one line for pasting: "dfs1_" followed by letters,
 * digits, '-' and '_'. The module has no state, and any thread may call it. */
#ifndef MSGS_AUTH_INVITATION_H
#define MSGS_AUTH_INVITATION_H

#include "common/error.h"
#include "msgs/config/cluster.h"
#include "msgs/control.pb-c.h"

/* Returns the token, which the caller frees. */
char *invitation_encode (const Dfs__Invitation *invitation);
/* Decodes and validates TEXT, ignoring pasted spaces, line breaks and quotes. An
 * invitation for remote users (the field `guests`) has no user and no secret. Returns
 * NULL on failure. Free the result with invitation_free. */
Dfs__Invitation *invitation_decode (const char *text, dfs_error_t *err);
/* Erases the secret and frees INVITATION, which may be NULL. */
void invitation_free (Dfs__Invitation *invitation);

enum invitation_issuer { ISSUER_SAME, ISSUER_REBUILT, ISSUER_OTHER };
/* Compares the issuer of INVITATION with CLUSTER. A rebuilt cluster has another ID, but
 * the same name, and brokers only at the addresses of CLUSTER. */
enum invitation_issuer invitation_compare (const Dfs__Invitation *invitation,
                                           const cluster_t *cluster);

#endif
