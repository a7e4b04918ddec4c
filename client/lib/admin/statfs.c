/* SPDX-License-Identifier: MPL-2.0 */
/* Implements dfs_statfs, which reports capacity and free space as a file system does.
 * The space of the workers is divided by the replica count of the path, and then
 * limited by its quotas. Any thread may call the function. */
#include <string.h>

#include "client/lib/namespace/quota.h"

static bool accepts_chunks (const dfs_worker_info_t *worker)
{
    return strcmp (worker->state, "up") == 0 && strcmp (worker->condition, "ok") == 0;
}

typedef struct limits {
    int code;
    uint32_t replicas;
    bool has_byte_quota;
    uint64_t used;                   /* bytes counted by the nearest byte quota */
    uint64_t left_bytes, left_files; /* the minimum over all quotas */
} limits_t;

static uint64_t min_remaining (uint64_t before, uint64_t limit, uint64_t used)
{
    uint64_t left = limit > used ? limit - used : 0;

    return limit && left < before ? left : before;
}

static void apply_quota (limits_t *limits, const Dfs__Below *usage)
{
    if (usage->quota_bytes && !limits->has_byte_quota) {
        limits->has_byte_quota = true;
        limits->used = usage->bytes;
    }
    limits->left_bytes =
        min_remaining (limits->left_bytes, usage->quota_bytes, usage->bytes);
    limits->left_files =
        min_remaining (limits->left_files, usage->quota_files,
                       usage->files + usage->directories + usage->others);
}

static void use_attr (size_t i, int code, const Dfs__Attr *attr, void *arg)
{
    limits_t *limits = arg;

    (void)i;
    limits->code = code;
    if (!attr)
        return;
    limits->replicas = attr->replicas;
    for (size_t k = 0; k < attr->n_quotas; k++)
        apply_quota (limits, attr->quotas[k]->below);
}

int dfs_statfs (dfs_t *dfs, dfs_at_t at, dfs_space_t *space, dfs_error_t *err)
{
    dfs_status_t status;
    limits_t limits = {.left_bytes = UINT64_MAX, .left_files = UINT64_MAX};
    int rc = quota_query_one (dfs, at, use_attr, &limits, err);

    if (rc == 0 && limits.code < 0)
        rc = fail (err, limits.code, "%s", dfs_error_text (limits.code));
    if (rc == 0)
        rc = dfs_status (dfs, &status, err);
    if (rc < 0)
        return rc;
    memset (space, 0, sizeof *space);
    for (size_t i = 0; i < status.n_workers; i++) {
        const dfs_worker_info_t *worker = &status.workers[i];
        if (strcmp (worker->state, "removed") == 0)
            continue;
        space->bytes += worker->bytes_used + worker->bytes_free;
        space->bytes_free += accepts_chunks (worker) ? worker->bytes_free : 0;
    }
    uint64_t replicas = limits.replicas ? limits.replicas : 1;
    space->bytes /= replicas;
    space->bytes_free /= replicas;
    if (limits.left_bytes < space->bytes_free)
        space->bytes_free = limits.left_bytes;
    if (limits.has_byte_quota)
        space->bytes = limits.used + space->bytes_free;
    space->files = status.files + status.directories;
    space->files_free = limits.left_files;
    dfs_status_clear (&status);
    return 0;
}
