/* SPDX-License-Identifier: MPL-2.0 */
#include "client/link/change_tracker.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/lib/dfs_past.h"
#include "client/lib/internal.h"
#include "common/map.h"
#include "common/units.h"
#include "msgs/path.h"

#define INODES_MAX 262144     /* between two calls */
#define DIRS_MAX   1024       /* with more the whole is as quick */
#define TOLD       (25 * MS)  /* brokers tell of a change after 10 ms at the latest */
#define AGAIN      (500 * MS) /* when they cannot be heard */
#define LISTEN     (2 * SEC)  /* until they are, at first */

struct touched {
    dfs_t *dfs;
    pthread_t thread;
    atomic_bool stop, ended;
    map_t *dirs;            /* paths by inodes, owned */
    uint64_t newest;        /* inode that the tree has had */
    uint64_t taken, before; /* versions of the last call and the one before; 0: of none */
    pthread_mutex_t lock; /* of what follows */
    uint64_t *inodes;
    size_t n, cap;
    bool live; /* every change is told */
    bool all;  /* anything may have changed */
    bool deaf; /* nobody tells */
    bool late; /* something was told after the last call had looked */
};

static void pause_ns (uint64_t ns)
{
    nanosleep (&(struct timespec){.tv_nsec = (long)ns}, NULL);
}

/* --- the thread --- */

static int changed (const uint64_t *inodes, size_t n, bool live, void *arg)
{
    change_tracker_t *self = arg;

    pthread_mutex_lock (&self->lock);
    self->late = self->late || self->live;
    self->live = live;
    self->all = self->all || n == 0 || self->n + n > INODES_MAX;
    if (self->all)
        self->n = 0;
    else {
        if (self->n + n > self->cap) {
            self->cap = 2 * (self->n + n);
            self->inodes = realloc (self->inodes, self->cap * sizeof *self->inodes);
            assert (self->inodes);
        }
        memcpy (self->inodes + self->n, inodes, n * sizeof *inodes);
        self->n += n;
    }
    pthread_mutex_unlock (&self->lock);
    return atomic_load (&self->stop);
}

static void set_deaf (change_tracker_t *self, bool deaf)
{
    pthread_mutex_lock (&self->lock);
    self->deaf = deaf;
    pthread_mutex_unlock (&self->lock);
}

static void *run (void *arg)
{
    change_tracker_t *self = arg;

    while (!atomic_load (&self->stop)) {
        set_deaf (self, false);
        dfs_watch (self->dfs, changed, self, NULL);
        changed (NULL, 0, false, self);
        set_deaf (self, true);
        if (!atomic_load (&self->stop))
            pause_ns (AGAIN);
    }
    atomic_store (&self->ended, true);
    return NULL;
}

/* --- who asks --- */

change_tracker_t *change_tracker_new (dfs_t *dfs)
{
    change_tracker_t *self = calloc (1, sizeof *self);

    assert (self);
    self->dfs = dfs;
    self->all = true;
    self->dirs = map_new (0);
    pthread_mutex_init (&self->lock, NULL);
    int rc = pthread_create (&self->thread, NULL, run, self);
    assert (rc == 0);
    (void)rc;
    return self;
}

void change_tracker_destroy (change_tracker_t **self_p)
{
    change_tracker_t *self = *self_p;

    if (!self)
        return;
    *self_p = NULL;
    atomic_store (&self->stop, true);
    while (!atomic_load (&self->ended)) { /* it may just begin to listen */
        dfs_interrupt (self->dfs, self->thread);
        pause_ns (10 * MS);
    }
    pthread_join (self->thread, NULL);
    pthread_mutex_destroy (&self->lock);
    map_destroy (&self->dirs, free);
    free (self->inodes);
    free (self);
}

bool change_tracker_note_directory (const char *path, uint64_t inode, void *arg)
{
    change_tracker_t *self = arg;
    char *before = map_get (self->dirs, inode);
    bool same = before && strcmp (before, path) == 0;

    if (same)
        return true;
    char *copy = strdup (path);
    assert (copy);
    map_put (self->dirs, inode, copy);
    free (before);
    return false;
}

uint64_t *change_tracker_max_inode (change_tracker_t *self)
{
    return &self->newest;
}

