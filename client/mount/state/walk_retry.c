/* SPDX-License-Identifier: MPL-2.0 */
/* Each calling thread has at most one record, which follows its lookups. */
#include "client/mount/state/walk_retry.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/map.h"
#include "common/memory.h"
#include "common/units.h"

/* A walk that does not end in an open leaves its record behind. */
#define PURGE_INTERVAL (600 * SEC)

typedef struct walk {
    pid_t thread;
    uint64_t node;      /* its ID, or 0 */
    uint64_t name;      /* hash of the last name */
    unsigned paths;     /* paths that remain, including the current one */
    bool last;          /* that name was the last of its path */
    bool repeated;      /* the kernel looks a name up twice if its node has changed */
    bool idle;          /* unused since the last purge */
} walk_t;

struct walk_retry {
    atomic_size_t n; /* lets most requests skip the lock */
    pthread_mutex_t lock;
    map_t *walks; /* by thread */
    uint64_t purge_at;
};

walk_retry_t *walk_retry_new (void)
{
    walk_retry_t *self = memory_zalloc (sizeof *self);

    pthread_mutex_init (&self->lock, NULL);
    self->walks = map_new (0);
    return self;
}

void walk_retry_destroy (walk_retry_t **self_p)
{
    walk_retry_t *self = *self_p;

    if (!self)
        return;
    map_destroy (&self->walks, free);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

static void remove_walk (walk_retry_t *self, pid_t thread)
{
    free (map_remove (self->walks, (uint64_t)thread));
    self->n = map_count (self->walks);
}

static void purge (walk_retry_t *self)
{
    size_t n;
    void **all = map_all (self->walks, &n);

    for (size_t i = 0; i < n; i++) {
        walk_t *walk = all[i];
        if (walk->idle)
            remove_walk (self, walk->thread);
        else
            walk->idle = true;
    }
    free (all);
    self->purge_at = clock_mono () + PURGE_INTERVAL;
}

void walk_retry_begin (walk_retry_t *self, pid_t thread, const node_t *node,
                       unsigned paths)
{
    walk_t *walk = memory_zalloc (sizeof *walk);

    *walk = (walk_t){.thread = thread, .node = node ? node->id : 0, .paths = paths};
    pthread_mutex_lock (&self->lock);
    if (clock_mono () >= self->purge_at)
        purge (self);
    remove_walk (self, thread);
    map_put (self->walks, (uint64_t)thread, walk);
    self->n = map_count (self->walks);
    pthread_mutex_unlock (&self->lock);
}

bool walk_retry_lookup (walk_retry_t *self, pid_t thread, dfs_at_t name)
{
    if (self->n == 0)
        return false;
    uint64_t hash =
        map_hash (name.inode) ^ map_hash_bytes (name.path, strlen (name.path));
    pthread_mutex_lock (&self->lock);
    walk_t *walk = map_get (self->walks, (uint64_t)thread);
    bool repeated = walk && walk->last && walk->name == hash && !walk->repeated;
    if (walk && walk->last && !repeated && --walk->paths == 0) {
        remove_walk (self, thread); /* this lookup belongs to a later system call */
        walk = NULL;
    }
    if (walk)
        *walk = (walk_t){
            .thread = thread, .name = hash, .paths = walk->paths, .repeated = repeated};
    pthread_mutex_unlock (&self->lock);
    return walk != NULL;
}

void walk_retry_found (walk_retry_t *self, pid_t thread, const node_t *node, bool last)
{
    pthread_mutex_lock (&self->lock);
    walk_t *walk = map_get (self->walks, (uint64_t)thread);
    if (walk) {
        walk->node = node ? node->id : 0;
        walk->last = last;
    }
    pthread_mutex_unlock (&self->lock);
}

bool walk_retry_reached (walk_retry_t *self, pid_t thread, const node_t *node, bool end)
{
    if (self->n == 0)
        return false;
    pthread_mutex_lock (&self->lock);
    const walk_t *walk = map_get (self->walks, (uint64_t)thread);
    bool reached = walk && walk->node == (node ? node->id : 0);
    if (end)
        remove_walk (self, thread);
    pthread_mutex_unlock (&self->lock);
    return reached;
}

void walk_retry_handover (walk_retry_t *self, handover_t *state)
{
    self->n = handover_number (state, self->n);
    for (size_t i = 0, cursor = 0; i < self->n; i++) {
        walk_t *walk = state->loading ? memory_zalloc (sizeof *walk)
                                      : map_next (self->walks, &cursor);
        HANDOVER (state, FIELD (walk->thread), FIELD (walk->node), FIELD (walk->name),
                  FIELD (walk->paths), FIELD (walk->last), FIELD (walk->repeated));
        if (state->loading)
            map_put (self->walks, (uint64_t)walk->thread, walk);
    }
}
