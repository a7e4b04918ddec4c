/* SPDX-License-Identifier: MPL-2.0 */
/* Handles open and create in the FUSE threads. The handlers provide close-to-open
 * consistency, also for names: an open checks with the cluster that the path in the
 * kernel's cache still leads to the file, and otherwise makes the kernel walk the path
 * again (state/walk_retry.h). */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/lib/dfs_bucket.h"
#include "client/mount/handlers/handlers.h"
#include "client/mount/request/caller.h"
#include "client/mount/request/content.h"
#include "client/mount/request/entry.h"
#include "client/mount/request/hidden_ids.h"
#include "client/mount/request/invalidate.h"
#include "client/mount/request/node_xattrs.h"
#include "client/mount/request/request.h"
#include "client/mount/request/setid.h"
#include "client/mount/request/vaults.h"
#include "client/mount/request/verdicts.h"
#include "common/memory.h"
#include "common/units.h"

#define PREFETCH_MAX  (64 * KIB)
#define OPEN_EXECUTES 040 /* __FMODE_EXEC of the kernel */
#define CREATE_TRIES  64  /* while other machines create and remove the same name */

/* Makes OPENED the open file of NODE, unless another thread has opened NODE
 * meanwhile. */
static int add_file (request_t *request, node_t *node, dfs_file_t *opened,
                     open_file_t **file_p)
{
    dfs_attr_t attr;

    dfs_file_stat (opened, &attr, NULL);
    if (attr.inode != node->inode) {
        dfs_file_close (&opened);
        return DFS_ESTALE;
    }
    *file_p =
        open_files_add (request->mount->open_files, node, opened, request->started_at);
    return open_files_catch_up (*file_p, &attr, &request->err);
}

/* Opens NODE even if it has just lost its name, because a fresh lookup has led to
 * it. */
static int open_node (request_t *request, node_t *node, open_file_t **file_p)
{
    *file_p = open_files_find (request->mount->open_files, node);
    if (*file_p)
        return open_files_refresh (request->mount->open_files, *file_p, 0,
                                   &request->err);
    dfs_file_t *opened =
        dfs_file_open_last (request->mount->dfs, node->inode, &request->err);
    return opened ? add_file (request, node, opened, file_p) : request->err.code;
}

/* Checks that AT leads to FILE, which is open already, and brings FILE up to date. */
static int check_open (request_t *request, dfs_at_t at, open_file_t *file)
{
    dfs_attr_t current, open;
    int rc = dfs_at_stat (request->mount->dfs, at, false, &current, &request->err);

    if (rc < 0 || current.inode != file->node->inode)
        return rc < 0 ? rc : DFS_ESTALE;
    dfs_file_stat (file->file, &open, NULL);
    /* Existing descriptors keep the old content, or their errors. This open gets a new
     * node. */
    if (current.generation > open.generation || dfs_file_lost_locks (file->file)) {
        node_table_retire (request->mount->nodes, file->node);
        return DFS_ESTALE;
    }
    return open_files_catch_up (file, &current, &request->err);
}

/* Returns true if FILE still has the mode, owner and ACL against which the kernel has
 * checked the caller's permissions. */
static bool has_checked_permissions (request_t *request, const open_file_t *file)
{
    dfs_attr_t checked, current;
    acl_buffer_t buffer;

    if (request->node->reported_acl &&
        (node_xattrs_acl (request, request->node->inode, &buffer) < 0 ||
         !node_xattrs_is_reported (request->node, buffer.acl))) {
        invalidate_attr (request->mount, request->node); /* it includes the ACL */
        request->node->reported_acl = 0;
        return false;
    }
    node_table_last_attr (request->mount->nodes, request->node, &checked);
    dfs_file_stat (file->file, &current, NULL);
    return checked.mode == current.mode && checked.uid == current.uid &&
           checked.gid == current.gid;
}

/* Returns true if an open with FLAGS is likely to need the content of a small file.
 * nfs-ganesha also opens the files that it only lists. After it has set the times,
 * rsync opens a file only to change its mode. */
