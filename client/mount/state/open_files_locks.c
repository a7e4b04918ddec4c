/* SPDX-License-Identifier: MPL-2.0 */
/* Releases the locks of open files, after the commits that their next holders must see.
 * libdfs repeats an unlock that fails. */
#include "client/mount/state/open_files_private.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/memory.h"

static int unlock (open_files_t *self, const open_file_t *file,
                   const lock_owner_t *owner, dfs_error_t *err)
{
    dfs_lock_t all = {.type = DFS_LOCK_NONE, .owner = owner->id, .flock = owner->flock};

    return dfs_lock (self->dfs, file->node->inode, &all, false, false, err);
}

void open_files_drop_locks (open_files_t *self, open_file_t *file)
{
    size_t n;
    lock_owner_t *abandoned = lock_owners_take_abandoned (&file->owners, &n);

    for (size_t i = 0; i < n; i++)
        unlock (self, file, &abandoned[i], NULL);
    free (abandoned);
}

open_file_t **open_files_siblings (open_files_t *self, const open_file_t *file,
                                   size_t *n)
{
    open_file_t **list = NULL;
    size_t cursor = 0, cap = 0;

    *n = 0;
    pthread_mutex_lock (&self->lock);
    for (open_file_t *other; (other = map_next (self->files, &cursor));)
        if (other != file && other->node->inode == file->node->inode) {
            other->refs++;
            ARRAY_GROW (list, cap, *n);
            list[(*n)++] = other;
        }
    pthread_mutex_unlock (&self->lock);
    return list;
}

static bool is_dirty (const open_files_t *self, const open_file_t *file)
{
    (void)self;
    return open_file_is_dirty (file);
}

/* Commits FILE before a lock ends, and fails only if a later attempt can succeed. The
 * refused changes OF_HOLDER are discarded, because they would follow the next holder's.
 */
static int commit_before_release (open_file_t *file, bool of_holder, dfs_error_t *err)
{
    const int rc = open_files_commit (file, err);

    if (rc == 0 || file_error_is_temporary (rc))
        return rc;
    if (of_holder)
        file_discard_if (file->file, FILE_DISCARD_FAILED);
    return 0;
}

int open_files_commit_process (open_files_t *self, uint32_t process,
                               const open_file_t *except, dfs_error_t *err)
{
    size_t n;
    void **files = open_files_select (self, is_dirty, &n);
    int rc = 0;

    for (size_t i = 0; i < n; i++) {
        open_file_t *file = files[i];
        const uint32_t writer = file->process;

        if (rc == 0 && file != except && (!process || !writer || writer == process))
            rc = commit_before_release (file, process && writer == process, err);
        open_files_put (self, file);
    }
    free (files);
    return rc;
}

void open_files_commit_closer (open_files_t *self, const open_file_t *file,
                               uint32_t process, int code)
{
    size_t n;
    void **files = open_files_select (self, is_dirty, &n);
    int rc = code < 0 && file_error_is_temporary (code) ? code : 0;

    for (size_t i = 0; i < n; i++) {
        open_file_t *other = files[i];

        if (other != file && process && other->process == process &&
            (rc < 0 || (rc = commit_before_release (other, true, NULL)) < 0))
            other->process = 0;
        open_files_put (self, other);
    }
    free (files);
}

/* Returns false if PROCESS certainly has no descriptor of INODE. A stat of its
 * descriptors could wait for any file system, so this function reads their fdinfo. That
 * file has the inode number from Linux 5.14 on. */
static bool may_have_open (uint32_t process, uint64_t inode)
{
    char path[64], info[256];
    const struct dirent *entry;

    snprintf (path, sizeof path, "/proc/%u/fdinfo", process);
    DIR *dir = opendir (path);
    bool found = !dir;
    while (!found && (entry = readdir (dir))) {
        if (entry->d_name[0] == '.')
            continue;
        const int fd = openat (dirfd (dir), entry->d_name, O_RDONLY | O_CLOEXEC);
        const ssize_t len = fd < 0 ? -1 : read (fd, info, sizeof info - 1);

        info[len < 0 ? 0 : len] = 0;
        const char *field = strstr (info, "\nino:");
        found = len < 0 ? errno != ENOENT
                        : !field || strtoull (field + 5, NULL, 10) == inode;
        if (fd >= 0)
            close (fd);
    }
    if (dir)
        closedir (dir);
    return found;
}

