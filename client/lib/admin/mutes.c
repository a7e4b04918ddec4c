/* SPDX-License-Identifier: MPL-2.0 */
/* Sets and lists the mutes of health conditions. Any thread may call these functions,
 * and the callback runs in that thread. */
#include "client/lib/internal.h"
#include "client/lib/session/client.h"

int dfs_mute (dfs_t *dfs, const char *code, const char *object, uint64_t duration_ns,
              dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpMute body = DFS__OP_MUTE__INIT;
    call_t call;

    if (!code)
        return fail (err, DFS_EINVAL, "cannot mute a condition: the code is NULL");
    int rc = call_begin (&call, dfs, err);
    if (rc < 0)
        return rc;
    body.code = (char *)(uintptr_t)code;
    body.object = (char *)(uintptr_t)object;
    body.duration_ns = duration_ns;
    op.op_case = DFS__OP__OP_MUTE;
    op.mute = &body;
    rc = call_change (&call, &op, NULL, NULL, err);
    call_end (&call);
    return rc;
}

int dfs_mutes (dfs_t *dfs, int (*each) (const dfs_mute_t *mute, void *arg), void *arg,
               dfs_error_t *err)
{
    Dfs__Envelope *reply;
    int rc = client_status_reply (dfs, &reply, err);

    for (size_t i = 0; rc == 0 && i < reply->cluster_status_reply->n_mutes; i++) {
        const Dfs__Mute *mute = reply->cluster_status_reply->mutes[i];

        rc = each (&(dfs_mute_t){mute->code, mute->object, mute->until_ns}, arg);
    }
    dfs__envelope__free_unpacked (reply, NULL);
    return rc;
}
