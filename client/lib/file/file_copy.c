/* SPDX-License-Identifier: MPL-2.0 */
/* Copies a range between open files without moving data: the destination refers to the
 * chunks of the source. If the cluster refuses these references, or if the files have
 * different keys, the data is read and written instead. One call copies from a single
 * version of another file. Any thread may call these functions. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/file/file.h"
#include "client/lib/session/at.h"
#include "common/memory.h"

#define RELOADS_MAX 8 /* retries after the source version has expired */

static int on_extents (void *arg, const void *reply, dfs_error_t *err)
{
    const Dfs__ExtentsReply *body = reply;

    return extents_add (arg, body->extents, body->n_extents, body->inline_,
                        body->n_inline_, body->has_more && body->more, err);
}

int file_fetch_extents (dfs_t *dfs, const file_version_t *version, uint64_t offset,
                        extents_t *extents, dfs_error_t *err)
{
    const ProtobufCBinaryData handle = DATA (version->handle, version->handle_len);

    return client_ask_with (
        dfs, MESSAGE (Extents, extents, .handle = handle, .offset = offset), on_extents,
        extents, err);
}

/* Gets the newest version of FROM, or the fixed version of a file of dfs_file_open. */
static int source_version (dfs_file_t *from, file_version_t *version, dfs_error_t *err)
{
    int rc = from->inode != 0 ? file_reload (from, err) : 0;

    pthread_mutex_lock (&from->lock);
    file_version (from, version);
    pthread_mutex_unlock (&from->lock);
    return rc;
}

/* Adds to RUNS, at TO_OFFSET, the parts of EXTENTS that lie within LENGTH bytes at
 * OFFSET. The extents belong to the version LAYOUT, and are modified. Returns the
 * number of bytes added. */
static uint64_t add_shared_extents (extents_t *extents, uint64_t layout,
                                    uint64_t offset, uint64_t length, overlay_t *runs,
                                    uint64_t to_offset)
{
    uint64_t end = offset + length, done = 0;

    for (size_t i = 0; i < extents->n; i++) {
        extent_t *extent = &extents->list[i];
        uint64_t last = extent->offset + extent->length;
        if (last <= offset || extent->offset >= end)
            continue;
        uint64_t skip = extent->offset < offset ? offset - extent->offset : 0;
        extent->length = (last < end ? last : end) - extent->offset - skip;
        extent->chunk_offset += skip;
        extent->offset = extent->offset + skip - offset + to_offset;
        done += extent->length;
        overlay_add_extent (runs, extent, layout);
    }
    return done;
}

/* Copies an overlay that contains only holes. A shallow copy suffices, because holes
 * own no memory. */
static overlay_t copy_holes (const overlay_t *from)
{
    overlay_t copy = *from;

    copy.runs = memory_calloc (from->cap + 1, sizeof *from->runs);
    copy.cap = from->cap + 1;
    for (size_t i = 0; i < from->n; i++)
        copy.runs[i] = from->runs[i];
    return copy;
}

/* Commits TO until its only uncommitted changes are holes and its size. On success, it
 * returns with the lock of TO held. */
static int lock_without_data (dfs_file_t *to, dfs_error_t *err)
{
    for (;;) {
        pthread_mutex_lock (&to->lock);
        int rc = file_resolve_commit (to, err);
        if (rc == 0 && (rc = file_check_writer (err)) == 0)
            rc = file_check_rewrite (to, err);
        if (rc == 0 && !overlay_has_content (&to->dirty))
            return 0;
        pthread_mutex_unlock (&to->lock);
        rc = rc < 0 ? rc : file_commit (to, false, err);
        if (rc < 0)
            return rc;
    }
}

/* Copies up to LENGTH bytes, as far as one page of extents of VERSION reaches, and
 * commits them. Returns the number of bytes copied. */
