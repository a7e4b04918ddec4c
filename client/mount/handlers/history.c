/* SPDX-License-Identifier: MPL-2.0 */
/* Serves the directory .at, which exists in every directory but is never listed. Its
 * entries are points in time, and each of them shows the directory as it was then.
 * These handlers wrap those of the live tree, and run in the FUSE threads. */
#include "client/mount/handlers/history_private.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/mount/handlers/file_io.h"
#include "client/mount/handlers/handlers.h"
#include "client/mount/request/entry.h"
#include "client/mount/request/hidden_ids.h"
#include "client/mount/request/history_access.h"
#include "client/mount/request/history_reader.h"
#include "client/mount/request/request.h"
#include "client/mount/request/vaults.h"
#include "client/mount/request/verdicts.h"
#include "common/memory.h"

#define OPEN_FOR_EXEC 040 /* the kernel's flag for the open of execve(2) */

struct fuse_lowlevel_ops history_live_ops;

typedef struct history_file {
    dfs_file_t *file;
    uint64_t version;
    uint32_t uid; /* as in handle_t */
} history_file_t;

/* --- names --- */

static dfs_attr_t at_dir_attr (uint64_t inode)
{
    return (dfs_attr_t){.inode = inode, .mode = S_IFDIR | 0555, .nlink = 2};
}

/* Looks up NAME in the request's node, or that node itself if NAME is empty. Updates
 * *ORIGIN to the origin of the result. */
static int stat_history (request_t *request, const char *name, node_origin_t *origin,
                         dfs_attr_t *attr)
{
    dfs_at_t at = at_name (request->node, name);
    dfs_t *dfs;
    const int sees_all = *name ? verdicts_enter (request) : 1;
    int rc = sees_all < 0 ? sees_all : history_reader_acquire (request, *origin, &dfs);

    if (rc < 0)
        return rc;
    if (!sees_all)
        rc = verdicts_require_name (request, dfs, name);
    if (origin->time_id == TIME_ID_AT_DIR) {
        rc = history_reader_resolve (request, name, origin);
        at.path = "";
        dfs_read_at (dfs, origin->version);
    }
    if (rc == 0 && !history_reader_recall (request, at.path, attr)) {
        rc = dfs_at_stat (dfs, at, false, attr, &request->err);
        if (rc == 0 && *at.path)
            history_reader_remember (request, name, attr);
    }
    history_reader_release (request, dfs);
    return rc;
}

static void history_lookup (fuse_req_t req, fuse_ino_t parent, const char *name)
{
    request_t request;
    struct fuse_entry_param entry;
    int rc = 0;

    if (!is_history_node (req, parent) && strcmp (name, HISTORY_DIR_NAME) != 0) {
        history_live_ops.lookup (req, parent, name);
        return;
    }
    request_begin (&request, req, parent);
    node_origin_t origin = request.node->origin;
    dfs_attr_t attr = at_dir_attr (request.node->inode);
    if (origin.time_id == 0)
        origin = (node_origin_t){.dir_inode = request.node->inode,
                                 .time_id = TIME_ID_AT_DIR};
    else if ((rc = history_access_check (&request, S_IXOTH)) == 0)
        rc = stat_history (&request, name, &origin, &attr);
    if (rc < 0) {
        /* A point in time whose history has been pruned is not an entry of .at. */
        const bool absent =
            rc == DFS_ESTALE ||
            (rc == DFS_EPRUNED && request.node->origin.time_id == TIME_ID_AT_DIR);
        request_reply (&request, absent ? DFS_ENOENT : rc);
        return;
    }
    entry_fill_history (request.mount, request.node, name, origin, &attr, &entry);
    request_reply_entry (&request, &entry);
}

static void history_getattr (fuse_req_t req, fuse_ino_t node, struct fuse_file_info *fi)
{
    request_t request;
    struct stat st;

    if (!is_history_node (req, node)) {
        history_live_ops.getattr (req, node, fi);
        return;
    }
    request_begin (&request, req, node);
    node_origin_t origin = request.node->origin;
    dfs_attr_t attr = at_dir_attr (request.node->inode);
    int rc = origin.time_id == TIME_ID_AT_DIR
                 ? 0
                 : stat_history (&request, "", &origin, &attr);
    entry_fill_history_stat (request.mount, origin, &attr, &st);
    if (rc < 0 || (rc = history_access_narrow (&request, &st)) < 0) {
        request_reply (&request, rc);
        return;
    }
    request_end (&request);
    fuse_reply_attr (req, &st,
                     request.mount->ganesha ? 0 : seconds (request.mount->cache_ns));
}

