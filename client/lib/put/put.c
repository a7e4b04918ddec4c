/* SPDX-License-Identifier: MPL-2.0 */
/* A run of dfs_put: takes files in, as many as memory and window allow, and sees them
 * through.
 */
#include "client/lib/put/put.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/memory.h"
#include "common/rng.h"
#include "common/units.h"

#define PAGES_MAX   8          /* of one file, not yet staged */
#define BESIDE_NS   (40 * MS)  /* that a chunk waits for each other one, to be hashed */
#define LAST_NS     (3 * MS)   /* … the last of a put, while there are other puts */
#define STREAM_NS   (10 * MS)  /* replaces LAST_NS while a file has a backlog */

void put_submit (put_t *put, job_t *job)
{
    put->working++;
    if (job->together) {
        put->batched = true;
        put->streaming = ((put_chunk_t *)job)->file->task->placement.streaming;
        job_batch_add (&put->dfs->puts->reads, put->dfs->pool, job,
                       ((put_chunk_t *)job)->length, BESIDE_NS);
        return;
    }
    job->next = NULL;
    *put->jobs_tail = job;
    put->jobs_tail = &job->next;
}

uint64_t put_submit_due (dfs_t *dfs, uint64_t now)
{
    return job_batch_tick (&dfs->puts->reads, dfs->pool, now);
}

static void flush_jobs (put_t *put)
{
    pool_submit (put->dfs->pool, put->jobs);
    put->jobs = NULL;
    put->jobs_tail = &put->jobs;
    bool more = put->next_item < put->n_items || !TAILQ_EMPTY (&put->big);
    if (!put->batched || (more && !put->aborting))
        return;
    const uint64_t delay = put->streaming ? STREAM_NS : LAST_NS;
    job_batch_limit_delay (&put->dfs->puts->reads, put->dfs->pool,
                           loop_transfers (put->dfs, TRANSFER_PUT) > 1 ? delay : 0);
    put->batched = false;
}

void put_file_failed (put_file_t *file, int code, const char *text)
{
    if (file->task->code < 0)
        return;
    file->task->code = fail (file->task->error, code, "%.500s", text);
    file->ended = true;
}

void put_file_refused (put_file_t *file, int code, const dfs_error_t *err)
{
    if (file->task->code < 0)
        return;
    file->task->code = fail_from (file->task->error, code, err);
    file->ended = true;
}

static void file_free (put_file_t *file)
{
    put_t *put = file->put;
    put_page_t *page;

    changes_drop (put->dfs->changes, &file->change);
    while ((page = TAILQ_FIRST (&file->pages)))
        put_page_free (page);
    TAILQ_REMOVE (file->big ? &put->big : &put->files, file, link);
    put->n_files--;
    source_close (&file->source);
    carry_release (put->dfs, &file->task->placement, 0);
    free (file->inline_data);
    free (file);
}

/* An item has its result. */
static void item_ended (put_t *put, const put_task_t *task)
{
    put->done_items++;
    put->progress.files++;
    if (task->code < 0 && put->code == 0) {
        put->code = task->code;
        put->error = *task->error;
    }
}

void put_file_read (put_file_t *file, uint64_t offset, uint64_t length,
                    const uint8_t *sha)
{
    uint64_t x = length;

    if (sha)
        memcpy (&x, sha, sizeof x);
    x = (x ^ offset * 0x9e3779b97f4a7c15ULL) * 0xd6e8feb86659fd93ULL;
    file->sum += x ^ x >> 32; /* chunks come in any order */
}

/* Everything is read. What changed meanwhile is only stored when it did nothing but
 * grow: of a file that is written anew even two readings may be the same mixture.
 * Descriptors are few; who must read again opens it again. */
