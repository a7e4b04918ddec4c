/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the buffer cache as a small stack. */
#include "client/lib/util/buffer_cache.h"

#include <pthread.h>
#include <stdlib.h>

#include "common/memory.h"

#define BUFFERS_MAX 8

struct buffer_cache {
    /* No thread waits for this lock, because it may stay locked forever after a fork. A
     * thread that finds it locked bypasses the cache. */
    pthread_mutex_t lock;
    void *buffers[BUFFERS_MAX];
    size_t n;
};

buffer_cache_t *buffer_cache_new (void)
{
    buffer_cache_t *self = memory_zalloc (sizeof *self);

    pthread_mutex_init (&self->lock, NULL);
    return self;
}

void buffer_cache_destroy (buffer_cache_t **self_p)
{
    buffer_cache_t *self = *self_p;

    if (!self)
        return;
    buffer_cache_trim (self);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

void *buffer_cache_get (buffer_cache_t *self)
{
    void *buffer = NULL;

    if (pthread_mutex_trylock (&self->lock) != 0)
        return NULL;
    if (self->n > 0)
        buffer = self->buffers[--self->n];
    pthread_mutex_unlock (&self->lock);
    return buffer;
}

void buffer_cache_put (buffer_cache_t *self, void *buffer)
{
    if (pthread_mutex_trylock (&self->lock) == 0) {
        if (self->n < BUFFERS_MAX) {
            self->buffers[self->n++] = buffer;
            buffer = NULL;
        }
        pthread_mutex_unlock (&self->lock);
    }
    free (buffer);
}

void buffer_cache_trim (buffer_cache_t *self)
{
    void *buffer;

    while ((buffer = buffer_cache_get (self)))
        free (buffer);
}
