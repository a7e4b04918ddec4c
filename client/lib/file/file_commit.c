/* SPDX-License-Identifier: MPL-2.0 */
/* Commits the buffered changes of an open file. The data goes to workers, or inline
 * into the request if it is small. One or more log entries then splice the new extents
 * into the file. The data stays in memory, where reads find it, until its entry has
 * been applied.
 *
 * A commit runs in the calling thread, and a file has at most one commit at a time. An
 * entry whose result is unknown is awaited again instead of being rebuilt, so that an
 * append is not applied twice. */
#include <assert.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/file/file.h"
#include "client/lib/file/pending_change.h"
#include "client/lib/session/at.h"
#include "client/lib/util/attr.h"
#include "common/thread/thread.h"
#include "common/units.h"

#define RANGES_MAX       512 /* limits the ranges, and the extents, of one entry */
#define INLINE_BYTES_MAX (256 * KIB)
#define POLL_INTERVAL    (100 * MS) /* between checks for an interruption */
#define EXPIRED_MAX      8          /* sessions that may expire during one commit */

/* The request for one log entry. */
typedef struct entry {
    pending_change_t pending;
    bool in_flight; /* the request was sent, and its result is unknown */
    Dfs__Op op;
    Dfs__OpWrite body;
    Dfs__OpSetattr set;
    size_t n_extents, n_runs; /* the entry covers the first N_RUNS runs of SENDING */
    uint64_t inlined;
    uint64_t base_size; /* a lower bound for the file's size before the entry */
    bool rewrites;      /* the entry replaces all previous content */
    /* Only the used elements of these arrays are initialized. */
    Dfs__WriteRange ranges[RANGES_MAX], *range_list[RANGES_MAX];
    Dfs__Extent extents[RANGES_MAX], *extent_list[RANGES_MAX];
    Dfs__InlineData data[RANGES_MAX], *data_list[RANGES_MAX];
} entry_t;

struct file_commit {
    dfs_file_t *file;
    overlay_t *runs; /* the file's SENDING */
    put_placement_t placement;
    uint64_t if_version; /* 0 accepts any version */
    bool merge;          /* with IF_VERSION: the cluster hides the change */
    int set_fields;
    dfs_attr_t set;
    entry_t entry;
};

/* --- the entry --- */

/* Marks the data runs as not stored, so that file_store handles them again. ONLY_INLINE
 * restricts this to the inline runs. */
static void mark_unstored (file_commit_t *self, bool only_inline)
{
    for (size_t i = 0; i < self->runs->n; i++) {
        run_t *run = &self->runs->runs[i];
        if (run->kind == RUN_DATA &&
            (!only_inline || run->extent.kind == EXTENT_INLINE))
            run->stored = false;
    }
}

static void entry_add_extent (entry_t *entry, const run_t *run)
{
    Dfs__Extent *to = &entry->extents[entry->n_extents];
    const extent_t *from = &run->extent;

    dfs__extent__init (to);
    to->offset = run->offset;
    to->length = run->length;
    to->kind = (Dfs__ExtentKind)from->kind;
    to->has_digest = to->has_chunk_length = to->has_chunk_offset = true;
    to->digest.data = (uint8_t *)(uintptr_t)from->digest;
    to->digest.len = 32;
    to->has_domain = from->domain != 0;
    to->domain = from->domain;
    to->chunk_offset = from->chunk_offset;
    to->chunk_length = from->chunk_length;
    entry->extent_list[entry->n_extents++] = to;
    if (run->kind != RUN_DATA || from->kind != EXTENT_INLINE)
        return; /* the cluster already has the data */
    size_t at = entry->body.n_inline_++;
    Dfs__InlineData *data = entry->data_list[at] = &entry->data[at];
    dfs__inline_data__init (data);
    data->digest = to->digest;
    data->data.data = run->data;
    data->data.len = from->chunk_length;
    entry->inlined += from->chunk_length;
}

/* Adds RUN, clipped to the file size SIZE. Returns false if the entry is full. */
static bool entry_add_run (entry_t *entry, const run_t *run, uint64_t size)
{
    size_t at = entry->body.n_ranges;
    Dfs__WriteRange *last = at > 0 ? entry->range_list[at - 1] : NULL;
    uint64_t length = run->length;

    if (entry->n_extents == RANGES_MAX || at == RANGES_MAX ||
        entry->inlined > INLINE_BYTES_MAX)
        return false;
    if (run->offset >= size)
        return true; /* a hole beyond the end of the file */
    if (length > size - run->offset)
        length = size - run->offset;
    bool joins = last && last->n_extents > 0 && run->kind != RUN_HOLE &&
                 last->offset + last->length == run->offset;
    if (!joins) {
        last = entry->range_list[entry->body.n_ranges++] = &entry->ranges[at];
        dfs__write_range__init (last);
        last->offset = run->offset;
        last->extents = &entry->extent_list[entry->n_extents];
    }
    last->length += length;
    if (run->kind != RUN_HOLE) {
        entry_add_extent (entry, run);
        last->n_extents++;
    }
    return true;
}

