/* SPDX-License-Identifier: MPL-2.0 */
/* Chunks of a put: found again by key, finished. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/put/put.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/test_chunk.h"

#define WAIT_MIN (50 * MS)
#define WAIT_MAX (1 * SEC)

#define ATTEMPTS_MIN 6 /* other workers get a chance even with a short timeout */

static bool has_key (const void *chunk, const void *key)
{
    return copykey_cmp (&((const put_chunk_t *)chunk)->key, key) == 0;
}

struct put_engine *put_engine_new (void)
{
    struct put_engine *self = memory_zalloc (sizeof *self);

    TAILQ_INIT (&self->active);
    self->chunks = map_new_keyed (has_key);
    return self;
}

void put_engine_destroy (struct put_engine **self_p)
{
    map_destroy (&(*self_p)->chunks, NULL);
    slice_pool_destroy (&(*self_p)->large);
    slice_pool_destroy (&(*self_p)->growth);
    free (*self_p);
    *self_p = NULL;
}

put_chunk_t *put_chunk_new (put_t *put, put_file_t *file)
{
    put_chunk_t *chunk = calloc (1, sizeof *chunk);
    assert (chunk);
    chunk->put = put;
    chunk->file = file;
    chunk->key.domain = file->task->placement.test_worker ? TEST_CHUNK_DOMAIN : 0;
    if (op_hops (&put->op))
        chunk->since = clock_mono ();
    put->n_chunks++;
    file->chunks++;
    return chunk;
}

void put_chunk_drop_bytes (put_chunk_t *chunk)
{
    for (size_t i = 0; i < chunk->n_slices; i++)
        slice_unref (&chunk->slices[i]);
    free (chunk->slices);
    chunk->slices = NULL;
    chunk->n_slices = 0;
    chunk->held = chunk->encoded = false;
    put_memory_release (chunk);
}

void put_chunk_rewind (put_chunk_t *chunk)
{
    if (chunk->sent > 0 && !chunk->file->source.stream)
        put_chunk_drop_bytes (chunk);
    chunk->sent = chunk->consumed = 0;
    chunk->grant_len = 0;
    chunk->n_targets = 0;
}

static void remove_from_index (put_chunk_t *chunk)
{
    if (chunk->indexed)
        map_take (chunk->put->dfs->puts->chunks, copykey_hash (&chunk->key),
                  &chunk->key);
    chunk->indexed = false;
}

static void add_to_index (put_chunk_t *chunk)
{
    map_add (chunk->put->dfs->puts->chunks, copykey_hash (&chunk->key), chunk);
    chunk->indexed = true;
}

static void follow (put_chunk_t *chunk, put_chunk_t *leader)
{
    chunk->leader = leader;
    chunk->follow = leader->followers;
    leader->followers = chunk;
}

static void unfollow (put_chunk_t *chunk)
{
    if (!chunk->leader)
        return;
    put_chunk_t **at = &chunk->leader->followers;
    while (*at != chunk)
        at = &(*at)->follow;
    *at = chunk->follow;
    chunk->leader = chunk->follow = NULL;
}

/* The first of its followers takes over what CHUNK could not do. */
static void promote (put_chunk_t *chunk)
{
    put_chunk_t *heir = chunk->followers;

    if (!heir)
        return;
    unfollow (heir);
    heir->followers = chunk->followers;
    chunk->followers = NULL;
    for (put_chunk_t *other = heir->followers; other; other = other->follow)
        other->leader = heir;
    add_to_index (heir);
    put_chunk_move (heir, CHUNK_PLACE);
    loop_skip_wait (heir->put->dfs);
}

void put_chunk_overtake (put_chunk_t *chunk)
{
    put_chunk_t *leader = chunk->leader;

    unfollow (chunk);
    follow (chunk, leader); /* it is now the first follower */
    remove_from_index (leader);
    promote (leader);
    follow (leader, chunk);
    put_chunk_move (leader, CHUNK_FOLLOW);
}

/* CHUNK leaves its state. */
static void note_time (put_chunk_t *chunk)
{
    static const char *const steps[CHUNK_STATES] = {
        [CHUNK_HASH] = "read and hash",  [CHUNK_FOLLOW] = "wait for twin",
        [CHUNK_PLACE] = "wait to place", [CHUNK_PLACING] = "place chunk",
        [CHUNK_WAIT] = "wait and retry", [CHUNK_MEMORY] = "wait for memory",
        [CHUNK_REREAD] = "read again",   [CHUNK_SEND] = "send",
        [CHUNK_ENCODE] = "compress",     [CHUNK_SENT] = "wait for durable"};
    trace_t *trace = op_hops (&chunk->put->op);

    if (!trace)
        return;
    trace_since (trace, steps[chunk->state], chunk->since, chunk->length);
    chunk->since = clock_mono ();
}

