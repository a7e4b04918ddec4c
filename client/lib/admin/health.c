/* SPDX-License-Identifier: MPL-2.0 */
/* dfs_status: the cluster's health as the broker sees it; dfs_scrub. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/admin/storage.h"
#include "client/lib/internal.h"
#include "common/memory.h"

static void read_lists (const Dfs__ClusterStatusReply *reply, dfs_status_t *status)
{
    status->notes = memory_zalloc ((reply->n_notes + 1) * sizeof (char *));
    for (size_t i = 0; i < reply->n_notes; i++)
        status->notes[status->n_notes++] = memory_strdup (reply->notes[i]);
    status->lost_files = memory_zalloc ((reply->n_lost_paths + 1) * sizeof (char *));
    for (size_t i = 0; i < reply->n_lost_paths; i++)
        status->lost_files[status->n_lost_files++] = memory_printf (
            "%.*s", (int)reply->lost_paths[i].len, (char *)reply->lost_paths[i].data);
    status->unmet =
        memory_zalloc ((reply->n_placement_unmet + 1) * sizeof (dfs_unmet_t));
    for (size_t i = 0; i < reply->n_placement_unmet; i++) {
        const Dfs__UnmetRule *from = reply->placement_unmet[i];
        dfs_unmet_t *to = &status->unmet[status->n_unmet++];
        to->level = from->level;
        to->chunks = from->chunks;
        COPY_TEXT (to->example, from->example);
    }
}

int dfs_status (dfs_t *dfs, dfs_status_t *status, dfs_error_t *err)
{
    SCOPED Dfs__ClusterStatusReply *reply = NULL;
    int rc = client_status_reply (dfs, &reply, err);

    memset (status, 0, sizeof *status);
    if (rc < 0)
        return rc;
    COPY_TEXT (status->cluster, reply->cluster);
    COPY_TEXT (status->health, reply->health);
    COPY_TEXT (status->security, reply->security);
    COPY_TEXT (status->reclaim_why, reply->reclaim_why);
    COPY_TEXT (status->fill_farthest_worker, reply->fill_farthest_worker);
    snprintf (status->epoch, sizeof status->epoch, "%" PRIu32 ".%" PRIu64,
              reply->epoch->incarnation, reply->epoch->term);
    status->brokers = memory_zalloc ((reply->n_brokers + 1) * sizeof *status->brokers);
    storage_read (reply, status);
    read_lists (reply, status);
    status->rebalance_end = reply->rebalance_end;
    status->repair_eta_known = reply->has_repair_eta_seconds;
    if (reply->policy) {
        status->replicas = reply->policy->replicas;
        status->min_replicas = reply->policy->min_replicas;
        status->chunk_size = reply->policy->chunk_size;
    }
    return 0;
}

void dfs_status_clear (dfs_status_t *status)
{
    if (!status)
        return;
    for (size_t i = 0; i < status->n_notes; i++)
        free (status->notes[i]);
    free (status->notes);
    for (size_t i = 0; i < status->n_lost_files; i++)
        free (status->lost_files[i]);
    free (status->lost_files);
    free (status->unmet);
    free (status->brokers);
    free (status->workers);
    memset (status, 0, sizeof *status);
}

/* --- scrub --- */

int dfs_scrub (dfs_t *dfs, const char *worker, unsigned *workers, dfs_error_t *err)
{
    SCOPED Dfs__ScrubReply *reply = NULL;
    const int rc = client_ask (
        dfs, MESSAGE (Scrub, scrub, .worker = message_text (worker)), &reply, err);

    if (workers)
        *workers = reply ? (unsigned)reply->n_workers : 0;
    return rc;
}
