/* SPDX-License-Identifier: MPL-2.0 */
/* The table's lock protects the map and the reference counts. It is never held during a
 * call to the cluster. */
#include "client/mount/state/open_files_private.h"

#include <pthread.h>
#include <stdlib.h>

#include "client/lib/internal.h"
#include "common/clock.h"
#include "common/error.h"
#include "common/map.h"
#include "common/memory.h"

open_files_t *open_files_new (dfs_t *dfs, node_table_t *nodes, name_cache_t *name_cache,
                              incomplete_files_t *incomplete, uint64_t retain_ns)
{
    open_files_t *self = memory_zalloc (sizeof *self);

    self->dfs = dfs;
    self->nodes = nodes;
    self->name_cache = name_cache;
    self->incomplete = incomplete;
    self->retain_ns = retain_ns;
    pthread_mutex_init (&self->lock, NULL);
    self->files = map_new (0);
    return self;
}

/* Closes FILE. If its last commit has failed, FAILURE is the error. */
static void close_file (open_files_t *self, open_file_t *file,
                        const dfs_error_t *failure)
{
    char *path = failure ? node_table_path (self->nodes, file->node, ".") : NULL;

    if (failure)
        dfs_file_abandon (&file->file, path, failure);
    else
        dfs_file_close (&file->file);
    free (path);
}

static void free_file (void *arg)
{
    open_file_t *file = arg;

    lock_owners_clear (&file->owners);
    pthread_mutex_destroy (&file->releasing);
    pthread_mutex_destroy (&file->committing_pages);
    shared_free (file->saved);
    free (file);
}

