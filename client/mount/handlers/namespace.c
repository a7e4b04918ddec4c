/* SPDX-License-Identifier: MPL-2.0 */
/* The requests that create, remove and rename names. */
#include <stdio.h>
#include <sys/stat.h>

#include "client/mount/mount.h"
#include "common/clock.h"

static void answer_entry (request_t *work, int code, dfs_at_t at, const dfs_attr_t *attr)
{
    struct fuse_entry_param entry;

    if (code < 0) {
        request_reply (work, code);
        return;
    }
    entry_fill (work->mount, at, *attr, work->mount->cache_ns, &entry);
    request_reply_entry (work, &entry);
}

/* --- what is made --- */

/* What has ATTR got the name AT. */
static void note_made (mount_t *mount, dfs_at_t at, int code, const dfs_attr_t *attr)
{
    dfs_attr_t before;
    uint64_t changes, parent = at.inode;

    name_cache_invalidate (mount->known, parent);
    name_cache_invalidate_name (mount->known, at);
    if (code == 0 && !S_ISDIR (attr->mode)) {
        dir_attr_cache_note_create (mount->dir_attr_cache, parent, attr);
        return;
    }
    dir_attr_cache_invalidate (mount->dir_attr_cache, parent);
    if (code < 0)
        return;
    /* Nobody here knows it yet: nothing was changed in it. */
    dir_attr_cache_find (mount->dir_attr_cache, attr->inode, &before, &changes);
    dir_attr_cache_store (mount->dir_attr_cache, attr, clock_mono (), changes);
}

static void make (fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
                  dev_t rdev, const char *target)
{
    request_t work;
    const struct fuse_ctx *who = fuse_req_ctx (req);
    dfs_attr_t how = {0}, attr = {0};
    request_begin (&work, req, parent);
    how.mode = mode;
    how.rdev = rdev;
    how.uid = who->uid;
    how.gid = who->gid;
    dfs_at_t at = at_name (work.node, name);
    int rc = dfs_at_make (work.mount->dfs, at, &how, target, &attr, &work.err);
    note_made (work.mount, at, rc, &attr);
    answer_entry (&work, rc, at, &attr);
}

static void do_mknod (fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
                      dev_t rdev)
{
    make (req, parent, name, mode, rdev, NULL);
}

static void do_mkdir (fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode)
{
    make (req, parent, name, S_IFDIR | (mode & 07777), 0, NULL);
}

static void do_symlink (fuse_req_t req, const char *target, fuse_ino_t parent,
                        const char *name)
{
    make (req, parent, name, S_IFLNK | 0777, 0, target);
}

static void do_link (fuse_req_t req, fuse_ino_t id, fuse_ino_t parent, const char *name)
{
    request_t work;
    dfs_attr_t attr = {0};
    request_begin (&work, req, parent);
    dfs_at_t from = at_name (node_of (work.mount, id), ""),
             at = at_name (work.node, name);
    int rc = dfs_at_link (work.mount->dfs, from, at, &attr, &work.err);
    name_cache_invalidate (work.mount->known, from.inode);
    open_files_links_changed (work.mount->open_files);
    note_made (work.mount, at, rc, &attr);
    answer_entry (&work, rc, at, &attr);
}

/* --- what goes: the library keeps what is open --- */

static void remove_name (fuse_req_t req, fuse_ino_t parent, const char *name,
                         bool directory)
{
    request_t work;
    request_begin (&work, req, parent);
    dfs_at_t at = at_name (work.node, name);
    int rc = dfs_at_remove (work.mount->dfs, at, directory, &work.err);
    dir_attr_cache_invalidate (work.mount->dir_attr_cache, directory ? 0 : at.inode);
    name_cache_invalidate (work.mount->known, at.inode);
    name_cache_invalidate_name (work.mount->known, at);
    if (rc == 0)
        node_table_move_name (work.mount->nodes, at, NULL);
    if (!directory)
        open_files_links_changed (work.mount->open_files);
    request_reply (&work, rc);
}

static void do_unlink (fuse_req_t req, fuse_ino_t parent, const char *name)
{
    remove_name (req, parent, name, false);
}

static void do_rmdir (fuse_req_t req, fuse_ino_t parent, const char *name)
{
    remove_name (req, parent, name, true);
}

static void do_rename (fuse_req_t req, fuse_ino_t parent, const char *name,
                       fuse_ino_t new_parent, const char *new_name, unsigned flags)
{
    request_t work;
    request_begin (&work, req, parent);
    if (flags & ~(unsigned)RENAME_NOREPLACE) {
        request_reply (&work, DFS_EINVAL);
        return;
    }
    dfs_at_t from = at_name (work.node, name);
    dfs_at_t to = at_name (node_of (work.mount, new_parent), new_name);
    int rc =
        dfs_at_rename (work.mount->dfs, from, to, flags & RENAME_NOREPLACE, &work.err);
    open_files_links_changed (work.mount->open_files);
    dir_attr_cache_invalidate (work.mount->dir_attr_cache, 0); /* what moved may be one, too */
    name_cache_invalidate (work.mount->known, from.inode);
    name_cache_invalidate (work.mount->known, to.inode);
    name_cache_invalidate_name (work.mount->known, from);
    name_cache_invalidate_name (work.mount->known, to);
    if (rc == 0)
        node_table_move_name (work.mount->nodes, from, &to);
    /* No symlink is on the way: the directory would go below itself. */
    request_reply (&work, rc == DFS_ELOOP ? DFS_EINVAL : rc);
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
