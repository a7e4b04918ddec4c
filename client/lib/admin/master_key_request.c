/* SPDX-License-Identifier: MPL-2.0 */
/* Sends the requests that inspect and rotate the master key. Any thread may call it. */
#include "client/lib/internal.h"
#include "client/lib/session/client.h"

int master_key_request (dfs_t *dfs, Dfs__MasterKey *request,
                        Dfs__MasterKeyReply **status, dfs_error_t *err)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT, *reply = NULL;

    env.body_case = DFS__ENVELOPE__BODY_MASTER_KEY;
    env.master_key = request;
    int rc = client_query (dfs, &env, &reply, err);
    if (rc == 0 && status && reply->body_case != DFS__ENVELOPE__BODY_MASTER_KEY_REPLY)
        rc = fail (err, DFS_EPROTO, "unexpected reply type from broker");
    if (rc == 0 && status) {
        *status = reply->master_key_reply;
        reply->body_case = DFS__ENVELOPE__BODY__NOT_SET;
        reply->master_key_reply = NULL;
    }
    if (reply)
        dfs__envelope__free_unpacked (reply, NULL);
    return rc;
}
