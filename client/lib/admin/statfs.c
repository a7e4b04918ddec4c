/* SPDX-License-Identifier: MPL-2.0 */
/* dfs_statfs: room as a file system tells it. */
#include <string.h>

#include "client/lib/session/client.h"

static bool takes_new (const dfs_worker_info_t *worker)
{
    return strcmp (worker->state, "up") == 0 && strcmp (worker->condition, "ok") == 0;
}

typedef struct limits {
    bool bytes;                      /* there is a quota */
    uint64_t used;                   /* of the nearest */
    uint64_t left_bytes, left_files; /* least of all */
} limits_t;

static uint64_t least (uint64_t before, uint64_t limit, uint64_t used)
{
    uint64_t left = limit > used ? limit - used : 0;

    return limit && left < before ? left : before;
}

static int meet_quota (const dfs_quota_t *quota, void *arg)
{
    const dfs_usage_t *usage = &quota->usage;
    limits_t *limits = arg;

    if (usage->quota_bytes && !limits->bytes) {
        limits->bytes = true;
        limits->used = usage->bytes;
    }
    limits->left_bytes = least (limits->left_bytes, usage->quota_bytes, usage->bytes);
    limits->left_files = least (limits->left_files, usage->quota_files,
                                usage->files + usage->directories + usage->others);
    return 0;
}

int dfs_statfs (dfs_t *dfs, dfs_at_t at, dfs_space_t *space, dfs_error_t *err)
{
    dfs_status_t status;
    dfs_attr_t attr;
    limits_t limits = {.left_bytes = UINT64_MAX, .left_files = UINT64_MAX};
    int rc = dfs_at_stat (dfs, at, true, &attr, err);

    if (rc == 0)
        rc = dfs_quotas (dfs, at, meet_quota, &limits, err);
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
        space->bytes_free += takes_new (worker) ? worker->bytes_free : 0;
    }
    uint64_t copies = attr.replicas ? attr.replicas : 1;
    space->bytes /= copies;
    space->bytes_free /= copies;
    if (limits.left_bytes < space->bytes_free)
        space->bytes_free = limits.left_bytes;
    if (limits.bytes)
        space->bytes = limits.used + space->bytes_free;
    space->files = status.files + status.directories;
    space->files_free = limits.left_files;
    dfs_status_clear (&status);
    return 0;
}
