/* SPDX-License-Identifier: MPL-2.0 */
/* Sends OpCredentials. */
#include "client/lib/internal.h"

#include "client/lib/session/client.h"

static void note_receipt (void *receipt, const Dfs__OpResult *result)
{
    *(uint64_t *)receipt = result->version;
}

int credentials_submit (dfs_t *dfs, Dfs__OpCredentials *body, uint64_t *receipt,
                        dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    op.op_case = DFS__OP__OP_CREDENTIALS;
    op.credentials = body;
    rc = call_change (&call, &op, receipt ? note_receipt : NULL, receipt, err);
    call_end (&call);
    return rc;
}

int remote_group_set (dfs_t *dfs, const char *name, uint32_t origin,
                      const char *const *members, size_t n, dfs_error_t *err)
{
    Dfs__OpCredentials body = DFS__OP_CREDENTIALS__INIT;
    Dfs__User group = DFS__USER__INIT;

    group.name = (char *)(uintptr_t)name;
    group.has_group = group.group = group.has_origin = true;
    group.origin = origin;
    body.principal = &group;
    body.members = (char **)(uintptr_t)members;
    body.n_members = n;
    return credentials_submit (dfs, &body, NULL, err);
}
