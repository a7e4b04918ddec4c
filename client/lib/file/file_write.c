/* SPDX-License-Identifier: MPL-2.0 */
/* Writing to an open file: into memory, of which all files of a handle share a budget.
 */
#include <string.h>

#include "client/lib/file/file.h"
#include "client/lib/session/async.h"
#include "common/clock.h"
#include "common/units.h"

#define BUDGET   (64 * MIB)
#define PIECE    (1 * MIB) /* written at once */
#define RUNS_MAX 4096      /* of one file: small ones cost more than their bytes */

void file_account_memory (dfs_file_t *self)
{
    uint64_t now = self->dirty.memory + self->sending.memory;

    if (now == self->counted)
        return;
    uint64_t more = now - self->counted;
    if (atomic_fetch_add (&self->dfs->files->written, more) + more == 0)
        buffer_cache_trim (self->dfs->files->spares);
    self->counted = now;
}

/* The file that was written longest ago, with a reference; then it is the last. */
static dfs_file_t *oldest (dfs_t *dfs)
{
    dfs_file_t *file;

    pthread_mutex_lock (&dfs->files->lock);
    TAILQ_FOREACH (file, &dfs->files->open, link)
    if (file->counted > 0)
        break;
    if (file) {
        file->refs++;
        TAILQ_REMOVE (&dfs->files->open, file, link);
        TAILQ_INSERT_TAIL (&dfs->files->open, file, link);
    }
    pthread_mutex_unlock (&dfs->files->lock);
    return file;
}

/* Waits until LEN more bytes may be written. What cannot be committed is no reason to
 * fail as long as others make room. */
static int make_room (dfs_file_t *self, size_t len, dfs_error_t *err)
{
    dfs_t *dfs = self->dfs;
    const dfs_file_t *stuck = NULL;
    int rc = 0;

    while (rc == 0 && dfs->files->written + len > BUDGET) {
        dfs_file_t *file = oldest (dfs);
        if (!file)
            break;
        int code = file_commit (file, true, err);
        if (code < 0 && (file == self || file == stuck))
            rc = code;
        else if (code < 0 && !stuck)
            stuck = file;
        file_unref (&file);
    }
    return rc;
}

static int commit_later (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    dfs_file_t *file = arg;

    (void)dfs;
    pthread_mutex_lock (&file->lock);
    file->queued = false;
    pthread_mutex_unlock (&file->lock);
    int rc = file_commit (file, true, err);
    file_unref (&file);
    return rc;
}

/* With the lock. Content that replaces all that was there is not committed before it
 * has to be: others would see half of it. */
static bool is_worth_it (const dfs_file_t *self)
{
    return !self->queued && !self->committing && !self->dirty.cut &&
           (self->dirty.memory >= FILE_WRITEBACK_BYTES || self->dirty.n >= RUNS_MAX);
}

static void start_commit (dfs_file_t *self)
{
    dfs_file_t *file = self;

    file_ref (self);
    if (!async_run (self->dfs, commit_later, self)) {
        pthread_mutex_lock (&self->lock);
        self->queued = false;
        pthread_mutex_unlock (&self->lock);
        file_unref (&file);
    }
}

/* --- calls --- */

static int begin (dfs_file_t *self, uint64_t offset, uint64_t length, dfs_error_t *err)
{
    int rc = client_check (self->dfs, err);

    if (rc == 0 && !self->writes)
        rc = fail (err, DFS_EINVAL, "the file is not open for writing");
    if (rc == 0 && self->lost)
        rc = fail (err, DFS_ESTALE, "the locks on this file were lost");
    if (rc == 0 && (offset > OVERLAY_END || length > OVERLAY_END - offset))
        rc = fail (err, DFS_ETOOBIG,
                   "the offset or length exceeds the maximum file size");
    return rc;
}

/* Locks SELF so that bytes at places, or at the end, may be added: it is one or the
 * other that is not committed. */
static int lock_for (dfs_file_t *self, bool append, dfs_error_t *err)
{
    for (;;) {
        pthread_mutex_lock (&self->lock);
        bool other =
            (self->dirty.append != append && !overlay_is_empty (&self->dirty)) ||
            (self->sending.append != append && !overlay_is_empty (&self->sending));
        if (!other)
            break;
        pthread_mutex_unlock (&self->lock);
        int rc = file_commit (self, false, err);
        if (rc < 0)
            return rc;
    }
    self->dirty.append = append;
    return 0;
}

static void unlock (dfs_file_t *self)
{
    /* Who looks at the file before and after it is committed finds the same time. */
    self->changed_ns = self->set.mtime_ns = (int64_t)clock_wall ();
    self->set_fields |= DFS_ATTR_MTIME;
    file_account_memory (self);
    bool start = is_worth_it (self);
    self->queued |= start;
    pthread_mutex_unlock (&self->lock);
    if (start)
        start_commit (self);
}

static int write_pieces (dfs_file_t *self, const uint8_t *data, size_t len,
                         uint64_t offset, bool append, dfs_error_t *err)
{
    int rc = begin (self, offset, len, err);

    while (rc == 0 && len > 0) {
        size_t n = len < PIECE ? len : PIECE;
        rc = make_room (self, n, err);
        if (rc == 0)
            rc = lock_for (self, append, err);
        if (rc < 0)
            break;
        self->dirty.spares = self->dfs->files->spares;
        overlay_write (&self->dirty, data, n, append ? self->dirty.end : offset,
                       self->chunk_size);
        if ((append ? self->dirty.end : offset + n) % self->chunk_size == 0)
            file_store_early (self);
        unlock (self);
        data += n;
        len -= n;
        offset += n;
    }
    return rc;
}

int dfs_file_write (dfs_file_t *self, const void *buf, size_t len, uint64_t offset,
                    dfs_error_t *err)
{
    return write_pieces (self, buf, len, offset, false, err);
}

int dfs_file_append (dfs_file_t *self, const void *buf, size_t len, dfs_error_t *err)
{
    return write_pieces (self, buf, len, 0, true, err);
}

int dfs_file_truncate (dfs_file_t *self, uint64_t size, dfs_error_t *err)
{
    int rc = begin (self, size, 0, err);

    if (rc == 0)
        rc = lock_for (self, false, err);
    if (rc < 0)
        return rc;
    overlay_truncate (&self->dirty, size);
    unlock (self);
    return 0;
}

int dfs_file_punch (dfs_file_t *self, uint64_t offset, uint64_t length,
                    dfs_error_t *err)
{
    int rc = begin (self, offset, length, err);

    if (rc == 0)
        rc = lock_for (self, false, err);
    if (rc < 0)
        return rc;
    uint64_t sent = overlay_size (&self->sending, file_base_size (self));
    uint64_t size = overlay_size (&self->dirty, sent);
    if (offset < size && length > 0)
        overlay_punch (&self->dirty, offset,
                       length < size - offset ? length : size - offset);
    unlock (self);
    return 0;
}
