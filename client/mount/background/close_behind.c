/* SPDX-License-Identifier: MPL-2.0 */
/* The pending commits form a queue, and waiting threads remove them from its head. */
#include "client/mount/background/close_behind.h"

#include <pthread.h>
#include <stdlib.h>

#include "common/memory.h"

#define FILES_MAX 256

typedef struct pending {
    close_behind_t *close_behind;
    open_file_t *file;
    dfs_op_t *op;
    struct pending *next;
} pending_t;

struct close_behind {
    dfs_t *dfs;
    open_files_t *open_files;
    /* Held while a thread waits. When it is free, every commit that has left the queue
     * has ended. */
    pthread_mutex_t wait_lock;
    pthread_mutex_t lock;
    pending_t *head, **tail; /* in the order of the closes */
    size_t n;
};

close_behind_t *close_behind_new (dfs_t *dfs, open_files_t *open_files)
{
    close_behind_t *self = memory_zalloc (sizeof *self);
    self->dfs = dfs;
    self->open_files = open_files;
    self->tail = &self->head;
    pthread_mutex_init (&self->wait_lock, NULL);
    pthread_mutex_init (&self->lock, NULL);
    return self;
}

void close_behind_destroy (close_behind_t **self_p)
{
    close_behind_t *self = *self_p;
    if (!self)
        return;
    close_behind_drain (self);
    pthread_mutex_destroy (&self->lock);
    pthread_mutex_destroy (&self->wait_lock);
    free (self);
    *self_p = NULL;
}

/* If the commit fails, the final close of the file tries again and records any lost
 * data. */
static int commit (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    const pending_t *pending = arg;
    (void)dfs;
    int rc = open_files_commit (pending->file, err);
    open_files_put (pending->close_behind->open_files, pending->file);
    return rc;
}

/* Waits for the oldest commit. Returns false if the queue is empty. */
static bool wait_one (close_behind_t *self)
{
    pthread_mutex_lock (&self->wait_lock);
    pthread_mutex_lock (&self->lock);
    pending_t *pending = self->head;
    if (pending) {
        self->head = pending->next;
        if (!self->head)
            self->tail = &self->head;
        self->n--;
    }
    pthread_mutex_unlock (&self->lock);
    if (pending)
        dfs_wait (&pending->op, NULL);
    pthread_mutex_unlock (&self->wait_lock);
    free (pending);
    return pending != NULL;
}

void close_behind_add (close_behind_t *self, open_file_t *file)
{
    pending_t *pending = memory_zalloc (sizeof *pending);
    dfs_error_t err = {0};

    pending->close_behind = self;
    pending->file = file;
    open_files_ref (self->open_files, file);
    pending->op = dfs_start (self->dfs, commit, pending, NULL, &err);
    if (!pending->op) {
        commit (self->dfs, pending, &err);
        free (pending);
        return;
    }
    pthread_mutex_lock (&self->lock);
    *self->tail = pending;
    self->tail = &pending->next;
    bool full = ++self->n > FILES_MAX;
    pthread_mutex_unlock (&self->lock);
    if (full)
        wait_one (self);
}

void close_behind_drain (close_behind_t *self)
{
    pthread_mutex_lock (&self->lock);
    size_t n = self->n;
    pthread_mutex_unlock (&self->lock);
    /* The extra iteration waits for a commit that another thread has removed from the
     * queue. */
    for (size_t i = 0; i <= n && wait_one (self); i++)
        continue;
}
