/* SPDX-License-Identifier: MPL-2.0 */
/* Handles the changes of open files in the FUSE threads. Written data stays in the
 * buffer of libdfs until a writer closes, syncs or unlocks the file, until the buffer
 * is full, or for 30 seconds (background/writeback.h). close and fsync report an error
 * until the data is stored. */
#include "client/lib/dfs_bucket.h"
#include "client/mount/handlers/file_io.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/falloc.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/mount/handlers/handlers.h"
#include "client/mount/handlers/locks.h"
#include "client/mount/request/caller.h"
#include "client/mount/request/content.h"
#include "client/mount/request/invalidate.h"
#include "client/mount/request/quota.h"
#include "client/mount/request/request.h"
#include "client/mount/request/setid.h"
#include "client/mount/request/verdicts.h"
#include "common/clock.h"
#include "common/units.h"

static open_file_t *file_of (const struct fuse_file_info *fi)
{
    return handle_of (fi->fh)->file;
}

/* Records that REQ has changed the content of FI's file up to the offset END. */
static void note_change (fuse_req_t req, const struct fuse_file_info *fi, uint64_t end)
{
    const mount_t *mount = fuse_req_userdata (req);

    node_table_note_write (mount->nodes, file_of (fi)->node, end);
    file_of (fi)->changes++;
    open_files_mark_dirty (file_of (fi), handle_of (fi->fh));
}

/* Starts a change through FI. After a success, content_end_change must follow. */
static int begin_change (request_t *request, const struct fuse_file_info *fi)
{
    handle_t *handle = handle_of (fi->fh);
    /* nfs-ganesha opens as root, but writes as its client. The pages of a mapping may
     * hold the accepted writes of any user. */
    const uint32_t uid = fi->writepage             ? 0
                         : request->mount->ganesha ? request->uid
                                                   : handle->uid;
    int rc = verdicts_require (request, uid, DFS_CALLER_CHANGE);

    if (rc < 0) {
        if (handle->wrote || file_writer_rewrites (handle->file->file, &handle->writer))
            /* The file lacks its end. */
            open_files_note_write (handle, dfs_file_size (handle->file->file) + 1, rc);
        return rc;
    }
    rc = content_begin_change (request, handle->file, handle);
    if (fi->writepage) /* any process may have changed a mapping */
        handle->file->process = 0;
    handle->file->written = true;
    if (rc < 0)
        content_end_change (handle->file);
    return rc;
}

int file_io_commit (request_t *request, handle_t *handle)
{
    bool wrote = atomic_exchange (&handle->wrote, false);
    int rc = open_files_commit (handle->file, &request->err);

    if (rc < 0)
        handle->file->error_reported = true;
    if (rc == DFS_EQUOTA)
        quota_forget (request, handle->file);
    if (rc < 0 && wrote)
        handle->wrote = true;
    return rc;
}

/* Returns the error of HANDLE to an fsync or a close, which reports the loss. */
static int report_error (const request_t *request, const handle_t *handle)
{
    const int rc = handle_error (handle);

    if (rc < 0) {
        handle->file->error_reported = true; /* the last close records the loss again */
        incomplete_files_note_reported (request->mount->incomplete,
                                        request->node->inode);
    }
    return rc;
}

/* Makes the file of HANDLE durable, as fsync(2) does. */
static int sync_file (request_t *request, handle_t *handle)
{
    int rc = handle_error (handle) ? 0 : file_io_commit (request, handle);

    if (rc == 0) /* checked last, because a discard makes the commit succeed */
        rc = report_error (request, handle);
    if (rc == 0)
        rc = dfs_settle (request->mount->dfs, &request->err);
    if (rc == 0)
        rc = incomplete_files_check (
            request->mount->incomplete, request->node->inode,
            handle->writable ? FILE_USE_WRITER_SYNC : FILE_USE_SYNC, &request->err);
    return rc;
}

/* Returns true for a synchronous write after which the kernel may send no fsync. */
static bool needs_sync (const mount_t *mount, const struct fuse_file_info *fi)
{
    return fi->flags & O_DSYNC && (handles_get (fi->fh)->direct ||
                                   (fi->flags & O_DIRECT && !mount->syncs_direct));
}

