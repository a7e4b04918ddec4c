/* SPDX-License-Identifier: MPL-2.0 */
/* Open files: the version that the cluster has, and their life here. */
#include "client/lib/file/file.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/get/get.h"
#include "client/lib/namespace/xattr.h"
#include "client/lib/route/routes.h"
#include "client/lib/session/at.h"
#include "client/lib/session/lookup_batch.h"
#include "client/lib/util/attr.h"
#include "client/lib/util/version_info.h"
#include "common/thread/thread.h"

static uint64_t least (uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* --- the version that the cluster has --- */

static bool has_newest_key (const dfs_file_t *self, const Dfs__KeyInfo *info)
{
    write_key_t key;
    int rc = dirkeys_get_newest (self->dfs->keys, info, false, &key, NULL);

    explicit_bzero (&key, sizeof key);
    return rc == 0;
}

typedef struct load {
    dfs_file_t *file;
    dfs_xattr_t *xattrs;
    size_t n_xattrs;
} load_t;

static int take_open (void *arg, const Dfs__OpenResult *result, dfs_error_t *err)
{
    const load_t *load = arg;
    dfs_file_t *self = load->file;
    extents_t extents = {0};

    if (!result->attr || !result->has_handle ||
        result->handle.len > sizeof self->handle)
        return fail (err, DFS_EPROTO, "the broker's reply has no valid file handle");
    if (result->attr->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        return fail (err, DFS_EISDIR, "is a directory");
    if (self->opened && self->key_id != result->attr->key_id)
        return fail (err, DFS_EPROTO, "the broker has changed the key of an open file");
    if (dirkeys_accept (self->dfs->keys, self->inode ? NULL : self->path,
                        result->attr->key_id, result->key, err) < 0)
        return err->code;
    self->key_outdated = result->attr->key_id && !has_newest_key (self, result->key);
    int rc = extents_add (&extents, result->extents, result->n_extents, result->inline_,
                          result->n_inline_, result->has_more && result->more, err);
    pthread_mutex_lock (&self->lock);
    /* What was committed meanwhile is newer than this answer. */
    if (rc == 0 && attr_layout (result->attr) >= self->attr.layout) {
        if (self->sending.append && !overlay_is_empty (&self->sending))
            self->size_before_append = file_base_size (self);
        if (result->attr->version != self->attr.version)
            self->own_version = 0;
        /* A path may now lead to another file that the same entry has written. */
        if (attr_layout (result->attr) != self->attr.layout ||
            result->attr->inode != self->attr.inode)
            extents_clear (&self->extents);
        attr_take (result->attr, &self->attr);
        version_info_of_attr (result->attr, &self->object);
        if (result->attr->object && result->attr->object->draft)
            self->has_draft = true;
        memcpy (self->handle, result->handle.data, result->handle.len);
        self->handle_len = result->handle.len;
        extents_cache (&self->extents, &extents);
    }
    pthread_mutex_unlock (&self->lock);
    extents_clear (&extents);
    if (load->n_xattrs > 0)
        xattr_copy_values (self->dfs, result->attr, load->xattrs, load->n_xattrs);
    return rc;
}

static int run_load (load_t *load, open_options_t options, dfs_error_t *err)
{
    dfs_file_t *self = load->file;
    call_t call;
    int rc = call_begin (&call, self->dfs, err);

    if (rc < 0)
        return rc;
    rc = dirkeys_refresh (self->dfs->keys, err);
    if (rc == 0)
        rc = lookup_batch_open (&call, (dfs_at_t){self->inode, self->path}, options,
                                take_open, load, err);
    call_end (&call);
    return rc;
}

int file_load (dfs_file_t *self, const uint64_t *generation, dfs_error_t *err)
{
    return run_load (&(load_t){.file = self},
                     (open_options_t){.generation = generation}, err);
}

int file_load_for_reading (dfs_file_t *self, bool prefetch, dfs_xattr_t *xattrs,
                           size_t n, dfs_error_t *err)
{
    prefetch_t content = {0};
    const open_options_t options = {.xattrs = n > 0,
                                    .prefetch = prefetch ? &content : NULL};
    int rc = run_load (&(load_t){self, xattrs, n}, options, err);

    if (!content.arrived)
        return rc;
    extent_t *extent = self->extents.list;
    if (rc == 0 && self->extents.n == 1 && !extent->data)
        extent->data = get_verify_prefetch (&content, extent);
    zmq_msg_close (&content.bytes);
    return rc;
}

int file_reload (dfs_file_t *self, dfs_error_t *err)
{
    pthread_mutex_lock (&self->lock);
    uint64_t generation = self->attr.generation;
    pthread_mutex_unlock (&self->lock);
    return file_load (self, self->inode != 0 ? &generation : NULL, err);
}

void file_fix_key (dfs_file_t *self)
{
    self->key_id = self->attr.key_id;
    self->opened = true;
}

uint64_t file_base_size (const dfs_file_t *self)
{
    return least (self->attr.size, self->size_before_append);
}

void file_version (const dfs_file_t *self, file_version_t *version)
{
    memcpy (version->handle, self->handle, self->handle_len);
    version->handle_len = self->handle_len;
    version->size = self->attr.size;
    version->layout = self->attr.layout;
    version->key_id = self->key_id;
}

/* --- its life --- */

dfs_file_t *file_new (dfs_t *dfs, dfs_at_t at)
{
    dfs_file_t *self = calloc (1, sizeof *self);

    assert (self);
    self->dfs = dfs;
    self->inode = at.inode;
    self->path = strdup (at.path ? at.path : "");
    assert (self->path);
    self->refs = 1;
    self->size_before_append = UINT64_MAX;
    read_ahead_init (&self->ahead);
    pthread_mutex_init (&self->lock, NULL);
    thread_cond_init (&self->io_done);
    return self;
}

void file_free (dfs_file_t **self_p)
{
    dfs_file_t *self = *self_p;

    overlay_clear (&self->dirty);
    file_account_memory (self);
    read_ahead_clear (self);
    extents_clear (&self->extents);
    pthread_mutex_destroy (&self->lock);
    pthread_cond_destroy (&self->io_done);
    free (self->path);
    free (self);
    *self_p = NULL;
}

dfs_file_t *dfs_file_open (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    dfs_file_t *self;
    route_call_t route;
    int rc;

    if (client_check (dfs, err) < 0)
        return NULL;
    route_begin (&route, dfs, path, true);
    do {
        self = file_new (route.dfs, (dfs_at_t){0, route.path});
        rc = file_reload (self, err);
        if (rc < 0)
            file_free (&self);
        else
            file_fix_key (self);
    } while (route_retry (&route, &rc, err));
    return self;
}

uint64_t dfs_file_size (const dfs_file_t *file)
{
    dfs_file_t *self = (dfs_file_t *)(uintptr_t)file;

    pthread_mutex_lock (&self->lock);
    uint64_t sent = overlay_size (&self->sending, file_base_size (self));
    uint64_t size = overlay_size (&self->dirty, sent);
    pthread_mutex_unlock (&self->lock);
    return size;
}

uint64_t dfs_file_own_version (const dfs_file_t *self)
{
    return self->own_version;
}

/* --- all of it --- */

/* The range of FILE that ITEM wants, into memory of its own. */
static int read_whole (dfs_file_t *file, dfs_get_item_t *item, size_t max, void **data)
{
    uint64_t size = file->attr.size;
    uint64_t offset = least (item->offset, size);
    uint64_t len = least (item->length, size - offset);

    if (len > max)
        return fail (&item->error, DFS_ETOOBIG,
                     "the data exceeds the limit of %zu bytes", max);
    char *buf = malloc (len + 1);
    if (!buf)
        return fail (&item->error, DFS_ENOMEM,
                     "cannot allocate %llu bytes for the file's content",
                     (unsigned long long)len);
    ssize_t n = dfs_file_read (file, buf, len, offset, &item->error);
    if (n < 0) {
        free (buf);
        return (int)n;
    }
    buf[n] = 0;
    *data = buf;
    item->size = (uint64_t)n;
    item->version = file->attr.version;
    return 0;
}

int dfs_get_memory (dfs_t *dfs, dfs_get_item_t *item, size_t max, void **data,
                    dfs_error_t *err)
{
    *data = NULL;
    item->size = item->version = 0;
    memset (&item->error, 0, sizeof item->error);
    dfs_file_t *file = dfs_file_open (dfs, item->source, &item->error);
    item->code = file ? read_whole (file, item, max, data) : item->error.code;
    dfs_file_close (&file);
    return item->code < 0 ? fail_from (err, item->code, &item->error) : 0;
}
