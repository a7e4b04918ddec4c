/* SPDX-License-Identifier: MPL-2.0 */
/* The pool is an array of reference-counted backends. Each release evicts at most one
 * idle backend. */
#include "client/gateway/cluster/backend_pool.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"

#define IDLE_TIMEOUT (60 * SEC) /* a backend may be closed after this idle time */
#define MAX_ENTRIES  64         /* with more entries, idle backends close at once */
/* The bytes that all backends together may have read from workers and not yet sent.
 * Clients can be slow. */
#define READ_BUDGET (256 * MIB)

typedef struct pool_entry {
    char *as; /* owned */
    backend_t *backend;
    unsigned refs;     /* requests that use the backend */
    uint64_t released; /* time of the last release */
} pool_entry_t;

struct backend_pool {
    const char *config, *user;
    pthread_mutex_t lock; /* guards the following members */
    pool_entry_t *entries;
    size_t n, cap;
};

backend_pool_t *backend_pool_new (const char *config, const char *user)
{
    backend_pool_t *self = memory_zalloc (sizeof *self);
    self->config = config;
    self->user = user;
    pthread_mutex_init (&self->lock, NULL);
    return self;
}

static void clear (pool_entry_t *entry)
{
    backend_destroy (&entry->backend);
    if (entry->as)
        explicit_bzero (entry->as, strlen (entry->as));
    free (entry->as);
}

void backend_pool_destroy (backend_pool_t **self_p)
{
    backend_pool_t *self = *self_p;
    if (!self)
        return;
    *self_p = NULL;
    for (size_t i = 0; i < self->n; i++)
        clear (&self->entries[i]);
    free (self->entries);
    pthread_mutex_destroy (&self->lock);
    free (self);
}

/* Removes and returns the entry that has been idle longest, if it has timed out or the
 * pool is too large. Otherwise returns an empty entry. The caller holds the lock. */
static pool_entry_t evict_idle (backend_pool_t *self)
{
    pool_entry_t found = {0};
    size_t oldest = self->n;
    for (size_t i = 0; i < self->n; i++)
        if (self->entries[i].refs == 0 &&
            (oldest == self->n ||
             self->entries[i].released < self->entries[oldest].released))
            oldest = i;
    if (oldest == self->n ||
        (self->n <= MAX_ENTRIES &&
         clock_mono () - self->entries[oldest].released < IDLE_TIMEOUT))
        return found;
    found = self->entries[oldest];
    self->entries[oldest] = self->entries[--self->n];
    return found;
}

/* Divides the read budget equally among the backends in use. The caller holds the
 * lock. */
static void share_reads (const backend_pool_t *self)
{
    size_t n = 0;
    for (size_t i = 0; i < self->n; i++)
        n += self->entries[i].refs > 0;
    for (size_t i = 0; i < self->n; i++)
        backend_limit_reads (self->entries[i].backend, READ_BUDGET / (n ? n : 1));
}

backend_t *backend_pool_acquire (backend_pool_t *self, const char *as)
{
    size_t i = 0;
    pthread_mutex_lock (&self->lock);
    while (i < self->n && strcmp (self->entries[i].as, as) != 0)
        i++;
    if (i == self->n) {
        if (self->n == self->cap) {
            self->cap = self->cap ? 2 * self->cap : 16;
            self->entries =
                memory_realloc (self->entries, self->cap * sizeof *self->entries);
        }
        pool_entry_t *entry = &self->entries[self->n++];
        *entry = (pool_entry_t){.as = memory_strdup (as)};
        entry->backend = backend_new (self->config, self->user, entry->as);
    }
    backend_t *backend = self->entries[i].backend;
    if (self->entries[i].refs++ == 0)
        share_reads (self);
    pthread_mutex_unlock (&self->lock);
    return backend;
}

void backend_pool_release (backend_pool_t *self, backend_t **backend_p)
{
    pthread_mutex_lock (&self->lock);
    for (size_t i = 0; i < self->n; i++)
        if (self->entries[i].backend == *backend_p) {
            self->entries[i].released = clock_mono ();
            if (--self->entries[i].refs == 0)
                share_reads (self);
        }
    pool_entry_t idle = evict_idle (self);
    pthread_mutex_unlock (&self->lock);
    *backend_p = NULL;
    clear (&idle); /* outside the lock, because closing can be slow */
}
