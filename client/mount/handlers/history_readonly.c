/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the history read-only. These handlers reply to requests that would change, lock
 * or sync a node below .at, and pass all other requests on. They run in the FUSE
 * threads. */
#include <errno.h>
#include <string.h>
#include <sys/file.h>

#include "client/mount/handlers/history_private.h"

/* Defines a wrapper for the operation NAME. The wrapper replies with CODE if IN_HISTORY
 * is true, and otherwise calls the handler of the live tree. */
#define REFUSE(name, in_history, code, parameters, arguments)                          \
    static void guard_##name parameters                                                \
    {                                                                                  \
        if (in_history)                                                                \
            fuse_reply_err (req, code);                                                \
        else                                                                           \
            history_live_ops.name arguments;                                           \
    }

#define IS_HISTORY_NAME(parent, name)                                                  \
    (is_history_node (req, parent) || strcmp (name, HISTORY_DIR_NAME) == 0)

REFUSE (setattr, is_history_node (req, node), EROFS,
        (fuse_req_t req, fuse_ino_t node, struct stat *st, int to_set,
         struct fuse_file_info *fi),
        (req, node, st, to_set, fi))
REFUSE (mknod, IS_HISTORY_NAME (parent, name), EROFS,
        (fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, dev_t rdev),
        (req, parent, name, mode, rdev))
REFUSE (mkdir, IS_HISTORY_NAME (parent, name), EROFS,
        (fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode),
        (req, parent, name, mode))
REFUSE (unlink, IS_HISTORY_NAME (parent, name), EROFS,
        (fuse_req_t req, fuse_ino_t parent, const char *name), (req, parent, name))
REFUSE (rmdir, IS_HISTORY_NAME (parent, name), EROFS,
        (fuse_req_t req, fuse_ino_t parent, const char *name), (req, parent, name))
REFUSE (symlink, IS_HISTORY_NAME (parent, name), EROFS,
        (fuse_req_t req, const char *target, fuse_ino_t parent, const char *name),
        (req, target, parent, name))
REFUSE (rename,
        IS_HISTORY_NAME (parent, name) || IS_HISTORY_NAME (new_parent, new_name), EROFS,
        (fuse_req_t req, fuse_ino_t parent, const char *name, fuse_ino_t new_parent,
         const char *new_name, unsigned flags),
        (req, parent, name, new_parent, new_name, flags))
REFUSE (link, is_history_node (req, node) || IS_HISTORY_NAME (parent, name), EROFS,
        (fuse_req_t req, fuse_ino_t node, fuse_ino_t parent, const char *name),
        (req, node, parent, name))
REFUSE (create, IS_HISTORY_NAME (parent, name), EROFS,
        (fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
         struct fuse_file_info *fi),
        (req, parent, name, mode, fi))
REFUSE (setxattr, is_history_node (req, node), EROFS,
        (fuse_req_t req, fuse_ino_t node, const char *name, const char *value,
         size_t size, int flags),
        (req, node, name, value, size, flags))
REFUSE (removexattr, is_history_node (req, node), EROFS,
        (fuse_req_t req, fuse_ino_t node, const char *name), (req, node, name))
/* No program can hold an exclusive lock, so shared locks need no record. */
REFUSE (setlk, is_history_node (req, node), lock->l_type == F_WRLCK ? ENOLCK : 0,
        (fuse_req_t req, fuse_ino_t node, struct fuse_file_info *fi, struct flock *lock,
         int wait),
        (req, node, fi, lock, wait))
REFUSE (flock, is_history_node (req, node), (op & LOCK_EX) ? ENOLCK : 0,
        (fuse_req_t req, fuse_ino_t node, struct fuse_file_info *fi, int op),
        (req, node, fi, op))
REFUSE (flush, is_history_node (req, node), 0,
        (fuse_req_t req, fuse_ino_t node, struct fuse_file_info *fi), (req, node, fi))
REFUSE (fsync, is_history_node (req, node), 0,
        (fuse_req_t req, fuse_ino_t node, int datasync, struct fuse_file_info *fi),
        (req, node, datasync, fi))
REFUSE (copy_file_range, is_history_node (req, from) || is_history_node (req, to),
        EXDEV,
        (fuse_req_t req, fuse_ino_t from, off_t from_offset,
         struct fuse_file_info *from_fi, fuse_ino_t to, off_t to_offset,
         struct fuse_file_info *to_fi, size_t length, int flags),
        (req, from, from_offset, from_fi, to, to_offset, to_fi, length, flags))

static void guard_getlk (fuse_req_t req, fuse_ino_t node, struct fuse_file_info *fi,
                         struct flock *lock)
{
    if (is_history_node (req, node))
        fuse_reply_lock (req, &(struct flock){.l_type = F_UNLCK});
    else
        history_live_ops.getlk (req, node, fi, lock);
}

void history_readonly_register (struct fuse_lowlevel_ops *ops)
{
    ops->setattr = guard_setattr;
    ops->mknod = guard_mknod;
    ops->mkdir = guard_mkdir;
    ops->unlink = guard_unlink;
    ops->rmdir = guard_rmdir;
    ops->symlink = guard_symlink;
    ops->rename = guard_rename;
    ops->link = guard_link;
    ops->create = guard_create;
    ops->setxattr = guard_setxattr;
    ops->removexattr = guard_removexattr;
    ops->getlk = guard_getlk;
    ops->setlk = guard_setlk;
    ops->flock = guard_flock;
    ops->flush = guard_flush;
    ops->fsync = guard_fsync;
    ops->copy_file_range = guard_copy_file_range;
}
