/* SPDX-License-Identifier: MPL-2.0 */
/* Serves the directory .at, which exists in every directory but is never listed. Its
 * entries are points in time, and each of them shows the directory as it was then.
 * These handlers wrap those of the live tree, and run in the FUSE threads. */
#include "client/mount/handlers/history_private.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/mount/handlers/file_io.h"

#define TIME_IDS 0xfffe /* after this many IDs, the oldest is reused */

struct history_reader {
    const dfs_options_t *options;
    pthread_mutex_t lock;            /* held from acquire to release */
    _Atomic (dfs_t *) dfs;           /* NULL until the first use */
    uint64_t versions[TIME_IDS + 1]; /* indexed by time ID, from 1 */
    unsigned last;
};

struct fuse_lowlevel_ops history_live_ops;

typedef struct history_file {
    dfs_file_t *file;
    uint64_t version;
} history_file_t;

history_reader_t *history_reader_new (const dfs_options_t *options)
{
    history_reader_t *self = calloc (1, sizeof *self);
    assert (self);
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
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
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
    dfs_confine (*dfs);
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

typedef struct search {
    const char *name;
    uint64_t version;
} search_t;

static int match_snapshot (const dfs_snapshot_t *snapshot, void *arg)
{
    search_t *search = arg;
    if (strcmp (snapshot->name, search->name) == 0)
        search->version = snapshot->version;
    return 0;
}

/* Sets the version and the time ID of ORIGIN from NAME, which is a snapshot or a point
 * in time. The caller has acquired the reader. */
static int resolve_name (history_reader_t *self, const char *name,
                         node_origin_t *origin, dfs_error_t *err)
{
    search_t search = {.name = name};
    dfs_moment_t moment = {0};
    int rc = dfs_snapshots (self->dfs, match_snapshot, &search, err);

    if (rc == 0 && search.version == 0) {
        rc = dfs_moment (self->dfs, name, &moment, err);
        search.version = moment.version;
    }
    if (rc < 0)
        return rc == DFS_EINVAL || rc == DFS_EUSAGE ? DFS_ENOENT : rc;
    origin->version = search.version;
    for (unsigned i = 1; i <= TIME_IDS && self->versions[i] != 0; i++)
        if (self->versions[i] == search.version) {
            origin->time_id = i;
            return 0;
        }
    self->last = self->last % TIME_IDS + 1;
    self->versions[self->last] = search.version;
    origin->time_id = self->last;
    return 0;
}

/* --- names --- */

void entry_fill_history_stat (const mount_t *mount, node_origin_t origin,
                              const dfs_attr_t *attr, struct stat *st)
{
    entry_fill_stat (mount, attr, st);
    /* Programs must not mistake the old version for the live file. */
    st->st_ino = (ino_t)origin.time_id << TIME_ID_SHIFT | attr->inode;
}

node_t *entry_fill_history (mount_t *mount, node_origin_t origin,
                            const dfs_attr_t *attr, struct fuse_entry_param *entry)
{
    node_t *node = node_table_get_history (mount->nodes, attr->inode, origin);

    *entry = (struct fuse_entry_param){.ino = id_of (mount, node),
                                       .attr_timeout = seconds (mount->cache_ns),
                                       .entry_timeout = seconds (mount->cache_ns)};
    entry_fill_history_stat (mount, origin, attr, &entry->attr);
    return node;
}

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
    int rc = history_reader_acquire (request, *origin, &dfs);

    if (rc < 0)
        return rc;
    if (origin->time_id == TIME_ID_AT_DIR) {
        rc = resolve_name (request->mount->history, name, origin, &request->err);
        at.path = "";
        dfs_read_at (dfs, origin->version);
    }
    if (rc == 0)
        rc = dfs_at_stat (dfs, at, false, attr, &request->err);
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
    else
        rc = stat_history (&request, name, &origin, &attr);
    if (rc < 0) {
        /* A point in time whose history has been pruned is not an entry of .at. */
        const bool absent =
            rc == DFS_ESTALE ||
            (rc == DFS_EPRUNED && request.node->origin.time_id == TIME_ID_AT_DIR);
        request_reply (&request, absent ? DFS_ENOENT : rc);
        return;
    }
    entry_fill_history (request.mount, origin, &attr, &entry);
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
    if (rc < 0) {
        request_reply (&request, rc);
        return;
    }
    entry_fill_history_stat (request.mount, origin, &attr, &st);
    request_end (&request);
    fuse_reply_attr (req, &st, seconds (request.mount->cache_ns));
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

static void history_readlink (fuse_req_t req, fuse_ino_t node)
{
    request_t request;
    char target[PATH_MAX + 1];

    if (!is_history_node (req, node)) {
        history_live_ops.readlink (req, node);
        return;
    }
    request_begin (&request, req, node);
    ssize_t n =
        history_reader_readlink (&request, request.node->origin.version, target);
    if (n < 0) {
        request_reply (&request, (int)n);
        return;
    }
    target[n < PATH_MAX ? n : PATH_MAX] = 0;
    request_end (&request);
    fuse_reply_readlink (req, target);
}

/* --- files --- */

static void history_open (fuse_req_t req, fuse_ino_t node, struct fuse_file_info *fi)
{
    request_t request;
    dfs_attr_t attr = {0};
    dfs_t *dfs = NULL;

    if (!is_history_node (req, node)) {
        history_live_ops.open (req, node, fi);
        return;
    }
    request_begin (&request, req, node);
    history_file_t *self = calloc (1, sizeof *self);
    assert (self);
    int rc = (fi->flags & O_ACCMODE) != O_RDONLY || fi->flags & O_TRUNC
                 ? DFS_EROFS
                 : history_reader_acquire (&request, request.node->origin, &dfs);
    if (rc == 0) {
        self->file = dfs_file_open_at (dfs, at_name (request.node, ""), O_RDONLY, NULL,
                                       &request.err);
        history_reader_release (&request, dfs);
        rc = self->file ? dfs_file_stat (self->file, &attr, &request.err)
                        : request.err.code;
    }
    if (rc < 0) {
        dfs_file_close (&self->file);
        free (self);
        request_reply (&request, rc);
        return;
    }
    self->version = attr.version;
    fi->fh = (uintptr_t)self;
    fi->keep_cache = 1; /* an old version never changes */
    request_end (&request);
    fuse_reply_open (req, fi);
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
    const history_file_t *self = (const history_file_t *)(uintptr_t)fi->fh;
    char *buf = malloc (size);
    assert (buf);
    request_begin (&request, req, node);
    ssize_t n = dfs_file_read (self->file, buf, size, (uint64_t)offset, &request.err);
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
    file_io_seek (&request, ((const history_file_t *)(uintptr_t)fi->fh)->file, offset,
                  whence);
}

static void history_release (fuse_req_t req, fuse_ino_t node, struct fuse_file_info *fi)
{
    if (!is_history_node (req, node)) {
        history_live_ops.release (req, node, fi);
        return;
    }
    history_file_t *self = (history_file_t *)(uintptr_t)fi->fh;
    dfs_file_close (&self->file);
    free (self);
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
