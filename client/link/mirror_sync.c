/* SPDX-License-Identifier: MPL-2.0 */
#include "client/link/mirror_sync.h"

#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/lib/internal.h"
#include "client/link/fence.h"
#include "client/link/list_stream.h"
#include "client/link/mirror_sync_private.h"
#include "client/link/remote_clusters.h"
#include "client/link/remote_users.h"
#include "common/clock.h"
#include "common/log.h"

#define LOOK       (1 * SEC)  /* whether there is something new at the home */
#define REST       5          /* times as long as the comparison took, after a failure */
#define REST_MAX   (60 * SEC) /* but no longer */
#define PERSON     (2 * MS)   /* longer, for each who comes from another cluster */

/* --- both clusters --- */

static int open_here (mirror_sync_t *self, dfs_error_t *err)
{
    const dfs_options_t options = {.config = self->config, .user = self->user};

    if (!self->here)
        self->here = dfs_open (&options, err);
    dfs_confine (self->here);
    return self->here ? 0 : err->code;
}

static int open_there (mirror_sync_t *self, dfs_error_t *err)
{
    const dfs_options_t options = {0};

    if (self->there && strcmp (self->cluster, self->tree.cluster) != 0) {
        change_tracker_destroy (&self->touched);
        dfs_close (&self->there);
    }
    if (self->there)
        return 0;
    mirror_record_set_text (&self->cluster, self->tree.cluster);
    self->there = remote_clusters_open (self->config, self->cluster, &options, err);
    if (!self->there)
        return err->code;
    dfs_confine (self->there); /* a copy has the names that lead on, and not what is there */
    self->touched = change_tracker_new (self->there);
    return 0;
}

/* Only one dfs-link follows; the directory says where its files come from. */
static int begin (mirror_sync_t *self, dfs_error_t *err)
{
    char *home = NULL;
    dfs_stat_t st = {0};

    int rc = dfs_stat (self->here, self->path, false, &st, err);
    if (rc == DFS_ENOENT)
        rc = dfs_mkdir (self->here, self->path, 0755, true, err);
    if (rc == 0 && st.inode == 0)
        rc = dfs_stat (self->here, self->path, false, &st, err);
    if (asprintf (&home, "%s:%s", self->tree.cluster, self->tree.source) < 0)
        abort ();
    if (rc == 0) /* first: without it the lock would be a change by somebody else */
        rc = home_set (self->here, self->path, home, err);
    self->inode = st.inode;
    if (rc == 0)
        rc = mirror_sync_lock (self, err);
    if (rc == 0 && self->touched) /* another one may have done something */
        change_tracker_invalidate (self->touched);
    link_settings_destroy (&self->settings);
    if (rc == 0 &&
        !(self->settings = link_settings_load (self->here, self->path, err))) {
        self->begun = false;
        rc = err->code;
    }
    dfs_stat_clear (&st);
    free (home);
    return rc;
}

/* A directory above the mirror was renamed or removed. */
static bool has_moved (const mirror_sync_t *self)
{
    dfs_stat_t st = {0};
    int rc = dfs_stat (self->here, self->path, false, &st, NULL);
    const bool moved = rc == DFS_ENOENT || (rc == 0 && st.inode != self->inode);

    dfs_stat_clear (&st);
    return moved;
}

/* --- the thread --- */

static void rest (const mirror_sync_t *self, uint64_t ns)
{
    uint64_t until = clock_mono () + ns;

    while (clock_mono () < until && !atomic_load (&self->stop))
        nanosleep (&(struct timespec){.tv_nsec = 50 * MS}, NULL);
}

