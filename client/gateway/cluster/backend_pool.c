/* SPDX-License-Identifier: MPL-2.0 */
#include "client/gateway/cluster/backend_pool.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/units.h"

#define IDLE (60 * SEC) /* then its handle is closed */
#define MANY 64         /* with more of them, at once */
/* What all together read of the workers and have not sent yet: clients may be slow. */
#define READS (256 * MIB)

typedef struct guest {
    char *as; /* owned */
    backend_t *store;
    unsigned users; /* requests that have it */
    uint64_t left;  /* when the last one gave it back */
} guest_t;

struct backend_pool {
    const char *config, *user;
    pthread_mutex_t lock; /* what follows */
    guest_t *all;
    size_t n, cap;
};

backend_pool_t *backend_pool_new (const char *config, const char *user)
{
    backend_pool_t *self = calloc (1, sizeof *self);
    assert (self);
    self->config = config;
    self->user = user;
    pthread_mutex_init (&self->lock, NULL);
    return self;
}

static void clear (guest_t *guest)
{
    backend_destroy (&guest->store);
    if (guest->as)
        explicit_bzero (guest->as, strlen (guest->as));
    free (guest->as);
}

void backend_pool_destroy (backend_pool_t **self_p)
{
    backend_pool_t *self = *self_p;
    if (!self)
        return;
    *self_p = NULL;
    for (size_t i = 0; i < self->n; i++)
        clear (&self->all[i]);
    free (self->all);
    pthread_mutex_destroy (&self->lock);
    free (self);
}

/* With the lock: takes out the one that has been idle for longest, if that is too long;
 * else there is none in it. */
static guest_t take_idle (backend_pool_t *self)
{
    guest_t found = {0};
    size_t oldest = self->n;
    for (size_t i = 0; i < self->n; i++)
        if (self->all[i].users == 0 &&
            (oldest == self->n || self->all[i].left < self->all[oldest].left))
            oldest = i;
    if (oldest == self->n ||
        (self->n <= MANY && clock_mono () - self->all[oldest].left < IDLE))
        return found;
    found = self->all[oldest];
    self->all[oldest] = self->all[--self->n];
    return found;
}

/* With the lock: who reads now has an equal share of the memory for it. */
static void share_reads (const backend_pool_t *self)
{
    size_t n = 0;
    for (size_t i = 0; i < self->n; i++)
        n += self->all[i].users > 0;
    for (size_t i = 0; i < self->n; i++)
        backend_limit_reads (self->all[i].store, READS / (n ? n : 1));
}

backend_t *backend_pool_acquire (backend_pool_t *self, const char *as)
{
    size_t i = 0;
    pthread_mutex_lock (&self->lock);
    while (i < self->n && strcmp (self->all[i].as, as) != 0)
        i++;
    if (i == self->n) {
        if (self->n == self->cap) {
            self->cap = self->cap ? 2 * self->cap : 16;
            self->all = realloc (self->all, self->cap * sizeof *self->all);
            assert (self->all);
        }
        guest_t *guest = &self->all[self->n++];
        *guest = (guest_t){.as = strdup (as)};
        assert (guest->as);
        guest->store = backend_new (self->config, self->user, guest->as);
    }
    backend_t *store = self->all[i].store;
    if (self->all[i].users++ == 0)
        share_reads (self);
    pthread_mutex_unlock (&self->lock);
    return store;
}

void backend_pool_release (backend_pool_t *self, backend_t **backend_p)
{
    pthread_mutex_lock (&self->lock);
    for (size_t i = 0; i < self->n; i++)
        if (self->all[i].store == *backend_p) {
            self->all[i].left = clock_mono ();
            if (--self->all[i].users == 0)
                share_reads (self);
        }
    guest_t idle = take_idle (self);
    pthread_mutex_unlock (&self->lock);
    *backend_p = NULL;
    clear (&idle); /* it may take a while: others go on */
}
