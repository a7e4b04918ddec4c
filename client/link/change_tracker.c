/* SPDX-License-Identifier: MPL-2.0 */
/* The feed thread only appends inodes to a list. change_tracker_collect resolves them
 * to directories, and asks the brokers which names have changed in each. */
#include "client/link/change_tracker.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/lib/dfs_past.h"
#include "client/lib/internal.h"
#include "common/map.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/path.h"

#define INODES_MAX  262144     /* between two collections */
#define DIRS_MAX    1024       /* with more directories, a full comparison is as fast */
#define EVENT_DELAY (25 * MS)  /* brokers send an event after at most 10 ms */
#define RETRY_DELAY (500 * MS) /* after the subscription has failed */
/* the longest wait for the subscription to start */
#define SUBSCRIBE_TIMEOUT (2 * SEC)

struct change_tracker {
    dfs_t *dfs;
    pthread_t thread;
    atomic_bool stop, ended;
    spool_t dirs;        /* a table from directory inodes to their paths */
    dfs_error_t failure; /* of that table */
    map_t *found;        /* the owned paths that the running collection has looked up */
    uint64_t max_inode;  /* the highest inode that the tree has had */
    /* The version of the last collection, and the version after which changed names are
     * requested. Either is 0 if there is none. */
    uint64_t last_version, since_version;
    pthread_mutex_t lock; /* protects the following members */
    uint64_t *inodes;
    size_t n, cap;
    bool live;         /* the feed reports every change */
    bool invalid;      /* any inode may have changed */
    bool disconnected; /* the subscription has failed */
    bool late;         /* an event has arrived since the last collection */
};

static void pause_ns (uint64_t ns)
{
    nanosleep (&(struct timespec){.tv_nsec = (long)ns}, NULL);
}

/* --- the feed thread --- */

static int on_changes (const uint64_t *inodes, size_t n, bool live, void *arg)
{
    change_tracker_t *self = arg;

    pthread_mutex_lock (&self->lock);
    self->late = self->late || self->live;
    self->live = live;
    self->invalid = self->invalid || n == 0 || self->n + n > INODES_MAX;
    if (self->invalid)
        self->n = 0;
    else {
        if (self->n + n > self->cap) {
            self->cap = 2 * (self->n + n);
            self->inodes =
                memory_realloc (self->inodes, self->cap * sizeof *self->inodes);
        }
        memcpy (self->inodes + self->n, inodes, n * sizeof *inodes);
        self->n += n;
    }
    pthread_mutex_unlock (&self->lock);
    return atomic_load (&self->stop);
}

static void set_disconnected (change_tracker_t *self, bool disconnected)
{
    pthread_mutex_lock (&self->lock);
    self->disconnected = disconnected;
    pthread_mutex_unlock (&self->lock);
}

static void *run (void *arg)
{
    change_tracker_t *self = arg;

    while (!atomic_load (&self->stop)) {
        set_disconnected (self, false);
        dfs_watch (self->dfs, on_changes, self, NULL);
        on_changes (NULL, 0, false, self);
        set_disconnected (self, true);
        if (!atomic_load (&self->stop))
            pause_ns (RETRY_DELAY);
    }
    atomic_store (&self->ended, true);
    return NULL;
}

/* --- the mirror's thread --- */

change_tracker_t *change_tracker_new (dfs_t *dfs)
{
    change_tracker_t *self = memory_zalloc (sizeof *self);

    self->dfs = dfs;
    self->invalid = true;
    self->dirs.failure = &self->failure;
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
    /* the thread may be just about to subscribe */
    while (!atomic_load (&self->ended)) {
        dfs_interrupt (self->dfs, self->thread);
        pause_ns (10 * MS);
    }
    pthread_join (self->thread, NULL);
    pthread_mutex_destroy (&self->lock);
    spool_clear (&self->dirs);
    free (self->inodes);
    free (self);
}

static const char *inode_key (uint64_t inode, char key[17])
{
    snprintf (key, 17, "%llx", (unsigned long long)inode);
    return key;
}

bool change_tracker_note_directory (const char *path, uint64_t inode, void *arg)
{
    change_tracker_t *self = arg;
    tree_step_t known = {0};
    char key[17];
    const bool same = spool_get (&self->dirs, inode_key (inode, key), &known) &&
                      strcmp (known.to.path, path) == 0 &&
                      known.to.version != self->last_version;

    if (!same)
        spool_put (&self->dirs, key,
                   &(tree_step_t){.to = {.path = path, .version = self->last_version}});
    tree_step_clear (&known);
    return same;
}

