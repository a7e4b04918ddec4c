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
    /* Those with bytes, each in the place of its number modulo FEED_AHEAD; and those
     * that were read: the last one, which is still in the core's cache, is written
     * first. */
    uint8_t *blocks[FEED_AHEAD], *unused[FEED_AHEAD];
    size_t n_unused;
};

feed_t *feed_new (uint8_t *first, size_t n)
{
    feed_t *self = calloc (1, sizeof *self);

    assert (self && n <= FEED_BLOCK);
    self->blocks[0] = first;
    self->to = n;
    pthread_mutex_init (&self->lock, NULL);
    pthread_cond_init (&self->room, NULL);
    thread_cond_init (&self->bytes);
    return self;
}

void feed_destroy (feed_t **self_p)
{
    feed_t *self = *self_p;

    if (!self)
        return;
    for (size_t i = 0; i < FEED_AHEAD; i++)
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
static uint8_t **block_of (feed_t *self, size_t at)
{
    return &self->blocks[at / FEED_BLOCK % FEED_AHEAD];
}

static uint8_t *new_block (feed_t *self)
{
    if (self->n_unused > 0)
        return self->unused[--self->n_unused];
    uint8_t *block = malloc (FEED_BLOCK);
    assert (block);
    return block;
}

bool feed_write (feed_t *self, const void *data, size_t len)
{
    const uint8_t *next = data;

    pthread_mutex_lock (&self->lock);
    while (len > 0 && !self->refused) {
        if (self->to / FEED_BLOCK - self->from / FEED_BLOCK == FEED_AHEAD) {
            pthread_cond_wait (&self->room, &self->lock);
            continue;
        }
        uint8_t **block = block_of (self, self->to);
        if (!*block)
            *block = new_block (self);
        uint8_t *into = *block + self->to % FEED_BLOCK;
        size_t n = least (len, FEED_BLOCK - self->to % FEED_BLOCK);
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

void feed_end (feed_t *self, bool whole)
{
    pthread_mutex_lock (&self->lock);
    self->ended = true;
    self->whole = whole;
    pthread_cond_signal (&self->bytes);
    pthread_mutex_unlock (&self->lock);
}

/* N bytes were read, after which BLOCK has none. */
static void done_with (feed_t *self, size_t n, uint8_t *block)
{
    self->from += n;
    if (!block)
        return;
    self->unused[self->n_unused++] = block;
    pthread_cond_signal (&self->room);
}

static void copy (feed_t *self, uint8_t *buf, size_t len)
{
    while (len > 0) {
        uint8_t **block = block_of (self, self->from), *read = NULL;
        const uint8_t *bytes = *block + self->from % FEED_BLOCK;
        size_t n = least (len, FEED_BLOCK - self->from % FEED_BLOCK);
        /* The writer does not touch what was not read yet. */
        pthread_mutex_unlock (&self->lock);
        memcpy (buf, bytes, n);
        pthread_mutex_lock (&self->lock);
        if ((self->from + n) % FEED_BLOCK == 0) {
            read = *block;
            *block = NULL;
        }
        done_with (self, n, read);
        buf += n;
        len -= n;
    }
}

ssize_t feed_read (feed_t *self, uint8_t **buf, size_t len, const atomic_bool *cancel,
                   dfs_error_t *err)
{
    bool given_up = false, whole_block = len == FEED_BLOCK;

    assert (len <= FEED_BLOCK);
    pthread_mutex_lock (&self->lock);
    self->wanted = len;
    while (self->to - self->from < len && !self->ended && !given_up) {
        thread_cond_wait (&self->bytes, &self->lock, CANCEL_WAIT);
        given_up = cancel && atomic_load (cancel);
    }
    given_up = given_up || (self->ended && !self->whole);
    len = given_up ? 0 : least (len, self->to - self->from);
    if (whole_block && len > 0 && self->from % FEED_BLOCK == 0) {
        uint8_t **block = block_of (self, self->from), *empty = *buf;
        *buf = *block;
        *block = NULL;
        done_with (self, len, empty);
    } else
        copy (self, *buf, len);
    pthread_mutex_unlock (&self->lock);
    return given_up ? fail (err, DFS_ECANCELED, "canceled") : (ssize_t)len;
}

void feed_refuse (feed_t *self)
{
    pthread_mutex_lock (&self->lock);
    self->refused = true;
    pthread_cond_signal (&self->room);
    pthread_mutex_unlock (&self->lock);
}