static void close_source (put_file_t *file)
{
    const source_t *source = &file->source;
    put_seen_t *seen = &file->task->seen;

    if (file->checked)
        return;
    file->checked = true;
    source_look (&file->source);
    if (file->task->code == 0 && (source->changed || file->part)) {
        if (file->part && source->size_after >= seen->size_after &&
            seen->sum == file->sum)
            fail (file->task->error, DFS_ECHANGED,
                  "stored the content that the file had when it was opened");
        else
            put_file_failed (file, DFS_ECHANGED, dfs_error_text (DFS_ECHANGED));
        *seen = (put_seen_t){.grew = !file->part && source->size_after > source->size,
                             .size = source->size,
                             .size_after = source->size_after,
                             .sum = file->sum};
    }
    if (file->source.own && !file->source.stream)
        source_close (&file->source);
}

void put_file_step (put_file_t *file)
{
    if (file->big && file->ended && !file->reading) {
        TAILQ_REMOVE (&file->put->big, file, link);
        TAILQ_INSERT_TAIL (&file->put->files, file, link);
        file->big = false;
    }
    if (file->put->aborting)
        return;
    if (file->ended && file->hashing == 0 && file->rereading == 0 && !file->reading)
        close_source (file);
    if (!file->finished && !file->first)
        put_commit_step (file);
    bool failed = file->task->code < 0 && file->stages == 0 && file->upload == 0;
    if (file->committing || file->chunks > 0 || file->reading ||
        !(file->finished || failed))
        return;
    item_ended (file->put, file->task);
    file_free (file);
}

/* LENGTH bytes of FILE are a chunk whose digest is known, or inline ciphertext. */
static void cut_known (put_file_t *file, uint64_t length)
{
    const extent_t *extent = extents_find (file->source.known->extents, file->offset);
    const bool stays_inline =
        extent->kind == EXTENT_INLINE && length == file->source.size &&
        put_inline_fits (file, segments_capacity (extent->chunk_length));
    put_page_t *page = put_page_extent (file, file->offset, length, stays_inline);

    page->extents[page->n - 1] = *extent;
    file->offset += length;
    if (stays_inline) {
        file->inline_data = memcpy (memory_zalloc (extent->chunk_length), extent->data,
                                    extent->chunk_length);
        file->put->progress.bytes += length;
        return;
    }
    page->extents[page->n - 1].kind = EXTENT_CHUNK;
    put_chunk_of_extent (page, page->n - 1);
}

enum cut { CUT_FULL, CUT_MORE, CUT_END };

/* Cuts one more run of FILE: CUT_FULL when there is no room, CUT_END when that was the
 * last (and FILE may be gone). */
static enum cut cut (put_t *put, put_file_t *file)
{
    uint64_t length;
    put_memory_t memory;

    if (put->n_chunks >= PUT_CHUNKS || file->reading || file->ended ||
        file->n_pages > PAGES_MAX)
        return CUT_FULL;
    enum split_kind kind =
        split_next (&file->source, file->offset, file->chunk_size, &length);
    if (file->key->generation && kind != SPLIT_HOLE && kind != SPLIT_END) {
        kind = SPLIT_CHUNK; /* a known digest is not that of the ciphertext */
        length = length < file->chunk_size ? length : file->chunk_size;
    }
    if (kind == SPLIT_HOLE) {
        put_page_extent (file, file->offset, length, true);
        put_file_read (file, file->offset, length, NULL);
        file->offset += length;
        put->progress.bytes += length;
    } else if (kind == SPLIT_KNOWN)
        cut_known (file, length);
    else if (kind == SPLIT_CHUNK) {
        if (!put_memory_claim (file, length, &memory))
            return CUT_FULL;
        put_chunk_t *chunk = put_chunk_new (put, file);
        chunk->offset = file->offset;
        chunk->length = length;
        chunk->memory = memory;
        file->hashing++;
        if (file->source.stream)
            file->reading = true;
        else {
            chunk->page = put_page_extent (file, file->offset, length, false);
            chunk->slot = (uint32_t)chunk->page->n - 1;
            file->offset += length;
        }
        put_chunk_move (chunk, CHUNK_HASH);
        put_chunk_start (chunk);
    }
    if (file->source.stream || file->offset < file->source.size)
        return CUT_MORE;
    file->ended = true;
    put_file_step (file);
    return CUT_END;
}

