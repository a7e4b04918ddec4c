/* SPDX-License-Identifier: MPL-2.0 */
/* Commits the buffered changes of an open file. The data goes to workers, or
 * into the request if it is small. One or more log entries then splice the new extents
 * into the file. The data stays in memory, where reads find it, until its entry has
 * been applied.
 *
 * A commit runs in the calling thread, and a file has at most one commit at a time. An
 * entry whose result is unknown is awaited again instead of being rebuilt, so that an
 * append is not applied twice. */
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/lib/file/file_entry.h"
#include "client/lib/put/carry.h"
#include "client/lib/session/at.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/thread/thread.h"
#include "common/units.h"

#define POLL_INTERVAL (100 * MS) /* between checks for an interruption */
#define EXPIRED_MAX   8          /* sessions that may expire during one commit */

static _Thread_local bool no_wait; /* see file_wait_for_workers */

bool file_wait_for_workers (bool wait)
{
    const bool old = !no_wait;

    no_wait = !wait;
    return old;
}

/* --- the entry --- */

/* Marks the data runs as not stored, so that file_store handles them again. */
static void mark_unstored (file_commit_t *self)
{
    for (size_t i = 0; i < self->runs->n; i++)
        if (self->runs->runs[i].kind == RUN_DATA)
            self->runs->runs[i].stored = false;
}

/* Decides whether the next entry carries its chunks, and stores them otherwise. No
 * program waits for a merge, and a full chunk is being uploaded already. */
static int store_or_carry (file_commit_t *self, dfs_error_t *err)
{
    carry_request_t request = {0};

    for (size_t i = 0; i < self->runs->n; i++) {
        const run_t *run = &self->runs->runs[i];
        if (run->kind != RUN_DATA)
            continue;
        request.bytes += run->length;
        request.longest_chunk = MAX (request.longest_chunk, run->length);
    }
    if (!self->if_version && request.longest_chunk < self->file->chunk_size)
        carry_claim (self->file->dfs, &self->placement, request);
    return file_store (self->file, &self->placement, err);
}

static void commit_free (file_commit_t *self)
{
    file_entry_clear (&self->entry);
    explicit_bzero (&self->placement, sizeof self->placement);
    free (self);
}

/* Updates the file after the entry has been applied, and drops the committed runs. */
static void apply_result (file_commit_t *self)
{
    dfs_file_t *file = self->file;
    dfs_attr_t attr = self->entry.pending.attr;

    if (self->entry.body.draft && self->entry.pending.versioned)
        file_note_draft (file);
    /* If the first reply was lost, the repeated reply has no attributes. */
    bool known = attr.inode != 0 || dfs_at_stat (file->dfs, (dfs_at_t){file->inode, ""},
                                                 false, &attr, NULL) == 0;
    pthread_mutex_lock (&file->lock);
    if (!known) {
        attr = file->attr;
        attr.size = overlay_size (self->runs, attr.size);
    }
    if (self->entry.body.draft)
        file_note_draft_runs (file, &attr, self->runs, self->entry.n_runs);
    self->set_fields &= DFS_ATTR_MTIME; /* later entries set the same mtime */
    overlay_drop_committed (self->runs, self->entry.n_runs);
    file->rewritten |= self->runs->emptied;
    self->runs->emptied = false;
    file->size_before_append = UINT64_MAX;
    file_account_memory (file);
    file->fence.version = attr.version;
    file->fence.time = MAX (file->fence.time, (uint64_t)attr.ctime_ns);
    if (file->own_version)
        file->own_version =
            self->entry.pending.previous == file->own_version ? attr.version : 0;
    if (attr.layout >= file->attr.layout &&
        (attr.generation == file->attr.generation || self->entry.rewrites)) {
        file->attr = attr;
        file->handle_len = 0;
        extents_clear (&file->extents);
    }
    pthread_mutex_unlock (&file->lock);
}

