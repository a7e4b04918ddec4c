/* SPDX-License-Identifier: MPL-2.0 */
/* Uploads the data that was written to an open file. A background thread uploads full
 * chunks as soon as they exist, so that uploading overlaps with writing. The committing
 * thread uploads the rest.
 *
 * An upload holds a reference to the buffer of each run. A write to such a run copies
 * the buffer first, and the result of the upload is then ignored. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/file/file.h"
#include "client/lib/keys/key_lookup.h"
#include "client/lib/session/async.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/thread/thread.h"
#include "common/units.h"

#define POLL_INTERVAL (100 * MS) /* between checks for an interruption */

#define POLICY_CACHE_NS SEC
/* More inline runs might not fit into one log entry, which would separate appends. */
#define INLINE_APPENDS_MAX 3

/* Runs that are being stored. The batch holds a reference to the bytes of each. */
typedef struct store_batch {
    size_t n;
    put_content_t *contents;
} store_batch_t;

uint64_t file_policy_chunk_size (dfs_file_t *self)
{
    struct file_table *table = self->dfs->files;
    cached_policy_t *cached = &table->policies[self->attr.policy % FILE_POLICIES];
    const uint64_t now = clock_mono ();

    /* With content, the attributes have the length of the file's chunks instead. */
    if (self->attr.size == 0)
        return put_valid_chunk_size (self->attr.chunk_size);
    pthread_mutex_lock (&table->lock);
    cached_policy_t found = *cached;
    pthread_mutex_unlock (&table->lock);
    if (found.id == self->attr.policy && now < found.expires)
        return found.chunk_size;
    /* A failure leaves the default chunk size, and the commit reports its cause. */
    put_policy_t policy;
    put_find_policy (self->dfs, (dfs_at_t){self->attr.inode, ""},
                     &(dfs_put_options_t){0}, &policy, NULL);
    pthread_mutex_lock (&table->lock);
    *cached = (cached_policy_t){policy.id ? policy.id : self->attr.policy,
                                policy.chunk_size, now + POLICY_CACHE_NS};
    pthread_mutex_unlock (&table->lock);
    return policy.chunk_size;
}

int file_find_placement (dfs_file_t *self, const dfs_attr_t *attr, bool fresh,
                         put_placement_t *placement, dfs_error_t *err)
{
    dirkeys_t *keys = self->dfs->keys;
    write_key_t *key = &placement->key;

    placement->policy = (put_policy_t){.id = attr->policy, .replicas = attr->replicas};
    *key = (write_key_t){.checked = true};
    if (!self->key_id)
        return dirkeys_check_write (keys, 0, err);
    if (!fresh && dirkeys_recall (keys, self->key_id, attr->policy, key))
        return 0;
    int rc =
        key_lookup_for_writing (self->dfs, (dfs_at_t){attr->inode, ""}, 0, key, err);
    if (rc == 0 && key->id != self->key_id)
        rc = fail (err, DFS_EPROTO, "the broker has changed the key of an open file");
    if (rc == 0)
        dirkeys_remember (keys, key, attr->policy);
    else
        *key = (write_key_t){0};
    return rc;
}

static void mark_stored (run_t *run, const put_content_t *content, uint32_t policy)
{
    run->extent = content->extent;
    run->extent.offset = run->offset;
    run->index = content->index;
    run->policy = policy;
    run->stored = true;
}

static store_batch_t batch_new (const overlay_t *runs)
{
    return (store_batch_t){.contents =
                               memory_zalloc (runs->n * sizeof (put_content_t))};
}

static void batch_add (store_batch_t *batch, run_t *run)
{
    static const source_sharing_t sharing = {overlay_share, overlay_unshare};
    put_source_t *source = &batch->contents[batch->n++].source;

    run->storing = true;
    *source = put_source_memory (overlay_share (run->data), run->length);
    source->memory.sharing = &sharing;
}

/* Marks the runs of BATCH as stored, unless they have changed or their upload has
 * failed, and frees the batch. The caller holds the lock. */
static void batch_finish (dfs_file_t *self, store_batch_t *batch, uint32_t policy)
{
    size_t next_sending = 0, next_dirty = 0;

    for (size_t i = 0; i < batch->n; i++) {
        const put_content_t *content = &batch->contents[i];
        const uint8_t *data = content->source.memory.data;
        run_t *run =
            overlay_find (&self->sending, data, content->source.size, &next_sending);
        if (!run)
            run = overlay_find (&self->dirty, data, content->source.size, &next_dirty);
        if (run && run->storing) {
            run->storing = false;
            if (content->stored)
                mark_stored (run, content, policy);
        }
        overlay_unshare (data);
    }
    pthread_cond_broadcast (&self->io_done);
    free (batch->contents);
}

