/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and hashes the chunks of an upload, in the threads of the job pool. Large
 * chunks are hashed in batches, one in each SIMD lane. A chunk that is read a second
 * time must have the same digest, or it fails with DFS_ECHANGED. Only put_read_job runs
 * in the I/O thread. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/put/put.h"
#include "common/memory.h"

_Static_assert(SLICE_MAX == STREAM_PIPE_BLOCK,
               "a slice has what a block of a stream has");

static bool is_encrypted (const put_chunk_t *chunk)
{
    return chunk->file->key->generation != 0;
}

/* Reads LEN bytes of CHUNK, starting GOT bytes into it. The slice is shorter if a
 * stream ends. */
static slice_t *read_slice (put_chunk_t *chunk, const source_t *source, uint32_t len,
                            uint64_t got, dfs_error_t *err)
{
    slice_pool_t *pool = chunk->put->dfs->slices;
    uint64_t offset = chunk->offset + got;
    uint64_t left = put_encrypted_size (chunk->file, chunk->length) - got;

    if (source->sharing && !is_encrypted (chunk))
        return slice_borrow (pool, source->memory + (offset - source->base), len,
                             source->sharing->release,
                             source->sharing->retain (source->memory));
    slice_t *slice =
        put_chunk_slice (chunk, left < SLICE_MAX ? (uint32_t)left : SLICE_MAX);
    if (!slice) {
        fail (err, DFS_ECANCELED, "canceled");
        return NULL;
    }
    ssize_t n = source->feed ? stream_pipe_read (source->feed, &slice->data, len,
                                                 &chunk->put->cancel, err)
                             : source_read (source, slice->data, len, offset,
                                            &chunk->put->cancel, err);
    if (n < 0)
        slice_unref (&slice);
    else
        slice->len = (uint32_t)n;
    return slice;
}

/* The state of one chunk while it is read. */
typedef struct reading {
    put_chunk_t *chunk;
    source_t source;
    digest_t *digest;
    uint64_t got;
    bool ended; /* the stream has ended, or the chunk was cut short */
    int code;
    dfs_error_t err;
    bool reread;   /* the digest is known from the first read */
    bool reopened; /* this job has reopened the source, and must close it */
    void *loaded;  /* the data that was fetched from another cluster; owned */
} reading_t;

static void alloc_slices (reading_t *self)
{
    put_chunk_t *chunk = self->chunk;
    uint64_t size = put_encrypted_size (chunk->file, chunk->length);
    size_t max_slices = (size + SLICE_MAX - 1) / SLICE_MAX;

    chunk->slices = memory_calloc (max_slices ? max_slices : 1, sizeof *chunk->slices);
    chunk->crcs =
        memory_realloc (chunk->crcs, (size / DIGEST_BLOCK + 1) * sizeof *chunk->crcs);
}

/* Returns the next slice to hash, and reads it if necessary. Returns NULL at the end of
 * the chunk, or after an error. */
static const slice_t *next_slice (reading_t *self)
{
    put_chunk_t *chunk = self->chunk;
    uint64_t left = chunk->length - self->got;
    uint32_t len = left < SLICE_MAX ? (uint32_t)left : SLICE_MAX;

    if (self->code < 0 || self->ended || left == 0)
        return NULL;
    if (atomic_load (&chunk->put->cancel)) {
        self->code = fail (&self->err, DFS_ECANCELED, "canceled");
        return NULL;
    }
    if (chunk->unhashed && chunk->held) {
        const slice_t *buffered = chunk->slices[self->got / SLICE_MAX];
        self->got += buffered->len;
        return buffered;
    }
    if (!put_memory_may_grow (chunk)) {
        self->ended = chunk->cut_short = true;
        return NULL;
    }
    slice_t *slice = read_slice (chunk, &self->source, len, self->got, &self->err);
    if (!slice) {
        self->code = self->err.code;
        return NULL;
    }
    chunk->slices[chunk->n_slices++] = slice;
    if (!is_encrypted (chunk))
        put_encode_slice (chunk, slice, self->got);
    self->got += slice->len;
    self->ended = slice->len < len;
    return slice;
}

/* Reads the chunks that are to be encrypted, and encrypts them together. */
static void read_and_encrypt (reading_t *readings, size_t n)
{
    put_chunk_t *chunks[DIGEST_LANES];
    digest_t *digests[DIGEST_LANES];
    size_t used = 0;

    for (reading_t *reading = readings; reading < readings + n; reading++) {
        put_chunk_t *chunk = reading->chunk;
        while (is_encrypted (chunk) && next_slice (reading))
            ;
        if (!is_encrypted (chunk) || reading->code < 0 || reading->got == 0)
            continue;
        chunk->cipher = (chunk_cipher_t){.generation = chunk->file->key->generation,
                                         .plain_length = (uint32_t)reading->got};
        digests[used] = reading->digest;
        chunks[used++] = chunk;
    }
    if (used > 0)
        put_encrypt_chunks (chunks, digests, used);
}

