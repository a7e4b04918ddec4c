/* SPDX-License-Identifier: MPL-2.0 */
/* Resolves a point in time to a version, selects the version that a handle reads, and
 * reports the space that history uses. Any thread may call these functions. */
#include "client/lib/dfs_account.h"
#include "client/lib/dfs_past.h"
#include "client/lib/history/time_spec.h"
#include "client/lib/internal.h"
#include "client/lib/session/client.h"
#include "common/clock.h"

void dfs_read_at (dfs_t *dfs, uint64_t version)
{
    atomic_store (&dfs->at, version);
}

int dfs_moment (dfs_t *dfs, const char *when, dfs_moment_t *moment, dfs_error_t *err)
{
    SCOPED Dfs__MomentReply *reply = NULL;
    Dfs__Moment request;
    int rc = time_spec_parse (when, clock_wall (), &request, err);

    if (rc == 0 && (rc = client_ask (dfs, &request, &reply, err)) == 0) {
        moment->version = reply->index;
        moment->time_ns = reply->time_ns;
    }
    return rc;
}

int dfs_confirmed_time (dfs_t *dfs, uint64_t *time_ns, dfs_error_t *err)
{
    SCOPED Dfs__MomentReply *reply = NULL;
    const int rc = client_ask (dfs, MESSAGE (Moment, moment), &reply, err);

    if (rc == 0)
        *time_ns = reply->has_confirmed_ns ? reply->confirmed_ns : reply->now_ns;
    return rc;
}

int dfs_cluster_time (dfs_t *dfs, uint64_t *time_ns, dfs_error_t *err)
{
    SCOPED Dfs__MomentReply *reply = NULL;
    const int rc = client_ask (dfs, MESSAGE (Moment, moment), &reply, err);

    if (rc == 0)
        *time_ns = reply->now_ns;
    return rc;
}

int dfs_past_space (dfs_t *dfs, dfs_past_space_t *space, dfs_error_t *err)
{
    SCOPED Dfs__ClusterStatusReply *reply = NULL;
    int rc = client_status_reply (dfs, &reply, err);

    if (rc == 0)
        *space = (dfs_past_space_t){.files = reply->bytes_logical,
                                    .history = reply->history_bytes,
                                    .snapshots = reply->snapshot_bytes,
                                    .reader_holds = reply->reader_holds};
    return rc;
}
