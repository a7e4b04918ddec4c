/* SPDX-License-Identifier: MPL-2.0 */
/* Buffers the writes to an open file in its DIRTY overlay. All files of a handle share
 * one memory budget, and a writer that would exceed it commits buffered data first. A
 * file never has both uncommitted appends and uncommitted writes at an offset. Any
 * thread may call these functions. */
#include <string.h>
#include <sys/param.h>

#include "client/lib/file/file.h"
#include "client/lib/namespace/quota.h"
#include "client/lib/session/async.h"
#include "common/clock.h"
#include "common/units.h"

#define RESERVE_DIVISOR 32 /* of the budget; see fits_budget */
/* Buffered appends must fit into one log entry, or they could be separated. */
#define APPEND_RUNS_MAX 256
#define SMALL_FILE      (1 * MIB)
#define WRITE_STEP      (1 * MIB) /* bytes buffered in one step */
#define RUNS_MAX                                                                       \
    4096 /* for each file, because small runs cost more than their data                \
          */

void file_account_memory (dfs_file_t *self)
{
    uint64_t now = self->dirty.memory + self->sending.memory;

    self->rewriting = self->dirty.emptied;
    if (overlay_is_empty (&self->dirty) && overlay_is_empty (&self->sending))
        self->fence.began = 0;
    else if (!self->fence.began && self->dfs->fenced) {
        self->fence = fence_new (self->dfs);
        self->fence.version = self->attr.version;
        self->fence.time =
            MAX (clock_boot () + self->dfs->log_offset, (uint64_t)self->attr.ctime_ns);
    }
    if (now == self->accounted)
        return;
    uint64_t delta = now - self->accounted;
    if (atomic_fetch_add (&self->dfs->files->written, delta) + delta == 0)
        buffer_cache_trim (self->dfs->files->spares);
    self->accounted = now;
}

/* Returns true if the last commit has failed, but the changes must stay buffered. */
static bool is_waiting (const dfs_file_t *file)
{
    const int code = file->commit_error;

    return code && (!file->observed || file_error_is_temporary (code));
}

static bool lacks_workers (const dfs_file_t *file)
{
    return file->shortage_since && file->accounted > 0;
}

/* Returns a new reference to the file that should free its memory next, or NULL. That
 * is normally the least recently committed one. A rewrite would be published too early,
 * and a failed file would lose data, so the largest of those is chosen only if they
 * fill half of the budget, or if no other file has data. A file that lacks workers is
 * chosen only for its own writer, who writes to SELF. */
static dfs_file_t *choose_file (const dfs_file_t *self)
{
    struct file_table *table = self->dfs->files;
    dfs_file_t *file, *oldest = NULL, *waiting = NULL, *largest = NULL;
    uint64_t held = 0;

    pthread_mutex_lock (&table->lock);
    for (file = TAILQ_FIRST (&table->open); file; file = TAILQ_NEXT (file, link)) {
        const bool lacks = lacks_workers (file);
        if (file->accounted == 0 || (lacks && file != self))
            continue;
        if (lacks || is_waiting (file))
            waiting = waiting ? waiting : file;
        else if (file->commit_error || file->rewriting) {
            held += file->accounted;
            largest = largest && largest->accounted >= file->accounted ? largest : file;
        } else if (!oldest)
            oldest = file;
    }
    file = oldest ? oldest : waiting;
    if (!file || held >= table->budget / 2)
        file = largest;
    if (file) {
        file->refs++;
        TAILQ_REMOVE (&table->open, file, link);
        TAILQ_INSERT_TAIL (&table->open, file, link);
    }
    pthread_mutex_unlock (&table->lock);
    return file;
}

/* Returns the buffered bytes that count against a write to SELF. Files that lack
 * workers cannot free theirs, so up to one more budget of those does not count against
 * the other files. */
static uint64_t bytes_in_the_way (const dfs_file_t *self)
{
    struct file_table *table = self->dfs->files;
    uint64_t stuck = 0;

    if (lacks_workers (self))
        return table->written;
    pthread_mutex_lock (&table->lock);
    for (dfs_file_t *f = TAILQ_FIRST (&table->open); f; f = TAILQ_NEXT (f, link))
        stuck += f->shortage_since ? f->accounted : 0;
    pthread_mutex_unlock (&table->lock);
    const uint64_t written = table->written;
    return written - MIN (written, MIN (stuck, table->budget));
}

