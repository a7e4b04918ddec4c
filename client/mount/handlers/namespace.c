/* SPDX-License-Identifier: MPL-2.0 */
/* Handles the requests that create, remove and rename directory entries, in the FUSE
 * threads. Each handler invalidates the cache entries that it affects, even if the call
 * has failed. */
#include <stdio.h>
#include <sys/stat.h>

#include "client/lib/tree/move.h"
#include "client/mount/handlers/handlers.h"
#include "client/mount/request/caller.h"
#include "client/mount/request/entry.h"
#include "client/mount/request/hidden_ids.h"
#include "client/mount/request/request.h"
#include "client/mount/request/tree_move.h"
#include "client/mount/request/vaults.h"
#include "common/clock.h"

static void reply_entry (request_t *request, int code, dfs_at_t at,
                         const dfs_attr_t *attr)
{
    struct fuse_entry_param entry;

    if (code < 0) {
        request_reply (request, code);
        return;
    }
    entry_fill (request->mount, at, *attr, request->mount->cache_ns, &entry);
    if (S_ISDIR (attr->mode))
        hidden_ids_note_new (request, node_of (request->mount, entry.ino));
    request_reply_entry (request, &entry);
}

/* --- creation --- */

/* Updates the caches after an attempt to create the name AT. CODE is the result, and
 * ATTR describes the new file. */
static void note_created (mount_t *mount, dfs_at_t at, int code, const dfs_attr_t *attr)
{
    dfs_attr_t before;
    uint64_t changes, parent = at.inode;

    name_cache_invalidate (mount->name_cache, parent);
    name_cache_invalidate_name (mount->name_cache, at);
    if (code == 0 && !S_ISDIR (attr->mode)) {
        dir_attr_cache_note_create (mount->dir_attr_cache, parent, attr);
        return;
    }
    dir_attr_cache_invalidate (mount->dir_attr_cache, parent);
    if (code < 0)
        return;
    /* The kernel does not know the new directory yet, so this mount cannot have changed
     * it. */
    dir_attr_cache_find (mount->dir_attr_cache, attr->inode, &before, &changes);
    dir_attr_cache_store (mount->dir_attr_cache, attr, clock_mono (), changes);
}

static void create_node (fuse_req_t req, fuse_ino_t parent, const char *name,
                         mode_t mode, dev_t rdev, const char *target)
{
    request_t request;
    const struct fuse_ctx *caller = fuse_req_ctx (req);
    dfs_attr_t wanted = {0}, attr = {0};
    request_begin (&request, req, parent);
    wanted.mode = DFS_MODE_UMASK (mode, caller->umask);
    wanted.rdev = rdev;
    wanted.uid = caller->uid;
    wanted.gid = caller->gid;
    dfs_at_t at = at_name (request.node, name);
    int rc = dfs_at_make (request.mount->dfs, at, &wanted, target, &attr, &request.err);
    note_created (request.mount, at, rc, &attr);
    reply_entry (&request, rc, at, &attr);
}

static void do_mknod (fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
                      dev_t rdev)
{
    create_node (req, parent, name, mode, rdev, NULL);
}

static void do_mkdir (fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode)
{
    create_node (req, parent, name, S_IFDIR | (mode & 07777), 0, NULL);
}

static void do_symlink (fuse_req_t req, const char *target, fuse_ino_t parent,
                        const char *name)
{
    create_node (req, parent, name, S_IFLNK | 0777, 0, target);
}

static void do_link (fuse_req_t req, fuse_ino_t id, fuse_ino_t parent, const char *name)
{
    request_t request;
    dfs_attr_t attr = {0};
    request_begin (&request, req, parent);
    dfs_at_t from = at_name (node_of (request.mount, id), ""),
             at = at_name (request.node, name);
    request_send_groups (&request);
    int rc = open_files_check_complete (request.mount->open_files, from.inode,
                                        FILE_USE_NAME, &request.err);
    if (rc == 0)
        rc = dfs_at_link (request.mount->dfs, from, at, &attr, &request.err);
    /* The brokers may deny access to a source that another machine has removed. The
     * kernel must look up its name again. */
    if (rc == DFS_EPERM &&
        dfs_at_stat (request.mount->dfs, from, false, &attr, NULL) == DFS_ESTALE)
        rc = DFS_ESTALE;
    name_cache_invalidate (request.mount->name_cache, from.inode);
    open_files_links_changed (request.mount->open_files);
    note_created (request.mount, at, rc, &attr);
    reply_entry (&request, rc, at, &attr);
}

/* --- removal and rename; libdfs keeps removed files that are open --- */

static int commit_holders (request_t *request, dfs_at_t at)
{
    return open_files_commit_holders (request->mount->open_files, at,
                                      caller_process (request->caller, 0),
                                      &request->err);
}

static void remove_name (fuse_req_t req, fuse_ino_t parent, const char *name,
                         bool directory)
{
    request_t request;
    request_begin (&request, req, parent);
    dfs_at_t at = at_name (request.node, name);
    int rc = commit_holders (&request, at);
    if (rc == 0)
        rc = dfs_at_remove (request.mount->dfs, at, directory, &request.err);
    dir_attr_cache_invalidate (request.mount->dir_attr_cache, directory ? 0 : at.inode);
    dfs_attr_t removed;
    if (node_table_find_name (request.mount->nodes, at, &removed))
        dir_attr_cache_invalidate (request.mount->dir_attr_cache, removed.inode);
    name_cache_invalidate (request.mount->name_cache, at.inode);
    name_cache_invalidate_name (request.mount->name_cache, at);
    if (rc == 0)
        node_table_move_name (request.mount->nodes, at, NULL);
    if (!directory)
        open_files_links_changed (request.mount->open_files);
    request_reply (&request, rc);
}

