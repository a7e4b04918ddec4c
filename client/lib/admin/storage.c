/* SPDX-License-Identifier: MPL-2.0 */
/* Implements dfs_storage, which reports the live data on the workers by tier and stored
 * form. Any thread may call the function. Rows with a tier or a form that this library
 * does not know are skipped. */
#include <string.h>

#include "client/lib/session/client.h"
#include "msgs/usage.h"

_Static_assert((int)DFS_FORM_PLAIN == FORM_PLAIN &&
                   (int)DFS_FORM_COMPRESSED == FORM_COMPRESSED &&
                   (int)DFS_FORM_SHARD == FORM_SHARD && FORMS <= DFS_FORMS_MAX,
               "the public forms have the numbers of the protocol");

static const enum dfs_tier tiers[DISK_CLASSES] = {[DISK_SSD] = DFS_TIER_SSD,
                                                  [DISK_HDD] = DFS_TIER_HDD,
                                                  [DISK_BUCKET] = DFS_TIER_BUCKET};

static void read_reply (const Dfs__ClusterStatusReply *reply, dfs_storage_t *storage)
{
    memset (storage, 0, sizeof *storage);
    for (size_t i = 0; i < reply->n_usage; i++) {
        const Dfs__FormUsage *row = reply->usage[i];

        if (row->form < FORMS && row->disk_class != DISK_AUTO &&
            row->disk_class < DISK_CLASSES)
            storage->usage[tiers[row->disk_class]][row->form] =
                (dfs_form_usage_t){.copies = row->copies,
                                   .true_bytes = row->true_bytes,
                                   .stored_bytes = row->stored_bytes};
    }
    storage->bytes_moved_down = reply->bytes_moved_down;
    storage->bytes_moved_up = reply->bytes_moved_up;
    /* An older broker counts no worker. */
    storage->workers_uncounted =
        reply->has_workers_uncounted ? reply->workers_uncounted : reply->n_workers;
}

int dfs_storage (dfs_t *dfs, dfs_storage_t *storage, dfs_error_t *err)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT, *reply = NULL;
    Dfs__ClusterStatus body = DFS__CLUSTER_STATUS__INIT;

    env.body_case = DFS__ENVELOPE__BODY_CLUSTER_STATUS;
    env.cluster_status = &body;
    int rc = client_query (dfs, &env, &reply, err);
    if (rc == 0 && reply->body_case != DFS__ENVELOPE__BODY_CLUSTER_STATUS_REPLY)
        rc = fail (err, DFS_EPROTO, "unexpected reply type from broker");
    if (rc == 0)
        read_reply (reply->cluster_status_reply, storage);
    if (reply)
        dfs__envelope__free_unpacked (reply, NULL);
    return rc;
}