/* Commits as many of the first runs as fit into one entry. */
static int commit_entry (file_commit_t *self, dfs_error_t *err)
{
    entry_t *entry = &self->entry;
    call_t call;
    int rc = call_begin (&call, self->file->dfs, err);

    if (rc < 0)
        return rc;
    call.caller = self->file->writer;
    if (!entry->in_flight)
        file_entry_build (self);
    rc = pending_change_run (&call, &entry->pending, &entry->in_flight, err);
    call_end (&call);
    if (rc == 0)
        apply_result (self);
    return rc;
}

/* Prepares another attempt after the error CODE. Returns 0, or the final error. */
static int recover (file_commit_t *self, int code, dfs_error_t *err)
{
    dfs_attr_t attr;

    /* Below format level 3, a merge is a plain write. */
    if (code == DFS_EVERSION && self->merge) {
        self->merge = false;
        return 0;
    }
    /* The brokers refuse a restricted key before they notice that the file is gone. */
    if (code == DFS_EPERM &&
        dfs_at_stat (self->file->dfs, (dfs_at_t){self->file->inode, ""}, false, &attr,
                     NULL) == DFS_ESTALE)
        return fail (err, DFS_ESTALE, "the file was removed");
    enum put_remedy remedy =
        put_recover (&self->placement, code, self->entry.has_inline);
    if (remedy == PUT_REMEDY_NONE)
        return code;
    if (remedy != PUT_REMEDY_NO_INLINE)
        mark_unstored (self);
    if (remedy != PUT_REMEDY_NEW_POLICY)
        return 0;
    if (dfs_at_stat (self->file->dfs, (dfs_at_t){self->file->inode, ""}, false, &attr,
                     NULL) < 0)
        return code;
    return file_find_placement (self->file, &attr, true, &self->placement, err);
}

/* Handles an entry whose session has expired, so that the brokers no longer remember
 * its result. Repeating a write is harmless, but repeating an append is not. Returns 1
 * if an append was applied, 0 if the entry must be repeated, or an error. */
static int check_after_expiry (file_commit_t *self, dfs_error_t *err)
{
    const entry_t *entry = &self->entry;
    int rc = entry->body.append
                 ? file_has_appended (self->file, entry->base_size, entry->extent_list,
                                      entry->n_extents, err)
                 : 0;

    if (rc > 0)
        apply_result (self);
    return rc;
}

static int commit_all (file_commit_t *self, dfs_error_t *err)
{
    unsigned expired = 0;
    int rc;

    self->placement.missing_retries = self->placement.policy_retries = 0;
    if (!self->placement.key.checked &&
        (rc = file_find_placement (self->file, &self->start, false, &self->placement,
                                   err)) < 0)
        return rc;
    if (!self->entry.in_flight && !self->if_version &&
        (rc = file_protect_draft (self->file, &self->start, self->runs, err)) < 0)
        return rc;
    do {
        rc = self->entry.in_flight ? 0 : store_or_carry (self, err);
        if (rc == 0)
            rc = commit_entry (self, err);
        carry_release (self->file->dfs, &self->placement, rc);
        bool done = rc == 0; /* an entry may contain only attributes */
        if (rc == DFS_EEXPIRED && !self->entry.in_flight && expired++ < EXPIRED_MAX) {
            rc = check_after_expiry (self, err);
            done = rc > 0;
        }
        if (rc < 0 && !self->entry.in_flight)
            rc = recover (self, rc, err);
        if (done && self->runs->n == 0)
            return 0;
    } while (rc >= 0);
    return rc;
}

static void abandon_entry (file_commit_t *self)
{
    pending_change_drop (self->file->dfs, &self->entry.pending);
    self->entry.in_flight = false;
}

/* --- the state of the file; callers hold the lock --- */

enum wait { WAIT_IDLE, WAIT_IDLE_UNINTERRUPTIBLE, WAIT_ONE_COMMIT };