static void do_unlink (fuse_req_t req, fuse_ino_t parent, const char *name)
{
    remove_name (req, parent, name, false);
}

static void do_rmdir (fuse_req_t req, fuse_ino_t parent, const char *name)
{
    remove_name (req, parent, name, true);
}

/* Commits the data of AT, which a rename must not overtake. Returns an error if AT is
 * too incomplete for USE. */
static int check_complete (request_t *request, dfs_at_t at, enum file_use use)
{
    mount_t *mount = request->mount;
    dfs_attr_t attr;

    if (!node_table_find_name (mount->nodes, at, &attr)) {
        const int rc = dfs_at_stat (mount->dfs, at, false, &attr, &request->err);
        if (rc < 0)
            return rc;
    }
    if (!S_ISDIR (attr.mode))
        return open_files_check_complete (mount->open_files, attr.inode, use,
                                          &request->err);
    if (use == FILE_USE_NAME)
        return 0;
    return open_files_check_below (mount->open_files, attr.inode, &request->err);
}

static int exchange_complete (request_t *request, dfs_at_t a, dfs_at_t b)
{
    int rc = check_complete (request, a, FILE_USE_REPLACE);

    if (rc == 0)
        rc = check_complete (request, b, FILE_USE_REPLACE);
    return rc < 0 ? rc : dfs_at_exchange (request->mount->dfs, a, b, &request->err);
}

/* Only the brokers know whether TO is free, so they decide for a file that may be moved
 * but must replace nothing. */
static int rename_complete (request_t *request, dfs_at_t from, dfs_at_t to,
                            bool no_replace)
{
    int rc = check_complete (request, from, FILE_USE_NAME);

    if (rc < 0)
        return rc;
    const int refusal =
        no_replace ? 0 : check_complete (request, from, FILE_USE_REPLACE);
    if (refusal == DFS_ECANCELED)
        return refusal;
    rc = dfs_at_rename (request->mount->dfs, from, to, no_replace || refusal,
                        &request->err);
    if (rc == DFS_EXDEV || rc == DFS_EPERM || rc == DFS_ENOTEMPTY)
        rc = tree_move_after_refusal (request, from, to, no_replace || refusal);
    return rc == DFS_EEXIST && refusal ? refusal : rc;
}

static void do_rename (fuse_req_t req, fuse_ino_t parent, const char *name,
                       fuse_ino_t new_parent, const char *new_name, unsigned flags)
{
    request_t request;
    request_begin (&request, req, parent);
    /* The lookups of the caller's next rename must not count as a second walk. */
    walk_retry_reached (request.mount->walk_retry, request.caller, NULL, true);
    const bool exchange = flags == RENAME_EXCHANGE;
    if (!exchange && flags & ~(unsigned)RENAME_NOREPLACE) {
        request_reply (&request, DFS_EINVAL);
        return;
    }
    dfs_at_t from = at_name (request.node, name);
    node_t *to_dir = node_of (request.mount, new_parent);
    dfs_at_t to = at_name (to_dir, new_name);
    if (new_parent != parent)
        request_send_groups (&request);
    int rc = commit_holders (&request, from);
    if (rc == 0)
        rc = commit_holders (&request, to);
    if (rc == 0)
        rc = exchange ? exchange_complete (&request, from, to)
                      : rename_complete (&request, from, to, flags & RENAME_NOREPLACE);
    open_files_links_changed (request.mount->open_files);
    /* the renamed file may be a directory too */
    dir_attr_cache_invalidate (request.mount->dir_attr_cache, 0);
    name_cache_invalidate (request.mount->name_cache, from.inode);
    name_cache_invalidate (request.mount->name_cache, to.inode);
    name_cache_invalidate_name (request.mount->name_cache, from);
    name_cache_invalidate_name (request.mount->name_cache, to);
    if (rc == DFS_EVERSION && exchange) /* programs then fall back to two renames */
        rc = DFS_EINVAL;
    if (rc == DFS_EPERM)
        vaults_log_refused_move (&request, name);
    if (rc == DFS_EXDEV && !exchange)
        rc = vaults_refuse_rename (&request, from, to.inode);
    if (rc == DFS_EXDEV && !exchange &&
        (rc = move_announce_copy (request.mount->dfs, from, to, &request.err)) == 0)
        rc = DFS_EXDEV;
    if (rc == 0 &&
        (exchange || node_table_may_be_directory (request.mount->nodes, from)))
        vaults_follow_rename (&request, name, to_dir, new_name, exchange);
    if (rc == 0 && exchange)
        node_table_swap_names (request.mount->nodes, from, to);
    else if (rc == 0)
        node_table_move_name (request.mount->nodes, from, &to);
    /* The paths contain no symlink, so DFS_ELOOP means that a directory would move
     * below itself. */
    request_reply (&request, rc == DFS_ELOOP ? DFS_EINVAL : rc);
}

void namespace_register (struct fuse_lowlevel_ops *ops)
{
    ops->mknod = do_mknod;
    ops->mkdir = do_mkdir;
    ops->symlink = do_symlink;
    ops->link = do_link;
    ops->unlink = do_unlink;
    ops->rmdir = do_rmdir;
    ops->rename = do_rename;
}
