/* SPDX-License-Identifier: MPL-2.0 */
#include "client/mount/background/extent_merge.h"

#include <assert.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>

#include "client/mount/background/periodic_task.h"
#include "common/clock.h"
#include "common/map.h"
#include "common/units.h"

#define PLACES 4096
#define SMALL  (64 * KIB)
#define LATEST 6 /* times as long for a file that is written all the time, as a log */

/* The latest of the files that share it. */
typedef struct place {
    uint64_t inode; /* 0: none */
    uint64_t at;    /* monotonic: it was written last */
    uint64_t since; /* … and first, after it was put together */
} place_t;

struct merge {
    dfs_t *dfs;
    node_table_t *nodes;
    open_files_t *open_files;
    uint64_t after;
    periodic_task_t *thread;     /* NULL: nothing is put together */
    pthread_mutex_t lock; /* of what follows */
    place_t places[PLACES];
};

/* INODE has had pieces for AGE at least. */
static void note (extent_merge_t *self, uint64_t inode, uint64_t age)
{
    place_t *place = &self->places[map_hash (inode) % PLACES];
    uint64_t now = clock_mono ();

    pthread_mutex_lock (&self->lock);
    if (place->inode != inode || now - place->since < age)
        place->since = now - age;
    place->inode = inode;
    place->at = now;
    pthread_mutex_unlock (&self->lock);
}

/* Commits the pieces of INODE that are still in memory. Returns false if it cannot. */
static bool commit_pieces (extent_merge_t *self, uint64_t inode)
{
    node_t *node = node_table_find (self->nodes, inode);
    open_file_t *file = node ? open_files_find (self->open_files, node) : NULL;
    bool done = !file || (!file->rewriting && open_files_commit (file, NULL) == 0);

    if (file)
        open_files_put (self->open_files, file);
    if (node)
        node_table_put (self->nodes, node, 1);
    return done;
}

static void merge_file (extent_merge_t *self, uint64_t inode)
{
    bool committed = commit_pieces (self, inode);
    dfs_file_t *file =
        dfs_file_open_at (self->dfs, (dfs_at_t){inode, ""}, O_RDWR, NULL, NULL);

    if (!file) /* it is gone */
        return;
    if (!committed || dfs_file_merge (file, NULL) == DFS_ECONFLICT)
        note (self, inode, (LATEST - 1) * self->after); /* it is being written */
    dfs_file_close (&file);
}

/* The next file that is due; 0: none. */
static uint64_t take_due (extent_merge_t *self)
{
    uint64_t inode = 0;

    pthread_mutex_lock (&self->lock);
    uint64_t now = clock_mono ();
    for (size_t i = 0; i < PLACES && inode == 0; i++) {
        place_t *place = &self->places[i];
        if (place->inode != 0 && (now - place->at >= self->after ||
                                  now - place->since >= LATEST * self->after)) {
            inode = place->inode;
            place->inode = 0;
        }
    }
    pthread_mutex_unlock (&self->lock);
    return inode;
}

static uint64_t merge_next (void *arg)
{
    extent_merge_t *self = arg;
    uint64_t inode = take_due (self);

    if (inode == 0)
        return self->after / 4 + SEC / 10;
    merge_file (self, inode);
    return 0;
}

extent_merge_t *extent_merge_new (dfs_t *dfs, node_table_t *nodes, open_files_t *open_files, uint64_t after)
{
    extent_merge_t *self = calloc (1, sizeof *self);
    assert (self);
    self->dfs = dfs;
    self->nodes = nodes;
    self->open_files = open_files;
    self->after = after;
    pthread_mutex_init (&self->lock, NULL);
    if (after > 0)
        self->thread = periodic_task_new (dfs, merge_next, self);
    return self;
}

void extent_merge_destroy (extent_merge_t **self_p)
{
    extent_merge_t *self = *self_p;
    if (!self)
        return;
    periodic_task_destroy (&self->thread);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

void extent_merge_note_write (extent_merge_t *self, uint64_t inode, size_t length)
{
    if (self->after > 0 && length < SMALL)
        note (self, inode, 0);
}
