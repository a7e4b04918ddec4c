/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and copies single entries. The functions keep no state. */
#include <fcntl.h>
#include <unistd.h>

#include "client/lib/tree/job.h"
#include "common/filetime.h"
#include "msgs/local_xattrs.h"

char *tree_join (const char *dir, const char *name)
{
    char *path = memory_alloc (strlen (dir) + strlen (name) + 2),
         *end = stpcpy (path, dir);

    if (*dir && *name && end[-1] != '/')
        *end++ = '/';
    memcpy (end, name, strlen (name) + 1);
    return path;
}

const char *tree_name (const char *path)
{
    const char *slash = strrchr (path, '/');

    return slash ? slash + 1 : path;
}

char *tree_parent (const char *path)
{
    const size_t len = (size_t)(tree_name (path) - path);

    return memory_strndup (path, len > 1 ? len - 1 : len);
}

tree_entry_t tree_entry_copy (const tree_entry_t *entry)
{
    tree_entry_t copy = *entry;

    copy.path = memory_strdup (entry->path);
    copy.target = entry->target ? memory_strdup (entry->target) : NULL;
    copy.xattrs = xattr_set_copy (&entry->xattrs);
    return copy;
}

void tree_entry_clear (tree_entry_t *entry)
{
    free ((char *)(uintptr_t)entry->path);
    free ((char *)(uintptr_t)entry->target);
    xattr_set_clear (&entry->xattrs);
    *entry = (tree_entry_t){0};
}

enum dfs_type local_type (mode_t mode)
{
    if (S_ISREG (mode))
        return DFS_FILE;
    if (S_ISDIR (mode))
        return DFS_DIRECTORY;
    return S_ISLNK (mode) ? DFS_SYMLINK : DFS_SPECIAL;
}

int local_stat (int dir, const char *name, const char *path, bool values,
                tree_entry_t *entry)
{
    char target[PATH_MAX_LEN];
    struct stat st;

    if (fstatat (dir, name, &st, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH) < 0)
        return errno;
    if (S_ISLNK (st.st_mode)) {
        const ssize_t len = readlinkat (dir, name, target, sizeof target);
        if (len < 0)
            return errno;
        entry->target = memory_strndup (target, (size_t)len);
    }
    entry->error = values ? local_xattrs_read (dir, path, "", &entry->xattrs)
                          : local_xattrs_list (dir, path, &entry->xattrs);
    if (entry->error && entry->error != EACCES)
        return entry->error;
    entry->type = local_type (st.st_mode);
    entry->mode = st.st_mode & 07777;
    entry->uid = st.st_uid;
    entry->gid = st.st_gid;
    entry->nlink = (uint32_t)st.st_nlink;
    entry->special = entry->type == DFS_SPECIAL ? st.st_mode & S_IFMT : 0;
    entry->rdev = S_ISCHR (st.st_mode) || S_ISBLK (st.st_mode) ? st.st_rdev : 0;
    entry->size = (uint64_t)st.st_size;
    entry->mtime_ns = filetime_pack (st.st_mtim);
    entry->device = st.st_dev;
    entry->inode = st.st_ino;
    return 0;
}

int tree_stat (const tree_root_t *tree, const char *rel, int flags, tree_entry_t *entry,
               dfs_error_t *err)
{
    const bool follow = flags & TREE_FOLLOW;
    char *path = tree_join (tree->path, rel), *real = NULL;
    dfs_error_t cause = {0};
    dfs_stat_t st = {0};
    int code, rc = 0;

    *entry = (tree_entry_t){0};
    if (tree->dfs) {
        rc = stat_with_extra (tree->dfs, &(const char *){path}, 1, follow, &st, entry,
                              &code, &cause);
        entry->target = st.target;
        if (rc == 0 && flags & TREE_XATTRS && entry->xattrs_hash && !entry->denied)
            rc = archive_read_xattrs (tree->dfs, path, follow, &entry->xattrs, &cause);
    } else if (!(real = follow ? realpath (path, NULL) : memory_strdup (path)) ||
               (errno =
                    local_stat (AT_FDCWD, real, real, flags & TREE_XATTRS, entry)) != 0)
        rc = fail_errno (&cause, "%s", path);
    if (rc < 0)
        tree_entry_clear (entry);
    entry->path = memory_strdup (rel);
    free (real);
    free (path);
    return rc == 0 || rc == DFS_ENOENT ? 0 : fail_from (err, rc, &cause);
}

int tree_check_symlink (const tree_root_t *link, const tree_root_t *to,
                        dfs_error_t *err)
{
    tree_entry_t old = {0}, target = {0};
    int rc = tree_stat (to, "", 0, &old, err);

    if (rc == 0 && old.type == DFS_FILE && old.nlink == 1)
        rc = tree_stat (link, "", TREE_FOLLOW, &target, err);
    if (rc == 0 && target.type == DFS_FILE && target.inode == old.inode)
        rc = fail (err, DFS_EINVAL,
                   "a symlink cannot replace the file that it leads to");
    else if (!tree_is_outage (rc)) /* the link may lead nowhere */
        rc = 0;
    tree_entry_clear (&old);
    tree_entry_clear (&target);
    return rc;
}
