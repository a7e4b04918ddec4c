/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the pipe as a ring of blocks. One mutex guards the positions, and the data
 * is copied without it. */
#include "client/lib/util/stream_pipe.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "common/thread/thread.h"
#include "common/units.h"

#define CANCEL_WAIT (100 * MS) /* how often a waiting reader checks *CANCEL */

struct stream_pipe {
    pthread_mutex_t lock;
    pthread_cond_t writable, readable;
    size_t read_pos, write_pos; /* bytes read and written so far */
    size_t wanted;              /* the reader is not woken for fewer bytes */
    bool writer_closed, complete, reader_closed;
    /* BLOCKS holds the blocks with unread data, indexed by their number modulo
     * STREAM_PIPE_BLOCKS. UNUSED is a stack of consumed blocks, so the writer first
     * reuses the block that is still in the CPU cache. */
    uint8_t *blocks[STREAM_PIPE_BLOCKS], *unused[STREAM_PIPE_BLOCKS];
    size_t n_unused;
};

stream_pipe_t *stream_pipe_new (uint8_t *first, size_t n)
{
    stream_pipe_t *self = memory_zalloc (sizeof *self);

    assert (n <= STREAM_PIPE_BLOCK);
    self->blocks[0] = first;
    self->write_pos = n;
    pthread_mutex_init (&self->lock, NULL);
    pthread_cond_init (&self->writable, NULL);
    thread_cond_init (&self->readable);
    return self;
}

void stream_pipe_destroy (stream_pipe_t **self_p)
{
    stream_pipe_t *self = *self_p;

    if (!self)
        return;
    for (size_t i = 0; i < STREAM_PIPE_BLOCKS; i++)
        free (self->blocks[i]);
    while (self->n_unused > 0)
        free (self->unused[--self->n_unused]);
    pthread_mutex_destroy (&self->lock);
    pthread_cond_destroy (&self->writable);
    pthread_cond_destroy (&self->readable);
    free (self);
    *self_p = NULL;
}

static size_t min_size (size_t a, size_t b)
{
    return a < b ? a : b;
}

/* Returns the slot of the block that contains byte AT. */
static uint8_t **block_of (stream_pipe_t *self, size_t at)
{
    return &self->blocks[at / STREAM_PIPE_BLOCK % STREAM_PIPE_BLOCKS];
}

static uint8_t *new_block (stream_pipe_t *self)
{
    if (self->n_unused > 0)
        return self->unused[--self->n_unused];
    return memory_alloc (STREAM_PIPE_BLOCK);
}

bool stream_pipe_write (stream_pipe_t *self, const void *data, size_t len)
{
    const uint8_t *next = data;

    pthread_mutex_lock (&self->lock);
    while (len > 0 && !self->reader_closed) {
        if (self->write_pos / STREAM_PIPE_BLOCK - self->read_pos / STREAM_PIPE_BLOCK ==
            STREAM_PIPE_BLOCKS) {
            pthread_cond_wait (&self->writable, &self->lock);
            continue;
        }
        uint8_t **block = block_of (self, self->write_pos);
        if (!*block)
            *block = new_block (self);
        uint8_t *into = *block + self->write_pos % STREAM_PIPE_BLOCK;
        size_t n =
            min_size (len, STREAM_PIPE_BLOCK - self->write_pos % STREAM_PIPE_BLOCK);
        /* The reader does not access bytes beyond the write position. */
        pthread_mutex_unlock (&self->lock);
        memcpy (into, next, n);
        pthread_mutex_lock (&self->lock);
        next += n;
        len -= n;
        self->write_pos += n;
        if (self->write_pos - self->read_pos >= self->wanted)
            pthread_cond_signal (&self->readable);
    }
    bool reader_closed = self->reader_closed;
    pthread_mutex_unlock (&self->lock);
    return !reader_closed;
}

void stream_pipe_close_writer (stream_pipe_t *self, bool complete)
{
    pthread_mutex_lock (&self->lock);
    self->writer_closed = true;
    self->complete = complete;
    pthread_cond_signal (&self->readable);
    pthread_mutex_unlock (&self->lock);
}

/* Advances the read position by N bytes. BLOCK, if not NULL, is empty now and can be
 * reused. */
static void consume (stream_pipe_t *self, size_t n, uint8_t *block)
{
    self->read_pos += n;
    if (!block)
        return;
    self->unused[self->n_unused++] = block;
    pthread_cond_signal (&self->writable);
}

static void copy_out (stream_pipe_t *self, uint8_t *buf, size_t len)
{
    while (len > 0) {
        uint8_t **block = block_of (self, self->read_pos), *read = NULL;
        const uint8_t *bytes = *block + self->read_pos % STREAM_PIPE_BLOCK;
        size_t n =
            min_size (len, STREAM_PIPE_BLOCK - self->read_pos % STREAM_PIPE_BLOCK);
        /* The writer does not touch unread bytes. */
        pthread_mutex_unlock (&self->lock);
        memcpy (buf, bytes, n);
        pthread_mutex_lock (&self->lock);
        if ((self->read_pos + n) % STREAM_PIPE_BLOCK == 0) {
            read = *block;
            *block = NULL;
        }
        consume (self, n, read);
        buf += n;
        len -= n;
    }
}

ssize_t stream_pipe_read (stream_pipe_t *self, uint8_t **buf, size_t len,
                          const atomic_bool *cancel, dfs_error_t *err)
{
    bool canceled = false, full_block = len == STREAM_PIPE_BLOCK;

    assert (len <= STREAM_PIPE_BLOCK);
    pthread_mutex_lock (&self->lock);
    self->wanted = len;
    while (self->write_pos - self->read_pos < len && !self->writer_closed &&
           !canceled) {
        thread_cond_wait (&self->readable, &self->lock, CANCEL_WAIT);
        canceled = cancel && atomic_load (cancel);
    }
    canceled = canceled || (self->writer_closed && !self->complete);
    len = canceled ? 0 : min_size (len, self->write_pos - self->read_pos);
    if (full_block && len > 0 && self->read_pos % STREAM_PIPE_BLOCK == 0) {
        uint8_t **block = block_of (self, self->read_pos), *empty = *buf;
        *buf = *block;
        *block = NULL;
        consume (self, len, empty);
    } else
        copy_out (self, *buf, len);
    pthread_mutex_unlock (&self->lock);
    return canceled ? fail (err, DFS_ECANCELED, "canceled") : (ssize_t)len;
}

void stream_pipe_close_reader (stream_pipe_t *self)
{
    pthread_mutex_lock (&self->lock);
    self->reader_closed = true;
    pthread_cond_signal (&self->writable);
    pthread_mutex_unlock (&self->lock);
}
