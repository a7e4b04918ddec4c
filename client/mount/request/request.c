/* SPDX-License-Identifier: MPL-2.0 */
/* Registers each request with the watchdog, counts it, and sends its reply. */
#include "client/mount/request/request.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/mount/request/caller.h"
#include "client/mount/request/entry.h"
#include "client/mount/request/vaults.h"
#include "client/mount/request/watchdog.h"
#include "common/clock.h"
#include "common/units.h"
#include "msgs/reason.h"

#define CANCEL_CHECK_INTERVAL (200 * MS)

/* nfs-ganesha reads as root for all its clients, so it counts as an unmapped user. */
static void identify (request_t *request, uid_t uid)
{
    const mount_t *mount = request->mount;

    if (mount->shared && uid != 0 && uid != mount->owner) {
        request->uid = uid;
        dfs_set_caller (uid);
    } else {
        request->uid = mount->shared && mount->ganesha ? UINT32_MAX : 0;
        dfs_set_author (uid);
    }
}

void request_begin_cancelable (request_t *request, fuse_req_t req, fuse_ino_t id,
                               const atomic_bool *canceled)
{
    memset (request, 0, sizeof *request);
    request->req = req;
    request->mount = fuse_req_userdata (req);
    request->node = node_of (request->mount, id);
    request->caller = fuse_req_ctx (req)->pid;
    identify (request, fuse_req_ctx (req)->uid);
    request->thread = pthread_self ();
    request->canceled = canceled;
    request->started_at = clock_mono ();
    watchdog_add (request->mount->watchdog, request);
}

void request_begin (request_t *request, fuse_req_t req, fuse_ino_t id)
{
    request_begin_cancelable (request, req, id, NULL);
}

void request_send_groups (request_t *request)
{
    size_t n;

    if (request->uid == 0)
        return;
    request->gids = caller_groups (request->req, &n);
    dfs_set_caller_groups (request->gids, n);
}

/* The thread moves on to other work, which the watchdog must not interrupt. */
void request_end (request_t *request)
{
    if (request->started_at == 0)
        return;
    if (request->gids)
        dfs_set_caller_groups (NULL, 0);
    free (request->gids);
    watchdog_remove (request->mount->watchdog, request);
    request->mount->counters.requests++;
    request->mount->counters.ns += clock_mono () - request->started_at;
    request->started_at = 0;
}

bool request_is_canceled (const request_t *request)
{
    return (request->canceled && *request->canceled) ||
           (request->deadline && clock_mono () > request->deadline) ||
           (clock_mono () > request->deaf_until && caller_is_dying (request->caller));
}

int request_lock (const request_t *request, pthread_mutex_t *mutex)
{
    for (;;) {
        uint64_t end = clock_mono () + CANCEL_CHECK_INTERVAL;
        const struct timespec until = {(time_t)(end / SEC), (long)(end % SEC)};
        if (pthread_mutex_clocklock (mutex, CLOCK_MONOTONIC, &until) == 0)
            return 0;
        if (request_is_canceled (request))
            return DFS_ECANCELED;
    }
}

int request_check_removed (const request_t *request, int code)
{
    dfs_attr_t attr;

    return code == DFS_EPERM && request->err.code == code && request->started_at &&
                   !request->node->origin.time_id &&
                   dfs_at_stat (request->mount->dfs, at_name (request->node, ""), false,
                                &attr, NULL) == DFS_ESTALE
               ? DFS_ESTALE
               : code;
}

void request_reply (request_t *request, int code)
{
    code = request_check_removed (request, code);
    /* link(2) reports a file system without hard links as EPERM. */
    int errnum = code == DFS_EPERM && error_reason (&request->err) == REASON_BUCKET_LINK
                     ? EPERM
                     : dfs_error_errno (code);

    request_end (request);
    request->mount->counters.failures += errnum == EIO;
    if (code == DFS_ENOKEY)
        vaults_log_key_error (request);
    if (code == DFS_ECANCELED || code == DFS_ETIMEOUT || code == DFS_EUNAVAIL)
        name_cache_note_abandoned (request->mount->name_cache);
    if (errnum == ESTALE) /* the kernel will look the name up again */
        name_cache_invalidate (request->mount->name_cache, request->node->inode);
    fuse_reply_err (request->req, errnum);
}

void request_reply_retry (request_t *request, const node_t *node, unsigned paths)
{
    walk_retry_begin (request->mount->walk_retry, request->caller, node, paths);
    request_reply (request, DFS_ESTALE);
}

void request_reply_entry (request_t *request, const struct fuse_entry_param *entry)
{
    request_end (request);
    if (fuse_reply_entry (request->req, entry) < 0)
        node_table_put (request->mount->nodes, node_of (request->mount, entry->ino), 1);
}

int request_check_path (request_t *request)
{
    cached_path_t path;
    dfs_attr_t attr;

    if (!node_table_cached_path (request->mount->nodes, request->node, &path))
        return DFS_ESTALE;
    if (!*path.at.path)
        return 0;
    int rc = dfs_at_stat (request->mount->dfs, path.at, false, &attr, &request->err);
    return is_path_error (rc) || (rc == 0 && attr.inode != request->node->inode)
               ? DFS_ESTALE
               : rc;
}

bool request_confirm_samba_path (request_t *request)
{
    mount_t *mount = request->mount;
    cached_path_t path;
    dfs_attr_t attr;

    /* Only a name that is proved wrong counts, because that name expires. */
    node_table_cached_path (mount->nodes, request->node, &path);
    if (!*path.at.path || !caller_is_samba (request->caller))
        return true;
    const int rc = dfs_at_stat (mount->dfs, path.at, false, &attr, &request->err);
    node_t *found = rc == 0 ? node_table_find (mount->nodes, attr.inode) : NULL;
    const bool confirmed = found == request->node || rc == DFS_EPERM;
    if (found)
        node_table_put (mount->nodes, found, 1);
    if (confirmed)
        return true;
    request_end (request);
    fuse_reply_err (request->req,
                    rc == 0 || is_path_error (rc) ? EINTR : dfs_error_errno (rc));
    return false;
}

bool is_path_error (int code)
{
    return code == DFS_ENOENT || code == DFS_ESTALE || code == DFS_ENOTDIR ||
           code == DFS_EISDIR || code == DFS_EINVAL || code == DFS_ELOOP ||
           code == DFS_EPERM || code == DFS_EELSEWHERE || code == DFS_ENAMETOOLONG;
}
