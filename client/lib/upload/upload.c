/* SPDX-License-Identifier: MPL-2.0 */
/* Implements streaming uploads. A short upload is buffered in memory, and is stored by
 * its commit. A longer upload starts a thread that stores the data as it arrives, so
 * that hashing and sending overlap with the program's writes. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/lib/session/at.h"
#include "client/lib/upload/upload.h"
#include "client/lib/util/version_info.h"
#include "common/memory.h"
#include "common/thread/thread.h"
#include "msgs/features.h"
#include "msgs/version_id.h"

#define BUFFER_SIZE STREAM_PIPE_BLOCK /* a longer upload starts a thread */

dfs_upload_t *dfs_upload_start (dfs_t *dfs, const dfs_put_item_t *item,
                                const dfs_put_options_t *options, dfs_error_t *err)
{
    if (client_check (dfs, err) < 0)
        return NULL;
    dfs_upload_t *self = memory_zalloc (sizeof *self);
    self->dfs = dfs;
    self->item = *item;
    self->item.source = NULL;
    self->item.dest = memory_strdup (item->dest);
    self->item.code = 0;
    if (options)
        self->options = *options;
    self->options.progress = NULL;
    dfs__op_setattr__init (&self->set);
    return self;
}

static void *store_thread (void *arg)
{
    dfs_upload_t *self = arg;
    const put_request_t request = {
        .source = {.kind = PUT_SOURCE_STREAM, .stream = self->stream},
        .item = &self->item,
        .attributes = &self->set,
        .plain_attributes = true,
        .key_id = &self->key_id,
        .version = &self->version};

    client_requester = &self->requester;
    client_set_caller (self->caller);
    put_commit_files (self->dfs, &request, 1, &self->options, NULL);
    stream_pipe_close_reader (self->stream);
    return NULL;
}

static int start_thread (dfs_upload_t *self, dfs_error_t *err)
{
    self->stream = stream_pipe_new (self->buffer, self->buffered);
    self->buffer = NULL;
    self->caller = client_caller ();
    if (thread_start (&self->thread, 0, store_thread, self) != 0) {
        stream_pipe_destroy (&self->stream);
        self->item.code = fail (&self->item.error, DFS_ESYS, "cannot start a thread");
        return fail_from (err, DFS_ESYS, &self->item.error);
    }
    return 0;
}

/* Ends the stream and joins the thread, after which the item holds the result. The
 * thread commits the file only if the stream is COMPLETE. */
static void stop_thread (dfs_upload_t *self, bool complete)
{
    if (!self->stream)
        return;
    stream_pipe_close_writer (self->stream, complete);
    pthread_join (self->thread, NULL);
    stream_pipe_destroy (&self->stream);
}

int dfs_upload_write (dfs_upload_t *self, const void *data, size_t len,
                      dfs_error_t *err)
{
    if (self->compose)
        return fail (err, DFS_EINVAL,
                     "cannot write to an upload that is composed from other files");
    if (!self->stream && self->item.code < 0)
        return fail_from (err, self->item.code, &self->item.error);
    if (!self->stream && len <= BUFFER_SIZE - self->buffered) {
        if (!self->buffer)
            self->buffer = memory_alloc (BUFFER_SIZE);
        memcpy (self->buffer + self->buffered, data, len);
        self->buffered += len;
        return 0;
    }
    int rc = self->stream ? 0 : start_thread (self, err);
    if (rc < 0 || stream_pipe_write (self->stream, data, len))
        return rc;
    stop_thread (self, false);
    return fail_from (err, self->item.code, &self->item.error);
}