/* Returns the size of the file after only the first N runs are committed. If the
 * remaining runs rewrite the whole rest of the file, the file ends where they start.
 * Readers then never see a new beginning with an old end. */
static uint64_t interim_size (const overlay_t *runs, size_t n)
{
    uint64_t start = n < runs->n ? runs->runs[n].offset : runs->size, end = start;

    for (size_t i = n; i < runs->n && runs->runs[i].offset == end; i++)
        end += runs->runs[i].length;
    return end >= runs->size && start < runs->size ? start : runs->size;
}

static void build_entry (file_commit_t *self)
{
    entry_t *entry = &self->entry;
    const overlay_t *runs = self->runs;
    uint64_t index = UINT64_MAX;

    memset (entry, 0, offsetof (entry_t, ranges));
    pthread_mutex_lock (&self->file->lock);
    entry->base_size = self->file->attr.size;
    uint64_t generation = self->file->attr.generation;
    pthread_mutex_unlock (&self->file->lock);
    dfs__op__init (&entry->op);
    entry->op.op_case = DFS__OP__OP_WRITE;
    entry->op.write = &entry->body;
    entry->pending.request = &entry->op;
    entry->pending.locks_lost = &self->file->locks_lost;
    dfs__op_write__init (&entry->body);
    AT_PUT (entry->body, path, ((dfs_at_t){self->file->inode, ""}));
    for (; entry->n_runs < runs->n; entry->n_runs++) {
        const run_t *run = &runs->runs[entry->n_runs];
        if (!entry_add_run (entry, run, runs->truncated ? runs->size : OVERLAY_END))
            break;
        if (run->kind != RUN_HOLE && run->index < index)
            index = run->index;
    }
    entry->body.ranges = entry->range_list;
    entry->body.inline_ = entry->data_list;
    entry->body.has_append = entry->body.append = runs->append;
    entry->body.has_size = runs->truncated;
    entry->body.size = interim_size (runs, entry->n_runs);
    entry->body.has_expected_version = self->if_version != 0;
    entry->body.expected_version = self->if_version;
    entry->body.has_merge = entry->body.merge = self->merge;
    /* Bytes at an offset would corrupt content that has replaced the file meanwhile. */
    entry->rewrites = overlay_rewrites (runs);
    entry->body.has_expected_generation = !runs->append && !entry->rewrites;
    entry->body.expected_generation = generation;
    entry->body.has_placed_index = index != UINT64_MAX;
    entry->body.placed_index = index;
    entry->body.has_placed_policy = self->placement.policy.id != 0;
    entry->body.placed_policy = self->placement.policy.id;
    dfs__op_setattr__init (&entry->set);
    attr_set (&self->set, self->set_fields, &entry->set);
    if (self->set_fields && !self->merge)
        entry->body.set = &entry->set;
}

/* Updates the file after the entry has been applied, and drops the committed runs. */
static void apply_result (file_commit_t *self)
{
    dfs_file_t *file = self->file;
    dfs_attr_t attr = self->entry.pending.attr;

    /* If the first reply was lost, the repeated reply has no attributes. */
    bool known = attr.inode != 0 || dfs_at_stat (file->dfs, (dfs_at_t){file->inode, ""},
                                                 false, &attr, NULL) == 0;
    pthread_mutex_lock (&file->lock);
    if (!known) {
        attr = file->attr;
        attr.size = overlay_size (self->runs, attr.size);
    }
    self->set_fields &= DFS_ATTR_MTIME; /* later entries set the same mtime */
    overlay_drop_committed (self->runs, self->entry.n_runs);
    file->size_before_append = UINT64_MAX;
    file_account_memory (file);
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
    if (!entry->in_flight)
        build_entry (self);
    rc = pending_change_run (&call, &entry->pending, &entry->in_flight, err);
    call_end (&call);
    if (rc == 0)
        apply_result (self);
    return rc;
}

/* Prepares another attempt after the error CODE. Returns false if the error is
 * final. */
