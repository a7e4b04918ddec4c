/* SPDX-License-Identifier: MPL-2.0 */
#include "client/mount/background/close_behind.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define FILES_MAX 256

typedef struct closed {
    close_behind_t *close_behind;
    open_file_t *file;
    dfs_op_t *op;
    struct closed *next;
} closed_t;

struct close_behind {
    dfs_t *dfs;
    open_files_t *open_files;
    pthread_mutex_t waits; /* of who waits: all that is not in the list has ended */
    pthread_mutex_t lock;
    closed_t *first, **last; /* in the order in which they were closed */
    size_t n;
    dfs_error_t err; /* the first that nobody was told of; code 0: none */
};

close_behind_t *close_behind_new (dfs_t *dfs, open_files_t *open_files)
{
    close_behind_t *self = calloc (1, sizeof *self);
    assert (self);
    self->dfs = dfs;
    self->open_files = open_files;
    self->last = &self->first;
    pthread_mutex_init (&self->waits, NULL);
    pthread_mutex_init (&self->lock, NULL);
    return self;
}

void close_behind_destroy (close_behind_t **self_p)
{
    close_behind_t *self = *self_p;
    if (!self)
        return;
    close_behind_sync (self, NULL);
    pthread_mutex_destroy (&self->lock);
    pthread_mutex_destroy (&self->waits);
    free (self);
    *self_p = NULL;
}

static void note (close_behind_t *self, const dfs_error_t *err)
{
    pthread_mutex_lock (&self->lock);
    if (self->err.code == 0)
        self->err = *err;
    pthread_mutex_unlock (&self->lock);
}

/* When this fails, the last close tries once more, and logs what is lost. */
static int commit (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    const closed_t *closed = arg;
    (void)dfs;
    int rc = open_files_commit (closed->file, err);
    if (rc < 0)
        note (closed->close_behind, err);
    open_files_put (closed->close_behind->open_files, closed->file);
    return rc;
}

/* Waits for the oldest; false when there is none. */
static bool wait_one (close_behind_t *self)
{
    pthread_mutex_lock (&self->waits);
    pthread_mutex_lock (&self->lock);
    closed_t *closed = self->first;
    if (closed) {
        self->first = closed->next;
        if (!self->first)
            self->last = &self->first;
        self->n--;
    }
    pthread_mutex_unlock (&self->lock);
    if (closed)
        dfs_wait (&closed->op, NULL);
    pthread_mutex_unlock (&self->waits);
    free (closed);
    return closed != NULL;
}

void close_behind_add (close_behind_t *self, open_file_t *file)
{
    closed_t *closed = calloc (1, sizeof *closed);
    dfs_error_t err = {0};

    assert (closed);
    closed->close_behind = self;
    closed->file = file;
    open_files_ref (self->open_files, file);
    closed->op = dfs_start (self->dfs, commit, closed, NULL, &err);
    if (!closed->op) {
        commit (self->dfs, closed, &err);
        free (closed);
        return;
    }
    pthread_mutex_lock (&self->lock);
    *self->last = closed;
    self->last = &closed->next;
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
    /* One more turn waits for a file that another thread has taken from the list. */
    for (size_t i = 0; i <= n && wait_one (self); i++)
        continue;
}

int close_behind_sync (close_behind_t *self, dfs_error_t *err)
{
    dfs_error_t first;

    close_behind_drain (self);
    pthread_mutex_lock (&self->lock);
    first = self->err;
    memset (&self->err, 0, sizeof self->err);
    pthread_mutex_unlock (&self->lock);
    if (err && first.code < 0)
        *err = first;
    return first.code;
}
