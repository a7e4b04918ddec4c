/* SPDX-License-Identifier: MPL-2.0 */
/* The requests that create, remove and rename names. */
#include <stdio.h>
#include <sys/stat.h>

#include "client/mount/mount.h"
#include "common/clock.h"

static void answer_entry (work_t *work, int code, dfs_at_t at, const dfs_attr_t *attr)
{
    struct fuse_entry_param entry;

    if (code < 0) {
        work_answer (work, code);
        return;
    }
    fill_entry (work->mount, at, *attr, work->mount->keep, &entry);
    work_answer_entry (work, &entry);
}

/* --- what is made --- */

/* What has ATTR got the name AT. */
static void note_made (mount_t *mount, dfs_at_t at, int code, const dfs_attr_t *attr)
{
    dfs_attr_t before;
    uint64_t changes, parent = at.inode;

    known_forget (mount->known, parent);
    known_forget_name (mount->known, at);
    if (code == 0 && !S_ISDIR (attr->mode)) {
        parents_add (mount->parents, parent, attr);
        return;
    }
    parents_forget (mount->parents, parent);
    if (code < 0)
        return;
    /* Nobody here knows it yet: nothing was changed in it. */
    parents_find (mount->parents, attr->inode, &before, &changes);
    parents_note (mount->parents, attr, clock_mono (), changes);
}

static void make (fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
                  dev_t rdev, const char *target)
{
    work_t work;
    const struct fuse_ctx *who = fuse_req_ctx (req);
    dfs_attr_t how = {0}, attr = {0};
    work_begin (&work, req, parent);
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
    work_t work;
    dfs_attr_t attr = {0};
    work_begin (&work, req, parent);
    dfs_at_t from = at_name (node_of (work.mount, id), ""),
             at = at_name (work.node, name);
    int rc = dfs_at_link (work.mount->dfs, from, at, &attr, &work.err);
    known_forget (work.mount->known, from.inode);
    opens_relinked (work.mount->opens);
    note_made (work.mount, at, rc, &attr);
    answer_entry (&work, rc, at, &attr);
}

/* --- what goes: the library keeps what is open --- */

static void remove_name (fuse_req_t req, fuse_ino_t parent, const char *name,
                         bool directory)
{
    work_t work;
    work_begin (&work, req, parent);
    dfs_at_t at = at_name (work.node, name);
    int rc = dfs_at_remove (work.mount->dfs, at, directory, &work.err);
    parents_forget (work.mount->parents, directory ? 0 : at.inode);
    known_forget (work.mount->known, at.inode);
    known_forget_name (work.mount->known, at);
    if (rc == 0)
        nodes_moved (work.mount->nodes, at, NULL);
    if (!directory)
        opens_relinked (work.mount->opens);
    work_answer (&work, rc);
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
    work_t work;
    work_begin (&work, req, parent);
    if (flags & ~(unsigned)RENAME_NOREPLACE) {
        work_answer (&work, DFS_EINVAL);
        return;
    }
    dfs_at_t from = at_name (work.node, name);
    dfs_at_t to = at_name (node_of (work.mount, new_parent), new_name);
    int rc =
        dfs_at_rename (work.mount->dfs, from, to, flags & RENAME_NOREPLACE, &work.err);
    opens_relinked (work.mount->opens);
    parents_forget (work.mount->parents, 0); /* what moved may be one, too */
    known_forget (work.mount->known, from.inode);
    known_forget (work.mount->known, to.inode);
    known_forget_name (work.mount->known, from);
    known_forget_name (work.mount->known, to);
    if (rc == 0)
        nodes_moved (work.mount->nodes, from, &to);
    /* No symlink is on the way: the directory would go below itself. */
    work_answer (&work, rc == DFS_ELOOP ? DFS_EINVAL : rc);
}

void names_fill (struct fuse_lowlevel_ops *ops)
{
    ops->mknod = do_mknod;
    ops->mkdir = do_mkdir;
    ops->symlink = do_symlink;
    ops->link = do_link;
    ops->unlink = do_unlink;
    ops->rmdir = do_rmdir;
    ops->rename = do_rename;
}