static int64_t copy_page (const file_version_t *version, uint64_t offset,
                          dfs_file_t *to, uint64_t to_offset, uint64_t length,
                          dfs_error_t *err)
{
    extents_t extents = {0};
    uint64_t done = 0;
    int rc = offset < version->size
                 ? file_fetch_extents (to->dfs, version, offset, &extents, err)
                 : 0;

    if (rc == 0 && extents.n > 0)
        rc = lock_without_data (to, err);
    if (rc == 0 && extents.n > 0) {
        overlay_t holes = copy_holes (&to->dirty);
        to->writer = client_caller ();
        to->sending = to->dirty;
        to->sending.append = false;
        memset (&to->dirty, 0, sizeof to->dirty);
        done = add_shared_extents (&extents, version->layout, offset, length,
                                   &to->sending, to_offset);
        rc = file_commit_sending (to, &holes, 0, err);
        pthread_mutex_unlock (&to->lock);
        overlay_clear (&holes);
    }
    extents_clear (&extents);
    return rc < 0 ? rc : (int64_t)done;
}

/* Copies up to one chunk of TO by reading and writing it, for content that cannot be
 * shared. Returns the number of bytes copied. */
static int64_t copy_bytes (dfs_file_t *from, const file_version_t *version,
                           uint64_t offset, dfs_file_t *to, uint64_t to_offset,
                           uint64_t length, dfs_error_t *err)
{
    uint64_t available = version->size - offset;
    uint64_t step = to->chunk_size - to_offset % to->chunk_size;
    size_t len = length < available ? length : available;

    len = len < step ? len : step;
    void *buf = memory_alloc (len);
    int rc = file_fetch (from, version, (file_sink_t){.buf = buf}, len, offset, err);
    if (rc == 0)
        rc = dfs_file_write (to, buf, len, to_offset, err);
    if (rc == 0)
        rc = dfs_file_sync (to, NULL, err);
    free (buf);
    return rc < 0 ? rc : (int64_t)len;
}

int64_t dfs_file_copy (dfs_file_t *from, uint64_t from_offset, dfs_file_t *to,
                       uint64_t to_offset, uint64_t length, dfs_error_t *err)
{
    int rc = client_check (from->dfs, err);
    uint64_t max_offset = from_offset > to_offset ? from_offset : to_offset;
    file_version_t version;
    int64_t done = 0;
    int reloads = 0;

    if (rc == 0 && !to->writable)
        rc = fail (err, DFS_EINVAL, "the destination file is not open for writing");
    if (rc == 0)
        rc = check_file_range (to_offset, length > 0, err);
    if (rc == 0)
        rc = check_file_range (from_offset, 0, err);
    if (rc == 0 && length > FILE_SIZE_MAX - max_offset)
        length = FILE_SIZE_MAX - max_offset;
    if (rc == 0 && from->attr.inode == to->inode && from_offset < to_offset + length &&
        to_offset < from_offset + length)
        rc = fail (err, DFS_EINVAL,
                   "the source and destination ranges overlap in the same file");
    if (rc == 0 && from->inode != 0)
        rc = file_commit (from, false, err);
    if (rc == 0)
        rc = source_version (from, &version, err);
    while (rc == 0 && (uint64_t)done < length) {
        uint64_t at = from_offset + (uint64_t)done, to_at = to_offset + (uint64_t)done;
        uint64_t left = length - (uint64_t)done;
        int64_t n = from->key_id == to->key_id || at >= version.size
                        ? copy_page (&version, at, to, to_at, left, err)
                        : DFS_EXDEV;
        if (n == DFS_EMISSING || n == DFS_EXDEV)
            n = copy_bytes (from, &version, at, to, to_at, left, err);
        if (n == DFS_ESTALE && from->inode != 0 && reloads++ < RELOADS_MAX) {
            uint64_t layout = version.layout; /* this version has expired */
            rc = source_version (from, &version, err);
            /* All copied data must come from one version. A copy within a file is
             * exempt, because each of its commits creates a new version. */
            if (done > 0 && version.layout != layout && from->inode != to->inode)
                break;
            continue;
        }
        if (n <= 0) {
            rc = (int)n;
            break;
        }
        done += n;
    }
    return rc < 0 && done == 0 ? rc : done;
}
