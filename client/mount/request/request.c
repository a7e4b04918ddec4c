/* SPDX-License-Identifier: MPL-2.0 */
/* The beginning and the end of every request. */
#include <errno.h>
#include <string.h>

#include "client/mount/mount.h"
#include "client/mount/request/caller.h"
#include "client/mount/request/watchdog.h"
#include "common/clock.h"
#include "common/units.h"

#define CHECK_EVERY (200 * MS)

void request_begin_cancelable (request_t *work, fuse_req_t req, fuse_ino_t id,
                            const atomic_bool *canceled)
{
    memset (work, 0, sizeof *work);
    work->req = req;
    work->mount = fuse_req_userdata (req);
    work->node = node_of (work->mount, id);
    work->caller = fuse_req_ctx (req)->pid;
    work->thread = pthread_self ();
    work->canceled = canceled;
    work->since = clock_mono ();
    watchdog_add (work->mount->watchdog, work);
}

void request_begin (request_t *work, fuse_req_t req, fuse_ino_t id)
{
    request_begin_cancelable (work, req, id, NULL);
}

/* The thread goes on with something else: nobody may interrupt that. */
void request_end (request_t *work)
{
    if (work->since == 0)
        return;
    watchdog_remove (work->mount->watchdog, work);
    work->mount->counters.requests++;
    work->mount->counters.ns += clock_mono () - work->since;
    work->since = 0;
}

bool request_is_canceled (const request_t *work)
{
    return (work->canceled && *work->canceled) || caller_is_dying (work->caller);
}

int request_lock (const request_t *work, pthread_mutex_t *mutex)
{
    for (;;) {
        uint64_t end = clock_mono () + CHECK_EVERY;
        const struct timespec until = {(time_t)(end / SEC), (long)(end % SEC)};
        if (pthread_mutex_clocklock (mutex, CLOCK_MONOTONIC, &until) == 0)
            return 0;
        if (request_is_canceled (work))
            return DFS_ECANCELED;
    }
}

void request_reply (request_t *work, int code)
{
    int number = dfs_error_errno (code);

    request_end (work);
    work->mount->counters.failures += number == EIO;
    if (number == ESTALE) /* the kernel will look the name up again */
        name_cache_invalidate (work->mount->known, work->node->inode);
    fuse_reply_err (work->req, number);
}

void request_reply_retry (request_t *work, const node_t *node, unsigned paths)
{
    walk_retry_begin (work->mount->walk_retry, work->caller, node, paths);
    request_reply (work, DFS_ESTALE);
}

void request_reply_entry (request_t *work, const struct fuse_entry_param *entry)
{
    request_end (work);
    if (fuse_reply_entry (work->req, entry) < 0)
        node_table_put (work->mount->nodes, node_of (work->mount, entry->ino), 1);
}

bool is_path_error (int code)
{
    return code == DFS_ENOENT || code == DFS_ESTALE || code == DFS_ENOTDIR ||
           code == DFS_EISDIR || code == DFS_EINVAL || code == DFS_ELOOP ||
           code == DFS_EPERM || code == DFS_EELSEWHERE || code == DFS_ENAMETOOLONG;
}