/* Uploads BATCH, and records whether the file lacks workers. */
static int batch_store (dfs_file_t *self, store_batch_t *batch,
                        const put_placement_t *placement, dfs_error_t *err)
{
    const int rc =
        put_store_chunks (self->dfs, batch->contents, batch->n, placement, err);

    if (rc == 0 && batch->n > 0)
        self->shortage_since = 0;
    else if (rc == DFS_ENOREPLICAS)
        atomic_compare_exchange_strong (&self->shortage_since, &(uint64_t){0},
                                        clock_mono ());
    return rc;
}

/* --- before the commit --- */

static bool is_full_chunk (const dfs_file_t *self, const run_t *run)
{
    return run->kind == RUN_DATA && !run->stored && !run->storing &&
           run->length == self->chunk_size;
}

/* Runs in a background thread. The commit repeats a failed upload, and reports the
 * error. A file that lacks workers tries only one chunk. */
static int store_full_chunks (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    dfs_file_t *self = arg;
    put_placement_t placement = {.shortage_since = &self->shortage_since,
                                 .no_wait = true};

    (void)dfs;
    pthread_mutex_lock (&self->lock);
    const dfs_attr_t attr = self->attr;
    pthread_mutex_unlock (&self->lock);
    int rc = file_find_placement (self, &attr, false, &placement, err);
    pthread_mutex_lock (&self->lock);
    store_batch_t batch = batch_new (&self->dirty);
    self->store_queued = false;
    placement.streaming = self->dfs->files->written >= 2 * FILE_WRITEBACK_BYTES;
    for (size_t i = 0; rc == 0 && i < self->dirty.n; i++)
        if (is_full_chunk (self, &self->dirty.runs[i]) &&
            (batch.n == 0 || !self->shortage_since))
            batch_add (&batch, &self->dirty.runs[i]);
    pthread_mutex_unlock (&self->lock);
    if (rc == 0)
        rc = batch_store (self, &batch, &placement, err);
    pthread_mutex_lock (&self->lock);
    batch_finish (self, &batch, placement.policy.id);
    pthread_mutex_unlock (&self->lock);
    explicit_bzero (&placement, sizeof placement);
    file_unref (&self);
    return rc;
}

void file_store_early (dfs_file_t *self)
{
    const put_placement_t placement = {
        .policy = {.id = self->attr.policy, .replicas = self->attr.replicas}};
    const conn_facts_t facts = client_facts (self->dfs);

    if (self->store_queued || put_fits_inline (&facts, &placement, self->chunk_size))
        return;
    file_ref (self);
    self->store_queued = async_run (self->dfs, store_full_chunks, self);
    if (!self->store_queued)
        file_unref (&(dfs_file_t *){self});
}

/* --- with the commit --- */

/* Waits for the runs of SENDING that a background thread is uploading. The caller holds
 * the lock. */
static int wait_for_early_stores (dfs_file_t *self, dfs_error_t *err)
{
    for (size_t i = 0; i < self->sending.n; i++)
        while (self->sending.runs[i].storing) {
            if (client_interrupted (self->dfs))
                return fail (err, DFS_ECANCELED, "canceled");
            thread_cond_wait (&self->io_done, &self->lock, POLL_INTERVAL);
        }
    return 0;
}

/* Once no background upload covers SENDING, only the committing thread changes it, so
 * the batch can be built without the lock. */
int file_store (dfs_file_t *self, const put_placement_t *placement, dfs_error_t *err)
{
    pthread_mutex_lock (&self->lock);
    int rc = wait_for_early_stores (self, err);
    pthread_mutex_unlock (&self->lock);
    if (rc < 0)
        return rc;
    const conn_facts_t facts = client_facts (self->dfs);
    store_batch_t batch = batch_new (&self->sending);
    for (size_t i = 0; i < self->sending.n; i++) {
        run_t *run = &self->sending.runs[i];
        if (run->kind != RUN_DATA ||
            (run->stored && run->policy == placement->policy.id &&
             run->extent.cipher.generation == placement->key.generation))
            continue;
        run->stored = false;
        if (put_fits_inline (&facts, placement, run->length) &&
            !(self->sending.append && i >= INLINE_APPENDS_MAX))
            run->extent.kind = EXTENT_INLINE;
        else if (placement->carried)
            run->extent.kind = EXTENT_CHUNK;
        else
            batch_add (&batch, run);
    }
    rc = batch_store (self, &batch, placement, err);
    pthread_mutex_lock (&self->lock);
    batch_finish (self, &batch, placement->policy.id);
    pthread_mutex_unlock (&self->lock);
    return rc;
}
