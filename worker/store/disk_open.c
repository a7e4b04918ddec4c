/* SPDX-License-Identifier: MPL-2.0 */
/* Opens and closes one disk of the store. Opening checks the disk label, loads the
 * volumes and the index, and runs crash recovery before it starts the disk's threads.
 * Closing stops those threads before it writes the last checkpoint. Different disks may
 * be opened and closed on different threads at the same time. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/io.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/config/disk_guard.h"
#include "msgs/mark.h"
#include "msgs/node.h"
#include "worker/store/disk/disk.h"

#define VOLUME_SIZE   GIB
#define STAGING_SIZE  (1024 * 1024)
#define STAGING_COUNT 8

void disk_start (disk_t *self)
{
    self->commit_runs = true;
    int rc = pthread_create (&self->commit_thread, NULL, commit_main, self);
    assert (rc == 0);
    self->keeper_runs = true;
    rc = pthread_create (&self->keeper_thread, NULL, keeper_main, self);
    assert (rc == 0);
}

static int open_all (disk_t *self, const disk_t *before, dfs_error_t *err)
{
    mark_t mark;
    char path[512];
    int rc = mark_expect (self->dir, self->config->cluster_id, "worker",
                          self->config->node, &mark, err);
    if (rc < 0)
        return rc;
    memcpy (self->id, mark.disk_id, 16);
    self->fill.seed = self->commit.seed = record_seed (self->id);
    snprintf (path, sizeof path, "%s/dfs-lock", self->dir);
    self->lock_fd = io_lock (path, err);
    if (self->lock_fd < 0)
        return self->lock_fd;
    rc = disk_load_incarnation (self, err);
    if (rc == 0)
        rc = volume_list_all (self, err);
    if (rc == 0)
        rc = disk_open_index (self, err);
    if (rc == 0)
        rc = disk_recover (self, before, err);
    if (rc == 0)
        rc = disk_settle_index (self, err);
    self->draining = self->config->n_dirs > 1 && disk_has_file (self->dir, DISK_DRAIN);
    snprintf (path, sizeof path, "%s/" DISK_DRAIN_STATE, self->dir);
    if (rc == 0 && access (path, F_OK) == 0 &&
        (!self->draining || index_chunks (self->index) > 0))
        rc = io_unlink (path, err);
    if (rc == 0)
        disk_probe_file_system (self);
    return rc;
}

static disk_t *disk_new (const store_config_t *config, uint32_t number, cache_t *cache)
{
    static atomic_uint openings;
    disk_t *self = memory_zalloc (sizeof *self);
    self->config = config;
    self->number = number;
    self->staging = buf_pool_new (STAGING_SIZE, STAGING_COUNT);
    self->ring = config->no_ring ? NULL : ring_new (STAGING_COUNT);
    self->cache = cache;
    self->cache_id = openings++;
    snprintf (self->dir, sizeof self->dir, "%s", config->dirs[number]);
    self->volume_size = config->volume_size ? config->volume_size : VOLUME_SIZE;
    self->capacity = config->capacity ? config->capacity[number] : 0;
    self->reserve = config->reserve;
    self->lock_fd = self->place.lock_fd = -1;
    self->next_seq = 1;
    self->next_batch = 1;
    self->leaving = entry_table_new ();
    self->renewing = entry_table_new ();
    batch_init (&self->fill, 0);
    batch_init (&self->commit, 0);
    pthread_mutex_init (&self->lock, NULL);
    pthread_mutex_init (&self->checkpoint, NULL);
    pthread_mutex_init (&self->tending, NULL);
    pthread_mutex_init (&self->scrubbing, NULL);
    pthread_mutex_init (&self->saying, NULL);
    pthread_cond_init (&self->work, NULL);
    pthread_cond_init (&self->spill, NULL);
    self->pieces_end = &self->pieces;
    pthread_mutex_init (&self->asking, NULL);
    pthread_cond_init (&self->asked, NULL);
    pthread_cond_init (&self->answered, NULL);
    self->asks_end = &self->asks;
    pthread_cond_init (&self->room, NULL);
    pthread_condattr_t attr;
    pthread_condattr_init (&attr);
    pthread_condattr_setclock (&attr, CLOCK_MONOTONIC);
    pthread_cond_init (&self->tend, &attr);
    pthread_condattr_destroy (&attr);
    return self;
}

disk_t *disk_open (const store_config_t *config, uint32_t number, cache_t *cache,
                   const disk_t *before)
{
    disk_t *self = disk_new (config, number, cache);
    dfs_error_t err = {0};

    self->index_bad = before && before->index_bad;
    int rc = open_all (self, before, &err);
    if (self->index && (self->index_bad || index_damaged (self->index) ||
                        index_broken (self->index))) {
        disk_close (&self);
        self = disk_new (config, number, cache);
        self->index_bad = true;
        rc = open_all (self, before, &err);
    }
    if (rc < 0) {
        self->condition = CONDITION_FAILING;
        self->trouble_code = rc;
        snprintf (self->trouble, sizeof self->trouble, "%.255s", err.text);
        log_error ("disk_left_out", "disk=%s err=\"%s\"", self->dir, err.text);
        return self;
    }
    self->usable = true;
    if (before)
        self->damage_found = true;
    disk_watch_start (self);
    return self;
}

static void stop_threads (disk_t *self)
{
    pthread_mutex_lock (&self->lock);
    self->keeper_stop = true;
    pthread_cond_broadcast (&self->tend);
    pthread_mutex_unlock (&self->lock);
    pthread_join (self->keeper_thread, NULL);
    self->keeper_runs = false;
    reserve_stop (self);
    writers_stop (self);
    pthread_mutex_lock (&self->lock);
    self->stop = true;
    pthread_cond_broadcast (&self->work);
    pthread_cond_broadcast (&self->room);
    pthread_mutex_unlock (&self->lock);
    pthread_join (self->commit_thread, NULL);
}

void disk_stop (disk_t *self)
{
    if (self->commit_runs) {
        stop_threads (self);
        if (self->progress_unsaved)
            index_touch (self->index);
        if (self->condition == CONDITION_OK)
            disk_checkpoint (self, NULL);
    }
    if (self->index_bad && self->index) {
        char bad[512];
        snprintf (bad, sizeof bad, "%s/index-bad", self->dir);
        io_replace (bad, "", 0, 0600, NULL);
    }
    chunks_close_late (self);
    if (self->usable && self->active && self->condition == CONDITION_OK)
        volume_trim (self, self->active);
    volume_close_all (self);
    disk_close_index (self);
    io_close (self->lock_fd);
    self->lock_fd = -1;
}

void disk_close (disk_t **self_p)
{
    disk_t *self = *self_p;
    if (!self)
        return;
    disk_stop (self);
    entry_table_destroy (&self->leaving);
    entry_table_destroy (&self->renewing);
    batch_free (&self->fill);
    batch_free (&self->commit);
    free (self->replaced);
    ring_destroy (&self->ring);
    buf_pool_destroy (&self->staging);
    pthread_mutex_destroy (&self->lock);
    pthread_mutex_destroy (&self->checkpoint);
    pthread_mutex_destroy (&self->tending);
    pthread_mutex_destroy (&self->scrubbing);
    pthread_mutex_destroy (&self->saying);
    pthread_cond_destroy (&self->work);
    pthread_cond_destroy (&self->spill);
    pthread_cond_destroy (&self->room);
    pthread_cond_destroy (&self->tend);
    pthread_mutex_destroy (&self->asking);
    pthread_cond_destroy (&self->asked);
    pthread_cond_destroy (&self->answered);
    free (self);
    *self_p = NULL;
}