/* Starts as much as there is room for: first what must be read again, then the files
 * being split, then new ones. */
static void admit (put_t *put)
{
    put_chunk_t *chunk, *next;
    put_file_t *file, *after;

    for (chunk = TAILQ_FIRST (&put->queues[CHUNK_MEMORY]); chunk; chunk = next) {
        next = TAILQ_NEXT (chunk, link);
        if (!put_memory_claim (chunk->file, chunk->length, &chunk->memory))
            return;
        chunk->file->rereading++;
        put_chunk_move (chunk, CHUNK_REREAD);
        put_chunk_start (chunk);
    }
    for (file = TAILQ_FIRST (&put->big); file; file = after) {
        after = TAILQ_NEXT (file, link);
        while (cut (put, file) == CUT_MORE)
            ;
    }
    while (put->next_item < put->n_items && TAILQ_EMPTY (&put->big) &&
           bandwidth_is_available (&put->dfs->bandwidth) && put_open (put))
        ;
}

static void free_queue (struct chunk_queue *queue)
{
    put_chunk_t *chunk;

    while ((chunk = TAILQ_FIRST (queue)))
        put_chunk_free (chunk);
}

static void drop_chunks (put_t *put)
{
    /* First those that follow: what they follow would make others of them go on. */
    free_queue (&put->queues[CHUNK_FOLLOW]);
    for (size_t i = 0; i < put->n_lanes; i++)
        free_queue (&put->lanes[i].queue);
    for (int state = 0; state < CHUNK_STATES; state++)
        if (state != CHUNK_HASH && state != CHUNK_REREAD && state != CHUNK_ENCODE)
            free_queue (&put->queues[state]);
}

static void put_end (put_t *put)
{
    dfs_t *dfs = put->dfs;

    requests_forget (dfs->requests, put);
    TAILQ_REMOVE (&dfs->puts->active, put, link);
    if (TAILQ_EMPTY (&dfs->puts->active))
        put_memory_trim (dfs);
    loop_transfer_end (dfs, TRANSFER_PUT);
    op_end (&put->op, put->code, put->error.text, put->aborting ? NULL : "store",
            put->stored);
}

/* Once its jobs have ended, which they do by themselves: their reads fail, their memory
 * does not come. Items without a result get the reason. */
static void give_up (put_t *put)
{
    put_file_t *file;

    drop_chunks (put);
    if (put->working > 0)
        return;
    while ((file = TAILQ_FIRST (&put->files)) || (file = TAILQ_FIRST (&put->big))) {
        put_file_failed (file, put->why.code, put->why.text);
        item_ended (put, file->task);
        file_free (file);
    }
    for (; put->next_item < put->n_items; put->next_item++) {
        put_task_t *task = put->tasks[put->next_item];
        task->code = fail_from (task->error, put->why.code, &put->why);
        item_ended (put, task);
    }
    put_end (put);
}

static void put_abort (op_t *op, int code, const char *text)
{
    put_t *put = (put_t *)op;

    fail (&put->why, code, "%s", text);
    put->aborting = true;
    atomic_store (&put->cancel, true);
    put_memory_wake (put->dfs);
    requests_forget (put->dfs->requests, put);
    flush_jobs (put);
    give_up (put);
}

/* Another cluster has the bytes that PUT waits for; or other puts, which wait for them
 * as well, have the memory. */
static bool fetches (const put_t *put)
{
    const put_chunk_t *reread = TAILQ_FIRST (&put->queues[CHUNK_REREAD]);
    const put_chunk_t *memory = TAILQ_FIRST (&put->queues[CHUNK_MEMORY]);

    return (reread && reread->file->source.known) ||
           (memory && memory->file->source.known);
}

/* Whether it is not the cluster that PUT waits for: a pipe may be as slow as it likes,
 * and memory comes back when other puts are done with it. */