/* Waits until no commit runs, or until the one that is running has ended. */
static int wait_for_commit (dfs_file_t *self, enum wait mode, dfs_error_t *err)
{
    const uint64_t running = self->commits;

    while (self->committing && (mode != WAIT_ONE_COMMIT || self->commits == running)) {
        if (mode != WAIT_IDLE_UNINTERRUPTIBLE && client_interrupted (self->dfs))
            return fail (err, DFS_ECANCELED, "canceled");
        if (mode != WAIT_IDLE_UNINTERRUPTIBLE && no_wait && self->shortage_since)
            return fail (err, DFS_ENOREPLICAS, "%s", dfs_error_text (DFS_ENOREPLICAS));
        thread_cond_wait (&self->io_done, &self->lock, POLL_INTERVAL);
    }
    return 0;
}

/* After a failed commit, merges the rest of SENDING, or FALLBACK, back under the newer
 * changes in DIRTY. */
static void restore_dirty (dfs_file_t *self, const file_commit_t *commit,
                           overlay_t *fallback)
{
    if (fallback) {
        overlay_clear (&self->sending);
        self->sending = *fallback;
        memset (fallback, 0, sizeof *fallback);
    }
    overlay_merge (&self->sending, &self->dirty);
    self->dirty = self->sending;
    memset (&self->sending, 0, sizeof self->sending);
    if (commit->if_version == 0)
        self->set_fields |= commit->set_fields;
}

/* Starts or resumes COMMIT, and takes ownership of it. If the result of its last entry
 * stays unknown, the file keeps COMMIT in UNRESOLVED. */
static int run_commit (dfs_file_t *self, file_commit_t *commit, overlay_t *fallback,
                       dfs_error_t *err)
{
    commit->placement.shortage_since = &self->shortage_since;
    commit->placement.called_at = self->called_at ? self->called_at : clock_mono ();
    commit->placement.no_wait = no_wait;
    self->called_at = 0;
    self->unresolved = NULL;
    self->committing = true;
    self->commits++;
    pthread_mutex_unlock (&self->lock);
    int rc = commit_all (commit, err);
    /* A copy or a merge can safely be repeated. */
    if (commit->entry.in_flight && fallback)
        abandon_entry (commit);
    pthread_mutex_lock (&self->lock);
    if (commit->entry.in_flight)
        self->unresolved = commit;
    else {
        self->sent_fields = 0;
        self->size_before_append = UINT64_MAX;
        if (rc < 0)
            restore_dirty (self, commit, fallback);
        overlay_clear (&self->sending);
        commit_free (commit);
    }
    if (rc == 0)
        self->shortage_since = 0;
    else /* the next attempt is as late as one after a reconnection */
        self->fence.began = MIN (self->fence.began, 1);
    file_account_memory (self);
    self->committing = false;
    pthread_cond_broadcast (&self->io_done);
    return rc;
}

int file_commit_sending (dfs_file_t *self, overlay_t *fallback, uint64_t if_version,
                         dfs_error_t *err)
{
    file_commit_t *commit = memory_alloc (sizeof *commit);

    memset (commit, 0, offsetof (file_commit_t, entry.ranges));
    commit->file = self;
    commit->runs = &self->sending;
    commit->start = self->attr;
    commit->if_version = if_version;
    if (if_version != 0) { /* a merge must keep the mtime */
        commit->merge = true;
        commit->set.mtime_ns = self->attr.mtime_ns;
        commit->set_fields = DFS_ATTR_MTIME;
    } else {
        commit->set = self->set;
        commit->set_fields = self->sent_fields = self->set_fields;
        self->set_fields = overlay_is_empty (&self->dirty) ? 0 : DFS_ATTR_MTIME;
    }
    return run_commit (self, commit, fallback, err);
}

int file_resolve_commit (dfs_file_t *self, dfs_error_t *err)
{
    int rc = wait_for_commit (self, WAIT_IDLE, err);

    return rc == 0 && self->unresolved ? run_commit (self, self->unresolved, NULL, err)
                                       : rc;
}

