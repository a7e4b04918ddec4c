/* SPDX-License-Identifier: MPL-2.0 */
/* Each chunk has a queue of frames. One step hashes the first frame of as many chunks
 * as there are lanes. Of a compressed chunk, it hashes the next cell instead. */
#include "worker/flow/hasher.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "common/memory.h"
#include "msgs/frames/cells.h"

typedef struct unhashed {
    STAILQ_ENTRY (unhashed) link;
    zmq_msg_t body;
    uint64_t arrived_at;
} unhashed_t;

struct hasher_chunk {
    TAILQ_ENTRY (hasher_chunk) link; /* in `waiting` while it has frames */
    STAILQ_HEAD (, unhashed) frames;
    hasher_t *owner;
    digest_t *digest;
    uint64_t left; /* bytes that are not hashed yet */
    void *cookie;
    cells_stream_t *stream; /* NULL unless the chunk is compressed */
    dfs_error_t *error;     /* of the stream; owned */
};

struct hasher {
    size_t lanes;
    hasher_done_f *done;
    void *arg;
    TAILQ_HEAD (, hasher_chunk) waiting; /* chunks with frames, longest wait first */
    size_t n_waiting;
    uint64_t bytes;   /* total size of the waiting frames */
    uint64_t idle_at; /* no further frame is expected after this time */
    size_t n_streams;
    uint8_t *cells; /* a buffer of CELL_SIZE for each lane; allocated on first use */
};

hasher_t *hasher_new (size_t lanes, hasher_done_f *done, void *arg)
{
    hasher_t *self = memory_zalloc (sizeof *self);

    assert (lanes > 0 && lanes <= DIGEST_LANES);
    self->lanes = lanes;
    self->done = done;
    self->arg = arg;
    TAILQ_INIT (&self->waiting);
    return self;
}

void hasher_destroy (hasher_t **self_p)
{
    assert (!*self_p || (*self_p)->n_waiting == 0);
    if (*self_p)
        free ((*self_p)->cells);
    free (*self_p);
    *self_p = NULL;
}

hasher_chunk_t *hasher_chunk_new (hasher_t *owner, uint64_t length, void *cookie)
{
    hasher_chunk_t *self = memory_zalloc (sizeof *self);

    STAILQ_INIT (&self->frames);
    self->owner = owner;
    self->digest = digest_new ();
    self->left = length;
    self->cookie = cookie;
    return self;
}

bool hasher_chunk_decompress (hasher_chunk_t *self, uint64_t true_len)
{
    hasher_t *owner = self->owner;

    if (owner->n_streams == HASHER_STREAMS)
        return false;
    if (!owner->cells)
        owner->cells = memory_zalloc (owner->lanes * CELL_SIZE);
    owner->n_streams++;
    self->stream = cells_stream_new (true_len, self->left);
    return true;
}

const dfs_error_t *hasher_chunk_error (const hasher_chunk_t *self)
{
    return self->error;
}

void hasher_chunk_add (hasher_chunk_t *self, zmq_msg_t *body, bool more, uint64_t now)
{
    hasher_t *owner = self->owner;
    unhashed_t *frame = memory_alloc (sizeof *frame);

    zmq_msg_init (&frame->body);
    int rc = zmq_msg_copy (&frame->body, body);
    assert (rc == 0);
    frame->arrived_at = now;
    owner->idle_at = now + (more ? (owner->lanes - 1) * HASHER_MORE : HASHER_QUIET);
    if (STAILQ_EMPTY (&self->frames)) {
        TAILQ_INSERT_TAIL (&owner->waiting, self, link);
        owner->n_waiting++;
    }
    STAILQ_INSERT_TAIL (&self->frames, frame, link);
    owner->bytes += zmq_msg_size (body);
}

static void drop_first (hasher_chunk_t *self)
{
    hasher_t *owner = self->owner;
    unhashed_t *frame = STAILQ_FIRST (&self->frames);

    STAILQ_REMOVE_HEAD (&self->frames, link);
    owner->bytes -= zmq_msg_size (&frame->body);
    self->left -= zmq_msg_size (&frame->body);
    zmq_msg_close (&frame->body);
    free (frame);
    if (STAILQ_EMPTY (&self->frames)) {
        TAILQ_REMOVE (&owner->waiting, self, link);
        owner->n_waiting--;
    }
}

void hasher_chunk_destroy (hasher_chunk_t **self_p)
{
    hasher_chunk_t *self = *self_p;

    if (!self)
        return;
    while (!STAILQ_EMPTY (&self->frames))
        drop_first (self);
    self->owner->n_streams -= self->stream != NULL;
    cells_stream_destroy (&self->stream);
    free (self->error);
    digest_destroy (&self->digest);
    free (self);
    *self_p = NULL;
}

/* Returns the next bytes to hash: the first frame, or the next cell that it completes,
 * which is decompressed into CELL. After an error, the frames are only discarded. */
static digest_input_t next_input (hasher_chunk_t *self, uint8_t *cell)
{
    zmq_msg_t *body = &STAILQ_FIRST (&self->frames)->body;
    dfs_error_t err = {0};
    int length = 0;

    if (!self->stream)
        return (digest_input_t){self->digest, zmq_msg_data (body), zmq_msg_size (body)};
    if (!self->error) {
        if (!cells_stream_has_input (self->stream))
            cells_stream_feed (self->stream, zmq_msg_data (body), zmq_msg_size (body));
        length = cells_stream_next (self->stream, cell, &err);
    }
    if (length < 0) {
        self->error = memory_zalloc (sizeof *self->error);
        *self->error = err;
    }
    return (digest_input_t){self->digest, cell, length < 0 ? 0 : (size_t)length};
}

/* Hashes the next bytes of the first waiting chunks, one for each lane. */
static void hash_frames (hasher_t *self)
{
    hasher_chunk_t *hashes[DIGEST_LANES];
    digest_input_t inputs[DIGEST_LANES];
    size_t n = 0;

    for (hasher_chunk_t *hash = TAILQ_FIRST (&self->waiting); hash && n < self->lanes;
         hash = TAILQ_NEXT (hash, link), n++) {
        hashes[n] = hash;
        inputs[n] =
            next_input (hash, hash->stream ? self->cells + n * CELL_SIZE : NULL);
    }
    digest_update_all (inputs, n);
    for (size_t i = 0; i < n; i++) {
        hasher_chunk_t *hash = hashes[i];
        uint8_t sum[DIGEST_LEN];

        if (hash->stream && !hash->error && cells_stream_has_input (hash->stream))
            continue;
        drop_first (hash);
        if (hash->left > 0)
            continue;
        digest_finish (hash->digest, sum);
        self->done (hash->cookie, sum, self->arg);
    }
}

static uint64_t due_at (const hasher_t *self)
{
    const hasher_chunk_t *first = TAILQ_FIRST (&self->waiting);

    if (!first)
        return UINT64_MAX;
    if (self->n_waiting >= self->lanes || self->bytes >= HASHER_BYTES)
        return 0;
    uint64_t longest = STAILQ_FIRST (&first->frames)->arrived_at + HASHER_LONGEST;
    return self->idle_at < longest ? self->idle_at : longest;
}

uint64_t hasher_run (hasher_t *self, uint64_t now)
{
    while (due_at (self) <= now)
        hash_frames (self);
    return due_at (self);
}
