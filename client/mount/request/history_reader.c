/* SPDX-License-Identifier: MPL-2.0 */
/* A time ID stands for a version, and is short enough to be part of an inode number. */
#include "client/mount/request/history_reader.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/mount/request/entry.h"
#include "common/map.h"
#include "common/memory.h"
#include "common/units.h"

#define TIME_IDS   0xfffe /* after this many IDs, the oldest is reused */
#define NAME_SLOTS 4096

typedef struct cached_name {
    uint64_t version, dir;
    char *name;
    uint64_t expires_at; /* monotonic */
    dfs_attr_t attr;
} cached_name_t;

struct history_reader {
    const dfs_options_t *options;
    pthread_mutex_t lock;            /* held from acquire to release */
    _Atomic (dfs_t *) dfs;           /* NULL until the first use */
    uint64_t versions[TIME_IDS + 1]; /* indexed by time ID, from 1 */
    unsigned last;
    cached_name_t names[NAME_SLOTS]; /* direct-mapped */
};

history_reader_t *history_reader_new (const dfs_options_t *options)
{
    history_reader_t *self = memory_zalloc (sizeof *self);
    self->options = options;
    pthread_mutex_init (&self->lock, NULL);
    return self;
}

void history_reader_destroy (history_reader_t **self_p)
{
    history_reader_t *self = *self_p;
    if (!self)
        return;
    dfs_t *dfs = self->dfs;
    dfs_close (&dfs);
    for (size_t i = 0; i < NAME_SLOTS; i++)
        free (self->names[i].name);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

void history_reader_adopt (history_reader_t *self, node_origin_t origin)
{
    if (origin.time_id > TIME_IDS)
        return;
    self->versions[origin.time_id] = origin.version;
    if (origin.time_id > self->last)
        self->last = origin.time_id;
}

int history_reader_acquire (request_t *request, node_origin_t origin, dfs_t **dfs)
{
    history_reader_t *self = request->mount->history;

    *dfs = request->mount->dfs;
    if (origin.time_id == 0)
        return 0;
    int rc = request_lock (request, &self->lock);
    if (rc < 0)
        return rc;
    if (!self->dfs)
        self->dfs = dfs_open (self->options, &request->err);
    if (!(*dfs = self->dfs)) {
        pthread_mutex_unlock (&self->lock);
        return request->err.code;
    }
    mount_configure_handle (*dfs, request->mount->shared);
    dfs_read_at (*dfs, origin.version);
    return 0;
}

void history_reader_release (request_t *request, const dfs_t *dfs)
{
    if (dfs != request->mount->dfs)
        pthread_mutex_unlock (&request->mount->history->lock);
}

void history_reader_interrupt (history_reader_t *self, pthread_t thread)
{
    dfs_interrupt (self->dfs, thread);
}

static cached_name_t *slot_of (const request_t *request, const char *name)
{
    const uint64_t dir =
        map_hash (request->node->inode) ^ request->node->origin.version;
    const uint64_t hash = map_hash (dir ^ map_hash_bytes (name, strlen (name)));

    return &request->mount->history->names[hash % NAME_SLOTS];
}

void history_reader_remember (const request_t *request, const char *name,
                              const dfs_attr_t *attr)
{
    cached_name_t *slot = slot_of (request, name);

    free (slot->name);
    *slot =
        (cached_name_t){.version = request->node->origin.version,
                        .dir = request->node->inode,
                        .name = memory_strdup (name),
                        .expires_at = request->started_at + request->mount->cache_ns,
                        .attr = *attr};
}

bool history_reader_recall (const request_t *request, const char *name,
                            dfs_attr_t *attr)
{
    const cached_name_t *slot = slot_of (request, name);

    if (request->started_at >= slot->expires_at || slot->dir != request->node->inode ||
        slot->version != request->node->origin.version ||
        strcmp (slot->name, name) != 0)
        return false;
    *attr = slot->attr;
    return true;
}

void history_reader_gmt_name (const dfs_snapshot_t *snapshot, char name[GMT_NAME_SIZE])
{
    const time_t second = (time_t)(snapshot->time_ns / SEC);
    struct tm tm;

    strftime (name, GMT_NAME_SIZE, "@GMT-%Y.%m.%d-%H.%M.%S", gmtime_r (&second, &tm));
}

typedef struct search {
    const char *name;
    uint32_t policy; /* of the directory that contains .at */
    uint64_t version;
    bool covers; /* the snapshot of VERSION includes POLICY */
} search_t;

static int match_name (const dfs_snapshot_t *snapshot, void *arg)
{
    search_t *search = arg;
    if (strcmp (snapshot->name, search->name) == 0)
        search->version = snapshot->version;
    return 0;
}

/* The scheduled snapshots of several policies have the same second. The newest snapshot
 * that includes the directory wins. */
static int match_time (const dfs_snapshot_t *snapshot, void *arg)
{
    search_t *search = arg;
    char name[GMT_NAME_SIZE];
    bool covers = snapshot->n_policies == 0;

    for (size_t i = 0; i < snapshot->n_policies; i++)
        covers |= snapshot->policies[i] == search->policy;
    history_reader_gmt_name (snapshot, name);
    if (strcmp (name, search->name) == 0 && (covers || !search->covers)) {
        search->version = snapshot->version;
        search->covers = covers;
    }
    return 0;
}

int history_reader_resolve (request_t *request, const char *name, node_origin_t *origin)
{
    history_reader_t *self = request->mount->history;
    const bool by_time = request->mount->gmt_names && *name == '@';
    dfs_error_t *err = &request->err;
    dfs_moment_t moment = {0};
    dfs_attr_t dir = {0};
    int rc =
        by_time ? dfs_at_stat (self->dfs, at_name (request->node, ""), false, &dir, err)
                : 0;
    search_t search = {.name = name, .policy = dir.policy};

    if (rc == 0)
        rc = dfs_snapshots (self->dfs, by_time ? match_time : match_name, &search, err);
    if (rc == 0 && search.version == 0) {
        rc = dfs_moment (self->dfs, name, &moment, err);
        search.version = moment.version;
    }
    if (rc < 0)
        return rc == DFS_EINVAL || rc == DFS_EUSAGE ? DFS_ENOENT : rc;
    origin->version = search.version;
    for (unsigned i = 1; i <= (self->versions[TIME_IDS] ? TIME_IDS : self->last); i++)
        if (self->versions[i] == search.version) {
            origin->time_id = i;
            return 0;
        }
    self->last = self->last % TIME_IDS + 1;
    self->versions[self->last] = search.version;
    origin->time_id = self->last;
    return 0;
}

ssize_t history_reader_readlink (request_t *request, uint64_t version, char *target)
{
    dfs_t *dfs;
    ssize_t n = history_reader_acquire (
        request, (node_origin_t){.version = version, .time_id = 1}, &dfs);

    if (n < 0)
        return n;
    n = dfs_at_readlink (dfs, at_name (request->node, ""), target, PATH_MAX,
                         &request->err);
    history_reader_release (request, dfs);
    return n;
}