static bool wants_prefetch (const request_t *request, int flags)
{
    dfs_attr_t attr;

    node_table_last_attr (request->mount->nodes, request->node, &attr);
    return !atomic_exchange (&request->node->times_set, false) &&
           (flags & O_ACCMODE) != O_WRONLY && !(flags & O_TRUNC) &&
           attr.size <= PREFETCH_MAX && !request->mount->ganesha &&
           !node_table_is_cached (request->mount->nodes, request->node, attr.version);
}

/* Opens the request's node by the path that the kernel has cached, in one round trip.
 * Returns DFS_ESTALE if the kernel has relied on an outdated name or on outdated
 * permissions. */
static int open_path (request_t *request, int flags, open_file_t **file_p)
{
    mount_t *mount = request->mount;
    cached_path_t path;
    int rc;

    if (!node_table_cached_path (mount->nodes, request->node, &path))
        return DFS_ESTALE;
    *file_p = open_files_find (mount->open_files, request->node);
    if (*file_p)
        rc = check_open (request, path.at, *file_p);
    else {
        const int how = O_RDWR | (wants_prefetch (request, flags) ? DFS_O_PREFETCH : 0);
        dfs_file_t *opened =
            dfs_file_open_at (mount->dfs, path.at, how, NULL, &request->err);
        rc = opened ? add_file (request, request->node, opened, file_p)
                    : request->err.code;
    }
    return is_path_error (rc) ||
                   (rc == 0 && !has_checked_permissions (request, *file_p))
               ? DFS_ESTALE
               : rc;
}

/* nfs-ganesha opens each file of a listing twice, only to read its attributes. Returns
 * the file for such an open from the cached attributes, or else NULL. */
static open_file_t *open_listed (request_t *request, int flags)
{
    mount_t *mount = request->mount;
    char name[NAME_MAX + 1];
    dfs_attr_t attr;

    if (!mount->ganesha || flags & (O_ACCMODE | O_TRUNC) ||
        fuse_req_ctx (request->req)->uid != 0)
        return NULL;
    node_t *dir = node_table_parent (mount->nodes, request->node, name);
    const bool lists = dir && request->caller && dir->lister == request->caller;
    if (dir)
        node_table_put (mount->nodes, dir, 1);
    if (!lists || verdicts_require (request, request->uid, DFS_CALLER_STAT) < 0)
        return NULL;
    const uint64_t age = entry_recall (mount, request->node, &attr);
    dfs_file_t *file =
        age == UINT64_MAX ? NULL : dfs_file_open_known (mount->dfs, &attr, NULL);
    return file ? open_files_add (mount->open_files, request->node, file,
                                  request->started_at - age)
                : NULL;
}

/* The kernel ignores the attributes of a reply that overlaps a write. Next to a busy
 * writer, it may therefore have checked this open against an earlier mode or owner. */
static int check_changed_mode (request_t *request, const open_file_t *file, int flags)
{
    static const struct stat any_dir;
    const uid_t uid = fuse_req_ctx (request->req)->uid;
    acl_buffer_t buffer = {0};
    dfs_attr_t attr;
    struct stat st;

    if (!file->written || !file->node->mode_changed || flags & OPEN_EXECUTES ||
        caller_may_bypass_modes (fuse_req_ctx (request->req)->pid))
        return 0;
    dfs_file_stat (file->file, &attr, NULL);
    entry_fill_stat (request->mount, &attr, &st);
    const int rc =
        uid == st.st_uid ? 0 : node_xattrs_acl (request, attr.inode, &buffer);
    if (rc < 0)
        return rc;
    return caller_may_open (request->req, &any_dir, &st, buffer.acl, flags) ? 0
                                                                            : DFS_EPERM;
}

static int check_caller (request_t *request, node_t *node, int flags)
{
    const bool changes = (flags & O_ACCMODE) != O_RDONLY || flags & O_TRUNC;
    node_t *const addressed = request->node;

    request->node = node;
    int rc = verdicts_require (request, request->uid,
                               VERDICT_FRESH | DFS_CALLER_READ |
                                   (changes ? DFS_CALLER_CHANGE : 0));
    if (rc == 0 && changes)
        rc = verdicts_require_commit (request);
    request->node = addressed;
    return rc;
}

