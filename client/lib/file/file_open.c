/* SPDX-License-Identifier: MPL-2.0 */
/* Opens and closes files by inode. The file table lists
 * each of these files until its last reference is dropped. If an open file loses its
 * last name, the session keeps the inode until the last close. Any thread may call
 * these functions. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/lib/dfs_encryption.h"
#include "client/lib/file/file.h"
#include "client/lib/internal.h"
#include "client/lib/namespace/at_ops.h"
#include "client/lib/put/split.h"
#include "client/lib/session/at.h"
#include "common/memory.h"
#include "msgs/features.h"

/* --- the file table --- */

struct file_table *file_table_new (void)
{
    struct file_table *self = memory_zalloc (sizeof *self);
    const char *for_tests = secure_getenv ("DFS_TEST_WRITE_BUFFER");
    const uint64_t budget = for_tests ? strtoull (for_tests, NULL, 10) : 0;

    self->budget = budget >= 4 * KIB && budget < FILE_BUDGET ? budget : FILE_BUDGET;
    pthread_mutex_init (&self->lock, NULL);
    TAILQ_INIT (&self->open);
    TAILQ_INIT (&self->pending_changes);
    self->spares = buffer_cache_new ();
    return self;
}

void file_table_destroy (struct file_table **self_p)
{
    struct file_table *self = *self_p;

    buffer_cache_destroy (&self->spares);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

static void add_to_table (dfs_file_t *self)
{
    pthread_mutex_lock (&self->dfs->files->lock);
    TAILQ_INSERT_TAIL (&self->dfs->files->open, self, link);
    pthread_mutex_unlock (&self->dfs->files->lock);
}

/* Returns true if INODE is open. The caller holds the lock of the file table. */
static bool is_open (const dfs_t *dfs, uint64_t inode)
{
    const dfs_file_t *file;

    TAILQ_FOREACH (file, &dfs->files->open, link)
    if (file->inode == inode)
        return true;
    return false;
}

int file_inodes_to_keep (dfs_t *dfs, dfs_at_t at, uint64_t inodes[CHECK_KEEP_MAX],
                         dfs_error_t *err)
{
    const dfs_file_t *file;
    dfs_attr_t attr;
    int n = 0;

    if (client_check (dfs, NULL) < 0)
        return 0;
    pthread_mutex_lock (&dfs->files->lock);
    TAILQ_FOREACH (file, &dfs->files->open, link)
    if (n++ < CHECK_KEEP_MAX)
        inodes[n - 1] = file->inode;
    pthread_mutex_unlock (&dfs->files->lock);
    if (n <= CHECK_KEEP_MAX)
        return n;
    /* One request cannot list all open files, so look up the file at AT. */
    int rc = dfs_at_stat (dfs, at, false, &attr, err);
    if (rc < 0)
        return rc == DFS_ENOENT ? 0 : rc;
    inodes[0] = attr.inode;
    pthread_mutex_lock (&dfs->files->lock);
    n = is_open (dfs, attr.inode);
    pthread_mutex_unlock (&dfs->files->lock);
    return n;
}

void file_release (dfs_t *dfs, uint64_t inode)
{
    dfs_error_t err;

    if (at_change (dfs, OP (release, .inodes = &inode, .n_inodes = 1), &err) < 0)
        client_log (dfs, LOG_WARN, "release inode=%llu err=\"%s\"",
                    (unsigned long long)inode, err.text);
}

void file_mark_kept (dfs_t *dfs, uint64_t inode)
{
    dfs_file_t *file;
    bool open = false;

    pthread_mutex_lock (&dfs->files->lock);
    TAILQ_FOREACH (file, &dfs->files->open, link)
    if (file->inode == inode || inode == 0)
        open = file->kept = true;
    pthread_mutex_unlock (&dfs->files->lock);
    if (open)
        client_hold (dfs);
    else if (inode != 0) /* the file was closed meanwhile */
        file_release (dfs, inode);
}

void file_ref (dfs_file_t *self)
{
    pthread_mutex_lock (&self->dfs->files->lock);
    self->refs++;
    pthread_mutex_unlock (&self->dfs->files->lock);
}

void file_unref (dfs_file_t **self_p)
{
    dfs_file_t *self = *self_p, *other;
    dfs_t *dfs = self->dfs;
    dfs_error_t err;

    *self_p = NULL;
    pthread_mutex_lock (&dfs->files->lock);
    bool last = --self->refs == 0, only_instance = true;
    if (last)
        TAILQ_REMOVE (&dfs->files->open, self, link);
    if (last)
        TAILQ_FOREACH (other, &dfs->files->open, link)
    if (other->inode == self->inode) {
        other->kept |= self->kept; /* OTHER may have been opened after the unlink */
        only_instance = false;
    }
    pthread_mutex_unlock (&dfs->files->lock);
    if (!last)
        return;
    if (self->kept && only_instance)
        file_release (dfs, self->inode);
    else if (self->wrote_draft && dfs_file_end_version (self, &err) < 0)
        client_log (dfs, LOG_WARN, "release inode=%llu err=\"%s\"",
                    (unsigned long long)self->inode, err.text);
    file_free (&self);
}

/* --- opening and closing --- */

/* Creates the file. Without O_EXCL, it also accepts a file that another client has
 * created meanwhile. */
static int create (dfs_file_t *self, dfs_at_t at, int flags, const dfs_attr_t *attr,
                   dfs_error_t *err)
{
    static const dfs_attr_t defaults = {
        .mode = 0644, .uid = UINT32_MAX, .gid = UINT32_MAX};
    dfs_attr_t wanted = attr ? *attr : defaults;

    wanted.mode = S_IFREG | (wanted.mode & ~(uint32_t)S_IFMT);
    const int rc =
        at_make (self->dfs, at, &wanted, NULL, (flags & O_EXCL) != 0, &self->attr,
                 file_wants_draft (self) ? &self->object : NULL, err);
    self->just_created = (flags & O_EXCL) != 0;
    if (rc == 0 && *self->object.id)
        file_note_draft (self);
    return rc;
}

/* Gets the key of a file that was just created. Without the key, the file could never
 * be written, so an empty file is removed again. */
static int check_created (dfs_file_t *self, dfs_at_t at, dfs_error_t *err)
{
    put_placement_t placement = {0};

    file_fix_key (self);
    int rc = at.inode ? 0 : dfs_file_check_key (self, at.path, err);
    if (rc == 0)
        rc = file_find_placement (self, &self->attr, false, &placement, err);
    explicit_bzero (&placement, sizeof placement);
    if (rc == DFS_ENOKEY && self->attr.size == 0)
        dfs_at_remove_version (self->dfs, at, self->attr.version, NULL);
    return rc;
}

static int load_or_create (dfs_file_t *self, dfs_at_t at, int flags,
                           const dfs_attr_t *attr, dfs_error_t *err)
{
    bool may_create = (flags & O_CREAT) != 0;
    int rc = may_create && (flags & O_EXCL)
                 ? DFS_ENOENT
                 : file_load_for_reading (self, flags & DFS_O_PREFETCH, NULL, 0, err);

    if (rc != DFS_ENOENT || !may_create)
        return rc;
    rc = create (self, at, flags, attr, err);
    return rc < 0 ? rc : check_created (self, at, err);
}

/* Finishes opening SELF, whose attributes are loaded, and adds it to the file table. */
static void finish_open (dfs_file_t *self, bool writable)
{
    self->inode = self->attr.inode;
    self->own_version = self->attr.version;
    self->path[0] = 0;
    file_fix_key (self);
    self->chunk_size = put_chunk_capacity (
        self->key_id, writable ? file_policy_chunk_size (self) : CHUNK_SIZE_MIN);
    self->writable = writable;
    add_to_table (self);
}

dfs_file_t *dfs_file_open_last (dfs_t *dfs, uint64_t inode, dfs_error_t *err)
{
    const uint64_t any = UINT64_MAX;
    dfs_file_t *self = file_new (dfs, (dfs_at_t){inode, ""});

    if (file_load (self, &any, err) < 0)
        file_free (&self);
    else
        finish_open (self, true);
    return self;
}

int file_reopen (dfs_t *dfs, const dfs_attr_t *attr, dfs_file_t **file_p,
                 dfs_error_t *err)
{
    dfs_file_t *self = *file_p = file_new (dfs, (dfs_at_t){attr->inode, ""});
    int rc = file_load (self, &attr->generation, err);

    if (rc == 0 && (self->attr.generation != attr->generation ||
                    self->attr.key_id != attr->key_id))
        rc = fail (err, DFS_ESTALE, "the file was replaced");
    if (rc < 0)
        file_free (file_p);
    else
        finish_open (self, true);
    return rc;
}

dfs_file_t *dfs_file_open_known (dfs_t *dfs, const dfs_attr_t *attr, dfs_error_t *err)
{
    if (at_check (dfs, err) < 0)
        return NULL;
    if (!attr->inode || !S_ISREG (attr->mode) || attr->key_id) {
        fail (err, DFS_EINVAL, "not an unencrypted regular file");
        return NULL;
    }
    dfs_file_t *self = file_new (dfs, (dfs_at_t){attr->inode, ""});
    self->attr = *attr;
    finish_open (self, true);
    return self;
}

dfs_file_t *dfs_file_open_at (dfs_t *dfs, dfs_at_t at, int flags,
                              const dfs_attr_t *attr, dfs_error_t *err)
{
    if (at_check (dfs, err) < 0)
        return NULL;
    dfs_file_t *self = file_new (dfs, at);
    int rc = load_or_create (self, at, flags, attr, err);
    if (rc < 0) {
        file_free (&self);
        return NULL;
    }
    finish_open (self, (flags & O_ACCMODE) != O_RDONLY);
    if ((flags & O_TRUNC) && self->writable && self->attr.size > 0 &&
        dfs_file_truncate (self, 0, err) < 0)
        dfs_file_close (&self);
    return self;
}

dfs_file_t *dfs_file_open_read (dfs_t *dfs, dfs_at_t at, bool prefetch,
                                dfs_xattr_t *xattrs, size_t n, dfs_error_t *err)
{
    for (size_t i = 0; i < n; i++)
        xattrs[i] = (dfs_xattr_t){.name = xattrs[i].name};
    if (at_check (dfs, err) < 0)
        return NULL;
    dfs_file_t *self = file_new (dfs, at);
    if (file_load_for_reading (self, prefetch, xattrs, n, err) == 0) {
        finish_open (self, false);
        return self;
    }
    for (size_t i = 0; i < n; i++) {
        free (xattrs[i].value);
        xattrs[i] = (dfs_xattr_t){.name = xattrs[i].name};
    }
    file_free (&self);
    return NULL;
}

void dfs_file_discard (dfs_file_t *self)
{
    pthread_mutex_lock (&self->lock);
    file_discard_changes (self);
    pthread_mutex_unlock (&self->lock);
}

static void report_loss (const dfs_file_t *self, const char *path,
                         const dfs_error_t *err)
{
    char quoted[400];
    call_t call; /* its end delivers the line, even if no other call follows */

    if (call_begin (&call, self->dfs, NULL) < 0)
        return;
    client_log (self->dfs, LOG_ERROR, "not_committed inode=%llu%s%s err=\"%s\"",
                (unsigned long long)self->inode, path ? " path=" : "",
                path ? log_quote (quoted, sizeof quoted, path) : "", err->text);
    call_end (&call);
}

void dfs_file_abandon (dfs_file_t **self_p, const char *path, const dfs_error_t *reason)
{
    report_loss (*self_p, path, reason);
    dfs_file_discard (*self_p);
    file_unref (self_p);
}

void dfs_file_close (dfs_file_t **self_p)
{
    dfs_file_close_named (self_p, NULL);
}

void dfs_file_close_named (dfs_file_t **self_p, const char *path)
{
    dfs_file_t *self = self_p ? *self_p : NULL;
    dfs_error_t err;

    if (!self)
        return;
    /* A file of dfs_file_open must be freed without using the handle, because old
     * programs may close the handle first. After a fork, only the parent commits the
     * buffered changes. */
    if (self->inode == 0 || client_check (self->dfs, NULL) < 0) {
        file_free (self_p);
        return;
    }
    if (file_commit (self, false, &err) < 0)
        dfs_file_abandon (self_p, path, &err);
    else
        file_unref (self_p);
}

int dfs_file_check_key (dfs_file_t *self, const char *path, dfs_error_t *err)
{
    int rc = client_check (self->dfs, err);

    if (rc == 0)
        rc = dirkeys_refresh (self->dfs->keys, err);
    return rc < 0 ? rc : dirkeys_check_path (self->dfs->keys, path, self->key_id, err);
}

/* --- other clients' changes --- */

int dfs_file_refresh (dfs_file_t *self, dfs_error_t *err)
{
    pthread_mutex_lock (&self->lock);
    uint64_t version = self->attr.version;
    pthread_mutex_unlock (&self->lock);
    int rc = file_load (self, NULL, err);
    pthread_mutex_lock (&self->lock);
    bool newer = self->attr.version != version;
    pthread_mutex_unlock (&self->lock);
    return rc < 0 ? rc : newer;
}

int dfs_file_revalidate (dfs_file_t *self, dfs_error_t *err)
{
    int rc = file_reload (self, err);

    if (rc != DFS_EPERM || client_facts (self->dfs).level >= FEATURE_ORPHAN_PARENT)
        return rc;
    /* At this level an orphan inherits no permissions. The file handle from before the
     * unlink still reads it, until the brokers revoke that handle. */
    pthread_mutex_lock (&self->dfs->files->lock);
    const bool kept = self->kept;
    pthread_mutex_unlock (&self->dfs->files->lock);
    if (!kept)
        return rc;
    pthread_mutex_lock (&self->lock);
    self->attr.nlink = 0;
    pthread_mutex_unlock (&self->lock);
    return 0;
}

bool dfs_file_lost_locks (const dfs_file_t *self)
{
    return self->locks_lost;
}
