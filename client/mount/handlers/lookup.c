/* SPDX-License-Identifier: MPL-2.0 */
/* Handles the requests of a path walk in the FUSE threads: lookup, readlink and
 * forget. */
#include <stdlib.h>
#include <sys/stat.h>

#include "client/mount/handlers/handlers.h"
#include "client/mount/request/entry.h"
#include "client/mount/request/history_reader.h"
#include "client/mount/request/listings.h"
#include "client/mount/request/request.h"
#include "client/mount/request/verdicts.h"
#include "common/memory.h"

/* Looks up AT in the cluster. A name must not count as missing because the kernel has
 * reached its directory by an outdated path, so the same request checks that path.
 * Returns DFS_ESTALE if the path now leads elsewhere. */
static int lookup_in_cluster (request_t *request, dfs_at_t at, bool second_walk,
                              dfs_attr_t *attr)
{
    mount_t *mount = request->mount;
    const name_cache_stamp_t stamp = name_cache_stamp (mount->name_cache);
    uint64_t parent = at.inode;
    cached_path_t path;

    bool outdated = !node_table_cached_path (mount->nodes, request->node, &path);
    bool cached = !second_walk && (outdated || *path.at.path);
    int rc =
        cached ? dfs_at_stat_two (mount->dfs, at, attr, path.at, &parent, &request->err)
               : dfs_at_stat (mount->dfs, at, false, attr, &request->err);
    if (rc == 0 || rc == DFS_ENOENT)
        name_cache_add (mount->name_cache, &stamp, at, rc == 0 ? attr : NULL);
    if (rc != DFS_ENOENT && rc != DFS_ESTALE)
        return rc;
    /* The kernel ignores the error of a revalidation, and looks the name up again. */
    if (node_table_move_name (mount->nodes, at, NULL))
        return DFS_ENOENT;
    /* A directory that was removed has no names. */
    return cached && (outdated || parent != at.inode) ? DFS_ESTALE : DFS_ENOENT;
}

/* A refused revalidation would detach a directory for all users, with the mounts below
 * it. The getattr that follows refuses the caller instead. Returns 1 if the caller may
 * see any result, and 0 if only a directory. */
static int check_caller (request_t *request, dfs_at_t at)
{
    const int all = verdicts_enter (request);
    dfs_attr_t known;

    if (all != 0)
        return all;
    return node_table_find_name (request->mount->nodes, at, &known) &&
                   S_ISDIR (known.mode)
               ? 0
               : verdicts_require_name (request, request->mount->dfs, at.path);
}

static void do_lookup (fuse_req_t req, fuse_ino_t parent, const char *name)
{
    request_t request;
    struct fuse_entry_param entry;
    dfs_attr_t attr = {0};
    int rc = 0;

    request_begin (&request, req, parent);
    mount_t *mount = request.mount;
    dfs_at_t at = at_name (request.node, name);
    bool second_walk = walk_retry_lookup (mount->walk_retry, request.caller, at);
    const int sees_all = check_caller (&request, at);
    /* An NFS client keeps a name until its directory changes again. */
    const bool fresh =
        second_walk || (mount->ganesha && request.node->lister != request.caller);
    uint64_t age = fresh ? UINT64_MAX : name_cache_find (mount->name_cache, at, &attr);
    const int listed =
        age == UINT64_MAX && sees_all > 0 && !fresh ? listings_prefetch (&request) : 0;
    if (listed > 0)
        age = name_cache_find (mount->name_cache, at, &attr);
    if (sees_all < 0 || listed < 0)
        rc = sees_all < 0 ? sees_all : listed;
    else if (age == UINT64_MAX) {
        rc = lookup_in_cluster (&request, at, second_walk, &attr);
        request.node->lookups += rc == 0;
        age = 0;
    } else
        mount->counters.name_cache_hits++;
    if (rc == 0 && !sees_all && !S_ISDIR (attr.mode))
        rc = DFS_EPERM;
    bool renamed =
        rc == 0 && entry_fill (mount, at, attr, mount->cache_ns - age, &entry);
    node_t *node = rc == 0 ? node_of (mount, entry.ino) : NULL;
    if (request.started_at <= mount->expired_at) /* the expiry may have missed it */
        entry.entry_timeout = entry.attr_timeout = 0;
    /* This may be the target of a rename whose source the kernel has taken from its
     * cache. It would find one file under both names, and report success without a
     * request. */
    if (renamed && !second_walk) {
        node_table_put (mount->nodes, node, 1);
        node = NULL;
        rc = DFS_ESTALE;
    }
    if (second_walk)
        walk_retry_found (mount->walk_retry, request.caller, node,
                          !node || !(S_ISDIR (attr.mode) || S_ISLNK (attr.mode)));
    if (node)
        request_reply_entry (&request, &entry);
    else if (rc == DFS_ESTALE)
        request_reply_retry (&request, NULL, 2);
    else
        request_reply (&request, rc);
}

/* Stores the target of the request's symlink in its node. If HISTORY is true, the
 * target of a symlink that has just been removed is read from the history. */
static int load_target (request_t *request, bool history)
{
    char target[PATH_MAX + 1];
    dfs_attr_t attr;
    ssize_t n = dfs_at_readlink (request->mount->dfs, at_name (request->node, ""),
                                 target, PATH_MAX, &request->err);

    if (n == DFS_ESTALE && history) {
        node_table_last_attr (request->mount->nodes, request->node, &attr);
        n = history_reader_readlink (request, attr.version, target);
    }
    if (n < 0)
        return (int)n;
    target[n < PATH_MAX ? n : PATH_MAX] = 0;
    node_table_symlink_target (request->mount->nodes, request->node, target);
    return 0;
}

static void do_readlink (fuse_req_t req, fuse_ino_t id)
{
    request_t request;

    request_begin (&request, req, id);
    node_table_t *nodes = request.mount->nodes;
    bool second_walk = walk_retry_reached (request.mount->walk_retry, request.caller,
                                           request.node, false);
    int rc = second_walk || request.mount->backup ? 0 : request_check_path (&request);
    if (rc == 0)
        rc = verdicts_require (&request, request.uid, DFS_CALLER_STAT);
    if (rc == 0 && !node_table_symlink_target (nodes, request.node, NULL))
        rc = load_target (&request, second_walk);
    if (rc == DFS_ESTALE && !second_walk)
        request_reply_retry (&request, request.node, 2);
    else if (rc < 0)
        request_reply (&request, rc);
    else {
        /* Another thread can forget the node before the reply has returned. */
        char *target =
            memory_strdup (node_table_symlink_target (nodes, request.node, NULL));
        request_end (&request);
        fuse_reply_readlink (req, target);
        free (target);
    }
}

static void do_forget (fuse_req_t req, fuse_ino_t id, uint64_t count)
{
    const mount_t *mount = fuse_req_userdata (req);

    node_table_put (mount->nodes, node_of (mount, id), count);
    fuse_reply_none (req);
}

void lookup_register (struct fuse_lowlevel_ops *ops)
{
    ops->lookup = do_lookup;
    ops->readlink = do_readlink;
    ops->forget = do_forget;
}