void open_files_find_heirs (open_files_t *self, const open_file_t *file,
                            const lock_owner_t *owner, uint32_t caller)
{
    size_t n = 0;
    void **files = owner->whole ? open_files_select (self, is_dirty, &n) : NULL;
    uint32_t checked = 0;
    bool is_heir = false;

    for (size_t i = 0; i < n; i++) {
        open_file_t *other = files[i];
        const uint32_t writer = other->process;

        if (other != file && writer && writer != caller && writer != owner->pid &&
            writer != owner->opener) {
            if (writer != checked)
                is_heir = may_have_open (writer, file->node->inode);
            checked = writer;
            if (is_heir)
                other->process = 0;
        }
        open_files_put (self, other);
    }
    free (files);
}

int open_files_commit_owner (open_files_t *self, const lock_owner_t *owner,
                             const open_file_t *except, dfs_error_t *err)
{
    const int rc = open_files_commit_process (self, owner->pid, except, err);

    return rc == 0 && owner->opener && owner->opener != owner->pid
               ? open_files_commit_process (self, owner->opener, except, err)
               : rc;
}

static bool may_be_locked (const open_files_t *self, const open_file_t *file)
{
    (void)self;
    return file->owners.used;
}

static int commit_holders (open_files_t *self, open_file_t *file, uint32_t process,
                           dfs_error_t *err)
{
    size_t n;
    lock_owner_t *holders = lock_owners_holders (&file->owners, &n);
    int rc =
        n > 0 && process ? open_files_commit_process (self, process, file, err) : 0;

    for (size_t i = 0; rc == 0 && i < n; i++) {
        open_files_find_heirs (self, file, &holders[i], process);
        rc = open_files_commit_owner (self, &holders[i], file, err);
    }
    free (holders);
    return rc;
}

int open_files_commit_holders (open_files_t *self, dfs_at_t at, uint32_t process,
                               dfs_error_t *err)
{
    dfs_attr_t attr;
    size_t n = 0;
    void **files = node_table_find_name (self->nodes, at, &attr)
                       ? open_files_select (self, may_be_locked, &n)
                       : NULL;
    int rc = 0;

    for (size_t i = 0; i < n; i++) {
        open_file_t *file = files[i];

        if (rc == 0 &&
            (S_ISDIR (attr.mode) ? open_files_is_below (self, file, attr.inode)
                                 : file->node->inode == attr.inode))
            rc = commit_holders (self, file, process, err);
        open_files_put (self, file);
    }
    free (files);
    return rc;
}

int open_files_release_locks (open_files_t *self, open_file_t *file, bool commit,
                              dfs_error_t *err)
{
    size_t n;
    lock_owner_t *owners = lock_owners_take_abandoned (&file->owners, &n);

    for (size_t i = 0; i < n; i++)
        commit |= owners[i].exclusive;
    int committed = commit ? open_files_commit (file, err) : 0;
    /* After DFS_ESTALE the changes can never be committed. */
    int rc = committed == DFS_ESTALE ? 0 : committed;
    for (size_t i = 0; i < n; i++) {
        if (rc == 0)
            rc = open_files_commit_owner (self, &owners[i], file, err);
        if (rc == 0)
            rc = unlock (self, file, &owners[i], err);
        if (rc < 0)
            lock_owners_put_back (&file->owners, &owners[i]);
    }
    free (owners);
    if (rc < 0)
        open_files_mark_dirty (file, NULL);
    return committed < 0 ? committed : rc;
}

int open_files_write_back (open_files_t *self, open_file_t *file, bool commit,
                           dfs_error_t *err)
{
    const int rc = open_files_release_locks (self, file, commit, err);

    /* Refused changes must neither keep a lock forever, nor follow its release. */
    const bool blocks = lock_owners_any_abandoned (&file->owners);

    return rc < 0 && file_discard_if (file->file, blocks ? FILE_DISCARD_FAILED
                                                         : FILE_DISCARD_HOPELESS)
               ? open_files_release_locks (self, file, commit, err)
               : rc;
}