void put_chunk_free (put_chunk_t *chunk)
{
    note_time (chunk);
    if (chunk->queue)
        TAILQ_REMOVE (chunk->queue, chunk, link);
    unfollow (chunk);
    remove_from_index (chunk);
    promote (chunk);
    put_chunk_drop_bytes (chunk);
    chunk->put->n_chunks--;
    chunk->file->chunks--;
    free (chunk->crcs);
    free (chunk->why);
    free (chunk);
}

void put_chunk_move (put_chunk_t *chunk, enum chunk_state state)
{
    if (chunk->state != state)
        note_time (chunk);
    if (chunk->queue)
        TAILQ_REMOVE (chunk->queue, chunk, link);
    chunk->queue = state == CHUNK_SEND ? put_lane (chunk->put, chunk->targets[0])
                                       : &chunk->put->queues[state];
    chunk->state = state;
    TAILQ_INSERT_TAIL (chunk->queue, chunk, link);
}

void put_chunk_remember (put_chunk_t *chunk, int code, const char *text)
{
    if (!chunk->why)
        chunk->why = malloc (sizeof *chunk->why);
    assert (chunk->why);
    fail (chunk->why, code, "%.400s", text);
}

/* CHUNK of a stream was read: the next one can be. False: it was empty, and is gone. */
static bool stream_goes_on (put_chunk_t *chunk)
{
    put_file_t *file = chunk->file;

    if (chunk->length < file->chunk_size && !chunk->cut_short)
        file->ended = true;
    if (chunk->length == 0) { /* it ended between two chunks */
        file->hashing--;
        put_chunk_free (chunk);
        return false;
    }
    file->offset += chunk->length;
    chunk->page = put_page_extent (file, chunk->offset, chunk->length, false);
    chunk->slot = (uint32_t)chunk->page->n - 1;
    return true;
}

/* CHUNK was read, or hashed, the first time. */
static void first_done (put_chunk_t *chunk)
{
    put_file_t *file = chunk->file;
    bool of_stream = file->source.stream && !chunk->page;

    if (of_stream)
        file->reading = false;
    if (chunk->why || file->task->code < 0) {
        if (!chunk->why)
            put_chunk_remember (chunk, file->task->code, file->task->error->text);
        file->hashing--;
        put_chunk_failed (chunk, chunk->why->code, chunk->why->text);
        return;
    }
    if (of_stream && !stream_goes_on (chunk)) {
        put_file_step (file);
        return;
    }
    if (chunk->unhashed)
        put_chunk_start (chunk);
    else {
        file->hashing--;
        memcpy (chunk->key.digest, chunk->sha, 32);
        put_file_read (file, chunk->offset, chunk->length, chunk->sha);
        put_chunk_hashed (chunk);
    }
    put_file_step (file);
}

static void read_done (job_t *job)
{
    put_chunk_t *chunk = (put_chunk_t *)job;
    put_t *put = chunk->put;
    put_file_t *file = chunk->file;

    put->working--;
    put_memory_release (chunk);
    if (put->aborting) {
        put_chunk_free (chunk);
        return;
    }
    op_progress (&put->op);
    if (chunk->state == CHUNK_REREAD)
        file->rereading--;
    if (chunk->state == CHUNK_REREAD) {
        if (chunk->durable)
            put_chunk_done (chunk);
        else if (chunk->why)
            put_chunk_failed (chunk, chunk->why->code, chunk->why->text);
        else if (chunk->grant_len == 0 || file->source.known)
            /* the grant is worth nothing any more, or may be too old */
            put_chunk_move (chunk, CHUNK_PLACE);
        else
            put_send_start (chunk);
        return;
    }
    first_done (chunk);
}

void put_chunk_start (put_chunk_t *chunk)
{
    put_read_job (chunk);
    chunk->job.done = read_done;
    put_submit (chunk->put, &chunk->job);
}

static put_chunk_t *find_any (const put_t *put, const copykey_t *key)
{
    return map_find (put->dfs->puts->chunks, copykey_hash (key), key);
}

put_chunk_t *put_chunk_find (const put_t *put, const copykey_t *key)
{
    put_chunk_t *chunk = find_any (put, key);

    return chunk && chunk->put == put ? chunk : NULL;
}

void put_chunk_record (const put_chunk_t *chunk)
{
    extent_t *extent = &chunk->page->extents[chunk->slot];

    memcpy (extent->digest, chunk->key.digest, 32);
    extent->chunk_length = chunk->size;
    extent->cipher = chunk->cipher;
}

void put_chunk_of_extent (put_page_t *page, size_t slot)
{
    const extent_t *extent = &page->extents[slot];
    const source_known_t *known = page->file->source.known;
    put_chunk_t *chunk = put_chunk_new (page->file->put, page->file);

    chunk->page = page;
    chunk->slot = (uint32_t)slot;
    chunk->offset = extent->offset;
    chunk->length = known && known->verbatim ? extent->chunk_length : extent->length;
    chunk->size = extent->chunk_length;
    chunk->cipher = extent->cipher;
    memcpy (chunk->key.digest, extent->digest, 32);
    put_chunk_hashed (chunk);
}

