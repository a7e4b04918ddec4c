/* SPDX-License-Identifier: MPL-2.0 */
/* Sends credentials, and registers and invites the users of other clusters. */
#include "client/lib/internal.h"

#include "client/lib/access/invitation.h"
#include "client/lib/access/users.h"
#include "client/lib/session/client.h"

static void note_receipt (void *receipt, const Dfs__OpResult *result)
{
    *(uint64_t *)receipt = result->version;
}

int credentials_submit (dfs_t *dfs, Dfs__OpCredentials *body, uint64_t *receipt,
                        dfs_error_t *err)
{
    return client_change_with (dfs, OP_OF (credentials, body),
                               receipt ? note_receipt : NULL, receipt, NULL, err);
}

int remote_group_set (dfs_t *dfs, const char *name, uint32_t origin,
                      const char *const *members, size_t n, dfs_error_t *err)
{
    Dfs__User *group = MESSAGE (User, user, .name = message_text (name),
                                WITH (group, true), WITH (origin, origin));

    return client_change (dfs,
                          OP (credentials, .principal = group,
                              .members = (char **)(uintptr_t)members, .n_members = n),
                          err);
}

int remote_user_set (dfs_t *dfs, const char *name, uint32_t origin,
                     ProtobufCBinaryData *keys, size_t n, dfs_error_t *err)
{
    return client_change (
        dfs, USER_EDIT (name, GUEST, .keys = keys, .n_keys = n, WITH (origin, origin)),
        err);
}

char *remote_user_invitation (const dfs_t *dfs, const char *cluster, dfs_error_t *err)
{
    Dfs__Invitation invitation = DFS__INVITATION__INIT;
    char *token = NULL;

    invitation.user = (char[]){""};
    invitation.guests = (char *)(uintptr_t)cluster;
    return invitation_make_token (dfs->cluster, &invitation, &token, err) < 0 ? NULL
                                                                              : token;
}
