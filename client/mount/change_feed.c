/* SPDX-License-Identifier: MPL-2.0 */
#include "client/mount/change_feed.h"

#include "client/mount/handlers/lock_waiters.h"
#include "common/units.h"

#define AGAIN (5 * SEC)

static int changed (const uint64_t *inodes, size_t n, bool live, void *arg)
{
    const mount_t *mount = arg;

    known_changed (mount->known, inodes, n, live);
    waiters_set_live (mount->waiters, live);
    waiters_wake (mount->waiters, inodes, n);
    return 0;
}

/* Subscribes again after an error, unless the cluster is too old to report changes. */
static uint64_t watch (void *arg)
{
    mount_t *mount = arg;
    int rc = dfs_watch (mount->dfs, changed, mount, NULL);

    changed (NULL, 0, false, mount);
    return rc == DFS_EVERSION ? THREAD_SLEEPS : AGAIN;
}

thread_t *watch_new (mount_t *mount)
{
    return thread_new (mount->dfs, watch, mount);
}
