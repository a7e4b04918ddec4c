/* SPDX-License-Identifier: MPL-2.0 */
/* A caller marks the slot of its directory as pending, wakes the task, and waits for a
 * limited time. */
#include "client/mount/background/statfs_cache.h"

#include <pthread.h>
#include <stdlib.h>
#include <time.h>

#include "client/mount/background/periodic_task.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"

#define MAX_AGE       (1 * SEC)
#define REPLY_TIMEOUT (2 * SEC)
#define SLOTS         64 /* one for each FUSE thread */
#define BLOCK         4096

typedef struct slot {
    uint64_t directory;
    uint32_t uid;
    uint64_t requested_at; /* monotonic */
    bool pending;          /* the task has yet to fill the slot */
    struct statvfs value;
} slot_t;

struct statfs_cache {
    dfs_t *dfs;
    periodic_task_t *task;
    pthread_mutex_t lock; /* protects the following members */
    pthread_cond_t filled;
    uint64_t busy_since; /* start of the task's current request; 0 if it is idle */
    slot_t slots[SLOTS];
};

static void convert (const dfs_space_t *space, struct statvfs *out)
{
    out->f_blocks = space->bytes / BLOCK;
    out->f_bfree = out->f_bavail = space->bytes_free / BLOCK;
    /* without a quota, only free space limits the files */
    out->f_ffree = out->f_favail =
        space->files_free < out->f_bfree ? space->files_free : out->f_bfree;
    out->f_files = space->files + out->f_ffree;
}

static uint64_t fill_slots (void *arg)
{
    statfs_cache_t *self = arg;
    dfs_space_t space;

    pthread_mutex_lock (&self->lock);
    for (slot_t *slot = self->slots; slot < self->slots + SLOTS; slot++) {
        if (!slot->pending)
            continue;
        self->busy_since = clock_mono ();
        pthread_mutex_unlock (&self->lock);
        dfs_set_author (slot->uid);
        int rc = dfs_statfs (self->dfs, (dfs_at_t){slot->directory, ""}, &space, NULL);
        pthread_mutex_lock (&self->lock);
        if (rc == 0)
            convert (&space, &slot->value);
        slot->pending = false;
        self->busy_since = 0;
        pthread_cond_broadcast (&self->filled);
    }
    pthread_mutex_unlock (&self->lock);
    return PERIODIC_TASK_SLEEP;
}

statfs_cache_t *statfs_cache_new (dfs_t *dfs)
{
    statfs_cache_t *self = memory_zalloc (sizeof *self);
    pthread_condattr_t clock;

    self->dfs = dfs;
    pthread_mutex_init (&self->lock, NULL);
    pthread_condattr_init (&clock);
    pthread_condattr_setclock (&clock, CLOCK_MONOTONIC);
    pthread_cond_init (&self->filled, &clock);
    pthread_condattr_destroy (&clock);
    self->task = periodic_task_new (dfs, fill_slots, self);
    return self;
}

void statfs_cache_destroy (statfs_cache_t **self_p)
{
    statfs_cache_t *self = *self_p;

    if (!self)
        return;
    periodic_task_destroy (&self->task);
    pthread_cond_destroy (&self->filled);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

/* Returns the newest figures of UID, for use while the cluster does not reply. Those of
 * other users would show their quotas. The caller holds the lock. */
static struct statvfs last_known (const statfs_cache_t *self, uint32_t uid)
{
    static const slot_t unknown = {
        .value = {.f_bsize = BLOCK, .f_frsize = BLOCK, .f_namemax = 255}};
    const slot_t *newest = &unknown;

    for (const slot_t *slot = self->slots; slot < self->slots + SLOTS; slot++)
        if (slot->uid == uid && slot->requested_at > newest->requested_at)
            newest = slot;
    return newest->value;
}

/* Returns the slot of DIRECTORY and UID, or reuses the oldest slot. Returns NULL if all
 * slots are waiting for the cluster. The caller holds the lock. */
static slot_t *find_slot (statfs_cache_t *self, uint64_t directory, uint32_t uid)
{
    slot_t *oldest = NULL;

    for (slot_t *slot = self->slots; slot < self->slots + SLOTS; slot++) {
        if (slot->directory == directory && slot->uid == uid)
            return slot;
        if (!slot->pending && (!oldest || slot->requested_at < oldest->requested_at))
            oldest = slot;
    }
    if (oldest)
        *oldest = (slot_t){
            .directory = directory, .uid = uid, .value = last_known (self, uid)};
    return oldest;
}

void statfs_cache_get (statfs_cache_t *self, uint64_t directory, uint32_t uid,
                       struct statvfs *out)
{
    uint64_t now = clock_mono ();

    pthread_mutex_lock (&self->lock);
    slot_t *slot = find_slot (self, directory, uid);
    if (slot && !slot->pending && now >= slot->requested_at + MAX_AGE) {
        slot->pending = true;
        slot->requested_at = now;
        periodic_task_wake (self->task);
    }
    uint64_t end = (self->busy_since ? self->busy_since : now) + REPLY_TIMEOUT;
    const struct timespec until = {(time_t)(end / SEC), (long)(end % SEC)};
    while (slot && slot->pending &&
           pthread_cond_timedwait (&self->filled, &self->lock, &until) == 0)
        continue;
    *out = slot && slot->directory == directory && slot->uid == uid
               ? slot->value
               : last_known (self, uid);
    pthread_mutex_unlock (&self->lock);
}
