/* SPDX-License-Identifier: MPL-2.0 */
/* The candidates are kept in a set-associative table of a fixed size. If a set is full,
 * the file with the fewest fragments leaves it. A merged file keeps its slot, so that a
 * sequential read can make it due again. */
#include "client/mount/background/extent_merge.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/mount/background/periodic_task.h"
#include "common/clock.h"
#include "common/map.h"
#include "common/memory.h"
#include "common/thread/thread.h"
#include "common/units.h"

#define SLOTS       4096
#define WAYS        8
#define SMALL_WRITE (64 * KIB)
#define READ_SLACK  (4 * MIB) /* sequential reads may arrive this far out of order */
/* A file that is written continuously, such as a log, is merged after this many idle
 * periods. */
#define MAX_DELAY_FACTOR 6
/* After the unmount, files with so many fragments are merged, for at most this time. */
#define EXIT_FRAGMENTS 64
#define EXIT_TIMEOUT   (5 * SEC)

typedef struct slot {
    uint64_t inode;           /* 0 if the slot is empty */
    uint64_t last_write_at;   /* monotonic; 0 if no merge is pending */
    uint64_t first_write_at;  /* monotonic; the first write since the last merge */
    uint64_t fragments;       /* the small writes that began a new extent */
    uint64_t end;             /* of the last small write */
    uint64_t from, to, bytes; /* the range and the total of the latest nearby reads */
    uint64_t read_from, read_to; /* the longest such range that was read densely */
} slot_t;

struct extent_merge {
    dfs_t *dfs;
    node_table_t *nodes;
    open_files_t *open_files;
    uint64_t idle_ns;
    periodic_task_t *task; /* NULL if merging is disabled */
    pthread_mutex_t lock;  /* protects the following members */
    bool exiting, drained;
    pthread_cond_t became_drained;
    slot_t slots[SLOTS];
};

/* Returns the slot of INODE, or else the one to replace. The caller holds the lock. */
static slot_t *find_slot (extent_merge_t *self, uint64_t inode)
{
    slot_t *set = &self->slots[map_hash (inode) % (SLOTS / WAYS) * WAYS], *slot = set;

    for (size_t i = 1; i < WAYS && slot->inode != inode; i++)
        if (set[i].inode == inode || !set[i].inode ||
            set[i].fragments < slot->fragments)
            slot = &set[i];
    return slot;
}

/* Makes INODE a candidate, and returns its slot. The caller holds the lock. */
static slot_t *claim_slot (extent_merge_t *self, uint64_t inode)
{
    slot_t *slot = find_slot (self, inode);
    const uint64_t now = clock_mono ();

    if (slot->inode != inode)
        *slot = (slot_t){.inode = inode, .end = UINT64_MAX};
    if (!slot->last_write_at)
        slot->first_write_at = now;
    slot->last_write_at = now;
    return slot;
}

/* Tries the file of OLD again after one idle period. */
static void postpone (extent_merge_t *self, const slot_t *old)
{
    pthread_mutex_lock (&self->lock);
    if (!self->exiting) {
        slot_t *slot = claim_slot (self, old->inode);
        slot->fragments += old->fragments;
        slot->read_from = old->read_from;
        slot->read_to = old->read_to;
        slot->first_write_at =
            slot->last_write_at - (MAX_DELAY_FACTOR - 1) * self->idle_ns;
    }
    pthread_mutex_unlock (&self->lock);
}

/* Commits the buffered writes of INODE. Returns false if they cannot be committed. */
static bool commit_buffered (extent_merge_t *self, uint64_t inode)
{
    node_t *node = node_table_find (self->nodes, inode);
    open_file_t *file = node ? open_files_find (self->open_files, node) : NULL;
    bool done = !file ||
                (!open_file_is_rewriting (file) && open_files_commit (file, NULL) == 0);

    if (file)
        open_files_put (self->open_files, file);
    if (node)
        node_table_put (self->nodes, node, 1);
    return done;
}

static void merge_file (extent_merge_t *self, const slot_t *slot)
{
    const uint64_t inode = slot->inode;
    bool committed = commit_buffered (self, inode);
    dfs_file_t *file =
        dfs_file_open_at (self->dfs, (dfs_at_t){inode, ""}, O_RDWR, NULL, NULL);

    if (!file) /* the file was deleted */
        return;
    if (!committed || dfs_file_merge_dense (file, slot->read_from, slot->read_to,
                                            NULL) == DFS_ECONFLICT)
        postpone (self, slot); /* it is still being written */
    dfs_file_close (&file);
}

