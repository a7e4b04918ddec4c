/* SPDX-License-Identifier: MPL-2.0 */
/* Validates invitations, and converts them to and from text tokens. */
#include "msgs/auth/invitation.h"

#include <openssl/crypto.h>
#include <string.h>

#include "msgs/auth/keys.h"
#include "msgs/auth/text_token.h"
#include "msgs/auth/user_name.h"
#include "msgs/check.h"
#include "msgs/config/cluster.h"

#define PREFIX "dfs1_"

enum { BROKERS_MAX = 64, HOST_MAX = 253 };

char *invitation_encode (const Dfs__Invitation *invitation)
{
    return text_token_encode (PREFIX, &invitation->base);
}

static int check (const Dfs__Invitation *invitation, dfs_error_t *err)
{
    int rc = check_bytes (&invitation->cluster_id, 16, "cluster ID", err);

    if (rc == 0)
        rc = check_bytes (&invitation->secret, invitation->guests ? 0 : 32, "secret",
                          err);
    if (rc == 0)
        rc = check_text (invitation->cluster, 63, "cluster name", err);
    if (rc == 0)
        rc = invitation->guests
                 ? cluster_check_name (invitation->guests, err)
                 : user_name_check (invitation->user, USER_NAME_EXTERNAL, err);
    if (rc == 0 && (invitation->n_brokers == 0 || invitation->n_brokers > BROKERS_MAX))
        rc = fail (err, DFS_EINVAL, "invalid number of brokers (%zu)",
                   invitation->n_brokers);
    for (size_t i = 0; rc == 0 && i < invitation->n_brokers; i++) {
        const Dfs__InvitedBroker *broker = invitation->brokers[i];
        rc = cluster_check_name (broker->name, err);
        if (rc == 0)
            rc = check_text (broker->host, HOST_MAX, "broker host", err);
        if (rc == 0)
            rc = check_bytes (&broker->key, 32, "broker key", err);
        if (rc == 0 && (broker->port == 0 || broker->port > UINT16_MAX))
            rc = fail (err, DFS_EINVAL, "invalid broker port %u", broker->port);
    }
    return rc;
}

/* Returns the next complete invitation in *TEXT, or NULL, and advances *TEXT. */
static Dfs__Invitation *decode_next (const char **text)
{
    Dfs__Invitation *found = NULL;

    for (const char *at; !found && (at = text_token_find (PREFIX, *text));
         *text = at + 1)
        found = text_token_decode (PREFIX, &dfs__invitation__descriptor, at);
    return found;
}

static bool same_bytes (const ProtobufCBinaryData *a, const ProtobufCBinaryData *b)
{
    return a->len == b->len && (a->len == 0 || memcmp (a->data, b->data, a->len) == 0);
}

/* A reply to an email may repeat FIRST, but a different invitation may be a
 * colleague's. */
static bool has_another (const Dfs__Invitation *first, const char *text)
{
    bool differs = false;

    for (Dfs__Invitation *next; !differs && (next = decode_next (&text));
         invitation_free (next))
        differs = !same_bytes (&next->secret, &first->secret) ||
                  !same_bytes (&next->cluster_id, &first->cluster_id);
    return differs;
}

Dfs__Invitation *invitation_decode (const char *text, dfs_error_t *err)
{
    Dfs__Invitation *invitation = decode_next (&text);
    dfs_error_t why;

    if (invitation && has_another (invitation, text)) {
        invitation_free (invitation);
        fail (err, DFS_EINVAL,
              "the text contains several different invitations: copy only one of them");
        return NULL;
    }
    if (invitation && check (invitation, &why) == 0)
        return invitation;
    fail (err, DFS_EINVAL,
          invitation ? "the invitation is invalid or comes from an incompatible "
                       "version of dfs: %s"
                     : "the invitation is incomplete or mistyped: copy the entire line "
                       "that starts with 'dfs1_'%s",
          invitation ? why.text : "");
    if (invitation)
        dfs__invitation__free_unpacked (invitation, NULL);
    return NULL;
}

void invitation_free (Dfs__Invitation *invitation)
{
    if (!invitation)
        return;
    OPENSSL_cleanse (invitation->secret.data, invitation->secret.len);
    dfs__invitation__free_unpacked (invitation, NULL);
}

static bool has_address (const cluster_t *cluster, const Dfs__InvitedBroker *broker)
{
    for (size_t i = 0; i < cluster->n_brokers; i++)
        if (cluster->brokers[i].port == broker->port &&
            strcmp (cluster->brokers[i].host, broker->host) == 0)
            return true;
    return false;
}

enum invitation_issuer invitation_compare (const Dfs__Invitation *invitation,
                                           const cluster_t *cluster)
{
    bool rebuilt = strcmp (cluster->name, invitation->cluster) == 0;

    if (memcmp (cluster->id, invitation->cluster_id.data, sizeof cluster->id) == 0)
        return ISSUER_SAME;
    for (size_t i = 0; i < invitation->n_brokers; i++)
        rebuilt &= has_address (cluster, invitation->brokers[i]);
    return rebuilt ? ISSUER_REBUILT : ISSUER_OTHER;
}