static int buffer_write (request_t *request, const struct fuse_file_info *fi,
                         const char *buf, size_t size, uint64_t offset)
{
    open_file_t *file = file_of (fi);
    const bool appends = fi->flags & O_APPEND;
    int rc = begin_change (request, fi);

    if (rc < 0)
        return rc;
    if (appends) {
        handle_set_appends (handle_of (fi->fh), true);
        file->last_appender = request->caller;
    }
    rc = quota_check_write (request, file, appends ? QUOTA_APPEND : offset, size);
    if (rc == 0)
        rc = setid_clear (request, file);
    if (rc == 0)
        rc = appends ? dfs_file_append (file->file, buf, size, &request->err)
                     : dfs_file_write (file->file, buf, size, offset, &request->err);
    open_files_note_write (handle_of (fi->fh), offset + size, rc);
    content_end_change (file);
    if (rc < 0)
        return rc;
    extent_merge_note_write (request->mount->merge, file, offset, size);
    note_change (request->req, fi, offset + size);
    request->mount->counters.written += size;
    return 0;
}

static void do_write (fuse_req_t req, fuse_ino_t id, const char *buf, size_t size,
                      off_t offset, struct fuse_file_info *fi)
{
    request_t request;

    request_begin (&request, req, id);
    if (handles_get (fi->fh)->lost) {
        if (fi->writepage)
            content_note_lost_page (&request);
        request_reply (&request, DFS_EIO);
        return;
    }
    handle_t *handle = handle_of (fi->fh);
    const bool direct = handles_get (fi->fh)->direct && !fi->writepage;
    const bool appends = fi->flags & O_APPEND;
    const uint64_t old_size = dfs_file_size (handle->file->file);
    /* The page cache keeps a refused page of a mapping, and can miss a direct write.
     * With RWF_NOAPPEND, it has the appended bytes at another offset. */
    if (fi->writepage || fi->flags & O_DIRECT ||
        (appends && (uint64_t)offset != old_size))
        request.node->pages_suspect = true;
    if (direct && appends) {
        request.node->append_base = old_size;
        request.node->append_length = size;
    }
    int rc = buffer_write (&request, fi, buf, size, (uint64_t)offset);
    const bool may_roll_back = rc == 0 && !(fi->flags & O_DIRECT);
    const bool guards_undo =
        may_roll_back ? direct && appends : direct || fi->flags & O_DIRECT;
    handle->undo_length = may_roll_back ? size : 0;
    if (rc == 0 && needs_sync (request.mount, fi))
        rc = sync_file (&request, handle);
    /* If the mapping has outlived its descriptor, only a release will follow, for which
     * neither munmap nor umount waits. That release repeats a failed commit. */
    if (rc == 0 && fi->writepage && !handle->unflushed)
        open_files_commit_page (handle->file);
    handle->undo_size =
        rc < 0 && guards_undo ? (appends ? (uint64_t)offset : old_size) + 1 : 0;
    if (rc < 0) {
        if (direct)
            request.node->append_length = 0;
        request_reply (&request, rc);
        return;
    }
    request_end (&request);
    /* The kernel drops the pages of a direct write too early, or not at all. */
    if (atomic_exchange (&request.node->has_pages, !(direct && appends)) && direct)
        invalidate_written (request.node, offset, req, size);
    else {
        if (direct)
            request.node->append_length = 0;
        fuse_reply_write (req, size);
    }
}

/* Commits for a close, and keeps the resulting attributes for the next getattr. */
static int commit_and_cache (request_t *request, handle_t *handle)
{
    dir_attr_cache_t *cache = request->mount->dir_attr_cache;
    const uint64_t before = file_state (handle->file->file).version;
    uint64_t changes;
    dfs_attr_t attr;

    dir_attr_cache_find (cache, request->node->inode, &attr, &changes);
    const int rc = file_io_commit (request, handle);
    dfs_file_stat (handle->file->file, &attr, NULL);
    if (rc == 0 && attr.version != before && attr.nlink == 1)
        dir_attr_cache_store (cache, &attr, request->started_at, changes);
    return rc;
}

/* Drops those attributes if FILE has changed again. */
static void check_cached_attr (mount_t *mount, const open_file_t *file)
{
    dfs_attr_t cached = {0}, attr;

    dir_attr_cache_find (mount->dir_attr_cache, file->node->inode, &cached,
                         &(uint64_t){0});
    dfs_file_stat (file->file, &attr, NULL);
    if (file->dirty_since || file_state (file->file).commit_error ||
        cached.version != attr.version || cached.ctime_ns != attr.ctime_ns)
        dir_attr_cache_invalidate (mount->dir_attr_cache, file->node->inode);
}

