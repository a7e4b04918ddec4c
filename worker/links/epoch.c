/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "common/thread/thread_pool.h"
#include "msgs/config/disk_guard.h"
#include "msgs/config/epoch_file.h"
#include "worker/links/epoch.h"

struct epoch {
    pthread_mutex_t lock; /* incarnation, term */
    pthread_mutex_t disk; /* one writer of the files at a time */
    uint32_t incarnation;
    uint64_t term;
    thread_pool_t *saver; /* NULL if it could not start */
    char **dirs;
    size_t n;
};

static thread_task_f save_current;

static int compare (uint32_t incarnation, uint64_t term, uint32_t than_incarnation,
                    uint64_t than_term)
{
    if (incarnation != than_incarnation)
        return incarnation < than_incarnation ? -1 : 1;
    return term < than_term ? -1 : term > than_term;
}

/* A damaged file counts as a lost one, and the leader supplies the epoch again. */
static void load_all (epoch_t *self)
{
    dfs_error_t err = {0};

    for (size_t i = 0; i < self->n; i++) {
        uint32_t incarnation;
        uint64_t term;
        if (epoch_file_read (self->dirs[i], &incarnation, &term, &err) < 0)
            log_warn ("epoch_unreadable", "disk=%s err=\"%s\"", self->dirs[i],
                      err.text);
        else if (compare (incarnation, term, self->incarnation, self->term) > 0) {
            self->incarnation = incarnation;
            self->term = term;
        }
    }
}

epoch_t *epoch_open (const char *const *dirs, size_t n)
{
    epoch_t *self = calloc (1, sizeof *self);
    assert (self);
    pthread_mutex_init (&self->lock, NULL);
    pthread_mutex_init (&self->disk, NULL);
    self->dirs = calloc (n ? n : 1, sizeof *self->dirs);
    assert (self->dirs);
    for (size_t i = 0; i < n; i++) {
        self->dirs[self->n++] = strdup (dirs[i]);
        assert (self->dirs[i]);
    }
    load_all (self);
    self->saver = thread_pool_new_serial (save_current, NULL, NULL, NULL);
    return self;
}

void epoch_close (epoch_t **self_p)
{
    epoch_t *self = *self_p;
    if (!self)
        return;
    thread_pool_destroy (&self->saver);
    for (size_t i = 0; i < self->n; i++)
        free (self->dirs[i]);
    free (self->dirs);
    pthread_mutex_destroy (&self->lock);
    pthread_mutex_destroy (&self->disk);
    free (self);
    *self_p = NULL;
}

void epoch_get (epoch_t *self, uint32_t *incarnation, uint64_t *term)
{
    pthread_mutex_lock (&self->lock);
    *incarnation = self->incarnation;
    *term = self->term;
    pthread_mutex_unlock (&self->lock);
}

/* Every disk gets it, one is enough: a disk that failed must not stop the others. */
static int keep (epoch_t *self, uint32_t incarnation, uint64_t term, dfs_error_t *err)
{
    size_t kept = 0;
    int rc = fail (err, DFS_EIO, "cannot save the epoch in any data directory");
    for (size_t i = 0; i < self->n; i++) {
        int code = disk_guard_labeled (self->dirs[i], err);
        if (code == DFS_OK)
            code = epoch_file_write (self->dirs[i], incarnation, term, err);
        if (code == DFS_OK)
            kept++;
        else {
            rc = code;
            log_warn ("epoch_not_kept", "path=%s/epoch err=%d", self->dirs[i], code);
        }
    }
    return kept ? DFS_OK : rc;
}

static void save_current (void *task, void *unused)
{
    epoch_t *self = task;
    uint32_t incarnation;
    uint64_t term;

    (void)unused;
    pthread_mutex_lock (&self->disk);
    epoch_get (self, &incarnation, &term);
    keep (self, incarnation, term, NULL);
    pthread_mutex_unlock (&self->disk);
}

static void adopt (epoch_t *self, uint32_t incarnation, uint64_t term)
{
    pthread_mutex_lock (&self->lock);
    self->incarnation = incarnation;
    self->term = term;
    pthread_mutex_unlock (&self->lock);
    log_info ("epoch", "epoch=%u.%" PRIu64, incarnation, term);
}

int epoch_see (epoch_t *self, uint32_t incarnation, uint64_t term, dfs_error_t *err)
{
    const int order = compare (incarnation, term, self->incarnation, self->term);

    if (order == 0)
        return DFS_OK;
    if (order < 0)
        return fail (err, DFS_ESTALE,
                     "epoch %u.%" PRIu64
                     " is outdated: the current epoch is %u.%" PRIu64,
                     incarnation, term, self->incarnation, self->term);
    /* A fault of this disk may have caused the election, if the leader shared it. */
    if (incarnation == self->incarnation && self->saver) {
        adopt (self, incarnation, term);
        thread_pool_schedule (self->saver, self, 0);
        return DFS_OK;
    }
    pthread_mutex_lock (&self->disk);
    const int rc = keep (self, incarnation, term, err);
    if (rc == DFS_OK)
        adopt (self, incarnation, term);
    pthread_mutex_unlock (&self->disk);
    return rc;
}