/* The kernel splits a cached write at a page boundary, where the append of another
 * machine could enter. A direct write of up to 256 pages is one request.
 *
 * A reader next to an appender is direct too, because the kernel ignores the size in a
 * reply that overlaps a write. That does not work for io_uring (see read.c). */
static bool is_direct (const request_t *request, const open_file_t *file, int flags)
{
    const int mode = flags & O_ACCMODE;

    if (mode != O_WRONLY && !request->mount->maps_direct)
        return false;
    if (mode != O_RDONLY)
        return flags & O_APPEND;
    return file->appenders > 0 &&
           !caller_has_io_uring (fuse_req_ctx (request->req)->pid);
}

/* Gives FI a handle that takes the reference to FILE. The kernel keeps its pages if
 * they are of the current version. A READY file, which was just created or is being
 * listed, needs no checks and no truncation. */
static int make_handle (request_t *request, open_file_t *file, bool ready,
                        struct fuse_file_info *fi)
{
    const bool truncate = !ready && fi->flags & O_TRUNC;
    int refusal = ready ? 0 : check_caller (request, file->node, fi->flags);
    dfs_attr_t attr, reported;

    if (!refusal && !ready)
        refusal = check_changed_mode (request, file, fi->flags);
    if (refusal)
        return refusal;
    file_discard_if (file->file, truncate || (fi->flags & O_ACCMODE) != O_RDONLY
                                     ? FILE_DISCARD_REFUSED
                                     : FILE_DISCARD_CLOSED);
    /* The kernel does not wait for a release, so the last writer's may come later. */
    if ((fi->flags & O_ACCMODE) != O_RDONLY && !ready) {
        int rc = dfs_file_end_version (file->file, &request->err);
        if (rc < 0)
            return rc;
        file->size_limit_until = 0; /* a new version needs space of its own */
    }
    handle_t *handle = memory_zalloc (sizeof *handle);
    handle->file = file;
    handle->uid = request->uid;
    handle->writable = (fi->flags & O_ACCMODE) != O_RDONLY;
    handle->unflushed = true;
    fi->direct_io = is_direct (request, file, fi->flags);
    fi->fh = handle->fh = handles_add ((saved_handle_t){.kind = HANDLE_FILE,
                                                        .node = file->node->id,
                                                        .object = handle,
                                                        .uid = handle->uid,
                                                        .writable = handle->writable,
                                                        .direct = fi->direct_io,
                                                        .opener = request->caller});
    handle->writer.error = &handles_get (fi->fh)->error;
    if (truncate) {
        content_begin_change (request, file, handle);
        file->written = true;
        int rc = setid_clear (request, file);
        if (rc == 0)
            rc = dfs_file_truncate (file->file, 0, &request->err);
        content_end_change (file);
        if (rc == 0) {
            open_files_note_truncate (request->mount->open_files, file, 0);
            open_files_mark_dirty (file, handle);
        }
        if (rc == 0 && request->mount->ganesha) /* NFS clients do not repeat it */
            rc = open_files_commit (file, &request->err);
        if (rc < 0) {
            file_writer_leave (file->file, &handle->writer);
            shared_free (handles_get (fi->fh));
            free (handle);
            return rc;
        }
    }
    dfs_file_stat (file->file, &attr, NULL);
    handle_set_appends (handle, handle->writable && fi->flags & O_APPEND);
    handle->version = attr.version;
    fi->keep_cache =
        node_table_keeps_pages (request->mount->nodes, file->node) ||
        (!file->written &&
         node_table_is_cached (request->mount->nodes, file->node, attr.version));
    /* The kernel sends the changed pages of mappings when it drops them. Until then, cp
     * and tar would skip those that lie in holes. */
    if (file->mappable && attr.hole_bytes > 0)
        fi->keep_cache = false;
    file->mappable |= (fi->flags & O_ACCMODE) == O_RDWR;
    node_table_last_attr (request->mount->nodes, file->node, &reported);
    /* The kernel limits its reads to the cached size, which may be outdated. */
    if (!fi->keep_cache || reported.ctime_ns != attr.ctime_ns)
        invalidate_attr (request->mount, file->node);
    return 0;
}