static bool others_are_slow (const put_t *put)
{
    const put_file_t *file = TAILQ_FIRST (&put->big);
    const put_chunk_t *chunk;

    if (put->n_chunks == 0)
        return put->n_files == 0 || (file && file->stages == 0);
    if (fetches (put))
        return true;
    if (put->n_chunks != put->working)
        return false;
    TAILQ_FOREACH (chunk, &put->queues[CHUNK_HASH], link)
    if (chunk->file->source.stream || chunk->file->source.known)
        return true;
    return false;
}

/* What follows a chunk of another put gets on as that one does. */
static void follow_progress (put_t *put)
{
    const put_chunk_t *chunk = TAILQ_FIRST (&put->queues[CHUNK_FOLLOW]);

    if (chunk && chunk->leader->put->op.progress_at > put->op.progress_at)
        put->op.progress_at = chunk->leader->put->op.progress_at;
}

static void put_turn (op_t *op, uint64_t now)
{
    put_t *put = (put_t *)op;

    if (put->aborting) {
        give_up (put);
        return;
    }
    admit (put);
    flush_jobs (put);
    put_send (put);
    put_follow_shortage (put, now);
    put_place (put, now);
    put_timeouts (put, now);
    op_report (op, &put->progress, put->done_items == put->n_items);
    if (others_are_slow (put) || !bandwidth_is_available (&put->dfs->bandwidth))
        op_progress (op);
    follow_progress (put);
    if (put->done_items == put->n_items)
        put_end (put);
}

static void count_total (put_t *put)
{
    uint64_t size;

    put->progress.files_total = put->n_items;
    if (!put->options->progress)
        return;
    for (size_t i = 0; i < put->n_items; i++) {
        if (put_source_size (&put->tasks[i]->source, &size) == 0) {
            put->progress.bytes_total = 0;
            return;
        }
        put->progress.bytes_total += size;
    }
}

static void put_begin (op_t *op)
{
    put_t *put = (put_t *)op;
    dfs_error_t err = {0};

    if (loop_transfer_begin (op->dfs, TRANSFER_PUT, &err) < 0) {
        op_end (op, err.code, err.text, NULL, 0);
        return;
    }
    TAILQ_INSERT_TAIL (&op->dfs->puts->active, put, link);
    put->jobs_tail = &put->jobs;
}

static int prepare (put_t *put, dfs_error_t *err)
{
    const uint64_t chunk_size = put->options->chunk_size;

    if (chunk_size && (chunk_size < CHUNK_SIZE_MIN || chunk_size > CHUNK_SIZE_MAX))
        return fail (err, DFS_EINVAL,
                     "the chunk size must be between 64 KiB and 64 MiB");
    TAILQ_INIT (&put->files);
    TAILQ_INIT (&put->big);
    for (int i = 0; i < CHUNK_STATES; i++)
        TAILQ_INIT (&put->queues[i]);
    while (!put->upload)
        put->upload = rng_secret_u64 ();
    for (size_t i = 0; i < put->n_items; i++) {
        put_task_t *task = put->tasks[i];
        task->code = 0;
        memset (task->error, 0, sizeof *task->error);
        if (task->item)
            task->item->version = task->item->size = task->item->copies = 0;
    }
    count_total (put);
    return 0;
}

int put_run (dfs_t *dfs, put_task_t *const *tasks, size_t n,
             const dfs_put_options_t *options, dfs_error_t *err)
{
    static const op_kind_t kind = {
        .begin = put_begin,
        .turn = put_turn,
        .abort = put_abort,
        .message = put_message,
        .uplink_broken = put_uplink_broken,
        .reconnected = put_reconnected,
    };
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    put_t *put = calloc (1, sizeof *put);
    assert (put);
    put->dfs = dfs;
    put->tasks = tasks;
    put->n_items = n;
    put->options = options;
    put->op.progress = options->progress;
    put->op.progress_arg = options->progress_arg;
    rc = prepare (put, err);
    if (rc == 0)
        rc = call_run (&call, &put->op, &kind, err);
    free (put);
    call_end (&call);
    return rc;
}
