/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/util/buffer_cache.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>

#define KEPT 8

struct spares {
    /* Nobody waits for it, who finds it busy does without: after a fork it may be so
     * for ever. */
    pthread_mutex_t lock;
    void *buffers[KEPT];
    size_t n;
};

spares_t *spares_new (void)
{
    spares_t *self = calloc (1, sizeof *self);

    assert (self);
    pthread_mutex_init (&self->lock, NULL);
    return self;
}

void spares_destroy (spares_t **self_p)
{
    spares_t *self = *self_p;

    if (!self)
        return;
    spares_trim (self);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

void *spares_take (spares_t *self)
{
    void *buffer = NULL;

    if (pthread_mutex_trylock (&self->lock) != 0)
        return NULL;
    if (self->n > 0)
        buffer = self->buffers[--self->n];
    pthread_mutex_unlock (&self->lock);
    return buffer;
}

void spares_give (spares_t *self, void *buffer)
{
    if (pthread_mutex_trylock (&self->lock) == 0) {
        if (self->n < KEPT) {
            self->buffers[self->n++] = buffer;
            buffer = NULL;
        }
        pthread_mutex_unlock (&self->lock);
    }
    free (buffer);
}

void spares_trim (spares_t *self)
{
    void *buffer;

    while ((buffer = spares_take (self)))
        free (buffer);
}