/* The caller was interrupted, so the kernel will not release the handle. */
static void drop_handle (mount_t *mount, const struct fuse_file_info *fi)
{
    handle_set_appends (handle_of (fi->fh), false);
    file_writer_leave (handle_of (fi->fh)->file->file, &handle_of (fi->fh)->writer);
    open_files_put (mount->open_files, handle_of (fi->fh)->file);
    free (handle_of (fi->fh));
    shared_free (handles_get (fi->fh));
}

typedef struct late_reply {
    fuse_req_t req;
    struct fuse_file_info fi;
    file_end_t end;
} late_reply_t;

static void extend_and_reply (void *arg)
{
    late_reply_t *self = arg;
    mount_t *mount = fuse_req_userdata (self->req);

    invalidate_extend (mount, handle_of (self->fi.fh)->file->node, self->end);
    if (fuse_reply_open (self->req, &self->fi) < 0)
        drop_handle (mount, &self->fi);
    free (self);
}

static void do_open (fuse_req_t req, fuse_ino_t id, struct fuse_file_info *fi)
{
    request_t request;
    open_file_t *file = NULL;

    request_begin (&request, req, id);
    mount_t *mount = request.mount;
    readahead_raise (&mount->readahead);
    bool second_walk =
        walk_retry_reached (mount->walk_retry, request.caller, request.node, true);
    if (second_walk && !request_confirm_samba_path (&request))
        return;
    const bool listed = !second_walk && (file = open_listed (&request, fi->flags));
    int rc = listed        ? 0
             : second_walk ? open_node (&request, request.node, &file)
                           : open_path (&request, fi->flags, &file);
    if (rc == 0)
        rc = vaults_check_file (&request, NULL, file->file);
    if (rc == 0)
        rc = make_handle (&request, file, listed, fi);
    if (rc < 0 && file)
        open_files_put (mount->open_files, file);
    if (rc == DFS_ESTALE && !second_walk)
        request_reply_retry (&request, request.node, 1);
    else if (rc < 0)
        request_reply (&request, rc);
    else {
        const bool reads = !listed && (fi->flags & O_ACCMODE) != O_WRONLY;
        const late_reply_t late = {
            req, *fi, reads ? invalidate_find_end (mount, file) : (file_end_t){0}};
        if (reads)
            hidden_ids_note_source (&request);
        request_end (&request);
        if (late.end.size)
            async_tasks_start (mount->tasks, extend_and_reply,
                               memcpy (memory_alloc (sizeof late), &late, sizeof late));
        else if (fuse_reply_open (req, fi) < 0)
            drop_handle (mount, fi);
    }
}

/* --- create --- */

/* The outcome of a create. NODE and FILE have a reference each, or are NULL. */
typedef struct created {
    struct fuse_entry_param entry;
    node_t *node;
    open_file_t *file;
    bool existed;
} created_t;