/* Returns the path of the directory INODE, or NULL. Beyond DIRS_MAX directories, a full
 * comparison follows in any case. */
static const char *find_path (change_tracker_t *self, uint64_t inode)
{
    tree_step_t known = {0};
    char key[17];

    if (!map_get (self->found, inode) && map_count (self->found) <= DIRS_MAX &&
        spool_get (&self->dirs, inode_key (inode, key), &known))
        map_put (self->found, inode, memory_strdup (known.to.path));
    tree_step_clear (&known);
    return map_get (self->found, inode);
}

uint64_t *change_tracker_max_inode (change_tracker_t *self)
{
    return &self->max_inode;
}

void change_tracker_invalidate (change_tracker_t *self)
{
    pthread_mutex_lock (&self->lock);
    self->invalid = true;
    pthread_mutex_unlock (&self->lock);
}

/* Waits for the subscription to start, so that the feed reports every change after the
 * first full comparison. */
static void await_live (change_tracker_t *self)
{
    bool waiting = true;

    for (uint64_t waited = 0; waiting && waited < SUBSCRIBE_TIMEOUT;
         waited += EVENT_DELAY) {
        pthread_mutex_lock (&self->lock);
        waiting = !self->live && !self->disconnected;
        pthread_mutex_unlock (&self->lock);
        if (waiting)
            pause_ns (EVENT_DELAY);
    }
}

/* Waits until the events of all earlier changes have arrived. Brokers batch events
 * briefly, and send the events that are due together with the replies to earlier
 * requests. On a busy machine, the feed thread may still not have processed them. */
