/* SPDX-License-Identifier: MPL-2.0 */
/* Buffers the writes to an open file in its DIRTY overlay. All files of a handle share
 * one memory budget, and a writer that would exceed it commits buffered data first. A
 * file never has both uncommitted appends and uncommitted writes at an offset. Any
 * thread may call these functions. */
#include <string.h>

#include "client/lib/file/file.h"
#include "client/lib/namespace/quota.h"
#include "client/lib/session/async.h"
#include "common/clock.h"
#include "common/units.h"

#define BUDGET     (128 * MIB)
#define RESERVE    (4 * MIB) /* of the budget; see fits_budget */
#define SMALL_FILE (1 * MIB)
#define WRITE_STEP (1 * MIB) /* bytes buffered in one step */
#define RUNS_MAX                                                                       \
    4096 /* for each file, because small runs cost more than their data                \
          */

void file_account_memory (dfs_file_t *self)
{
    uint64_t now = self->dirty.memory + self->sending.memory;

    if (now == self->accounted)
        return;
    uint64_t delta = now - self->accounted;
    if (atomic_fetch_add (&self->dfs->files->written, delta) + delta == 0)
        buffer_cache_trim (self->dfs->files->spares);
    self->accounted = now;
}

/* Returns a new reference to the first file in the table that has buffered data, or
 * NULL. The file moves to the end of the table. */
static dfs_file_t *least_recently_committed (dfs_t *dfs)
{
    dfs_file_t *file;

    pthread_mutex_lock (&dfs->files->lock);
    TAILQ_FOREACH (file, &dfs->files->open, link)
    if (file->accounted > 0)
        break;
    if (file) {
        file->refs++;
        TAILQ_REMOVE (&dfs->files->open, file, link);
        TAILQ_INSERT_TAIL (&dfs->files->open, file, link);
    }
    pthread_mutex_unlock (&dfs->files->lock);
    return file;
}

/* A large file leaves a reserve, so that a small one need not wait for its commits. A
 * truncated file may use the reserve too, because it is committed as late as possible.
 */
static bool fits_budget (dfs_file_t *self, size_t len)
{
    const uint64_t total = self->dfs->files->written + len;

    if (total <= BUDGET - RESERVE)
        return true;
    pthread_mutex_lock (&self->lock);
    const bool privileged =
        self->accounted + len <= SMALL_FILE || self->dirty.truncated;
    pthread_mutex_unlock (&self->lock);
    return privileged && total <= BUDGET;
}

/* Commits files until LEN more bytes fit into the budget. The failed commit of another
 * file is an error only when that file's turn comes again. */
static int wait_for_budget (dfs_file_t *self, size_t len, dfs_error_t *err)
{
    dfs_t *dfs = self->dfs;
    const dfs_file_t *first_failed = NULL;
    int rc = 0;

    while (rc == 0 && !fits_budget (self, len)) {
        dfs_file_t *file = least_recently_committed (dfs);
        if (!file)
            break;
        int code = file_commit (file, true, err);
        if (code < 0 && (file == self || file == first_failed))
            rc = code;
        else if (code < 0 && !first_failed)
            first_failed = file;
        file_unref (&file);
    }
    return rc;
}

static int write_back (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    dfs_file_t *file = arg;

    (void)dfs;
    pthread_mutex_lock (&file->lock);
    file->commit_queued = false;
    pthread_mutex_unlock (&file->lock);
    int rc = file_commit (file, true, err);
    file_unref (&file);
    return rc;
}

/* Returns true if a background commit should start. A truncated file is committed as
 * late as possible, because other clients would see half of its new content. The caller
 * holds the lock. */
static bool needs_write_back (const dfs_file_t *self)
{
    return !self->commit_queued && !self->committing && !self->dirty.truncated &&
           (self->dirty.memory >= FILE_WRITEBACK_BYTES || self->dirty.n >= RUNS_MAX);
}

static void start_write_back (dfs_file_t *self)
{
    dfs_file_t *file = self;

    file_ref (self);
    if (!async_run (self->dfs, write_back, self)) {
        pthread_mutex_lock (&self->lock);
        self->commit_queued = false;
        pthread_mutex_unlock (&self->lock);
        file_unref (&file);
    }
}

/* --- the public functions --- */

/* Refuses a change that could never be committed, before it is buffered. */
static int check_key (dfs_file_t *self, dfs_error_t *err)
{
    put_placement_t placement = {0};

    pthread_mutex_lock (&self->lock);
    const dfs_attr_t attr = self->attr;
    pthread_mutex_unlock (&self->lock);
    int rc = file_find_placement (self, &attr, true, &placement, err);
    explicit_bzero (&placement, sizeof placement);
    self->key_outdated = rc < 0;
    return rc;
}

