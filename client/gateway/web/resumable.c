/* SPDX-License-Identifier: MPL-2.0 */
/* A request locks an upload only while it writes a piece, and never while it waits for
 * the client. A dead connection therefore does not block the request that replaces it.
 */
#include "client/gateway/web/resumable.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/http/access_log.h"
#include "client/tool/output.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/thread/thread.h"
#include "common/units.h"
#include "msgs/path.h"

enum { UPLOADS_MAX = 32, UPLOADS_PER_USER = 6, PIECE = 256 * 1024, SWEEP_SECONDS = 60 };
#define IDLE_MAX (3600 * SEC)
/* At a limit, a new upload replaces one that has been idle for this long. */
#define IDLE_OWN   (120 * SEC)
#define IDLE_OTHER (600 * SEC)

typedef struct resumable {
    char id[17], as[TOKEN_USER];
    char *path;
    backend_pool_t *pool;
    backend_t *backend; /* keeps the handle of the session open */
    uint64_t size;
    unsigned refs;        /* of the table and of requests; guarded by table_lock */
    uint64_t used_at;     /* guarded by table_lock */
    pthread_mutex_t lock; /* guards the following members */
    dfs_upload_t *upload; /* NULL after the commit or an error */
    uint64_t offset;
    dfs_error_t err;
} resumable_t;

static pthread_mutex_t table_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t stop_requested;
static resumable_t *table[UPLOADS_MAX];
static pthread_t sweeper;
static bool stopping;

static void release (resumable_t *self)
{
    if (!self)
        return;
    pthread_mutex_lock (&table_lock);
    self->used_at = clock_mono ();
    const bool last = --self->refs == 0;
    pthread_mutex_unlock (&table_lock);
    if (!last)
        return;
    dfs_upload_discard (&self->upload);
    backend_pool_release (self->pool, &self->backend);
    pthread_mutex_destroy (&self->lock);
    explicit_bzero (self->as, sizeof self->as);
    free (self->path);
    free (self);
}

/* Returns a reference to the upload of CALL, or NULL. REMOVE takes it from the table.
 */
static resumable_t *acquire (api_call_t *call, bool remove)
{
    resumable_t *found = NULL;

    pthread_mutex_lock (&table_lock);
    for (size_t i = 0; i < UPLOADS_MAX && !found; i++)
        if (table[i] && strcmp (table[i]->id, api_param (call, "id")) == 0 &&
            strcmp (table[i]->as, call->gateway->as) == 0) {
            found = table[i];
            if (remove)
                table[i] = NULL;
            else
                found->refs++;
        }
    pthread_mutex_unlock (&table_lock);
    if (!found)
        fail (&call->err, DFS_EPRUNED, "the gateway no longer has this upload");
    return found;
}

static bool is_idle (const resumable_t *self, uint64_t period)
{
    return self->refs == 1 && clock_mono () - self->used_at > period;
}

/* Passes the caller's reference to the table. Returns false if there is no space. */
static bool insert (resumable_t *self)
{
    resumable_t **vacant = NULL, **stale = NULL;
    unsigned own = 0;

    pthread_mutex_lock (&table_lock);
    for (resumable_t **at = table; at < table + UPLOADS_MAX; at++)
        if (!*at)
            vacant = at;
        else if (token_user ((*at)->as) == token_user (self->as)) {
            own++;
            stale = is_idle (*at, IDLE_OWN) ? at : stale;
        } else if (!vacant && is_idle (*at, IDLE_OTHER))
            vacant = at;
    resumable_t **slot = vacant && own < UPLOADS_PER_USER ? vacant : stale;
    resumable_t *replaced = slot ? *slot : NULL;
    if (slot)
        *slot = self;
    pthread_mutex_unlock (&table_lock);
    release (replaced);
    return slot;
}

/* Checks the file PATH or, unless IS_FILE, its nearest folder. An unknown permission
 * is left to the commit, because a user may be able to write without reading. */
static bool is_read_only (dfs_t *dfs, const char *path, bool is_file)
{
    char *at = memory_strdup (path), *slash;
    dfs_rights_t rights = {0};
    int rc =
        is_file ? dfs_rights (dfs, at, NULL, &rights, NULL, NULL, NULL) : DFS_ENOENT;

    while (rc == DFS_ENOENT && (slash = strrchr (at, '/'))) {
        *slash = '\0';
        rc = dfs_rights (dfs, *at ? at : "/", NULL, &rights, NULL, NULL, NULL);
    }
    free (at);
    return rc == 0 && rights.right == DFS_RIGHT_READ;
}

/* Finds the refusals that would otherwise come only after the last byte. */
static int check_target (api_call_t *call, const char *path, uint64_t size,
                         const backend_put_options_t *options)
{
    dfs_stat_t st = {0};
    const int rc = dfs_stat (call->dfs, path, false, &st, &call->err);
    const bool is_folder = rc == 0 && st.type == DFS_DIRECTORY;
    const bool is_file = rc == 0 && st.type == DFS_FILE;
    const bool changed = options->if_version && options->if_version != st.version;

    dfs_stat_clear (&st);
    if (rc < 0 && rc != DFS_ENOENT)
        return rc;
    if (is_folder)
        return fail (&call->err, DFS_EISDIR, "a folder with this name already exists");
    if (changed)
        return fail (&call->err, DFS_ECONFLICT,
                     "the file was changed or deleted in the meantime");
    if (rc == 0 && !(options->flags & DFS_PUT_REPLACE))
        return fail (&call->err, DFS_EEXIST, "already exists");
    if (is_read_only (call->dfs, path, is_file))
        return fail (&call->err, DFS_EPERM, "you do not have permission to write here");
    if (size == 0)
        return fail (&call->err, DFS_EINVAL, "'size' must be greater than 0");
    return dfs_quota_fits (call->dfs, path, size, false, &call->err);
}