static bool recover (file_commit_t *self, int code)
{
    dfs_attr_t attr;

    /* Below format level 3, a merge is a plain write. */
    if (code == DFS_EVERSION && self->merge) {
        self->merge = false;
        return true;
    }
    enum put_remedy remedy =
        put_recover (&self->placement, code, self->entry.body.n_inline_ > 0);
    if (remedy == PUT_REMEDY_NONE)
        return false;
    mark_unstored (self, remedy == PUT_REMEDY_NO_INLINE);
    if (remedy != PUT_REMEDY_NEW_POLICY)
        return true;
    if (dfs_at_stat (self->file->dfs, (dfs_at_t){self->file->inode, ""}, false, &attr,
                     NULL) < 0)
        return false;
    self->placement.policy = (put_policy_t){attr.policy, attr.replicas};
    return true;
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
    do {
        rc = self->entry.in_flight ? 0 : file_store (self->file, &self->placement, err);
        if (rc == 0)
            rc = commit_entry (self, err);
        bool done = rc == 0; /* an entry may contain only attributes */
        if (rc == DFS_EEXPIRED && !self->entry.in_flight && expired++ < EXPIRED_MAX) {
            rc = check_after_expiry (self, err);
            done = rc > 0;
        }
        if (rc < 0 && !self->entry.in_flight && recover (self, rc))
            rc = 0;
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

/* Waits until no commit runs. An interruption ends the wait, unless UNINTERRUPTIBLE is
 * set. */
static int wait_for_commit (dfs_file_t *self, bool uninterruptible, dfs_error_t *err)
{
    while (self->committing) {
        if (!uninterruptible && client_interrupted (self->dfs))
            return fail (err, DFS_ECANCELED, "canceled");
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
    self->unresolved = NULL;
    self->committing = true;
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
        free (commit);
    }
    file_account_memory (self);
    self->committing = false;
    pthread_cond_broadcast (&self->io_done);
    return rc;
}

int file_commit_sending (dfs_file_t *self, overlay_t *fallback, uint64_t if_version,
                         dfs_error_t *err)
{
    file_commit_t *commit = malloc (sizeof *commit);

    assert (commit);
    memset (commit, 0, offsetof (file_commit_t, entry.ranges));
    commit->file = self;
    commit->runs = &self->sending;
    commit->placement.policy = (put_policy_t){self->attr.policy, self->attr.replicas};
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
    int rc = wait_for_commit (self, false, err);

    return rc == 0 && self->unresolved ? run_commit (self, self->unresolved, NULL, err)
                                       : rc;
}

void file_discard_changes (dfs_file_t *self)
{
    wait_for_commit (self, true, NULL);
    file_commit_t *commit = self->unresolved;
    self->unresolved = NULL;
    if (commit) {
        self->committing = true;
        pthread_mutex_unlock (&self->lock);
        abandon_entry (commit);
        pthread_mutex_lock (&self->lock);
        self->committing = false;
        pthread_cond_broadcast (&self->io_done);
        free (commit);
    }
    overlay_clear (&self->sending);
    overlay_clear (&self->dirty);
    self->size_before_append = UINT64_MAX;
    self->set_fields = self->sent_fields = 0;
    file_account_memory (self);
}

/* The fast path of a close. Shells close files that they have just opened, and programs
 * close files that are already committed. */
static bool is_clean (dfs_file_t *self)
{
    pthread_mutex_lock (&self->lock);
    bool clean = !self->committing && !self->unresolved && !self->locks_lost &&
                 !self->set_fields && overlay_is_empty (&self->dirty) &&
                 overlay_is_empty (&self->sending);
    pthread_mutex_unlock (&self->lock);
    return clean;
}

int file_commit (dfs_file_t *self, bool background, dfs_error_t *err)
{
    call_t outer; /* lets one interruption cancel all nested calls */

    if (is_clean (self))
        return 0;
    int rc = call_begin (&outer, self->dfs, err);
    if (rc < 0)
        return rc;
    pthread_mutex_lock (&self->lock);
    rc = self->locks_lost ? fail (err, DFS_ESTALE, "the locks on this file were lost")
                          : file_resolve_commit (self, err);
    if (rc == 0 && (!overlay_is_empty (&self->dirty) || self->set_fields)) {
        self->sending = self->dirty;
        memset (&self->dirty, 0, sizeof self->dirty);
        self->dirty.append = self->sending.append;
        if (background)
            overlay_split_off (&self->sending, &self->dirty, FILE_WRITEBACK_BYTES,
                               self->chunk_size);
        overlay_join (&self->sending, self->chunk_size);
        rc = file_commit_sending (self, NULL, 0, err);
    }
    pthread_mutex_unlock (&self->lock);
    call_end (&outer);
    return rc;
}

int dfs_file_sync (dfs_file_t *self, dfs_attr_t *attr, dfs_error_t *err)
{
    int rc = client_check (self->dfs, err);

    if (rc == 0 && self->inode != 0)
        rc = file_commit (self, false, err);
    return rc == 0 && attr ? dfs_file_stat (self, attr, err) : rc;
}

int dfs_file_finish (dfs_file_t **self_p, dfs_error_t *err)
{
    int rc = dfs_file_sync (*self_p, NULL, err);

    if (rc == 0)
        dfs_file_close (self_p);
    return rc;
}
