/* SPDX-License-Identifier: MPL-2.0 */
/* Handles the reads of open files in the FUSE threads. */
#include "client/mount/handlers/read.h"

#include <sys/param.h>
#include <unistd.h>

#include "client/mount/handlers/handlers.h"
#include "client/mount/request/caller.h"
#include "client/mount/request/verdicts.h"
#include "common/clock.h"
#include "common/units.h"

#define PACE_MAX (200 * MS)

static void reply_bytes (const struct iovec *parts, int n, void *arg)
{
    request_t *request = arg;

    for (int i = 0; i < n; i++)
        request->node->read_bytes += parts[i].iov_len;
    incomplete_files_note_read (request->mount->incomplete, request->node->inode);
    request_end (request);
    fuse_reply_iov (request->req, parts, n);
}

/* Another machine can append before the buffered appends, and a reader who had passed
 * them would miss those bytes. A read of such appends therefore commits them, and *SIZE
 * is cut before any later ones. If the commit fails, the reader gets the buffer. */
static int place_appends (request_t *request, open_file_t *file, uint64_t offset,
                          size_t *size)
{
    uint64_t end = dfs_file_size (file->file);
    const bool appends = file->appenders > 0;

    if (appends && file_stable_size (file->file) < MIN (end, offset + *size)) {
        const int rc = open_files_commit (file, &request->err);
        const uint64_t now = clock_mono ();
        file->readers_wait_until =
            now + MIN (4 * (now - request->started_at), PACE_MAX);
        if (rc < 0)
            return rc == DFS_ECANCELED ? rc : 0;
    }
    if (appends)
        end = file_stable_size (file->file);
    *size = offset < end ? MIN (*size, end - offset) : 0;
    return 0;
}

void read_pace (const request_t *request, const open_file_t *file)
{
    const uint64_t now = clock_mono (), until = file->readers_wait_until;

    if (now < until && request->caller != file->last_appender)
        usleep ((useconds_t)((until - now) / 1000));
}

/* On a direct handle, some kernels do not advance the offset of an io_uring read, and
 * return the same bytes again. */
static int begin_direct_read (request_t *request, const struct fuse_file_info *fi)
{
    open_file_t *file = handle_of (fi->fh)->file;

    /* A read for the page cache has no lock owner. */
    if (fi->lock_owner && caller_is_io_uring (fuse_req_ctx (request->req)->pid))
        return DFS_EINVAL;
    /* No getattr has preceded the read. */
    return open_files_refresh (request->mount->open_files, file,
                               request->mount->cache_ns, &request->err);
}

static void do_read (fuse_req_t req, fuse_ino_t id, size_t size, off_t offset,
                     struct fuse_file_info *fi)
{
    const handle_t *handle = handle_of (fi->fh);
    request_t request;

    request_begin (&request, req, id);
    mount_t *mount = request.mount;
    extent_merge_note_read (mount->merge, request.node->inode, (uint64_t)offset, size);
    ssize_t n = verdicts_require (&request, handle->uid, DFS_CALLER_READ);
    request.node->has_pages = true;
    if (n == 0 && handles_get (fi->fh)->direct)
        n = begin_direct_read (&request, fi);
    if (n == 0)
        n = open_file_read_error (handle->file);
    if (n == 0)
        n = place_appends (&request, handle->file, (uint64_t)offset, &size);
    if (n == 0)
        n = dfs_file_lend (handle->file->file, size, (uint64_t)offset, reply_bytes,
                           &request, &request.err);
    if (n < 0)
        request_reply (&request, (int)n);
    else
        mount->counters.read += (uint64_t)n;
}

void read_register (struct fuse_lowlevel_ops *ops)
{
    ops->read = do_read;
}
