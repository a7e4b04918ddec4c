/* SPDX-License-Identifier: MPL-2.0 */
/* The candidates are kept in a direct-mapped table of a fixed size. Merging is only an
 * optimization, so a file may evict another file from its slot. */
#include "client/mount/background/extent_merge.h"

#include <assert.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>

#include "client/mount/background/periodic_task.h"
#include "common/clock.h"
#include "common/map.h"
#include "common/units.h"

#define SLOTS       4096
#define SMALL_WRITE (64 * KIB)
/* A file that is written continuously, such as a log, is merged after this many idle
 * periods. */
#define MAX_DELAY_FACTOR 6

/* A slot holds the most recently written of the files that hash to it. */
typedef struct slot {
    uint64_t inode;          /* 0 if the slot is empty */
    uint64_t last_write_at;  /* monotonic */
    uint64_t first_write_at; /* monotonic; the first write since the last merge */
} slot_t;

struct extent_merge {
    dfs_t *dfs;
    node_table_t *nodes;
    open_files_t *open_files;
    uint64_t idle_ns;
    periodic_task_t *task; /* NULL if merging is disabled */
    pthread_mutex_t lock;  /* protects the slots */
    slot_t slots[SLOTS];
};

/* Makes INODE a candidate that has been fragmented for at least AGE ns. */
static void schedule_merge (extent_merge_t *self, uint64_t inode, uint64_t age)
{
    slot_t *slot = &self->slots[map_hash (inode) % SLOTS];
    uint64_t now = clock_mono ();

    pthread_mutex_lock (&self->lock);
    if (slot->inode != inode || now - slot->first_write_at < age)
        slot->first_write_at = now - age;
    slot->inode = inode;
    slot->last_write_at = now;
    pthread_mutex_unlock (&self->lock);
}

/* Commits the buffered writes of INODE. Returns false if they cannot be committed. */
static bool commit_buffered (extent_merge_t *self, uint64_t inode)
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
    bool committed = commit_buffered (self, inode);
    dfs_file_t *file =
        dfs_file_open_at (self->dfs, (dfs_at_t){inode, ""}, O_RDWR, NULL, NULL);

    if (!file) /* the file was deleted */
        return;
    if (!committed || dfs_file_merge (file, NULL) == DFS_ECONFLICT)
        /* still being written */
        schedule_merge (self, inode, (MAX_DELAY_FACTOR - 1) * self->idle_ns);
    dfs_file_close (&file);
}

/* Removes the next file that is due from the table. Returns its inode, or 0 if no file
 * is due. */
static uint64_t pop_due (extent_merge_t *self)
{
    uint64_t inode = 0;

    pthread_mutex_lock (&self->lock);
    uint64_t now = clock_mono ();
    for (size_t i = 0; i < SLOTS && inode == 0; i++) {
        slot_t *slot = &self->slots[i];
        if (slot->inode != 0 &&
            (now - slot->last_write_at >= self->idle_ns ||
             now - slot->first_write_at >= MAX_DELAY_FACTOR * self->idle_ns)) {
            inode = slot->inode;
            slot->inode = 0;
        }
    }
    pthread_mutex_unlock (&self->lock);
    return inode;
}

static uint64_t merge_next (void *arg)
{
    extent_merge_t *self = arg;
    uint64_t inode = pop_due (self);

    if (inode == 0)
        return self->idle_ns / 4 + SEC / 10;
    merge_file (self, inode);
    return 0;
}

extent_merge_t *extent_merge_new (dfs_t *dfs, node_table_t *nodes,
                                  open_files_t *open_files, uint64_t idle_ns)
{
    extent_merge_t *self = calloc (1, sizeof *self);
    assert (self);
    self->dfs = dfs;
    self->nodes = nodes;
    self->open_files = open_files;
    self->idle_ns = idle_ns;
    pthread_mutex_init (&self->lock, NULL);
    if (idle_ns > 0)
        self->task = periodic_task_new (dfs, merge_next, self);
    return self;
}

void extent_merge_destroy (extent_merge_t **self_p)
{
    extent_merge_t *self = *self_p;
    if (!self)
        return;
    periodic_task_destroy (&self->task);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

void extent_merge_note_write (extent_merge_t *self, uint64_t inode, size_t length)
{
    if (self->idle_ns > 0 && length < SMALL_WRITE)
        schedule_merge (self, inode, 0);
}