void change_tracker_invalidate (change_tracker_t *self)
{
    pthread_mutex_lock (&self->lock);
    self->all = true;
    pthread_mutex_unlock (&self->lock);
}

/* At first: whoever listens knows of all that comes after a comparison of the whole. */
static void await_live (change_tracker_t *self)
{
    bool waits = true;

    for (uint64_t waited = 0; waits && waited < LISTEN; waited += TOLD) {
        pthread_mutex_lock (&self->lock);
        waits = !self->live && !self->deaf;
        pthread_mutex_unlock (&self->lock);
        if (waits)
            pause_ns (TOLD);
    }
}

/* All that was changed before has come here when this returns 0: brokers gather for a
 * moment, and send in one turn what is due and answers to what came before it. On a
 * busy machine the thread that listens may still have to run. */
static int hear (change_tracker_t *self, dfs_error_t *err)
{
    dfs_moment_t moment;

    pause_ns (TOLD);
    int rc = dfs_moment (self->dfs, "0s", &moment, err);
    return rc < 0 ? rc : dfs_moment (self->dfs, "0s", &moment, err);
}

bool change_tracker_has_late_events (change_tracker_t *self)
{
    pthread_mutex_lock (&self->lock);
    bool late = self->late;
    pthread_mutex_unlock (&self->lock);
    return late;
}

/* How many inodes were told; what is told from now on may be of a later moment than the
 * one that is asked for next. False: anything may have changed. */
static bool mark (change_tracker_t *self, size_t *told)
{
    pthread_mutex_lock (&self->lock);
    bool known = self->live && !self->all;
    if (!known)
        self->n = 0;
    self->all = !self->live;
    *told = self->n;
    pthread_mutex_unlock (&self->lock);
    return known;
}

/* What was told becomes *INODES, owned; behind the first MARK it is kept as well. False:
 * anything may have changed. */
static bool take (change_tracker_t *self, size_t mark, uint64_t **inodes, size_t *n)
{
    pthread_mutex_lock (&self->lock);
    bool known = self->live && !self->all;
    *n = known ? self->n : 0;
    *inodes = calloc (*n + 1, sizeof **inodes);
    assert (*inodes);
    if (*n > 0)
        memcpy (*inodes, self->inodes, *n * sizeof **inodes);
    if (known && mark > 0) {
        self->n -= mark;
        memmove (self->inodes, self->inodes + mark, self->n * sizeof *self->inodes);
    }
    self->late = false;
    pthread_mutex_unlock (&self->lock);
    return known;
}

/* A directory in which something has changed. */
typedef struct found {
    const char *path; /* borrowed from the map */
    uint64_t file;    /* whose content or attributes did; 0: names in it, or its own */
    uint64_t inode;
} found_t;

/* Two have the same path when one was replaced. */
static int by_path (const void *a, const void *b)
{
    const found_t *x = a, *y = b;
    int order = path_order (x->path, y->path);

    return order ? order : (x->inode > y->inode) - (x->inode < y->inode);
}

/* Directories among INODES, and for each of the others that which it is in: ROWS, by their
 * paths. What is in no directory of the tree is not of it, or new with its directory. Of a file
 * that is newer than all that the tree had each name is new, and its directory was told. */
static int find_dirs (change_tracker_t *self, uint64_t *inodes, size_t n, found_t *rows,
                      size_t *found, dfs_error_t *err)
{
    uint64_t *parents = calloc (n + 1, sizeof *parents);
    size_t others = 0, all = 0;
    int rc = 0;

    assert (parents);
    for (size_t i = 0; i < n; i++) {
        const char *path = map_get (self->dirs, inodes[i]);
        if (path)
            rows[all++] = (found_t){.path = path, .inode = inodes[i]};
        else if (inodes[i] <= self->newest)
            inodes[others++] = inodes[i];
    }
    if (others > 0)
        rc = parents_ask (self->dfs, inodes, others, parents, err);
    for (size_t i = 0; rc == 0 && i < others; i++) {
        const char *path = parents[i] ? map_get (self->dirs, parents[i]) : NULL;
        if (path)
            rows[all++] = (found_t){path, inodes[i], parents[i]};
    }
    free (parents);
    if (all > 1)
        qsort (rows, all, sizeof *rows, by_path);
    *found = all;
    return rc;
}