/* Reads N chunks, and hashes them in parallel. */
static void read_and_hash (reading_t *readings, size_t n)
{
    size_t used;

    read_and_encrypt (readings, n);
    do {
        digest_input_t inputs[DIGEST_LANES];

        used = 0;
        for (reading_t *reading = readings; reading < readings + n; reading++) {
            const slice_t *slice = next_slice (reading);
            if (slice)
                inputs[used++] =
                    (digest_input_t){reading->digest, slice->data, slice->len};
        }
        digest_update_all (inputs, used);
    } while (used > 0);
}

static void finish (reading_t *self)
{
    if (self->code == 0 && is_encrypted (self->chunk) && self->got > 0 &&
        self->chunk->size == 0)
        self->code = fail (&self->err, DFS_ECANCELED, "canceled");
    if (self->code < 0)
        return;
    if (!is_encrypted (self->chunk)) {
        digest_finish (self->digest, self->chunk->sha);
        self->chunk->size = self->got;
    }
    self->chunk->unhashed = false;
    self->chunk->held = true;
}

int64_t put_chunk_read (put_chunk_t *chunk, const source_t *source, digest_t *digest,
                        dfs_error_t *err)
{
    reading_t reading = {.chunk = chunk, .source = *source, .digest = digest};

    digest_start (digest);
    alloc_slices (&reading);
    read_and_hash (&reading, 1);
    finish (&reading);
    if (reading.code < 0)
        *err = reading.err;
    return reading.code < 0 ? reading.code : (int64_t)reading.got;
}

/* --- jobs --- */

static void open_source (reading_t *self, job_t *job, digest_t *digest)
{
    put_chunk_t *chunk = (put_chunk_t *)job;
    put_file_t *file = chunk->file;

    *self = (reading_t){.chunk = chunk,
                        .source = file->source,
                        .digest = digest,
                        .reread = chunk->state == CHUNK_REREAD};
    digest_start (digest);
    if (chunk->unhashed && chunk->held)
        return;
    if (self->source.known) {
        self->loaded = source_load (&self->source, chunk->length, chunk->offset,
                                    &chunk->put->cancel, &self->err);
        self->code = self->loaded ? 0 : self->err.code;
    } else if (self->reread && self->source.fd < 0 && self->source.own) {
        self->code =
            source_reopen (&self->source, file->task->source.file.path, &self->err);
        self->reopened = self->code == 0;
    }
    if (self->code == 0)
        alloc_slices (self);
}

static void close_source (reading_t *self)
{
    put_chunk_t *chunk = self->chunk;

    if (self->reopened)
        source_close (&self->source);
    free (self->loaded);
    if (self->code == 0 && self->reread &&
        memcmp (chunk->key.digest, chunk->sha, 32) != 0)
        self->code =
            fail (&self->err, DFS_ECHANGED, "%s", dfs_error_text (DFS_ECHANGED));
    free (chunk->why); /* the reason for an earlier refusal */
    chunk->why = NULL;
    if (self->code < 0)
        put_chunk_remember (chunk, self->err.code, self->err.text);
    else if (!self->reread)
        chunk->length = self->got;
}

static void read_batch (job_t *const jobs[], size_t n, digest_t *const digests[])
{
    reading_t readings[DIGEST_LANES];

    for (size_t i = 0; i < n; i++)
        open_source (&readings[i], jobs[i], digests[i]);
    read_and_hash (readings, n);
    for (size_t i = 0; i < n; i++) {
        finish (&readings[i]);
        close_source (&readings[i]);
    }
}

static void read_run (job_t *job, digest_t *digest)
{
    read_batch (&job, 1, &digest);
}

static void read_only (job_t *job, digest_t *digest)
{
    reading_t reading;

    open_source (&reading, job, digest);
    while (next_slice (&reading))
        ;
    reading.chunk->held = reading.code == 0;
    close_source (&reading);
}

void put_read_job (put_chunk_t *chunk)
{
    const put_t *put = chunk->put;
    const source_t *source = &chunk->file->source;
    bool waits = (source->stream && !chunk->held) || source->known;
    /* A greedy chunk cannot join a batch, because it may wait for the memory of the
     * other chunks. */
    bool batched = chunk->length >= PUT_BESIDE && !chunk->memory.greedy &&
                   pool_lanes (put->dfs->pool) > 1;

    /* A stream yields one chunk at a time. If more chunks are expected, this job only
     * reads, and a later job hashes several chunks together. */
    if (source->stream && !chunk->held)
        chunk->unhashed =
            batched && !is_encrypted (chunk) &&
            (put->n_chunks > 1 || loop_transfers (put->dfs, TRANSFER_PUT) > 1);
    chunk->job.run = chunk->unhashed && !chunk->held ? read_only : read_run;
    chunk->job.waits = waits;
    chunk->job.brief = false;
    chunk->job.together = batched && !waits ? read_batch : NULL;
}
