/* SPDX-License-Identifier: MPL-2.0 */
/* The listing thread and the reader share a ring buffer. */
#include "client/link/planner/list_stream.h"

#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/error.h"
#include "common/memory.h"

#define BUFFER_ENTRIES 4096
#define STOP_LISTING   1    /* the reader has closed the stream */
#define STAT_BATCH     2048 /* names in one stat call */

struct list_stream {
    dfs_t *dfs;
    const char *path, *top;
    list_stream_query_t query;
    pthread_t thread;
    pthread_mutex_t lock; /* protects the following members */
    pthread_cond_t not_full, not_empty;
    tree_entry_t entries[BUFFER_ENTRIES];
    /* entries read and written so far; indexes are modulo BUFFER_ENTRIES */
    size_t head, tail;
    bool finished, closed;
    int code;
    dfs_error_t err;
};

char *link_path_join (const char *dir, const char *name)
{
    bool slash = *dir && *name && strcmp (dir, "/") != 0;
    return memory_printf ("%s%s%s", dir, slash ? "/" : "", name);
}

/* Calls EACH for those of the N NAMES that exist in the directory PATH. */
static int stat_names (dfs_t *dfs, const char *path, char *const *names, size_t n,
                       list_with_extra_f *each, void *arg, dfs_error_t *err)
{
    dfs_stat_t *st = memory_calloc (n, sizeof *st);
    const char *paths[STAT_BATCH] = {NULL};
    list_extra_t *extra = memory_calloc (n, sizeof *extra);
    int codes[STAT_BATCH], rc = 0;

    assert (n <= STAT_BATCH);
    for (size_t i = 0; i < n; i++) {
        paths[i] = link_path_join (path, names[i]);
        codes[i] = DFS_EUNAVAIL;
    }
    stat_with_extra (dfs, paths, n, false, st, extra, codes, err);
    for (size_t i = 0; i < n; i++) {
        if (rc == 0 && codes[i] == 0)
            rc = each (names[i], &st[i], &extra[i], arg);
        else if (rc == 0 && codes[i] != DFS_ENOENT)
            rc =
                fail (err, codes[i], "%.200s: %s", paths[i], dfs_error_text (codes[i]));
        dfs_stat_clear (&st[i]);
        free ((char *)(uintptr_t)paths[i]);
    }
    free (st);
    free (extra);
    return rc;
}

int list_stream_each (dfs_t *dfs, const char *path, const list_stream_query_t *query,
                      list_with_extra_f *each, void *arg, dfs_error_t *err)
{
    const dfs_list_options_t options = {.recursive = query->recursive};
    int rc = 0;

    if (!query->names)
        return list_with_extra (dfs, path, &options, each, arg, err);
    for (size_t i = 0; rc == 0 && i < query->n; i += STAT_BATCH)
        rc = stat_names (dfs, path, query->names + i,
                         query->n - i < STAT_BATCH ? query->n - i : STAT_BATCH, each,
                         arg, err);
    return rc;
}

int link_parent_key (dfs_t *dfs, const char *path, bool is_top, uint64_t *key,
                     dfs_error_t *err)
{
    const char *slash = strrchr (path, '/');
    dfs_stat_t st = {0};
    list_extra_t extra = {0};
    int code;

    *key = 0;
    if (!slash || !slash[1])
        return 0;
    char *parent = memory_strndup (path, slash == path ? 1 : (size_t)(slash - path));
    const int rc = stat_with_extra (dfs, &(const char *){parent}, 1, true, &st, &extra,
                                    &code, err);
    dfs_stat_clear (&st);
    free (parent);
    *key = extra.key_id;
    return rc == DFS_EPERM && is_top ? 0 : rc;
}

/* --- the listing thread --- */

static int add_entry (const char *path, const dfs_stat_t *st, const list_extra_t *extra,
                      void *arg)
{
    list_stream_t *self = arg;
    char *full = link_path_join (self->top, path);
    const tree_entry_t listed = tree_entry_of (full, st, extra);
    tree_entry_t entry = tree_entry_copy (&listed);

    free (full);
    pthread_mutex_lock (&self->lock);
    while (self->tail - self->head == BUFFER_ENTRIES && !self->closed)
        pthread_cond_wait (&self->not_full, &self->lock);
    bool closed = self->closed;
    if (!closed)
        self->entries[self->tail++ % BUFFER_ENTRIES] = entry;
    pthread_cond_signal (&self->not_empty);
    pthread_mutex_unlock (&self->lock);
    if (closed)
        tree_entry_clear (&entry);
    return closed ? STOP_LISTING : 0;
}

static void *run (void *arg)
{
    list_stream_t *self = arg;
    dfs_error_t err = {0};
    int rc =
        list_stream_each (self->dfs, self->path, &self->query, add_entry, self, &err);

    pthread_mutex_lock (&self->lock);
    self->finished = true;
    self->code = rc < 0 ? rc : 0;
    self->err = err;
    pthread_cond_signal (&self->not_empty);
    pthread_mutex_unlock (&self->lock);
    return NULL;
}

/* --- the reader --- */

list_stream_t *list_stream_open (dfs_t *dfs, const char *path, const char *top,
                                 const list_stream_query_t *query, const dfs_stat_t *st,
                                 const list_extra_t *extra)
{
    list_stream_t *self = memory_zalloc (sizeof *self);

    self->dfs = dfs;
    self->path = path;
    self->top = top;
    self->query = *query;
    pthread_mutex_init (&self->lock, NULL);
    pthread_cond_init (&self->not_full, NULL);
    pthread_cond_init (&self->not_empty, NULL);
    add_entry ("", st, extra, self);
    int rc = pthread_create (&self->thread, NULL, run, self);
    assert (rc == 0);
    (void)rc;
    return self;
}

const tree_entry_t *list_stream_peek (list_stream_t *self)
{
    pthread_mutex_lock (&self->lock);
    while (self->head == self->tail && !self->finished)
        pthread_cond_wait (&self->not_empty, &self->lock);
    const tree_entry_t *next =
        self->head < self->tail ? &self->entries[self->head % BUFFER_ENTRIES] : NULL;
    pthread_mutex_unlock (&self->lock);
    return next;
}

void list_stream_next (list_stream_t *self)
{
    pthread_mutex_lock (&self->lock);
    tree_entry_clear (&self->entries[self->head++ % BUFFER_ENTRIES]);
    pthread_cond_signal (&self->not_full);
    pthread_mutex_unlock (&self->lock);
}

int list_stream_close (list_stream_t **self_p, dfs_error_t *err)
{
    list_stream_t *self = *self_p;

    if (!self)
        return 0;
    *self_p = NULL;
    pthread_mutex_lock (&self->lock);
    self->closed = true;
    pthread_cond_signal (&self->not_full);
    pthread_mutex_unlock (&self->lock);
    pthread_join (self->thread, NULL);
    while (self->head < self->tail)
        tree_entry_clear (&self->entries[self->head++ % BUFFER_ENTRIES]);
    int rc = self->code < 0 ? fail (err, self->code, "%s", self->err.text) : 0;
    pthread_mutex_destroy (&self->lock);
    pthread_cond_destroy (&self->not_full);
    pthread_cond_destroy (&self->not_empty);
    free (self);
    return rc;
}