static int check_write (dfs_file_t *self, uint64_t offset, uint64_t length,
                        dfs_error_t *err)
{
    int rc = client_check (self->dfs, err);

    if (rc == 0 && !self->writable)
        rc = fail (err, DFS_EINVAL, "the file is not open for writing");
    if (rc == 0 && self->locks_lost)
        rc = fail (err, DFS_ESTALE, "the locks on this file were lost");
    if (rc == 0)
        rc = check_file_range (offset, length, err);
    return rc == 0 && self->key_outdated ? check_key (self, err) : rc;
}

/* Locks SELF for an APPEND, or for a write at an offset. It first commits any changes
 * of the other kind. On failure, the lock is not held. */
static int lock_for_write (dfs_file_t *self, bool append, dfs_error_t *err)
{
    for (;;) {
        pthread_mutex_lock (&self->lock);
        bool other_mode =
            (self->dirty.append != append && !overlay_is_empty (&self->dirty)) ||
            (self->sending.append != append && !overlay_is_empty (&self->sending));
        if (!other_mode)
            break;
        pthread_mutex_unlock (&self->lock);
        int rc = file_commit (self, false, err);
        if (rc < 0)
            return rc;
    }
    self->dirty.append = append;
    return 0;
}

static void unlock_after_write (dfs_file_t *self)
{
    /* The client sets the mtime, so that it is the same before and after the commit. */
    self->changed_ns = self->set.mtime_ns = (int64_t)clock_wall ();
    self->set_fields |= DFS_ATTR_MTIME;
    self->writer = client_caller ();
    file_account_memory (self);
    bool start = needs_write_back (self);
    self->commit_queued |= start;
    pthread_mutex_unlock (&self->lock);
    if (start)
        start_write_back (self);
}

static int write_in_steps (dfs_file_t *self, const uint8_t *data, size_t len,
                           uint64_t offset, bool append, dfs_error_t *err)
{
    int rc = check_write (self, append ? dfs_file_size (self) : offset, len, err);

    while (rc == 0 && len > 0) {
        size_t n = len < WRITE_STEP ? len : WRITE_STEP;
        rc = wait_for_budget (self, n, err);
        if (rc == 0)
            rc = lock_for_write (self, append, err);
        if (rc < 0)
            break;
        self->dirty.spares = self->dfs->files->spares;
        overlay_write (&self->dirty, data, n, append ? self->dirty.end : offset,
                       self->chunk_size);
        if ((append ? self->dirty.end : offset + n) % self->chunk_size == 0)
            file_store_early (self);
        unlock_after_write (self);
        data += n;
        len -= n;
        offset += n;
    }
    return rc;
}

int dfs_file_write (dfs_file_t *self, const void *buf, size_t len, uint64_t offset,
                    dfs_error_t *err)
{
    return write_in_steps (self, buf, len, offset, false, err);
}

int dfs_file_append (dfs_file_t *self, const void *buf, size_t len, dfs_error_t *err)
{
    return write_in_steps (self, buf, len, 0, true, err);
}

int dfs_file_truncate (dfs_file_t *self, uint64_t size, dfs_error_t *err)
{
    int rc = check_write (self, size, 0, err);

    if (rc == 0)
        rc = lock_for_write (self, false, err);
    if (rc < 0)
        return rc;
    overlay_truncate (&self->dirty, size);
    unlock_after_write (self);
    return 0;
}

int dfs_file_punch (dfs_file_t *self, uint64_t offset, uint64_t length,
                    dfs_error_t *err)
{
    int rc = check_write (self, 0, 0, err);

    if (rc == 0)
        rc = lock_for_write (self, false, err);
    if (rc < 0)
        return rc;
    uint64_t sent = overlay_size (&self->sending, file_base_size (self));
    uint64_t size = overlay_size (&self->dirty, sent);
    if (offset < size && length > 0)
        overlay_punch (&self->dirty, offset,
                       length < size - offset ? length : size - offset);
    unlock_after_write (self);
    return 0;
}

int dfs_file_quota (dfs_file_t *self, uint64_t *max_size, uint64_t *left,
                    dfs_error_t *err)
{
    if (!self->writable)
        return fail (err, DFS_EINVAL, "the file is not open for writing");
    return quota_of_file (self->dfs, (dfs_at_t){self->inode, ""}, max_size, left, err);
}
