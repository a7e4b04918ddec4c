/* SPDX-License-Identifier: MPL-2.0 */
/* Reports the live data on the workers by tier and stored form, and the progress of
 * conversions. Any thread may call the functions. Rows with a tier or a form that this
 * library does not know are skipped. */
#include "client/lib/admin/storage.h"

#include <string.h>

#include "client/lib/admin/conditions.h"
#include "common/memory.h"
#include "msgs/usage.h"

_Static_assert((int)DFS_FORM_PLAIN == FORM_PLAIN &&
                   (int)DFS_FORM_COMPRESSED == FORM_COMPRESSED &&
                   (int)DFS_FORM_SHARD == FORM_SHARD && FORMS <= DFS_FORMS_MAX,
               "the public forms have the numbers of the protocol");

static const enum dfs_tier tiers[DISK_CLASSES] = {[DISK_SSD] = DFS_TIER_SSD,
                                                  [DISK_HDD] = DFS_TIER_HDD,
                                                  [DISK_BUCKET] = DFS_TIER_BUCKET};

#define DISKS_MAX 16 /* of one worker */

typedef struct worker_details {
    uint32_t id;
    dfs_worker_storage_t storage;
    dfs_disk_t disks[DISKS_MAX];
    size_t n_disks;
} worker_details_t;

typedef struct details {
    dfs_storage_t cluster;
    bool has_census;
    dfs_health_t health;
    worker_details_t workers[];
} details_t;

static void read_usage (Dfs__FormUsage *const *rows, size_t n,
                        dfs_form_usage_t usage[DFS_TIERS_MAX][DFS_FORMS_MAX])
{
    for (size_t i = 0; i < n; i++) {
        const Dfs__FormUsage *row = rows[i];

        if (row->form < FORMS && row->disk_class != DISK_AUTO &&
            row->disk_class < DISK_CLASSES)
            usage[tiers[row->disk_class]][row->form] =
                (dfs_form_usage_t){.copies = row->copies,
                                   .true_bytes = row->true_bytes,
                                   .stored_bytes = row->stored_bytes};
    }
}

static void read_cluster (const Dfs__ClusterStatusReply *reply, dfs_storage_t *storage)
{
    *storage = (dfs_storage_t){
        .bytes_moved_down = reply->bytes_moved_down,
        .bytes_moved_up = reply->bytes_moved_up,
        /* An older broker counts no worker. */
        .workers_uncounted =
            reply->has_workers_uncounted ? reply->workers_uncounted : reply->n_workers,
        .coding = {reply->coding_queued, reply->coding_running, reply->coding_done,
                   reply->coding_bytes},
        .bucket = {reply->bucket_queued, reply->bucket_running, reply->bucket_done,
                   reply->bucket_bytes},
        .coding_no_domains = reply->coding_no_domains,
        .coding_no_space = reply->coding_no_room,
        .bucket_blocked = reply->bucket_blocked,
        .stripes_degraded = reply->stripes_degraded,
        .backup_age_ns = reply->has_backup_age_ns ? reply->backup_age_ns : UINT64_MAX,
        .repair_space = reply->has_repair_space ? reply->repair_space : UINT64_MAX};
    read_usage (reply->usage, reply->n_usage, storage->usage);
}

dfs_worker_info_t *storage_new_workers (const Dfs__ClusterStatusReply *reply)
{
    size_t n = reply->n_workers;
    size_t size = n * (sizeof (dfs_worker_info_t) + sizeof (worker_details_t)) +
                  sizeof (details_t);
    dfs_worker_info_t *workers =
        memory_zalloc (size + conditions_read (reply, NULL, &(dfs_health_t){0}));
    details_t *details = (void *)(workers + n);

    read_cluster (reply, &details->cluster);
    conditions_read (reply, (char *)workers + size, &details->health);
    details->has_census = reply->has_workers_uncounted;
    for (size_t i = 0; i < n; i++) {
        const Dfs__WorkerStatus *from = reply->workers[i];
        worker_details_t *to = &details->workers[i];

        to->id = from->id;
        to->storage.bucket = from->bucket;
        read_usage (from->usage, from->n_usage, to->storage.usage);
        for (size_t k = 0; k < from->n_disks && k < DISKS_MAX; k++)
            to->disks[to->n_disks++] = (dfs_disk_t){
                from->disks[k]->disk_class == DISK_SSD ? DFS_TIER_SSD : DFS_TIER_HDD,
                from->disks[k]->capacity, from->disks[k]->used};
    }
    return workers;
}

/* A status that was cleared has no details. */
static const details_t *details_of (const dfs_status_t *status)
{
    static const details_t none = {
        .health = {.state = DFS_SEVERITY_UNKNOWN, .summary = ""}};

    return status->workers ? (const void *)(status->workers + status->n_workers)
                           : &none;
}

const dfs_health_t *dfs_status_health (const dfs_status_t *status)
{
    return &details_of (status)->health;
}

bool storage_has_census (const dfs_status_t *status)
{
    return details_of (status)->has_census;
}

const dfs_storage_t *dfs_status_storage (const dfs_status_t *status)
{
    return &details_of (status)->cluster;
}

static const worker_details_t *find_worker (const dfs_status_t *status,
                                            const dfs_worker_info_t *worker)
{
    static const worker_details_t none;
    const worker_details_t *all = details_of (status)->workers;

    /* The search is needed only if the caller has sorted or copied the workers. */
    size_t at = ((uintptr_t)worker - (uintptr_t)status->workers) / sizeof *worker;
    if (at < status->n_workers && all[at].id == worker->id)
        return &all[at];
    for (size_t i = 0; i < status->n_workers; i++)
        if (all[i].id == worker->id)
            return &all[i];
    return &none;
}

const dfs_worker_storage_t *dfs_worker_storage (const dfs_status_t *status,
                                                const dfs_worker_info_t *worker)
{
    return &find_worker (status, worker)->storage;
}

const dfs_disk_t *dfs_worker_disk (const dfs_status_t *status,
                                   const dfs_worker_info_t *worker, size_t index)
{
    const worker_details_t *details = find_worker (status, worker);

    return index < details->n_disks ? &details->disks[index] : NULL;
}

int dfs_storage (dfs_t *dfs, dfs_storage_t *storage, dfs_error_t *err)
{
    dfs_status_t status = {0};
    int rc = dfs_status (dfs, &status, err);

    if (rc == 0)
        *storage = *dfs_status_storage (&status);
    dfs_status_clear (&status);
    return rc;
}