/* Who is in the other cluster comes in here. */
static uint64_t renew_guests (mirror_sync_t *self)
{
    uint64_t now = clock_wall ();
    dfs_error_t err = {0};
    size_t n = 0;

    if (remote_users_sync (self->here, self->config, self->tree.cluster, &n, &err) < 0)
        mirror_sync_report_error (self, &err);
    else {
        self->as_of = now;
        self->trouble[0] = 0;
        mirror_sync_report (self, &(sync_report_t){.self = self});
    }
    if (self->gone) /* somebody has ended that meanwhile */
        remote_users_remove_all (self->here, self->tree.cluster, &err);
    return TELL + n * PERSON;
}

/* Returns how long to wait for the next one. */
static uint64_t turn (mirror_sync_t *self)
{
    dfs_error_t err = {0};
    mirror_record_t tree = {0};
    int rc = open_here (self, &err);

    if (rc == 0)
        rc = mirror_record_load (self->here, self->path, &tree, &err);
    /* Who followed ends, and lets go of its lock. */
    self->gone = rc == DFS_ENOENT || tree.late ||
                 (tree.home && (!tree.lost || self->begun));
    if (rc < 0 || self->gone) {
        mirror_record_clear (&tree);
        return LOOK;
    }
    mirror_record_clear (&self->tree);
    self->tree = tree;
    if (tree.people)
        return renew_guests (self);
    if (tree.home) {
        fence_old_primary (self->here, &self->tree, self->config);
        return TELL;
    }
    throttle_set (&self->pace, tree.bandwidth, tree.hours);
    if (!self->begun || has_moved (self))
        rc = begin (self, &err);
    else if (clock_mono () >= self->held_at + TELL)
        rc = mirror_sync_lock (self, &err);
    if (rc == DFS_EINUSE) /* another dfs-link does it */
        return TELL;
    bool follows = rc == 0;
    self->compared = 0;
    if (rc == 0)
        rc = open_there (self, &err);
    if (rc == 0)
        rc = mirror_sync_round (self, &err);
    if (follows && !self->begun) /* another one has taken over meanwhile */
        return TELL;
    if (rc < 0 && !atomic_load (&self->stop) && !self->gone)
        mirror_sync_report_error (self, &err);
    /* Lists of large directories leave the line, and the home, half of the time. */
    uint64_t pause = self->compared * (rc < 0 ? REST : 1);
    return pause < LOOK ? LOOK : pause < REST_MAX ? pause : REST_MAX;
}

static void *run (void *arg)
{
    mirror_sync_t *self = arg;

    while (!atomic_load (&self->stop) && !self->gone)
        rest (self, turn (self));
    link_settings_destroy (&self->settings);
    change_tracker_destroy (&self->touched);
    dfs_close (&self->there);
    dfs_close (&self->here);
    atomic_store (&self->ended, true);
    return NULL;
}

mirror_sync_t *mirror_sync_new (const char *config, const char *user, const char *path,
                          dfs_error_t *err)
{
    mirror_sync_t *self = calloc (1, sizeof *self);

    assert (self);
    self->config = config;
    self->user = user;
    self->path = strdup (path);
    assert (self->path);
    log_quote (self->shown, sizeof self->shown, path);
    pthread_mutex_init (&self->pace.lock, NULL);
    if (pthread_create (&self->thread, NULL, run, self) == 0)
        return self;
    fail (err, DFS_ESYS, "cannot start a thread");
    free (self->path);
    free (self);
    return NULL;
}

void mirror_sync_stop (mirror_sync_t *self)
{
    atomic_store (&self->stop, true);
}

void mirror_sync_destroy (mirror_sync_t **self_p)
{
    mirror_sync_t *self = *self_p;

    if (!self)
        return;
    mirror_sync_stop (self);
    pthread_join (self->thread, NULL);
    pthread_mutex_destroy (&self->pace.lock);
    mirror_record_clear (&self->tree);
    free (self->cluster);
    free (self->path);
    free (self);
    *self_p = NULL;
}

const char *mirror_sync_path (const mirror_sync_t *self)
{
    return self->path;
}

bool mirror_sync_has_ended (const mirror_sync_t *self)
{
    return atomic_load (&self->ended);
}