int dfs_upload_xattr (dfs_upload_t *self, const char *name, const void *value,
                      size_t size, dfs_error_t *err)
{
    int rc = at_check (self->dfs, err);

    if (rc < 0)
        return rc;
    Dfs__Xattr *xattr = memory_alloc (sizeof *xattr);
    Dfs__OpSetattr *set = &self->set;
    set->xattrs =
        memory_realloc (set->xattrs, (set->n_xattrs + 1) * sizeof *set->xattrs);
    dfs__xattr__init (xattr);
    xattr->name.len = strlen (name);
    xattr->name.data = memory_alloc (xattr->name.len + 1);
    memcpy (xattr->name.data, name, xattr->name.len);
    if (value) {
        xattr->has_value = true;
        xattr->value.len = size;
        xattr->value.data = memory_alloc (size + 1);
        memcpy (xattr->value.data, value, size);
    }
    set->xattrs[set->n_xattrs++] = xattr;
    return 0;
}

void dfs_upload_event (dfs_upload_t *self, enum dfs_object_event_kind kind)
{
    self->version.event = client_facts (self->dfs).level >= FEATURE_EVENTS ? kind : 0;
}

void dfs_upload_lock (dfs_upload_t *self, const dfs_object_lock_t *lock)
{
    version_lock_describe (lock, &self->lock);
    self->version.lock = self->lock.has_mode || self->lock.hold ? &self->lock : NULL;
}

void upload_import_version (dfs_upload_t *self, const dfs_version_info_t *info,
                            uint64_t written_ns)
{
    Dfs__VersionImport *imported = self->version.imported = &self->imported;

    dfs__version_import__init (imported);
    memccpy (self->alias, *info->id ? info->id : VERSION_NULL, 0,
             sizeof self->alias - 1);
    imported->has_alias = true;
    imported->alias = at_path ((dfs_at_t){0, self->alias});
    imported->written_ns = written_ns;
    imported->has_marker = imported->marker = info->marker;
    dfs_upload_lock (self, &info->lock);
}

static void upload_free (dfs_upload_t **self_p)
{
    dfs_upload_t *self = *self_p;

    compose_drop (self);
    for (size_t i = 0; i < self->set.n_xattrs; i++) {
        free (self->set.xattrs[i]->name.data);
        free (self->set.xattrs[i]->value.data);
        free (self->set.xattrs[i]);
    }
    free (self->set.xattrs);
    free (self->buffer);
    free ((char *)(uintptr_t)self->item.dest);
    explicit_bzero (&self->composed, sizeof self->composed);
    free (self);
    *self_p = NULL;
}

int dfs_upload_commit (dfs_upload_t **self_p, dfs_put_item_t *result, dfs_error_t *err)
{
    return dfs_upload_commit_key (self_p, result, NULL, err);
}

int dfs_upload_commit_key (dfs_upload_t **self_p, dfs_put_item_t *result,
                           uint64_t *key_id, dfs_error_t *err)
{
    return dfs_upload_commit_version (self_p, result, key_id, NULL, err);
}

int dfs_upload_commit_version (dfs_upload_t **self_p, dfs_put_item_t *result,
                               uint64_t *key_id, dfs_version_info_t *info,
                               dfs_error_t *err)
{
    dfs_upload_t *self = *self_p;

    if (client_requester)
        self->requester = *client_requester;
    if (self->stream)
        stop_thread (self, true);
    else if (self->compose)
        self->item.code = compose_commit (self, &self->item.error);
    else if (self->item.code == 0) {
        const put_request_t request = {
            .source = put_source_memory (self->buffer, self->buffered),
            .item = &self->item,
            .attributes = &self->set,
            .plain_attributes = true,
            .key_id = &self->key_id,
            .version = &self->version};
        put_commit_files (self->dfs, &request, 1, &self->options, NULL);
    }
    int rc = self->item.code;
    if (rc < 0)
        fail_from (err, rc, &self->item.error);
    if (result) {
        const char *dest = result->dest;
        *result = self->item;
        result->dest = dest;
    }
    if (key_id)
        *key_id = rc < 0 ? 0 : self->key_id;
    if (info)
        *info = rc < 0 ? (dfs_version_info_t){0} : self->version.info;
    upload_free (self_p);
    return rc;
}

void dfs_upload_discard (dfs_upload_t **self_p)
{
    dfs_upload_t *self = self_p ? *self_p : NULL;

    if (!self)
        return;
    stop_thread (self, false);
    upload_free (self_p);
}
