/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/util/stream_pipe.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "common/thread/thread.h"
#include "common/units.h"

#define CANCEL_WAIT (100 * MS) /* how often a waiting reader looks at *CANCEL */

struct feed {
    pthread_mutex_t lock;
    pthread_cond_t room, bytes;
    size_t from, to; /* read and written so far */
    size_t wanted;   /* the reader need not wake for less */
    bool ended, whole, refused;
    /* Those with bytes, each in the place of its number modulo STREAM_PIPE_BLOCKS; and those
     * that were read: the last one, which is still in the core's cache, is written
     * first. */
    uint8_t *blocks[STREAM_PIPE_BLOCKS], *unused[STREAM_PIPE_BLOCKS];
    size_t n_unused;
};

stream_pipe_t *stream_pipe_new (uint8_t *first, size_t n)
{
    stream_pipe_t *self = calloc (1, sizeof *self);

    assert (self && n <= STREAM_PIPE_BLOCK);
    self->blocks[0] = first;
    self->to = n;
    pthread_mutex_init (&self->lock, NULL);
    pthread_cond_init (&self->room, NULL);
    thread_cond_init (&self->bytes);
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
    pthread_cond_destroy (&self->room);
    pthread_cond_destroy (&self->bytes);
    free (self);
    *self_p = NULL;
}

static size_t least (size_t a, size_t b)
{
    return a < b ? a : b;
}

/* Where the block is that has byte AT. */
static uint8_t **block_of (stream_pipe_t *self, size_t at)
{
    return &self->blocks[at / STREAM_PIPE_BLOCK % STREAM_PIPE_BLOCKS];
}

static uint8_t *new_block (stream_pipe_t *self)
{
    if (self->n_unused > 0)
        return self->unused[--self->n_unused];
    uint8_t *block = malloc (STREAM_PIPE_BLOCK);
    assert (block);
    return block;
}

bool stream_pipe_write (stream_pipe_t *self, const void *data, size_t len)
{
    const uint8_t *next = data;

    pthread_mutex_lock (&self->lock);
    while (len > 0 && !self->refused) {
        if (self->to / STREAM_PIPE_BLOCK - self->from / STREAM_PIPE_BLOCK == STREAM_PIPE_BLOCKS) {
            pthread_cond_wait (&self->room, &self->lock);
            continue;
        }
        uint8_t **block = block_of (self, self->to);
        if (!*block)
            *block = new_block (self);
        uint8_t *into = *block + self->to % STREAM_PIPE_BLOCK;
        size_t n = least (len, STREAM_PIPE_BLOCK - self->to % STREAM_PIPE_BLOCK);
        /* The reader does not look at what is not there yet. */
        pthread_mutex_unlock (&self->lock);
        memcpy (into, next, n);
        pthread_mutex_lock (&self->lock);
        next += n;
        len -= n;
        self->to += n;
        if (self->to - self->from >= self->wanted)
            pthread_cond_signal (&self->bytes);
    }
    bool refused = self->refused;
    pthread_mutex_unlock (&self->lock);
    return !refused;
}

void stream_pipe_close_writer (stream_pipe_t *self, bool whole)
{
    pthread_mutex_lock (&self->lock);
    self->ended = true;
    self->whole = whole;
    pthread_cond_signal (&self->bytes);
    pthread_mutex_unlock (&self->lock);
}

/* N bytes were read, after which BLOCK has none. */
static void done_with (stream_pipe_t *self, size_t n, uint8_t *block)
{
    self->from += n;
    if (!block)
        return;
    self->unused[self->n_unused++] = block;
    pthread_cond_signal (&self->room);
}

static void copy (stream_pipe_t *self, uint8_t *buf, size_t len)
{
    while (len > 0) {
        uint8_t **block = block_of (self, self->from), *read = NULL;
        const uint8_t *bytes = *block + self->from % STREAM_PIPE_BLOCK;
        size_t n = least (len, STREAM_PIPE_BLOCK - self->from % STREAM_PIPE_BLOCK);
        /* The writer does not touch what was not read yet. */
        pthread_mutex_unlock (&self->lock);
        memcpy (buf, bytes, n);
        pthread_mutex_lock (&self->lock);
        if ((self->from + n) % STREAM_PIPE_BLOCK == 0) {
            read = *block;
            *block = NULL;
        }
        done_with (self, n, read);
        buf += n;
        len -= n;
    }
}

ssize_t stream_pipe_read (stream_pipe_t *self, uint8_t **buf, size_t len, const atomic_bool *cancel,
                   dfs_error_t *err)
{
    bool given_up = false, whole_block = len == STREAM_PIPE_BLOCK;

    assert (len <= STREAM_PIPE_BLOCK);
    pthread_mutex_lock (&self->lock);
    self->wanted = len;
    while (self->to - self->from < len && !self->ended && !given_up) {
        thread_cond_wait (&self->bytes, &self->lock, CANCEL_WAIT);
        given_up = cancel && atomic_load (cancel);
    }
    given_up = given_up || (self->ended && !self->whole);
    len = given_up ? 0 : least (len, self->to - self->from);
    if (whole_block && len > 0 && self->from % STREAM_PIPE_BLOCK == 0) {
        uint8_t **block = block_of (self, self->from), *empty = *buf;
        *buf = *block;
        *block = NULL;
        done_with (self, len, empty);
    } else
        copy (self, *buf, len);
    pthread_mutex_unlock (&self->lock);
    return given_up ? fail (err, DFS_ECANCELED, "canceled") : (ssize_t)len;
}

void stream_pipe_close_reader (stream_pipe_t *self)
{
    pthread_mutex_lock (&self->lock);
    self->refused = true;
    pthread_cond_signal (&self->room);
    pthread_mutex_unlock (&self->lock);
}