void file_discard_changes (dfs_file_t *self)
{
    wait_for_commit (self, WAIT_IDLE_UNINTERRUPTIBLE, NULL);
    file_commit_t *commit = self->unresolved;
    self->unresolved = NULL;
    if (commit) {
        self->committing = true;
        pthread_mutex_unlock (&self->lock);
        abandon_entry (commit);
        pthread_mutex_lock (&self->lock);
        self->committing = false;
        pthread_cond_broadcast (&self->io_done);
        commit_free (commit);
    }
    overlay_clear (&self->sending);
    overlay_clear (&self->dirty);
    self->size_before_append = UINT64_MAX;
    self->set_fields = self->sent_fields = 0;
    self->commit_error = 0;
    self->shortage_since = 0;
    self->own_version = 0;
    file_account_memory (self);
}

/* The fast path of a close. Shells close files that they have just opened, and programs
 * close files that are already committed. */
static bool is_clean (dfs_file_t *self)
{
    pthread_mutex_lock (&self->lock);
    bool clean = !self->committing && !self->unresolved && !self->set_fields &&
                 overlay_is_empty (&self->dirty) && overlay_is_empty (&self->sending);
    pthread_mutex_unlock (&self->lock);
    return clean;
}

/* Returns how much of RUNS a background commit covers. It leaves out the newer half if
 * that is still being uploaded, so that the network stays busy during the commit. */
static uint64_t background_bytes (const overlay_t *runs)
{
    uint64_t bytes = 0;

    for (size_t i = 0; i < runs->n; i++) {
        if (!runs->runs[i].stored && bytes >= FILE_WRITEBACK_BYTES)
            break;
        if (runs->runs[i].storing && bytes >= runs->memory / 2)
            break;
        bytes += runs->runs[i].capacity;
    }
    return bytes;
}

int file_commit (dfs_file_t *self, bool background, dfs_error_t *err)
{
    call_t outer; /* lets one interruption cancel all nested calls */

    if (is_clean (self))
        return 0;
    const uint64_t called_at = clock_mono ();
    int rc = call_begin (&outer, self->dfs, err);
    if (rc < 0) {
        self->commit_error = rc;
        return rc;
    }
    pthread_mutex_lock (&self->lock);
    /* The running commit frees memory too, and a writer should refill that at once. */
    bool only_wait = background && self->committing;
    rc = self->locks_lost ? fail (err, DFS_ESTALE, FILE_FENCED)
         : only_wait      ? wait_for_commit (self, WAIT_ONE_COMMIT, err)
                          : file_resolve_commit (self, err);
    /* The wait for a commit that has lacked workers counts toward the timeout. */
    if (rc == 0 && only_wait && self->shortage_since) {
        only_wait = false;
        rc = file_resolve_commit (self, err);
    }
    if (rc == 0 && !only_wait && (rc = file_check_rewrite (self, err)) == 0 &&
        (!overlay_is_empty (&self->dirty) || self->set_fields)) {
        self->sending = self->dirty;
        memset (&self->dirty, 0, sizeof self->dirty);
        self->dirty.append = self->sending.append;
        if (background)
            overlay_split_off (&self->sending, &self->dirty,
                               background_bytes (&self->sending), self->chunk_size);
        overlay_join (&self->sending, self->chunk_size);
        self->called_at = called_at;
        rc = file_commit_sending (self, NULL, 0, err);
    }
    if (rc < 0 || !only_wait)
        self->commit_error = rc;
    pthread_mutex_unlock (&self->lock);
    call_end (&outer);
    return rc;
}

int dfs_file_sync (dfs_file_t *self, dfs_attr_t *attr, dfs_error_t *err)
{
    int rc = client_check (self->dfs, err);

    self->just_created = false;
    if (rc == 0 && self->inode != 0)
        rc = file_commit (self, false, err);
    if (rc == 0 && self->locks_lost)
        rc = fail (err, DFS_ESTALE, FILE_FENCED);
    return rc == 0 && attr ? dfs_file_stat (self, attr, err) : rc;
}

int dfs_file_finish (dfs_file_t **self_p, dfs_error_t *err)
{
    int rc = dfs_file_sync (*self_p, NULL, err);

    if (rc == 0)
        dfs_file_close (self_p);
    return rc;
}