/* The kernel sends a flush for each close(2), which releases the fcntl locks of the
 * process. */
static void do_flush (fuse_req_t req, fuse_ino_t id, struct fuse_file_info *fi)
{
    request_t request;
    handle_t *handle = handle_of (fi->fh);
    const dfs_lock_t process = {.owner = fi->lock_owner};
    int rc = 0;

    request_begin (&request, req, id);
    node_table_set_cached (request.mount->nodes, request.node, handle->version);
    handle->unflushed = false;
    file_writer_close (handle->file->file, &handle->writer);
    if (lock_owners_abandon (&handle->file->owners, &process, 0))
        rc = locks_release (&request, handle);
    else if (handle_commits (handle))
        rc = commit_and_cache (&request, handle);
    if (lock_owners_any_through (&handle->file->owners, handle->fh))
        open_files_commit_closer (request.mount->open_files, handle->file,
                                  caller_process (request.caller, 0), rc);
    if (rc == 0) /* nfs-ganesha tells no client about the error of a close */
        rc = request.mount->ganesha ? handle_error (handle)
                                    : report_error (&request, handle);
    request_reply (&request, rc);
}

/* The kernel sends a release when the last descriptor and mapping of a handle are gone.
 * That ends the handle's flock and OFD locks. The handle may have uncommitted writes
 * from a mapping, or from a failed close. */
static void do_release (fuse_req_t req, fuse_ino_t id, struct fuse_file_info *fi)
{
    request_t request;
    handle_t *handle = handle_of (fi->fh);
    lock_owners_t *owners = &handle->file->owners;

    request_begin (&request, req, id);
    request.deaf_until = UINT64_MAX; /* the data of a killed program is stored too */
    /* The commit of refused changes could publish the next writer's truncation. */
    if (file_writer_leave (handle->file->file, &handle->writer))
        handle->wrote = false;
    if (lock_owners_abandon (owners, NULL, handle->fh) ||
        lock_owners_any_abandoned (owners))
        locks_release (&request, handle);
    else if (handle->wrote)
        file_io_commit (&request, handle);
    /* Readers must not keep the version open. After a failure, the last close retries.
     */
    if (handle->writable)
        dfs_file_end_version (handle->file->file, NULL);
    handle_set_appends (handle, false);
    check_cached_attr (request.mount, handle->file);
    open_files_put (request.mount->open_files, handle->file);
    free (handle);
    request_end (&request);
    fuse_reply_err (req, 0);
}

static void do_fsync (fuse_req_t req, fuse_ino_t id, int datasync,
                      struct fuse_file_info *fi)
{
    request_t request;

    (void)datasync;
    request_begin (&request, req, id);
    handle_t *handle = handle_of (fi->fh);
    if (!file_writer_rewrites (handle->file->file, &handle->writer))
        file_discard_if (handle->file->file, FILE_DISCARD_CLOSED);
    request_reply (&request, sync_file (&request, handle));
}

/* A directory entry is durable on a quorum of the brokers when the call that created it
 * returns, except with close=replicated. */
static void do_fsyncdir (fuse_req_t req, fuse_ino_t id, int datasync,
                         struct fuse_file_info *fi)
{
    request_t request;

    (void)datasync;
    (void)fi;
    request_begin (&request, req, id);
    request_reply (&request, dfs_settle (request.mount->dfs, &request.err));
}

/* Extends the file and punches holes. A cluster cannot reserve space for later writes,
 * so a request that only reserves space is refused. */