static void history_readlink (fuse_req_t req, fuse_ino_t node)
{
    request_t request;
    char target[PATH_MAX + 1];

    if (!is_history_node (req, node)) {
        history_live_ops.readlink (req, node);
        return;
    }
    request_begin (&request, req, node);
    ssize_t n = verdicts_require (&request, request.uid, DFS_CALLER_READ);
    if (n == 0)
        n = history_reader_readlink (&request, request.node->origin.version, target);
    if (n < 0) {
        request_reply (&request, (int)n);
        return;
    }
    target[n < PATH_MAX ? n : PATH_MAX] = 0;
    request_end (&request);
    fuse_reply_readlink (req, target);
}

/* --- files --- */

static void close_handle (history_file_t *self)
{
    dfs_file_close (&self->file);
    free (self);
}

int history_open_handle (request_t *request, void **object)
{
    dfs_attr_t attr = {0};
    dfs_t *dfs = NULL;
    int rc = history_reader_acquire (request, request->node->origin, &dfs);

    if (rc < 0)
        return rc;
    history_file_t *self = *object = memory_zalloc (sizeof *self);
    self->file = dfs_file_open_at (dfs, at_name (request->node, ""), O_RDONLY, NULL,
                                   &request->err);
    history_reader_release (request, dfs);
    rc = self->file ? dfs_file_stat (self->file, &attr, &request->err)
                    : request->err.code;
    self->version = attr.version;
    self->uid = request->uid;
    if (rc < 0 || (rc = vaults_check_file (request, NULL, self->file)) < 0)
        close_handle (self);
    return rc;
}

static void history_open (fuse_req_t req, fuse_ino_t node, struct fuse_file_info *fi)
{
    request_t request;
    void *self = NULL;

    if (!is_history_node (req, node)) {
        history_live_ops.open (req, node, fi);
        return;
    }
    request_begin (&request, req, node);
    int rc = (fi->flags & O_ACCMODE) != O_RDONLY || fi->flags & O_TRUNC
                 ? DFS_EROFS
                 : history_access_check (&request,
                                         fi->flags & OPEN_FOR_EXEC ? S_IXOTH : S_IROTH);
    if (rc == 0)
        rc = verdicts_require (&request, request.uid, VERDICT_FRESH | DFS_CALLER_READ);
    if (rc < 0 || (rc = history_open_handle (&request, &self)) < 0) {
        request_reply (&request, rc);
        return;
    }
    fi->fh = handles_add ((saved_handle_t){
        .kind = HANDLE_HISTORY, .node = node, .object = self, .uid = request.uid});
    hidden_ids_note_source (&request);
    fi->keep_cache = 1; /* an old version never changes */
    request_end (&request);
    if (fuse_reply_open (req, fi) < 0) { /* the kernel will not release the file */
        shared_free (handles_get (fi->fh));
        close_handle (self);
    }
}

static void history_read (fuse_req_t req, fuse_ino_t node, size_t size, off_t offset,
                          struct fuse_file_info *fi)
{
    request_t request;
    dfs_attr_t attr;

    if (!is_history_node (req, node)) {
        history_live_ops.read (req, node, size, offset, fi);
        return;
    }
    const history_file_t *self = handles_get (fi->fh)->object;
    char *buf = memory_alloc (size);
    request_begin (&request, req, node);
    ssize_t n = verdicts_require (&request, self->uid, DFS_CALLER_READ);
    if (n == 0)
        n = dfs_file_read (self->file, buf, size, (uint64_t)offset, &request.err);
    /* If the old version is no longer readable, do not return a newer version
     * instead. */
    if (n >= 0 && (dfs_file_stat (self->file, &attr, &request.err) < 0 ||
                   attr.version != self->version))
        n = DFS_ESTALE;
    if (n < 0)
        request_reply (&request, (int)n);
    else {
        request_end (&request);
        fuse_reply_buf (req, buf, (size_t)n);
    }
    free (buf);
}

static void history_lseek (fuse_req_t req, fuse_ino_t node, off_t offset, int whence,
                           struct fuse_file_info *fi)
{
    request_t request;

    if (!is_history_node (req, node)) {
        history_live_ops.lseek (req, node, offset, whence, fi);
        return;
    }
    request_begin (&request, req, node);
    file_io_seek (&request,
                  ((const history_file_t *)handles_get (fi->fh)->object)->file, offset,
                  whence);
}

static void history_release (fuse_req_t req, fuse_ino_t node, struct fuse_file_info *fi)
{
    if (!is_history_node (req, node)) {
        history_live_ops.release (req, node, fi);
        return;
    }
    close_handle (handles_get (fi->fh)->object);
    fuse_reply_err (req, 0);
}

void history_register (struct fuse_lowlevel_ops *ops)
{
    history_live_ops = *ops;
    ops->lookup = history_lookup;
    ops->getattr = history_getattr;
    ops->readlink = history_readlink;
    ops->open = history_open;
    ops->read = history_read;
    ops->lseek = history_lseek;
    ops->release = history_release;
    history_readonly_register (ops);
}