static int flush_events (change_tracker_t *self, dfs_error_t *err)
{
    dfs_moment_t moment;

    pause_ns (EVENT_DELAY);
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

/* Sets *N_EVENTS to the number of inodes reported so far. Later events may belong to a
 * later version than the version that the caller requests next. Returns false if any
 * inode may have changed. */
static bool mark_events (change_tracker_t *self, size_t *n_events)
{
    pthread_mutex_lock (&self->lock);
    bool complete = self->live && !self->invalid;
    if (!complete)
        self->n = 0;
    self->invalid = !self->live;
    *n_events = self->n;
    pthread_mutex_unlock (&self->lock);
    return complete;
}

/* Copies the reported inodes to *INODES, which the caller frees. The inodes after the
 * first MARK are also kept for the next collection. Returns false if any inode may have
 * changed. */
static bool collect_events (change_tracker_t *self, size_t mark, uint64_t **inodes,
                            size_t *n)
{
    pthread_mutex_lock (&self->lock);
    bool complete = self->live && !self->invalid;
    *n = complete ? self->n : 0;
    *inodes = memory_calloc (*n + 1, sizeof **inodes);
    if (*n > 0)
        memcpy (*inodes, self->inodes, *n * sizeof **inodes);
    if (complete && mark > 0) {
        self->n -= mark;
        memmove (self->inodes, self->inodes + mark, self->n * sizeof *self->inodes);
    }
    self->late = false;
    pthread_mutex_unlock (&self->lock);
    return complete;
}

/* A directory in which something has changed. */
typedef struct found {
    const char *path; /* borrowed from the map */
    /* the changed file; 0 if the directory's entries or attributes changed */
    uint64_t file;
    uint64_t inode;
} found_t;

/* Two directories have the same path if one has replaced the other. */
static int by_path (const void *a, const void *b)
{
    const found_t *x = a, *y = b;
    int order = path_order (x->path, y->path);

    return order ? order : (x->inode > y->inode) - (x->inode < y->inode);
}

/* Fills ROWS, sorted by path, with the directories among INODES and with the parent
 * directories of the other inodes. An inode whose parent is unknown is outside the
 * tree, or is new together with its parent. An inode above max_inode needs no lookup:
 * all of its names are new, so the feed has reported its directory. */
static int find_dirs (change_tracker_t *self, uint64_t *inodes, size_t n, found_t *rows,
                      size_t *found, dfs_error_t *err)
{
    uint64_t *parents = memory_calloc (n + 1, sizeof *parents);
    size_t others = 0, all = 0;
    int rc = 0;

    for (size_t i = 0; i < n; i++) {
        const char *path = find_path (self, inodes[i]);
        if (path)
            rows[all++] = (found_t){.path = path, .inode = inodes[i]};
        else if (inodes[i] <= self->max_inode)
            inodes[others++] = inodes[i];
    }
    if (others > 0)
        rc = changed_dirs_find_parents (self->dfs, inodes, others, parents, err);
    for (size_t i = 0; rc == 0 && i < others; i++) {
        const char *path = parents[i] ? find_path (self, parents[i]) : NULL;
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

static bool has_inode (const changed_dir_t *dir, uint64_t inode)
{
    return dir->n_inodes > 0 &&
           bsearch (&inode, dir->inodes, dir->n_inodes, sizeof inode, by_inode);
}

/* Builds the scope for the N ROWS of one directory. The scope takes over the names of
 * CHANGED if they cover all rows. Otherwise the whole directory must be listed, because
 * a file that was changed through its inode may not be among the names. */
static tree_scope_t dir_of (const found_t *rows, size_t n, changed_dir_t *changed)
{
    tree_scope_t dir = {.path = memory_strdup (rows->path)};
    bool all = changed->complete;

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

/* Groups the N ROWS into the FOUND directories DIRS, and fetches the changed names of
 * each. */
static int name_changes (change_tracker_t *self, const found_t *rows, size_t n,
                         tree_scope_t *dirs, size_t found, dfs_error_t *err)
{
    changed_dir_t *changed = memory_calloc (found + 1, sizeof *changed);
    size_t *first = memory_calloc (found + 1, sizeof *first), dir = 0;

    for (size_t i = 0; i < n; i++)
        if (i == 0 || rows[i].inode != rows[i - 1].inode) {
            first[dir] = i;
            changed[dir++].inode = rows[i].inode;
        }
    first[dir] = n;
    int rc = changed_dirs_query (self->dfs, changed, found, self->since_version, err);
    for (size_t i = 0; i < found; i++) {
        if (rc == 0)
            dirs[i] = dir_of (&rows[first[i]], first[i + 1] - first[i], &changed[i]);
        changed_dir_clear (&changed[i]);
    }
    free (first);
    free (changed);
    return rc;
}

/* Sets *DIRS to the *N directories that INODES affect. Returns 1, an error, or 0 if
 * there are too many directories. */
static int list_dirs (change_tracker_t *self, uint64_t *inodes, size_t n_events,
                      tree_scope_t **dirs, size_t *n, dfs_error_t *err)
{
    found_t *rows = memory_calloc (n_events + 1, sizeof *rows);
    size_t n_rows = 0;

    self->found = map_new (0);
    int rc = find_dirs (self, inodes, n_events, rows, &n_rows, err);
    for (size_t i = 0; i < n_rows; i++)
        *n += i == 0 || rows[i].inode != rows[i - 1].inode;
    bool few = rc == 0 && *n <= DIRS_MAX && !self->failure.code;
    if (few) {
        *dirs = memory_calloc (*n + 1, sizeof **dirs);
        rc = name_changes (self, rows, n_rows, *dirs, *n, err);
    }
    map_destroy (&self->found, free);
    free (rows);
    return rc < 0 ? rc : few;
}

int change_tracker_collect (change_tracker_t *self, uint64_t *version,
                            tree_scope_t **dirs, size_t *n, dfs_error_t *err)
{
    dfs_moment_t moment = {0};
    uint64_t *inodes;
    size_t n_events, before;

    *dirs = NULL;
    *n = 0;
    await_live (self);
    bool complete = mark_events (self, &before);
    int rc = dfs_moment (self->dfs, "0s", &moment, err);
    if (rc == 0)
        rc = flush_events (self, err);
    if (rc < 0)
        return rc;
    *version = moment.version;
    complete = collect_events (self, before, &inodes, &n_events) && complete;
    if (complete) {
        dfs_read_at (self->dfs, *version); /* find the parents that files had then */
        rc = list_dirs (self, inodes, n_events, dirs, n, err);
        dfs_read_at (self->dfs, 0);
        complete = rc > 0;
    }
    free (inodes);
    /* An event that arrived after the previous collection may belong to a change
     * shortly before it. */
    self->since_version = complete ? self->last_version : 0;
    self->last_version = *version;
    if (complete)
        return 1;
    link_dirs_free (*dirs, *dirs ? *n : 0);
    *dirs = NULL;
    *n = 0;
    if (rc < 0)
        change_tracker_invalidate (self);
    spool_clear (&self->dirs);
    self->failure.code = 0;
    return rc;
}

void link_dirs_free (tree_scope_t *dirs, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; dirs[i].names && k < dirs[i].n; k++)
            free (dirs[i].names[k]);
        free (dirs[i].names);
        free (dirs[i].path);
    }
    free (dirs);
}
