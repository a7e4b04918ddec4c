/* SPDX-License-Identifier: MPL-2.0 */
/* Releases the locks of open files, after the commits that their next holders must see.
 * libdfs repeats an unlock that fails. */
#include "client/mount/state/open_files_private.h"

#include <stdlib.h>
#include <sys/stat.h>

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
            rc = open_files_commit (file, err);
        if (rc < 0 && !file_error_is_temporary (rc)) {
            if (process && writer == process) /* they would follow the next holder's */
                file_discard_if (file->file, FILE_DISCARD_FAILED);
            rc = 0;
        }
        open_files_put (self, file);
    }
    free (files);
    return rc;
}

int open_files_commit_owner (open_files_t *self, const lock_owner_t *owner,
                             const open_file_t *except, dfs_error_t *err)
{
    int rc = open_files_commit_process (self, owner->pid, except, err);

    for (size_t i = 0; rc == 0 && i < LOCK_SHARERS; i++)
        if (owner->sharers[i] && owner->sharers[i] != owner->pid)
            rc = open_files_commit_process (self, owner->sharers[i], except, err);
    return rc;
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

    for (size_t i = 0; rc == 0 && i < n; i++)
        rc = open_files_commit_owner (self, &holders[i], file, err);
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
