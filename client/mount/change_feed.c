/* SPDX-License-Identifier: MPL-2.0 */
/* Each run of the task is one subscription, which lasts until an error occurs. */
#include "client/mount/change_feed.h"

#include "client/mount/handlers/lock_waiters.h"
#include "common/units.h"

#define RETRY_DELAY (5 * SEC)

static int on_changes (const uint64_t *inodes, size_t n, bool live, void *arg)
{
    mount_t *mount = arg;

    mount->counters.changed_inodes += n;
    if (n == 0) /* another leader may use the last log indexes again */
        mount->expired_index = 0;
    name_cache_apply_changes (mount->name_cache, inodes, n, live);
    lock_waiters_set_live (mount->waiters, live);
    lock_waiters_wake (mount->waiters, inodes, n);
    return 0;
}

/* Subscribes again after an error, unless the cluster is too old to report changes. */
static uint64_t subscribe (void *arg)
{
    mount_t *mount = arg;
    int rc = dfs_watch_seen (mount->dfs, on_changes, mount, NULL);

    on_changes (NULL, 0, false, mount);
    return rc == DFS_EVERSION ? PERIODIC_TASK_SLEEP : RETRY_DELAY;
}

periodic_task_t *change_feed_start (mount_t *mount)
{
    return periodic_task_new (mount->dfs, subscribe, mount);
}