static void do_fallocate (fuse_req_t req, fuse_ino_t id, int mode, off_t offset,
                          off_t length, struct fuse_file_info *fi)
{
    const int zeroing = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE;
    dfs_file_t *file = file_of (fi)->file;
    request_t request;

    if (mode == FALLOC_FL_KEEP_SIZE || mode & ~(zeroing | FALLOC_FL_KEEP_SIZE)) {
        fuse_reply_err (req, EOPNOTSUPP);
        return;
    }
    request_begin (&request, req, id);
    int rc = begin_change (&request, fi);
    if (rc < 0) {
        request_reply (&request, rc);
        return;
    }
    rc = setid_clear (&request, file_of (fi));
    if (rc == 0 && !(mode & FALLOC_FL_KEEP_SIZE))
        rc = dfs_file_extend (file, (uint64_t)offset + (uint64_t)length, &request.err);
    if (rc == 0 && mode & zeroing)
        rc = dfs_file_punch (file, (uint64_t)offset, (uint64_t)length, &request.err);
    content_end_change (file_of (fi));
    if (rc == 0)
        note_change (req, fi,
                     mode & FALLOC_FL_KEEP_SIZE ? 0
                                                : (uint64_t)offset + (uint64_t)length);
    if (rc == 0 && request.mount->ganesha) /* NFS clients do not repeat it */
        rc = file_io_commit (&request, handle_of (fi->fh));
    request_reply (&request, rc);
}

void file_io_seek (request_t *request, dfs_file_t *file, off_t offset, int whence)
{
    int64_t found = offset < 0 ? DFS_ENOENT
                               : dfs_file_seek (file, (uint64_t)offset,
                                                whence == SEEK_HOLE, &request->err);

    request_end (request);
    if (found == DFS_ENOENT)
        fuse_reply_err (request->req, ENXIO);
    else if (found < 0)
        request_reply (request, (int)found);
    else
        fuse_reply_lseek (request->req, found);
}

static void do_lseek (fuse_req_t req, fuse_ino_t id, off_t offset, int whence,
                      struct fuse_file_info *fi)
{
    request_t request;

    request_begin (&request, req, id);
    int rc = open_files_refresh (request.mount->open_files, file_of (fi),
                                 request.mount->cache_ns, &request.err);
    if (rc < 0)
        request_reply (&request, rc);
    else
        file_io_seek (&request, file_of (fi)->file, offset, whence);
}

static uint64_t key_of (const struct fuse_file_info *fi)
{
    dfs_attr_t attr = {0};

    dfs_file_stat (file_of (fi)->file, &attr, NULL);
    return attr.key_id;
}

static void do_copy_file_range (fuse_req_t req, fuse_ino_t from, off_t from_offset,
                                struct fuse_file_info *from_fi, fuse_ino_t to,
                                off_t to_offset, struct fuse_file_info *to_fi,
                                size_t length, int flags)
{
    request_t request;

    (void)to;
    (void)flags;
    /* Sharing the chunks would commit the half-written source, and is impossible
     * across keys and into a refused rewrite. The kernel copies the bytes instead. */
    const file_state_t target = file_state (file_of (to_fi)->file);
    if (open_file_is_rewriting (file_of (from_fi)) || file_state_is_refused (&target) ||
        key_of (from_fi) != key_of (to_fi)) {
        fuse_reply_err (req, EXDEV);
        return;
    }
    request_begin (&request, req, from);
    int rc = verdicts_require (&request, handle_of (from_fi->fh)->uid, DFS_CALLER_READ);
    request.node = file_of (to_fi)->node;
    if (rc < 0 || (rc = begin_change (&request, to_fi)) < 0) {
        request_reply (&request, rc);
        return;
    }
    int64_t n = setid_clear (&request, file_of (to_fi));
    if (n == 0)
        n = dfs_file_copy (file_of (from_fi)->file, (uint64_t)from_offset,
                           file_of (to_fi)->file, (uint64_t)to_offset, length,
                           &request.err);
    if (n != 0)
        open_files_note_write (handle_of (to_fi->fh),
                               (uint64_t)to_offset + (n > 0 ? (uint64_t)n : 1),
                               n < 0 ? (int)n : 0);
    content_end_change (file_of (to_fi));
    note_change (req, to_fi, n > 0 ? (uint64_t)to_offset + (uint64_t)n : 0);
    if (n < 0) {
        request_reply (&request, (int)n);
        return;
    }
    request_end (&request);
    fuse_reply_write (req, (size_t)n);
}

void file_io_register (struct fuse_lowlevel_ops *ops)
{
    ops->write = do_write;
    ops->flush = do_flush;
    ops->fsync = do_fsync;
    ops->release = do_release;
    ops->fsyncdir = do_fsyncdir;
    ops->fallocate = do_fallocate;
    ops->lseek = do_lseek;
    ops->copy_file_range = do_copy_file_range;
}