static int by_inode (const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

static bool has_inode (const parents_changed_t *dir, uint64_t inode)
{
    return dir->n_inodes > 0 &&
           bsearch (&inode, dir->inodes, dir->n_inodes, sizeof inode, by_inode);
}

/* Takes the names of CHANGED, if they are all that is to be looked at for the N ROWS of that
 * directory: a file that was changed by its inode may have no name there. */
static link_dir_t dir_of (const found_t *rows, size_t n, parents_changed_t *changed)
{
    link_dir_t dir = {.path = strdup (rows->path)};
    bool all = changed->all;

    assert (dir.path);
    if (changed->n_inodes > 1)
        qsort (changed->inodes, changed->n_inodes, sizeof *changed->inodes, by_inode);
    for (size_t i = 0; i < n && all; i++)
        all = rows[i].file == 0 || has_inode (changed, rows[i].file);
    if (!all)
        return dir;
    dir.names = changed->names;
    dir.n = changed->n;
    changed->names = NULL;
    changed->n = 0;
    return dir;
}

/* ROWS, N of them, become DIRS, FOUND of them. */
static int name_changes (change_tracker_t *self, const found_t *rows, size_t n, link_dir_t *dirs,
                         size_t found, dfs_error_t *err)
{
    parents_changed_t *changed = calloc (found + 1, sizeof *changed);
    size_t *first = calloc (found + 1, sizeof *first), dir = 0;

    assert (changed && first);
    for (size_t i = 0; i < n; i++)
        if (i == 0 || rows[i].inode != rows[i - 1].inode) {
            first[dir] = i;
            changed[dir++].inode = rows[i].inode;
        }
    first[dir] = n;
    int rc = parents_changed (self->dfs, changed, found, self->before, err);
    for (size_t i = 0; i < found; i++) {
        if (rc == 0)
            dirs[i] = dir_of (&rows[first[i]], first[i + 1] - first[i], &changed[i]);
        parents_changed_clear (&changed[i]);
    }
    free (first);
    free (changed);
    return rc;
}

/* 1, and *DIRS are those that INODES tell of, N of them; 0: they are too many. */
static int list_dirs (change_tracker_t *self, uint64_t *inodes, size_t told, link_dir_t **dirs,
                      size_t *n, dfs_error_t *err)
{
    found_t *rows = calloc (told + 1, sizeof *rows);
    size_t n_rows = 0;

    assert (rows);
    int rc = find_dirs (self, inodes, told, rows, &n_rows, err);
    for (size_t i = 0; i < n_rows; i++)
        *n += i == 0 || rows[i].inode != rows[i - 1].inode;
    bool few = rc == 0 && *n <= DIRS_MAX;
    if (few) {
        *dirs = calloc (*n + 1, sizeof **dirs);
        assert (*dirs);
        rc = name_changes (self, rows, n_rows, *dirs, *n, err);
    }
    free (rows);
    return rc < 0 ? rc : few;
}

int change_tracker_collect (change_tracker_t *self, uint64_t *version, link_dir_t **dirs, size_t *n,
                  dfs_error_t *err)
{
    dfs_moment_t moment = {0};
    uint64_t *inodes;
    size_t told, before;

    *dirs = NULL;
    *n = 0;
    await_live (self);
    bool known = mark (self, &before);
    int rc = dfs_moment (self->dfs, "0s", &moment, err);
    if (rc == 0)
        rc = hear (self, err);
    if (rc < 0)
        return rc;
    *version = moment.version;
    known = take (self, before, &inodes, &told) && known;
    if (known) {
        dfs_read_at (self->dfs, *version); /* where files were then */
        rc = list_dirs (self, inodes, told, dirs, n, err);
        dfs_read_at (self->dfs, 0);
        known = rc > 0;
    }
    free (inodes);
    /* What was told since the last call may have been changed a little before it. */
    self->before = known ? self->taken : 0;
    self->taken = *version;
    if (known)
        return 1;
    link_dirs_free (*dirs, *dirs ? *n : 0);
    *dirs = NULL;
    *n = 0;
    if (rc < 0)
        change_tracker_invalidate (self);
    map_destroy (&self->dirs, free);
    self->dirs = map_new (0);
    return rc;
}