static int create_new (request_t *request, dfs_at_t at, mode_t mode, created_t *out)
{
    mount_t *mount = request->mount;
    const struct fuse_ctx *caller = fuse_req_ctx (request->req);
    dfs_attr_t attr = {.mode = S_IFREG | DFS_MODE_UMASK (mode & 07777, caller->umask),
                       .uid = caller->uid,
                       .gid = caller->gid};
    dfs_file_t *opened = dfs_file_open_at (mount->dfs, at, O_RDWR | O_CREAT | O_EXCL,
                                           &attr, &request->err);
    int rc = opened ? vaults_check_file (request, at.path, opened) : request->err.code;

    if (opened && rc < 0) { /* the file could never be written */
        dfs_file_stat (opened, &attr, NULL);
        dfs_file_close (&opened);
        dfs_at_remove_version (mount->dfs, at, attr.version, NULL);
    }
    name_cache_invalidate (mount->name_cache, at.inode);
    name_cache_invalidate_name (mount->name_cache, at);
    if (!opened) {
        dir_attr_cache_invalidate (mount->dir_attr_cache, at.inode);
        return rc;
    }
    dfs_file_stat (opened, &attr, NULL);
    dir_attr_cache_note_create (mount->dir_attr_cache, at.inode, &attr);
    verdicts_note_created (request, attr.inode);
    entry_fill (mount, at, attr, mount->cache_ns, &out->entry);
    out->node = node_of (mount, out->entry.ino);
    out->file =
        open_files_add (mount->open_files, out->node, opened, request->started_at);
    out->file->written = true; /* a new file is about to be written */
    out->file->creator = request->caller + 1;
    hidden_ids_note_new (request, out->node);
    return 0;
}

/* Opens the file that another machine has created since the kernel's lookup. The kernel
 * skips its permission check after a create, so this function does it. */
static int open_existing (request_t *request, dfs_at_t at, int flags, created_t *out)
{
    mount_t *mount = request->mount;
    struct stat dir, file;
    acl_buffer_t buffer;
    dfs_attr_t attr;

    node_table_last_attr (mount->nodes, request->node, &attr);
    entry_fill_stat (mount, &attr, &dir);
    int rc = dfs_at_stat (mount->dfs, at, false, &attr, &request->err);
    if (rc < 0)
        return rc;
    if (!S_ISREG (attr.mode))
        return S_ISDIR (attr.mode) ? DFS_EISDIR : DFS_ESTALE;
    entry_fill_stat (mount, &attr, &file);
    if ((rc = node_xattrs_acl (request, attr.inode, &buffer)) < 0)
        return rc;
    if (!caller_may_open (request->req, &dir, &file, buffer.acl, flags))
        return DFS_EPERM;
    out->existed = true;
    entry_fill (mount, at, attr, 0, &out->entry);
    out->node = node_of (mount, out->entry.ino);
    rc = open_node (request, out->node, &out->file);
    return rc < 0 ? rc : vaults_check_file (request, at.path, out->file->file);
}

/* If the name exists after all, DFS_ESTALE makes the kernel walk the path again and
 * open the file with its own checks. The kernel does that only once. */
static int create (request_t *request, dfs_at_t at, mode_t mode, int flags,
                   bool second_walk, created_t *out)
{
    int rc = DFS_ENOENT;

    for (int i = 0; i < CREATE_TRIES && rc == DFS_ENOENT && !out->node; i++) {
        rc = create_new (request, at, mode, out);
        if (rc != DFS_EEXIST || flags & O_EXCL)
            return rc;
        rc = second_walk ? open_existing (request, at, flags, out) : DFS_ESTALE;
    }
    return rc;
}

static void do_create (fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
                       struct fuse_file_info *fi)
{
    request_t request;
    created_t new = {0};

    request_begin (&request, req, parent);
    mount_t *mount = request.mount;
    bool second_walk =
        walk_retry_reached (mount->walk_retry, request.caller, NULL, true);
    if (second_walk && !request_confirm_samba_path (&request))
        return;
    int rc = create (&request, at_name (request.node, name), mode, fi->flags,
                     second_walk, &new);
    if (rc == 0)
        rc = make_handle (&request, new.file, !new.existed, fi);
    if (rc < 0 && new.file)
        open_files_put (mount->open_files, new.file);
    if (rc == DFS_ESTALE && !second_walk)
        request_reply_retry (&request, NULL, 1);
    else if (rc < 0)
        request_reply (&request, rc);
    else {
        request_end (&request);
        if ((rc = fuse_reply_create (req, &new.entry, fi)) < 0)
            drop_handle (mount, fi);
    }
    if (rc < 0 && new.node)
        node_table_put (mount->nodes, new.node, 1);
}

void open_register (struct fuse_lowlevel_ops *ops)
{
    ops->open = do_open;
    ops->create = do_create;
}
