/* SPDX-License-Identifier: MPL-2.0 */
/* Sets and lists the mutes of health conditions. Any thread may call these functions,
 * and the callback runs in that thread. */
#include "client/lib/internal.h"
#include "client/lib/session/client.h"

int dfs_mute (dfs_t *dfs, const char *code, const char *object, uint64_t duration_ns,
              dfs_error_t *err)
{
    if (!code)
        return fail (err, DFS_EINVAL, "cannot mute a condition: the code is NULL");
    return client_change (dfs,
                          OP (mute, .code = message_text (code),
                              .object = message_text (object),
                              .duration_ns = duration_ns),
                          err);
}

int dfs_mutes (dfs_t *dfs, int (*each) (const dfs_mute_t *mute, void *arg), void *arg,
               dfs_error_t *err)
{
    SCOPED Dfs__ClusterStatusReply *reply = NULL;
    int rc = client_status_reply (dfs, &reply, err);

    for (size_t i = 0; rc == 0 && i < reply->n_mutes; i++) {
        const Dfs__Mute *mute = reply->mutes[i];

        rc = each (&(dfs_mute_t){mute->code, mute->object, mute->until_ns}, arg);
    }
    return rc;
}