/* A large file leaves a reserve, so that a small one need not wait for its commits. A
 * truncated file may use the reserve too, because it is committed as late as possible.
 */
static bool fits_budget (dfs_file_t *self, size_t len)
{
    const uint64_t budget = self->dfs->files->budget,
                   reserve = budget / RESERVE_DIVISOR;

    if (self->dfs->files->written + MIN (len, reserve) <= budget - reserve)
        return true;
    const uint64_t total = bytes_in_the_way (self) + MIN (len, reserve);
    if (total <= budget - reserve)
        return true;
    pthread_mutex_lock (&self->lock);
    const bool privileged =
        self->accounted + len <= SMALL_FILE || self->dirty.truncated;
    pthread_mutex_unlock (&self->lock);
    return privileged && total <= budget;
}

static int commit_without_wait (dfs_file_t *file, dfs_error_t *err)
{
    const bool waits = file_wait_for_workers (false);
    const int rc = file_commit (file, true, err);

    file_wait_for_workers (waits);
    return rc;
}

/* Commits files until LEN more bytes fit into the budget. Another file whose commit
 * fails again is discarded. Its failure is an error only if that is impossible, and if
 * it does not lack workers. */
static int wait_for_budget (dfs_file_t *self, size_t len, dfs_error_t *err)
{
    dfs_file_t *file;
    int rc = 0;

    while (rc == 0 && !fits_budget (self, len) && (file = choose_file (self))) {
        const bool has_failed = file->commit_error, waits = is_waiting (file);
        rc = file == self ? file_commit (file, true, err)
                          : commit_without_wait (file, err);
        if (rc == DFS_ENOREPLICAS && file != self) { /* choose_file now skips it */
            atomic_compare_exchange_strong (&file->shortage_since, &(uint64_t){0},
                                            clock_mono ());
            rc = 0;
        }
        if (rc < 0 && rc != DFS_ECANCELED && file != self && !waits) {
            if (has_failed)
                file_discard_if (file, FILE_DISCARD_FAILED);
            rc = 0;
        }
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
    int rc = commit_without_wait (file, err);
    file_unref (&file);
    return rc;
}

/* Returns true if a background commit should start. A truncated file is committed as
 * late as possible, because other clients would see half of its new content. The caller
 * holds the lock. */
static bool needs_write_back (const dfs_file_t *self)
{
    return !self->commit_queued && !self->committing && !self->dirty.truncated &&
           !self->shortage_since &&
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
        rc = fail (err, DFS_ESTALE, FILE_FENCED);
    if (rc == 0)
        rc = check_file_range (offset, length, err);
    return rc == 0 && self->key_outdated ? check_key (self, err) : rc;
}

static bool has_other_mode (const overlay_t *runs, bool append)
{
    return runs->append != append && !overlay_is_empty (runs);
}

/* Locks SELF for an APPEND, or for a write at an offset. It first commits any changes
 * of the other kind. On failure, the lock is not held. */
static int lock_for_write (dfs_file_t *self, bool append, dfs_error_t *err)
{
    for (;;) {
        pthread_mutex_lock (&self->lock);
        int rc = file_check_writer (err);
        /* A refused rewrite cannot be committed, and has its own end. */
        append &= file_check_rewrite (self, NULL) == 0;
        if (rc == 0 && !has_other_mode (&self->dirty, append) &&
            !has_other_mode (&self->sending, append) &&
            !(append && self->dirty.n + self->sending.n >= APPEND_RUNS_MAX))
            break;
        pthread_mutex_unlock (&self->lock);
        if (rc < 0 || (rc = file_commit (self, false, err)) < 0)
            return rc;
    }
    self->dirty.append = append;
    file_add_writer (self);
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

int file_set_size (dfs_file_t *self, uint64_t size, bool accept, dfs_error_t *err)
{
    int rc = check_write (self, size, 0, err);

    if (rc == 0)
        rc = lock_for_write (self, false, err);
    if (rc < 0)
        return rc;
    overlay_truncate (&self->dirty, size);
    if (accept)
        self->write_error = 0;
    if (size == 0) {
        self->commit_error = 0;
        self->fence.began = 0;
        self->rewrites++;
        file_add_writer (self);
    }
    unlock_after_write (self);
    return 0;
}

int dfs_file_truncate (dfs_file_t *self, uint64_t size, dfs_error_t *err)
{
    return file_set_size (self, size, true, err);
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
