/* SPDX-License-Identifier: MPL-2.0 */
/* Reports the software versions of the nodes, and reads and raises the format level.
 * Any thread may call these functions, and the callback runs in that thread. */
#include <string.h>

#include "client/lib/internal.h"
#include "client/lib/session/client.h"
#include "msgs/frames/aead.h"
#include "msgs/level.h"

/* A broker of release 1 reports no versions or levels. If it is the leader, the cluster
 * is at format level 1. */
int dfs_programs (dfs_t *dfs, dfs_level_t *level,
                  int (*each) (const dfs_program_t *program, void *arg), void *arg,
                  dfs_error_t *err)
{
    SCOPED Dfs__ClusterStatusReply *reply = NULL;
    bool more = each != NULL;
    int rc = client_status_reply (dfs, &reply, err);

    if (rc < 0)
        return rc;
    if (level)
        *level = (dfs_level_t){.now = reply->has_level ? reply->level : LEVEL_FIRST,
                               .next = reply->level_next};
    for (size_t i = 0; more && i < reply->n_brokers; i++) {
        const Dfs__BrokerStatus *b = reply->brokers[i];
        dfs_program_t program = {.node = b->name,
                                 .version = b->version ? b->version : "",
                                 .level = b->level,
                                 .broker = true,
                                 .cipher = "none"};

        if (!reply->has_level && strcmp (b->role, "leader") == 0) {
            program.level = LEVEL_FIRST;
            program.version = level_version (LEVEL_FIRST);
        }
        more = each (&program, arg) == 0;
    }
    for (size_t i = 0; more && i < reply->n_workers; i++) {
        const Dfs__WorkerStatus *w = reply->workers[i];
        dfs_program_t program = {.node = w->name,
                                 .version = w->version ? w->version : "",
                                 .level = w->level,
                                 .cipher =
                                     dfs->id.secure ? aead_name (w->cipher) : "none",
                                 .bytes_sealed = w->bytes_sealed};

        more = each (&program, arg) == 0;
    }
    return 0;
}

int dfs_upgrade (dfs_t *dfs, uint32_t level, dfs_error_t *err)
{
    return client_ask (dfs, ADMIN (UPGRADE, WITH (level, level)), NULL, err);
}
