/* SPDX-License-Identifier: MPL-2.0 */
/* A mutex ensures that only one thread at a time tries to open the shared handle. */
#include "client/gateway/cluster/backend.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_people.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"

#define VERIFY_INTERVAL   (5 * SEC)
#define VERIFY_TIMEOUT_MS 2000

struct backend {
    const char *config, *user, *as;
    atomic_ullong read_limit;
    atomic_ullong verify_at; /* when backend_is_refused asks the brokers again */
    pthread_mutex_t lock;    /* held while the handle is opened */
    _Atomic (dfs_t *) dfs;
    uint64_t last_attempt; /* when the last attempt to open the handle ended */
    dfs_error_t open_err;
};

backend_t *backend_new (const char *config, const char *user, const char *as)
{
    backend_t *self = memory_zalloc (sizeof *self);
    self->config = config;
    self->user = user;
    self->as = as;
    pthread_mutex_init (&self->lock, NULL);
    return self;
}

void backend_destroy (backend_t **self_p)
{
    backend_t *self = *self_p;
    if (!self)
        return;
    dfs_t *dfs = self->dfs;
    *self_p = NULL;
    dfs_close (&dfs);
    pthread_mutex_destroy (&self->lock);
    free (self);
}

dfs_t *backend_dfs (backend_t *self, dfs_error_t *err)
{
    dfs_options_t options = {.config = self->config, .user = self->user};
    uint64_t began = clock_mono ();
    pthread_mutex_lock (&self->lock);
    /* Threads that waited for a failed attempt share its error instead of each trying
     * again. */
    if (!self->dfs && self->last_attempt < began) {
        self->dfs = dfs_open_as (&options, self->as, &self->open_err);
        dfs_confine (self->dfs); /* other clusters do not know the gateway's users */
        dfs_limit_reads (self->dfs, self->read_limit);
        self->last_attempt = clock_mono ();
    }
    if (!self->dfs && err)
        *err = self->open_err;
    dfs_t *dfs = self->dfs;
    pthread_mutex_unlock (&self->lock);
    return dfs;
}

bool backend_is_refused (backend_t *self)
{
    const dfs_options_t options = {
        .config = self->config, .user = self->user, .timeout_ms = VERIFY_TIMEOUT_MS};
    dfs_error_t err = {0};

    if (clock_mono () < self->verify_at)
        return false;
    /* A request on the shared handle would wait long for a cluster that is down. */
    dfs_t *probe = dfs_open_as (&options, self->as, &err);
    bool refused = !probe && err.code == DFS_EAUTH;
    dfs_close (&probe);
    if (!refused)
        self->verify_at = clock_mono () + VERIFY_INTERVAL;
    return refused;
}

void backend_limit_reads (backend_t *self, uint64_t bytes)
{
    self->read_limit = bytes;
    dfs_limit_reads (self->dfs, bytes);
}

dfs_t *backend_dfs_at (const backend_t *self, uint64_t version, dfs_error_t *err)
{
    const dfs_options_t options = {.config = self->config, .user = self->user};
    dfs_t *dfs = dfs_open_as (&options, self->as, err);
    dfs_confine (dfs);
    if (dfs)
        dfs_read_at (dfs, version);
    return dfs;
}

dfs_file_t *backend_open_file (backend_t *self, const char *path, dfs_error_t *err)
{
    dfs_t *dfs = backend_dfs (self, err);
    return dfs ? dfs_file_open (dfs, path, err) : NULL;
}

dfs_upload_t *backend_upload (backend_t *self, const char *path,
                              const backend_put_options_t *options, dfs_error_t *err)
{
    const dfs_put_item_t item = {.dest = path,
                                 .mode = (options->mode ? options->mode : 0644) |
                                         DFS_MODE_IF_NEW,
                                 .mtime_ns = options->mtime_ns,
                                 .if_version = options->if_version};
    const dfs_put_options_t how = {.flags = options->flags};
    dfs_t *dfs = backend_dfs (self, err);
    dfs_upload_t *upload = dfs ? dfs_upload_start (dfs, &item, &how, err) : NULL;
    if (upload && (options->lock.mode || options->lock.legal_hold))
        dfs_upload_lock (upload, &options->lock);
    if (upload && options->event)
        dfs_upload_event (upload, options->event);
    return upload;
}