int resumable_create (api_call_t *call)
{
    backend_put_options_t options = {.flags = DFS_PUT_CREATE | DFS_PUT_PARENTS,
                                     .mtime_ns = UINT64_MAX};
    char path[PATH_MAX_LEN + 1];
    uint64_t size;

    if (api_param_path (call, "path", path) < 0 ||
        api_number (api_param (call, "size"), "size", &size, &call->err) < 0 ||
        api_version (call->request, &options.if_version, &call->err) < 0 ||
        api_time (call->request, "mtime", &options.mtime_ns, &call->err) < 0)
        return call->err.code;
    if (options.if_version || strcmp (api_param (call, "replace"), "yes") == 0)
        options.flags |= DFS_PUT_REPLACE;
    if (check_target (call, path, size, &options) < 0)
        return call->err.code;
    resumable_t *self = memory_zalloc (sizeof *self);
    *self = (resumable_t){.pool = call->gateway->backend_pool,
                          .size = size,
                          .refs = 1,
                          .used_at = clock_mono ()};
    self->path = memory_strdup (path);
    pthread_mutex_init (&self->lock, NULL);
    snprintf (self->id, sizeof self->id, "%s", request_id (call->request));
    snprintf (self->as, sizeof self->as, "%s", call->gateway->as);
    json_object_set_new (call->reply, "id", json_string (self->id));
    self->backend = backend_pool_acquire (self->pool, self->as);
    self->upload = backend_upload (self->backend, path, &options, &call->err);
    if (self->upload && insert (self))
        return 0;
    if (self->upload)
        fail (&call->err, DFS_EAGAIN, "too many large uploads are in progress");
    release (self);
    return call->err.code;
}

/* Writes the new bytes among the LEN bytes at POSITION. The caller holds the lock. */
static int write_piece (resumable_t *self, uint64_t position, const uint8_t *data,
                        size_t len, dfs_error_t *err)
{
    if (self->err.code == 0 && (position > self->offset || len > self->size - position))
        return fail (err, DFS_EINVAL,
                     "the data leaves a gap, or exceeds the size of the upload");
    if (self->upload && position + len > self->offset) {
        const size_t known = self->offset - position;

        self->err.code =
            dfs_upload_write (self->upload, data + known, len - known, &self->err);
        self->offset = position + len;
        if (self->err.code < 0)
            dfs_upload_discard (&self->upload);
        else if (self->offset == self->size)
            self->err.code = dfs_upload_commit (&self->upload, NULL, &self->err);
    }
    *err = self->err;
    return err->code;
}

int resumable_write (api_call_t *call)
{
    uint64_t position, offset = 0;
    int rc = api_number (api_param (call, "offset"), "offset", &position, &call->err);
    resumable_t *self = rc == 0 ? acquire (call, false) : NULL;

    if (!self)
        return call->err.code;
    access_log_set (call->request, ACCESS_PATH, self->path);
    for (ssize_t n = 1; rc == 0 && n > 0; position += (uint64_t)n) {
        uint8_t *piece = NULL;

        n = request_read (call->request, &piece, PIECE);
        pthread_mutex_lock (&self->lock);
        rc = n < 0 ? fail (&call->err, DFS_ECANCELED, "the upload was interrupted")
                   : write_piece (self, position, piece, (size_t)n, &call->err);
        offset = self->offset;
        pthread_mutex_unlock (&self->lock);
    }
    json_object_set_new (call->reply, "offset", out_number (offset));
    json_object_set_new (call->reply, "done", json_boolean (offset == self->size));
    release (self);
    return rc;
}

int resumable_cancel (api_call_t *call)
{
    resumable_t *self = acquire (call, true);

    if (!self)
        return call->err.code;
    pthread_mutex_lock (&self->lock);
    if (self->upload) /* a request may still be writing */
        fail (&self->err, DFS_ECANCELED, "the upload was canceled");
    dfs_upload_discard (&self->upload);
    pthread_mutex_unlock (&self->lock);
    release (self);
    return 0;
}

static void *sweep (void *arg)
{
    pthread_mutex_lock (&table_lock);
    for (bool last = false; !last;) {
        if (!stopping)
            thread_cond_wait (&stop_requested, &table_lock, SWEEP_SECONDS * SEC);
        last = stopping;
        for (size_t i = 0; i < UPLOADS_MAX; i++) {
            resumable_t *upload = table[i];

            if (!upload || !(last || is_idle (upload, IDLE_MAX)))
                continue;
            table[i] = NULL;
            pthread_mutex_unlock (&table_lock);
            release (upload);
            pthread_mutex_lock (&table_lock);
        }
    }
    pthread_mutex_unlock (&table_lock);
    return arg;
}

int resumable_start (dfs_error_t *err)
{
    thread_cond_init (&stop_requested);
    const int rc = thread_start (&sweeper, 0, sweep, NULL);

    return rc ? fail (err, DFS_ESYS, "cannot start a thread: %s", strerror (rc)) : 0;
}

void resumable_stop (void)
{
    pthread_mutex_lock (&table_lock);
    stopping = true;
    pthread_cond_signal (&stop_requested);
    pthread_mutex_unlock (&table_lock);
    pthread_join (sweeper, NULL);
}