void open_files_destroy (open_files_t **self_p)
{
    open_files_t *self = *self_p;
    size_t cursor = 0;
    dfs_error_t err;

    if (!self)
        return;
    for (open_file_t *file; (file = map_next (self->files, &cursor));)
        close_file (self, file, open_files_commit (file, &err) < 0 ? &err : NULL);
    map_destroy (&self->files, free_file);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

/* --- references --- */

open_file_t *open_files_find (open_files_t *self, const node_t *node)
{
    pthread_mutex_lock (&self->lock);
    open_file_t *file = map_get (self->files, (uintptr_t)node);
    if (file)
        file->refs++;
    pthread_mutex_unlock (&self->lock);
    return file;
}

open_file_t *open_files_add (open_files_t *self, node_t *node, dfs_file_t *opened,
                             uint64_t validated_at)
{
    dfs_attr_t attr;

    dfs_file_stat (opened, &attr, NULL);
    pthread_mutex_lock (&self->lock);
    open_file_t *file = map_get (self->files, (uintptr_t)node);
    if (!file) {
        file = memory_zalloc (sizeof *file);
        file->node = node;
        node_table_ref (self->nodes, node);
        file->saved = saved_file_new (node->id, &attr, dfs_inode_epoch (self->dfs));
        file->file = opened;
        file->validated_at = validated_at;
        lock_owners_init (&file->owners, file->saved);
        pthread_mutex_init (&file->releasing, NULL);
        pthread_mutex_init (&file->committing_pages, NULL);
        map_put (self->files, (uintptr_t)node, file);
        node_table_set_open (self->nodes, node, opened, attr.generation);
        opened = NULL;
    }
    file->refs++;
    pthread_mutex_unlock (&self->lock);
    dfs_file_close (&opened);
    return file;
}

/* Commits FILE if the caller has the last reference. The file stays in the table
 * meanwhile, so that a rename finds either the open file or the record of its failure.
 * The caller holds the lock, which is released during the commit. */
static int commit_if_last (open_files_t *self, open_file_t *file, dfs_error_t *err)
{
    const bool waits = file_wait_for_workers (true); /* a failure loses the data */
    uint64_t covered = 0;
    int rc = 0;

    /* After a loss of locks, even the commit of a clean file would fail. */
    while (file->refs == 1 && file->changes != covered &&
           (open_file_is_dirty (file) || !dfs_file_lost_locks (file->file))) {
        covered = file->changes;
        pthread_mutex_unlock (&self->lock);
        rc = open_files_commit (file, err);
        pthread_mutex_lock (&self->lock);
    }
    file_wait_for_workers (waits);
    return rc;
}

void open_files_record_failure (open_files_t *self, const open_file_t *file,
                                const file_state_t *state, int code)
{
    const file_failure_t failure = {.code = code < 0 ? code : state->write_error,
                                    .lost = code < 0 && !file_state_is_refused (state),
                                    .outdated = file_state_is_refused (state),
                                    .reported = file->error_reported,
                                    .is_new = file->saved->is_new || state->rewritten,
                                    .version = state->version,
                                    .generation = state->generation};

    file->node->pages_suspect = true;
    incomplete_files_add (self->incomplete, file->node, failure);
}

void open_files_put (open_files_t *self, open_file_t *file)
{
    node_t *node = file->node;
    dfs_error_t err;

    /* Invalidating the name cache here is early enough, because the open file supplies
     * the attributes until it is closed. */
    if (file->written)
        name_cache_invalidate (self->name_cache, node->inode);
    pthread_mutex_lock (&self->lock);
    const int rc = commit_if_last (self, file, &err);
    bool last = --file->refs == 0;
    if (last) {
        const file_state_t state = file_state (file->file);
        if (rc < 0 || state.write_error)
            open_files_record_failure (self, file, &state, rc);
        file->saved->node = 0;
        node_table_set_open (self->nodes, node, NULL, 0);
        map_remove (self->files, (uintptr_t)node);
    }
    if (last && file->written) /* the pages may hold uncommitted bytes */
        node_table_set_cached (self->nodes, node, 0);
    pthread_mutex_unlock (&self->lock);
    if (!last)
        return;
    close_file (self, file, rc < 0 ? &err : NULL);
    if (file->written)
        name_cache_invalidate (self->name_cache, node->inode);
    open_files_drop_locks (self, file);
    free_file (file);
    node_table_put (self->nodes, node, 1);
}

/* --- other clients' changes --- */

void open_files_links_changed (open_files_t *self)
{
    self->links_changed_at = clock_mono ();
}

static int revalidate (open_file_t *file, dfs_error_t *err)
{
    uint64_t now = clock_mono ();
    int rc = dfs_file_revalidate (file->file, err);

    if (rc == 0)
        file->validated_at = now;
    return rc;
}

int open_files_refresh (open_files_t *self, open_file_t *file, uint64_t age,
                        dfs_error_t *err)
{
    uint64_t validated_at = file->validated_at;

    return clock_mono () - validated_at < age && validated_at > self->links_changed_at
               ? 0
               : revalidate (file, err);
}

int open_files_catch_up (open_file_t *file, const dfs_attr_t *attr, dfs_error_t *err)
{
    dfs_attr_t cached;

    dfs_file_stat (file->file, &cached, NULL);
    /* A cached time in the future proves nothing, because a clock was wrong. A buffered
     * write has a later time than another machine's chmod. */
    return attr->layout > cached.layout || attr->ctime_ns > cached.ctime_ns ||
                   attr->mode != cached.mode || attr->uid != cached.uid ||
                   attr->gid != cached.gid ||
                   (attr->ctime_ns != cached.ctime_ns &&
                    cached.ctime_ns > (int64_t)clock_wall ())
               ? revalidate (file, err)
               : 0;
}

/* --- commits --- */

void open_files_mark_dirty (open_file_t *file, handle_t *handle)
{
    unsigned long long none = 0;

    if (handle)
        handle->wrote = true;
    atomic_compare_exchange_strong (&file->dirty_since, &none, clock_mono ());
    if (!file->draft_since)
        file->draft_since = clock_mono ();
}

void open_files_note_write (handle_t *handle, uint64_t end, int code)
{
    open_file_t *file = handle->file;

    if (code == DFS_EINVAL || code == DFS_ETOOBIG) /* no file could hold such data */
        return;
    file->changes++;
    file->error_reported = code < 0;
    if (code < 0) {
        file->saved->changes++;
        file->node->pages_suspect = true;
    }
    file_note_write (file->file, handle_writer (handle), end, code);
}

void open_files_note_truncate (open_files_t *self, open_file_t *file, uint64_t size)
{
    file->changes++;
    file->error_reported = false;
    file->node->has_pages = true; /* its last page is now another one */
    node_table_note_truncate (self->nodes, file->node, size);
    if (size > 0)
        return;
    file->discarded = 0;
    incomplete_files_forget (self->incomplete, file->node->inode);
}

int open_files_commit (open_file_t *file, dfs_error_t *err)
{
    file_state_t state = file_state (file->file);
    const bool rewrites = state.rewriting && !state.write_error;

    file->dirty_since = 0; /* cleared first, so that a concurrent write sets it again */
    file->creator = 0;
    const bool was_new = rewrites && atomic_exchange (&file->saved->is_new, true);
    const uint64_t covered = file->saved->changes;
    int rc = dfs_file_sync (file->file, NULL, err);
    state = file_state (file->file);
    if (rc == 0 && !state.write_error)
        saved_file_note_commit (file->saved, covered);
    if (rewrites || state.rewritten)
        file->saved->is_new = was_new || state.rewritten;
    if (rc < 0 && rc != DFS_ESTALE)
        open_files_mark_dirty (file, NULL);
    else if (lock_owners_any_abandoned (&file->owners))
        /* so that writeback eventually releases the locks */
        open_files_mark_dirty (file, NULL);
    return rc;
}

void open_files_commit_page (open_file_t *file)
{
    if (atomic_exchange (&file->page_commit_queued, true))
        return;
    pthread_mutex_lock (&file->committing_pages);
    file->page_commit_queued = false;
    open_files_commit (file, NULL);
    pthread_mutex_unlock (&file->committing_pages);
}

int open_files_check_complete (open_files_t *self, uint64_t inode, enum file_use use,
                               dfs_error_t *err)
{
    node_t *node = node_table_find (self->nodes, inode);
    open_file_t *file = node ? open_files_find (self, node) : NULL;
    int rc = 0;

    if (file && file->changes) {
        rc = open_files_commit (file, err);
        const file_state_t state = file_state (file->file);
        if (rc == 0)
            rc = state.write_error;
        /* The name of a replaced file leads to the content of another client. */
        const bool replaced = rc == DFS_ESTALE && !dfs_file_lost_locks (file->file);
        const bool movable = use == FILE_USE_NAME && !file->saved->is_new &&
                             (!state.rewriting || state.write_error);
        if (replaced || (movable && rc != DFS_ECANCELED))
            rc = 0;
    }
    if (file)
        open_files_put (self, file);
    if (node)
        node_table_put (self->nodes, node, 1);
    return rc < 0 ? rc : incomplete_files_check (self->incomplete, inode, use, err);
}

void **open_files_select (open_files_t *self,
                          bool (*filter) (const open_files_t *, const open_file_t *),
                          size_t *n)
{
    size_t total;

    *n = 0;
    pthread_mutex_lock (&self->lock);
    void **files = map_all (self->files, &total);
    for (size_t i = 0; i < total; i++)
        if (!filter || filter (self, files[i])) {
            ((open_file_t *)files[i])->refs++;
            files[(*n)++] = files[i];
        }
    pthread_mutex_unlock (&self->lock);
    return files;
}

open_file_t **open_files_all (open_files_t *self, size_t *n)
{
    return (open_file_t **)open_files_select (self, NULL, n);
}

static bool has_failed (const open_files_t *self, const open_file_t *file)
{
    const file_state_t state = file_state (file->file);

    (void)self;
    return state.commit_error || state.write_error;
}

bool open_files_is_below (open_files_t *self, const open_file_t *file,
                          uint64_t directory)
{
    uint64_t ancestors[ANCESTORS_MAX];
    const size_t n =
        node_table_ancestors (self->nodes, file->node, ancestors, ANCESTORS_MAX);

    for (size_t i = 0; i < n; i++)
        if (ancestors[i] == directory)
            return true;
    return n == 0;
}

static int check_failed (open_files_t *self, open_file_t *file, dfs_error_t *err)
{
    dfs_attr_t attr;
    int rc = file_state (file->file).commit_error ? open_files_commit (file, err) : 0;

    if (rc == 0)
        rc = file_state (file->file).write_error;
    if (rc == 0 || (rc == DFS_ESTALE && !dfs_file_lost_locks (file->file)))
        return 0;
    if (dfs_at_stat (self->dfs, (dfs_at_t){file->node->inode, ""}, false, &attr,
                     NULL) == 0 &&
        attr.nlink == 0)
        return 0;
    file->error_reported = true;
    return rc;
}

int open_files_check_below (open_files_t *self, uint64_t directory, dfs_error_t *err)
{
    size_t n;
    void **files = open_files_select (self, has_failed, &n);
    int rc = 0;

    for (size_t i = 0; i < n; i++) {
        if (rc == 0 && open_files_is_below (self, files[i], directory))
            rc = check_failed (self, files[i], err);
        open_files_put (self, files[i]);
    }
    free (files);
    return rc < 0 ? rc
                  : incomplete_files_check_below (self->incomplete, directory, err);
}

unsigned open_files_flush (open_files_t *self)
{
    unsigned left = 0;
    size_t n;
    void **all = open_files_select (self, NULL, &n);

    for (size_t i = 0; i < n; i++) {
        open_file_t *file = all[i];
        if (file->written || file->dirty_since)
            left += open_file_is_rewriting (file) || open_files_commit (file, NULL) < 0;
        open_files_put (self, file);
    }
    free (all);
    return left;
}

static bool is_due (const open_files_t *self, const open_file_t *file)
{
    const uint64_t since = file->draft_since;

    return since && clock_mono () - since >= self->retain_ns;
}

void open_files_start_retention (open_files_t *self)
{
    const uint64_t now = clock_mono ();
    size_t n_due;
    void **files = open_files_select (self, is_due, &n_due);

    for (size_t i = 0; i < n_due; i++) {
        open_file_t *file = files[i];
        const uint64_t since = atomic_exchange (&file->draft_since, 0);
        const bool committed =
            !open_file_is_rewriting (file) && open_files_commit (file, NULL) == 0;
        if (dfs_file_start_retention (file->file, NULL) < 0)
            file->draft_since = since;
        else if (!committed)
            file->draft_since = now;
        open_files_put (self, file);
    }
    free (files);
}

open_file_t *open_files_find_dirty (open_files_t *self, uint64_t age)
{
    uint64_t now = clock_mono ();
    open_file_t *file;
    size_t cursor = 0;

    pthread_mutex_lock (&self->lock);
    while ((file = map_next (self->files, &cursor))) {
        uint64_t dirty_at = file->dirty_since;
        if (dirty_at != 0 && dirty_at + age <= now)
            break;
    }
    if (file)
        file->refs++;
    pthread_mutex_unlock (&self->lock);
    return file;
}
