/* SPDX-License-Identifier: MPL-2.0 */
/* Reads from an open file. Uncommitted changes come from the overlays. Committed data
 * comes from the read-ahead, from cached extents, or from the download engine. The
 * extents of a read are cached for the next one.
 *
 * Any thread may call these functions. A read sees the file at one instant, and does
 * not hold the lock while it waits for the network. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/file/file.h"
#include "client/lib/file/read_ahead.h"
#include "client/lib/get/get.h"
#include "common/memory.h"

#define CACHED_EXTENTS_MAX 4096
#define RELOADS_MAX        8  /* retries of a read whose version has expired */
#define PARTS_MAX          32 /* buffers in one zero-copy read */
#define FRAMES_MAX         80 /* a range with more extents is copied into one frame */

static uint64_t min_u64 (uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* A range of the caller's buffer that must be filled from the committed version. */
typedef struct part {
    size_t at, len;
    extents_t extents; /* the cached extents of the range */
} part_t;

/* The plan of a read, made at one instant. The uncommitted data is already in the
 * caller's buffer. */
typedef struct view {
    file_version_t version;
    size_t len; /* the number of bytes that the read returns */
    part_t *parts;
    size_t n;
} view_t;

static void add_part (view_t *view, const dfs_file_t *self, size_t at, size_t len,
                      uint64_t offset)
{
    view->parts = memory_realloc (view->parts, (view->n + 1) * sizeof *view->parts);
    part_t *part = &view->parts[view->n++];
    *part = (part_t){.at = at, .len = len};
    extents_copy (&self->extents, offset, offset + len, &part->extents);
}

static void view_clear (view_t *view)
{
    for (size_t i = 0; i < view->n; i++)
        extents_clear (&view->parts[i].extents);
    free (view->parts);
    memset (view, 0, sizeof *view);
}

/* Fills VIEW, and copies the uncommitted data into BUF. Returns false if the file must
 * be reloaded first. The caller holds the lock. */
static bool make_view (dfs_file_t *self, uint8_t *buf, size_t len, uint64_t offset,
                       view_t *view)
{
    uint64_t base = file_base_size (self);
    uint64_t sent = overlay_size (&self->sending, base);
    uint64_t size = overlay_size (&self->dirty, sent);

    *view = (view_t){.len = offset < size ? min_u64 (len, size - offset) : 0};
    file_version (self, &view->version);
    for (size_t at = 0, n; at < view->len; at += n) {
        uint64_t from = offset + at;
        n = view->len - at;
        if (overlay_read (&self->dirty, sent, buf + at, from, &n) ||
            overlay_read (&self->sending, base, buf + at, from, &n))
            continue;
        uint64_t committed = from < base ? min_u64 (n, base - from) : 0;
        memset (buf + at + committed, 0, n - committed);
        if (committed > 0)
            add_part (view, self, at, committed, from);
    }
    return view->n == 0 || view->version.handle_len > 0;
}

int file_read_range (call_t *call, const char *path, uint64_t inode,
                     const file_version_t *version, extents_t *cached, file_sink_t to,
                     size_t len, uint64_t offset, const dfs_get_options_t *options,
                     dfs_error_t *err)
{
    dfs_get_item_t item = {.source = path, .fd = -1, .offset = offset, .length = len};
    get_t *get = get_new (call->dfs, &item, 1, options);
    get_file_t *file = get_file_new (get, &item);

    get->next_item = get->opened_items = 1;
    file->inode = inode;
    file->layout = version->layout;
    file->size = version->size;
    file->key_id = version->key_id;
    file->begin = file->next = offset;
    file->end = offset + len;
    file->target.kind = to.take ? TARGET_STREAM : TARGET_MEMORY;
    file->target.take = to.take;
    file->target.take_arg = to.arg;
    file->target.memory = to.buf;
    file->frames = to.frames;
    memcpy (file->handle, version->handle, version->handle_len);
    file->handle_len = version->handle_len;
    file->extents = *cached;
    memset (cached, 0, sizeof *cached);
    file->lend = cached;
    get_file_stage (file, FILE_CUTTING);
    int rc = get_run (get, call, err);
    get_destroy (&get);
    return rc;
}

/* Works like file_fetch, within CALL. CACHED may hold extents of the range, and is
 * consumed. The extents that the read had to fetch enter the file's cache. */
static int fetch (dfs_file_t *self, call_t *call, const file_version_t *version,
                  extents_t *cached, file_sink_t to, size_t len, uint64_t offset,
                  dfs_error_t *err)
{
    bool missed = cached->n == 0 || cached->more;
    int rc = file_read_range (call, self->path, self->inode, version, cached, to, len,
                              offset, NULL, err);

    pthread_mutex_lock (&self->lock);
    if (missed && cached->n <= CACHED_EXTENTS_MAX &&
        version->layout == self->attr.layout)
        extents_cache (&self->extents, cached);
    pthread_mutex_unlock (&self->lock);
    extents_clear (cached);
    return rc;
}

/* Allocates one frame for a range with many extents, or with an unknown number. With
 * separate frames, a reader would have to search for each extent, which may be only a
 * small part of the frame that carried it. */
static get_frame_t *new_contiguous_frame (size_t len)
{
    get_frame_t *frame = memory_zalloc (sizeof *frame);

    if (zmq_msg_init_size (&frame->bytes, len) != 0)
        abort ();
    frame->data = zmq_msg_data (&frame->bytes);
    frame->len = len;
    return frame;
}

int file_fetch (dfs_file_t *self, const file_version_t *version, file_sink_t to,
                size_t len, uint64_t offset, dfs_error_t *err)
{
    extents_t cached = {0};
    call_t call;
    int rc = call_begin (&call, self->dfs, err);

    if (rc < 0)
        return rc;
    pthread_mutex_lock (&self->lock);
    if (version->layout == self->attr.layout)
        extents_copy (&self->extents, offset, offset + len, &cached);
    pthread_mutex_unlock (&self->lock);
    if (to.frames && (cached.n == 0 || cached.n > FRAMES_MAX || cached.more)) {
        *to.frames = new_contiguous_frame (len);
        to = (file_sink_t){.buf = zmq_msg_data (&(*to.frames)->bytes)};
    }
    rc = fetch (self, &call, version, &cached, to, len, offset, err);
    call_end (&call);
    return rc;
}

/* Copies the start of the range from the read-ahead. Returns the number of bytes
 * copied. */
static size_t copy_read_ahead (dfs_file_t *self, const view_t *view, uint8_t *buf,
                               size_t len, uint64_t offset)
{
    size_t got = 0;
    read_ahead_ref_t ref;

    pthread_mutex_lock (&self->lock);
    while (got < len && read_ahead_borrow (self, view->version.layout, len - got,
                                           offset + got, &ref)) {
        pthread_mutex_unlock (&self->lock);
        memcpy (buf + got, ref.data, ref.len);
        got += ref.len;
        pthread_mutex_lock (&self->lock);
        read_ahead_release (self, &ref);
    }
    pthread_mutex_unlock (&self->lock);
    return got;
}

/* Copies LEN bytes from offset FROM of an inline or prefetched chunk, whose data was
 * verified on arrival. After a failure, the download engine reports the reason. */
static bool copy_inline (const dfs_file_t *self, const extent_t *extent, uint64_t from,
                         size_t len, uint8_t *out)
{
    const struct iovec in = {extent->data, extent->chunk_length};
    content_keys_t keys;

    if (dirkeys_for_extent (self->dfs->keys, self->key_id, extent, &keys, NULL) < 0 ||
        (self->key_id && extent->chunk_length > SEGMENT_SIZE))
        return false;
    if (!self->key_id) {
        memcpy (out, extent->data + from, len);
        return true;
    }
    int rc = chunk_crypto_decrypt (&extent->cipher, &keys, from, from + len, &in, 1,
                                   out, NULL);
    explicit_bzero (&keys, sizeof keys);
    return rc == 0;
}

size_t file_read_cached (const dfs_file_t *self, const extents_t *cached, uint8_t *buf,
                         size_t len, uint64_t offset)
{
    const extent_t *extent;
    size_t got = 0;

    while (got < len && (extent = extents_find (cached, offset + got)) &&
           (extent->data || extent->kind == EXTENT_HOLE)) {
        uint64_t skip = offset + got - extent->offset;
        size_t n = min_u64 (len - got, extent->length - skip);
        if (!extent->data)
            memset (buf + got, 0, n);
        else if (!copy_inline (self, extent, extent->chunk_offset + skip, n, buf + got))
            break;
        got += n;
    }
    return got;
}

static int read_part (dfs_file_t *self, call_t *call, const view_t *view, part_t *part,
                      uint8_t *buf, uint64_t offset, dfs_error_t *err)
{
    buf += part->at;
    offset += part->at;
    size_t got = copy_read_ahead (self, view, buf, part->len, offset);
    got += file_read_cached (self, &part->extents, buf + got, part->len - got,
                             offset + got);
    if (got == part->len)
        return 0;
    extents_trim (&part->extents, offset + got);
    return fetch (self, call, &view->version, &part->extents,
                  (file_sink_t){.buf = buf + got}, part->len - got, offset + got, err);
}

ssize_t dfs_file_read (dfs_file_t *self, void *buf, size_t len, uint64_t offset,
                       dfs_error_t *err)
{
    view_t view;
    call_t call;
    size_t got;
    int rc = call_begin (&call, self->dfs, err);

    if (rc < 0)
        return rc;
    for (int reloads = 0;;) {
        pthread_mutex_lock (&self->lock);
        bool ready = make_view (self, buf, len, offset, &view);
        if (ready && view.len > 0 && reloads == 0)
            read_ahead_advance (self, offset, view.len);
        pthread_mutex_unlock (&self->lock);
        for (size_t k = 0; ready && rc == 0 && k < view.n; k++)
            rc = read_part (self, &call, &view, &view.parts[k], buf, offset, err);
        got = view.len;
        view_clear (&view);
        /* Reload and retry if the version has expired. A view that was not ready, as
         * happens between consecutive commits, has read nothing and does not count as a
         * retry. */
        if (ready && (rc != DFS_ESTALE || self->inode == 0 || reloads++ == RELOADS_MAX))
            break;
        rc = file_reload (self, err);
        if (rc < 0)
            break;
    }
    call_end (&call);
    return rc < 0 ? rc : (ssize_t)got;
}

/* --- zero-copy reads --- */

/* Borrows LEN bytes at OFFSET from the read-ahead, in up to PARTS_MAX parts. Returns
 * the number of parts, or 0 if the range is not completely available. The caller holds
 * the lock, which is released meanwhile. */
static int borrow_all (dfs_file_t *self, size_t len, uint64_t offset,
                       read_ahead_ref_t *parts)
{
    uint64_t layout = self->attr.layout;
    size_t got = 0;
    int n = 0;

    while (n < PARTS_MAX && got < len &&
           read_ahead_borrow (self, layout, len - got, offset + got, &parts[n]))
        got += parts[n++].len;
    if (got == len)
        return n;
    while (n > 0)
        read_ahead_release (self, &parts[--n]);
    return 0;
}

/* Passes the range from the read-ahead to USE. Returns the number of bytes, or 0 if USE
 * was not called. The caller holds the lock, which is released meanwhile. */
static size_t lend_read_ahead (dfs_file_t *self, size_t len, uint64_t offset,
                               dfs_lend_f *use, void *arg)
{
    struct iovec list[PARTS_MAX];
    read_ahead_ref_t parts[PARTS_MAX];
    uint64_t size = self->attr.size;
    int n = 0;

    len = offset < size ? min_u64 (len, size - offset) : 0;
    if (overlay_is_empty (&self->dirty) && overlay_is_empty (&self->sending))
        n = borrow_all (self, len, offset, parts);
    if (n == 0)
        return 0;
    read_ahead_advance (self, offset, len);
    pthread_mutex_unlock (&self->lock);
    for (int i = 0; i < n; i++)
        list[i] = (struct iovec){(void *)(uintptr_t)parts[i].data, parts[i].len};
    use (list, n, arg);
    pthread_mutex_lock (&self->lock);
    for (int i = 0; i < n; i++)
        read_ahead_release (self, &parts[i]);
    return len;
}

ssize_t dfs_file_lend (dfs_file_t *self, size_t len, uint64_t offset, dfs_lend_f *use,
                       void *arg, dfs_error_t *err)
{
    call_t call;
    int rc = call_begin (&call, self->dfs, err);

    if (rc < 0)
        return rc;
    /* The file may be closed as soon as USE has been called. */
    bool refcounted = self->inode != 0;
    if (refcounted)
        file_ref (self);
    pthread_mutex_lock (&self->lock);
    ssize_t got = (ssize_t)lend_read_ahead (self, len, offset, use, arg);
    pthread_mutex_unlock (&self->lock);
    if (got == 0) {
        struct iovec copy = {.iov_base = memory_alloc (len + 1)};
        got = dfs_file_read (self, copy.iov_base, len, offset, err);
        copy.iov_len = got > 0 ? (size_t)got : 0;
        if (got >= 0)
            use (&copy, 1, arg);
        free (copy.iov_base);
    }
    if (refcounted)
        file_unref (&self);
    call_end (&call);
    return got;
}
