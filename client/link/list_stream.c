/* SPDX-License-Identifier: MPL-2.0 */
#include "client/link/list_stream.h"

#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/error.h"

#define AHEAD 4096 /* names */
#define ENDED 1    /* nobody wants the rest */
#define ASKED 2048 /* names at a time */

struct pull {
    dfs_t *dfs;
    const char *path, *top;
    list_stream_query_t what;
    pthread_t thread;
    pthread_mutex_t lock; /* of what follows */
    pthread_cond_t room, names;
    list_stream_entry_t all[AHEAD];
    size_t from, to; /* read and written so far; their place is modulo AHEAD */
    bool listed, unwanted;
    int code;
    dfs_error_t err;
};

char *link_path_join (const char *dir, const char *name)
{
    bool slash = *dir && *name && strcmp (dir, "/") != 0;
    char *path = NULL;

    if (asprintf (&path, "%s%s%s", dir, slash ? "/" : "", name) < 0)
        abort ();
    return path;
}

/* N of NAMES in directory PATH, those that are there. */
static int tell_names (dfs_t *dfs, const char *path, char *const *names, size_t n,
                       list_hashed_f *each, void *arg, dfs_error_t *err)
{
    dfs_stat_t *st = calloc (n, sizeof *st);
    const char *paths[ASKED] = {NULL};
    list_extra_t *extra = calloc (n, sizeof *extra);
    int codes[ASKED], rc = 0;

    assert (st && extra && n <= ASKED);
    for (size_t i = 0; i < n; i++) {
        paths[i] = link_path_join (path, names[i]);
        codes[i] = DFS_EUNAVAIL;
    }
    stat_hashed (dfs, paths, n, false, st, extra, codes, err);
    for (size_t i = 0; i < n; i++) {
        if (rc == 0 && codes[i] == 0)
            rc = each (names[i], &st[i], &extra[i], arg);
        else if (rc == 0 && codes[i] != DFS_ENOENT)
            rc = fail (err, codes[i], "%.200s: %s", paths[i], dfs_error_text (codes[i]));
        dfs_stat_clear (&st[i]);
        free ((char *)(uintptr_t)paths[i]);
    }
    free (st);
    free (extra);
    return rc;
}

int list_stream_each (dfs_t *dfs, const char *path, const list_stream_query_t *what,
               list_hashed_f *each, void *arg, dfs_error_t *err)
{
    const dfs_list_options_t options = {.recursive = what->recursive};
    int rc = 0;

    if (!what->names)
        return list_hashed (dfs, path, &options, each, arg, err);
    for (size_t i = 0; rc == 0 && i < what->n; i += ASKED)
        rc = tell_names (dfs, path, what->names + i,
                         what->n - i < ASKED ? what->n - i : ASKED, each, arg, err);
    return rc;
}

static void pulled_clear (list_stream_entry_t *entry)
{
    free (entry->path);
    free (entry->target);
    *entry = (list_stream_entry_t){0};
}

/* --- the thread --- */

static int add (const char *path, const dfs_stat_t *st, const list_extra_t *extra,
                void *arg)
{
    list_stream_t *self = arg;
    list_stream_entry_t entry = {.path = link_path_join (self->top, path),
                      .target = st->target ? strdup (st->target) : NULL,
                      .type = st->type,
                      .mode = list_copy_mode (st, extra),
                      .uid = st->uid,
                      .gid = st->gid,
                      .mtime_ns = st->mtime_ns,
                      .size = st->size,
                      .inode = st->inode,
                      .version = st->version,
                      .xattrs = extra->xattrs,
                      .is_private = extra->is_private,
                      .has_tree = st->has_tree};

    assert (entry.target || !st->target);
    memcpy (entry.tree, st->sha256_tree, sizeof entry.tree);
    pthread_mutex_lock (&self->lock);
    while (self->to - self->from == AHEAD && !self->unwanted)
        pthread_cond_wait (&self->room, &self->lock);
    bool unwanted = self->unwanted;
    if (!unwanted)
        self->all[self->to++ % AHEAD] = entry;
    pthread_cond_signal (&self->names);
    pthread_mutex_unlock (&self->lock);
    if (unwanted)
        pulled_clear (&entry);
    return unwanted ? ENDED : 0;
}

static void *run (void *arg)
{
    list_stream_t *self = arg;
    dfs_error_t err = {0};
    int rc = list_stream_each (self->dfs, self->path, &self->what, add, self, &err);

    pthread_mutex_lock (&self->lock);
    self->listed = true;
    self->code = rc < 0 ? rc : 0;
    self->err = err;
    pthread_cond_signal (&self->names);
    pthread_mutex_unlock (&self->lock);
    return NULL;
}

/* --- who reads --- */

list_stream_t *list_stream_open (dfs_t *dfs, const char *path, const char *top,
                  const list_stream_query_t *what, const dfs_stat_t *st,
                  const list_extra_t *extra)
{
    list_stream_t *self = calloc (1, sizeof *self);

    assert (self);
    self->dfs = dfs;
    self->path = path;
    self->top = top;
    self->what = *what;
    pthread_mutex_init (&self->lock, NULL);
    pthread_cond_init (&self->room, NULL);
    pthread_cond_init (&self->names, NULL);
    add ("", st, extra, self);
    int rc = pthread_create (&self->thread, NULL, run, self);
    assert (rc == 0);
    (void)rc;
    return self;
}

const list_stream_entry_t *list_stream_peek (list_stream_t *self)
{
    pthread_mutex_lock (&self->lock);
    while (self->from == self->to && !self->listed)
        pthread_cond_wait (&self->names, &self->lock);
    const list_stream_entry_t *next = self->from < self->to ? &self->all[self->from % AHEAD] : NULL;
    pthread_mutex_unlock (&self->lock);
    return next;
}

void list_stream_next (list_stream_t *self)
{
    pthread_mutex_lock (&self->lock);
    pulled_clear (&self->all[self->from++ % AHEAD]);
    pthread_cond_signal (&self->room);
    pthread_mutex_unlock (&self->lock);
}

int list_stream_close (list_stream_t **self_p, dfs_error_t *err)
{
    list_stream_t *self = *self_p;

    if (!self)
        return 0;
    *self_p = NULL;
    pthread_mutex_lock (&self->lock);
    self->unwanted = true;
    pthread_cond_signal (&self->room);
    pthread_mutex_unlock (&self->lock);
    pthread_join (self->thread, NULL);
    while (self->from < self->to)
        pulled_clear (&self->all[self->from++ % AHEAD]);
    int rc = self->code < 0 ? fail (err, self->code, "%s", self->err.text) : 0;
    pthread_mutex_destroy (&self->lock);
    pthread_cond_destroy (&self->room);
    pthread_cond_destroy (&self->names);
    free (self);
    return rc;
}