void put_chunk_hashed (put_chunk_t *chunk)
{
    put_chunk_t *twin = find_any (chunk->put, &chunk->key);

    put_chunk_record (chunk);
    if (twin) {
        /* a stream keeps its bytes: it could be the one to send them yet */
        if (!chunk->file->source.stream)
            put_chunk_drop_bytes (chunk);
        follow (chunk, twin);
        put_chunk_move (chunk, CHUNK_FOLLOW);
        return;
    }
    add_to_index (chunk);
    put_chunk_move (chunk, CHUNK_PLACE);
}

/* CHUNK is durable; one reference less that its page waits for. */
static void settle (put_chunk_t *chunk, uint64_t index, uint32_t copies)
{
    put_t *put = chunk->put;
    put_file_t *file = chunk->file;
    put_page_t *page = chunk->page;

    if (index < page->index)
        page->index = index;
    if (index < file->index)
        file->index = index;
    if (copies < file->copies)
        file->copies = copies;
    page->open--;
    put->progress.bytes += chunk->length;
    op_progress (&put->op);
    put_chunk_free (chunk);
    put_file_step (file);
}

void put_chunk_done (put_chunk_t *chunk)
{
    put_chunk_t *follower, *next;
    uint64_t index = chunk->index;
    uint32_t copies = chunk->copies;
    uint32_t policy = chunk->file->policy.id;

    chunk->put->stored += chunk->state == CHUNK_SENT;
    /* Another file may need more replicas. A stream of another put must ask while it
     * has the bytes, because the proof of possession is valid for only one put. */
    for (follower = chunk->followers; follower; follower = next) {
        next = follower->follow;
        if (follower->file->policy.id == policy &&
            (follower->put == chunk->put || !follower->file->source.stream))
            settle (follower, index, copies);
    }
    settle (chunk, index, copies);
}

void put_chunk_failed (put_chunk_t *chunk, int code, const char *text)
{
    put_file_t *file = chunk->file;
    char copy[sizeof ((dfs_error_t *)0)->text];

    memccpy (copy, text, 0, sizeof copy - 1);
    copy[sizeof copy - 1] = 0;
    if (chunk->page)
        chunk->page->open--;
    put_chunk_free (chunk);
    put_file_failed (file, code, copy);
    put_file_step (file);
}

/* An attempt to reach a worker can take many seconds, so counting attempts is not
 * enough. Time in which the put advances or waits for other users does not count. */
static bool is_out_of_time (put_chunk_t *chunk, int code)
{
    const put_t *put = chunk->put;
    uint64_t now = clock_mono ();

    if (code == DFS_EAGAIN || chunk->failing_since <= put->op.busy_at ||
        chunk->failing_bytes != put->progress.bytes) {
        chunk->failing_since = now;
        chunk->failing_bytes = put->progress.bytes;
    }
    return chunk->attempts >= ATTEMPTS_MIN &&
           loop_waited (put->dfs, chunk->failing_since, now) > 2 * put->dfs->timeout_ns;
}

void put_chunk_again (put_chunk_t *chunk, uint32_t avoid, bool later, int code,
                      const char *text)
{
    put_t *put = chunk->put;
    bool known = false;

    put_chunk_remember (chunk, code, text);
    if (is_out_of_time (chunk, code) ||
        put->dfs->timeout_ns / WAIT_MAX < chunk->attempts / 2) {
        if (code == DFS_ETIMEOUT && put->unreachable[0])
            fail (chunk->why, code, "%s, and a later attempt timed out",
                  put->unreachable);
        put_chunk_failed (chunk, chunk->why->code, chunk->why->text);
        return;
    }
    for (size_t i = 0; i < chunk->n_avoid; i++)
        known = known || chunk->avoid[i] == avoid;
    if (avoid && !known) {
        if (chunk->n_avoid == PUT_AVOID) {
            memmove (chunk->avoid, chunk->avoid + 1,
                     (PUT_AVOID - 1) * sizeof *chunk->avoid);
            chunk->n_avoid--;
        }
        chunk->avoid[chunk->n_avoid++] = avoid;
    }
    put_chunk_rewind (chunk);
    uint64_t wait = WAIT_MIN << (chunk->attempts < 5 ? chunk->attempts : 5);
    chunk->attempts++;
    if (later || avoid == 0) {
        /* nobody may be left but those avoided so far: give them another chance */
        if (later)
            chunk->n_avoid = 0;
        chunk->due = clock_mono () + (wait < WAIT_MAX ? wait : WAIT_MAX);
        put_chunk_move (chunk, CHUNK_WAIT);
    } else
        put_chunk_move (chunk, CHUNK_PLACE);
}