static bool is_due (const extent_merge_t *self, const slot_t *slot, uint64_t now)
{
    if (self->exiting)
        return slot->fragments >= EXIT_FRAGMENTS;
    return slot->last_write_at != 0 &&
           (now - slot->last_write_at >= self->idle_ns ||
            now - slot->first_write_at >= MAX_DELAY_FACTOR * self->idle_ns);
}

/* Returns the most fragmented file that is due, or NULL. The caller holds the lock. */
static slot_t *find_due (extent_merge_t *self)
{
    const uint64_t now = clock_mono ();
    slot_t *best = NULL;

    for (slot_t *slot = self->slots; slot < self->slots + SLOTS; slot++)
        if (is_due (self, slot, now) && (!best || slot->fragments > best->fragments))
            best = slot;
    return best;
}

static uint64_t merge_next (void *arg)
{
    extent_merge_t *self = arg;
    slot_t next = {0};

    pthread_mutex_lock (&self->lock);
    slot_t *due = find_due (self);
    if (due) {
        next = *due;
        *due = (slot_t){.inode = next.inode, .end = UINT64_MAX};
    } else if (self->exiting) {
        self->drained = true;
        pthread_cond_signal (&self->became_drained);
    }
    pthread_mutex_unlock (&self->lock);
    if (!due)
        return self->idle_ns / 4 + SEC / 10;
    merge_file (self, &next);
    return 0;
}

static void drain (extent_merge_t *self)
{
    pthread_mutex_lock (&self->lock);
    self->exiting = true;
    self->drained = !find_due (self);
    periodic_task_wake (self->task);
    while (!self->drained &&
           thread_cond_wait (&self->became_drained, &self->lock, EXIT_TIMEOUT))
        continue;
    pthread_mutex_unlock (&self->lock);
}

extent_merge_t *extent_merge_new (dfs_t *dfs, node_table_t *nodes,
                                  open_files_t *open_files, uint64_t idle_ns)
{
    extent_merge_t *self = memory_zalloc (sizeof *self);
    self->dfs = dfs;
    self->nodes = nodes;
    self->open_files = open_files;
    self->idle_ns = idle_ns;
    pthread_mutex_init (&self->lock, NULL);
    thread_cond_init (&self->became_drained);
    if (idle_ns > 0)
        self->task = periodic_task_new (dfs, merge_next, self);
    return self;
}

void extent_merge_destroy (extent_merge_t **self_p)
{
    extent_merge_t *self = *self_p;
    if (!self)
        return;
    if (self->task)
        drain (self);
    periodic_task_destroy (&self->task);
    pthread_cond_destroy (&self->became_drained);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

void extent_merge_note_write (extent_merge_t *self, const open_file_t *file,
                              uint64_t offset, size_t length)
{
    if (self->idle_ns == 0 || length >= SMALL_WRITE)
        return;
    pthread_mutex_lock (&self->lock);
    slot_t *slot = claim_slot (self, file->node->inode);
    slot->fragments += !file->dirty_since || offset != slot->end;
    slot->end = offset + length;
    pthread_mutex_unlock (&self->lock);
}

void extent_merge_note_read (extent_merge_t *self, uint64_t inode, uint64_t offset,
                             size_t length)
{
    pthread_mutex_lock (&self->lock);
    slot_t *slot = find_slot (self, inode);
    if (slot->inode == inode) {
        if (offset + READ_SLACK < slot->to || offset > slot->to + READ_SLACK)
            slot->bytes = 0;
        slot->from = slot->bytes ? MIN (slot->from, offset) : offset;
        slot->to = MAX (slot->bytes ? slot->to : 0, offset + length);
        slot->bytes += length;
        /* The kernel may have some of the pages. */
        const uint64_t range = slot->to - slot->from;
        if (range > SMALL_WRITE && slot->bytes >= range / 2 &&
            range > slot->read_to - slot->read_from) {
            slot->read_from = slot->from;
            slot->read_to = slot->to;
            claim_slot (self, inode);
        }
    }
    pthread_mutex_unlock (&self->lock);
}
