/* SPDX-License-Identifier: MPL-2.0 */
/* Handles getattr, setattr and statfs in the FUSE threads. The attributes of an open
 * file always come from that file, so they include its uncommitted changes. */
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/mount/handlers/attr.h"
#include "client/mount/handlers/handlers.h"
#include "client/mount/handlers/read.h"
#include "client/mount/request/caller.h"
#include "client/mount/request/content.h"
#include "client/mount/request/entry.h"
#include "client/mount/request/hidden_ids.h"
#include "client/mount/request/invalidate.h"
#include "client/mount/request/node_xattrs.h"
#include "client/mount/request/request.h"
#include "client/mount/request/setid.h"
#include "client/mount/request/statx.h"
#include "client/mount/request/verdicts.h"
#include "common/clock.h"
#include "common/error.h"
#include "common/units.h"

#define MOUNT_POINT_TIMEOUT (2 * SEC)

/* Replies with ATTR, which the cluster confirmed at the monotonic time VALIDATED_AT.
 * MAY_WAIT is false for a setattr, which cannot wait for an invalidation because the
 * kernel blocks the file's writeback meanwhile, and for a statx. */
static void reply_attr (request_t *request, int code, dfs_attr_t *attr,
                        uint64_t validated_at, bool may_wait)
{
    const uint64_t age = clock_mono () - validated_at;
    const uint64_t cache_ns = verdicts_attr_max_age (request->mount, request->node);
    struct stat st;

    if (code < 0) {
        request_reply (request, code);
        return;
    }
    const enum report report = entry_report_attr (request->mount, request->node, attr);
    const bool cacheable =
        report == REPORT_OK && validated_at > request->mount->expired_at;
    node_xattrs_set_lifetime (request->node, age < cache_ns ? cache_ns - age : 0);
    const uint64_t lifetime =
        MIN (cacheable && age < cache_ns ? cache_ns - age : 0,
             verdicts_attr_lifetime (request->mount, request->node));
    entry_fill_stat (request->mount, attr, &st);
    entry_narrow_mode (request->mount, request->node->inode, &st);
    if (request->node->id == FUSE_ROOT_ID)
        shared_header ()->root_sent = true;
    request_end (request);
    /* The kernel ignores a reply that follows an invalidation. If the file has grown,
     * the read that waits for this reply would then stop at the old size. */
    if (report == REPORT_STALE_PAGES && may_wait)
        invalidate_pages (request->node, attr->version, request->req, &st);
    else
        fuse_reply_attr (request->req, &st, seconds (lifetime));
}

/* The kernel requests the attributes of a directory before each name that it creates
 * there, and those of a file after each write, so both are cached. */
static int stat_closed (request_t *request, dfs_attr_t *attr, uint64_t *validated_at)
{
    mount_t *mount = request->mount;
    const uint64_t max_age = verdicts_attr_max_age (mount, request->node);
    uint64_t changes;
    uint64_t age = dir_attr_cache_find (mount->dir_attr_cache, request->node->inode,
                                        attr, &changes);

    /* The kernel sends a statx even if it has just received all attributes but the
     * birth time. It caches the attributes of an enforced directory only briefly. */
    if (age >= max_age &&
        (statx_is_pending () ||
         (request->node->enforced &&
          node_table_directory (mount->nodes, request->node) == request->node->inode)))
        age = entry_recall (mount, request->node, attr);
    if (age < max_age) {
        *validated_at -= age;
        return 0;
    }
    int rc = dfs_at_stat (mount->dfs, at_name (request->node, ""), false, attr,
                          &request->err);
    if (rc == 0 && S_ISDIR (attr->mode))
        dir_attr_cache_store (mount->dir_attr_cache, attr, *validated_at, changes);
    return rc;
}

/* A getattr with FI precedes a read of cached pages. Otherwise, a caller reaches a file
 * only by a checked lookup, or by a descriptor that another user may have passed. */
static int check_caller (request_t *request, const struct fuse_file_info *fi)
{
    if (fi)
        return verdicts_require (request, handle_of (fi->fh)->uid, DFS_CALLER_STAT);
    return request->node->checks_walks ||
                   (request->mount->ganesha && request->node->id != FUSE_ROOT_ID)
               ? verdicts_require (request, request->uid, DFS_CALLER_STAT)
               : 0;
}

static void do_getattr (fuse_req_t req, fuse_ino_t id, struct fuse_file_info *fi)
{
    request_t request;
    dfs_attr_t attr;
    int rc;

    request_begin (&request, req, id);
    if ((rc = check_caller (&request, fi)) < 0) {
        request_reply (&request, rc);
        return;
    }
    mount_t *mount = request.mount;
    uint64_t validated_at = request.started_at;
    /* systemd inspects each mount point during a reload, and does nothing else
     * meanwhile. In an outage, root therefore gets the last attributes of the top
     * directory. */
    if (id == FUSE_ROOT_ID && fuse_req_ctx (req)->uid == 0)
        request.deadline = request.started_at + MOUNT_POINT_TIMEOUT;
    open_file_t *open = open_files_find (mount->open_files, request.node);
    if (open) {
        if (fi)
            read_pace (&request, open);
        rc = open_files_refresh (mount->open_files, open,
                                 verdicts_attr_max_age (mount, request.node),
                                 &request.err);
        if (rc == 0)
            rc = open_file_read_error (open);
        validated_at = open->validated_at;
        dfs_file_stat (open->file, &attr, NULL);
        open_files_put (mount->open_files, open);
    } else
        rc = stat_closed (&request, &attr, &validated_at);
    if (rc == 0 && statx_is_pending ())
        statx_set_birth_time (dfs_birth_time (mount->dfs, attr.inode, NULL));
    if (rc == DFS_ECANCELED && request.deadline) {
        node_table_last_attr (mount->nodes, request.node, &attr);
        attr.nlink = 1;
        validated_at = request.started_at - mount->cache_ns;
        rc = 0;
    }
    /* The inode was deleted. Reply with its last attributes, because ESTALE would use
     * up the single retry that a following open needs. */
    if (rc == DFS_ESTALE && !open) {
        node_table_last_attr (mount->nodes, request.node, &attr);
        name_cache_invalidate (mount->name_cache, attr.inode);
        validated_at = request.started_at - mount->cache_ns;
        rc = 0;
    }
    /* Samba takes a file without links for a free name, which another file may have. */
    if (rc == 0 && S_ISREG (attr.mode) && attr.nlink == 0 &&
        caller_is_samba (request.caller))
        attr.nlink = 1;
    reply_attr (&request, rc, &attr, validated_at, !statx_is_pending ());
}

/* Times beyond the years 1678 to 2262 are clamped, as utimensat(2) specifies. */
static int64_t ns_of (const struct timespec *t)
{
    const int64_t limit = INT64_MAX / (int64_t)SEC;

    if (t->tv_sec >= limit)
        return limit * (int64_t)SEC;
    if (t->tv_sec < -limit)
        return -limit * (int64_t)SEC;
    return (int64_t)t->tv_sec * (int64_t)SEC + t->tv_nsec;
}

static int parse_setattr (const struct stat *st, int to_set, dfs_attr_t *attr)
{
    int set = 0;
    attr->mode = st->st_mode & 07777;
    attr->uid = st->st_uid;
    attr->gid = st->st_gid;
    attr->size = (uint64_t)st->st_size;
    attr->atime_ns = to_set & FUSE_SET_ATTR_ATIME_NOW ? (int64_t)clock_wall ()
                                                      : ns_of (&st->st_atim);
    attr->mtime_ns = to_set & FUSE_SET_ATTR_MTIME_NOW ? (int64_t)clock_wall ()
                                                      : ns_of (&st->st_mtim);
    set |= to_set & FUSE_SET_ATTR_MODE ? DFS_ATTR_MODE : 0;
    set |= to_set & FUSE_SET_ATTR_SIZE ? DFS_ATTR_SIZE : 0;
    set |= to_set & FUSE_SET_ATTR_UID ? DFS_ATTR_UID : 0;
    set |= to_set & FUSE_SET_ATTR_GID ? DFS_ATTR_GID : 0;
    set |=
        to_set & (FUSE_SET_ATTR_ATIME | FUSE_SET_ATTR_ATIME_NOW) ? DFS_ATTR_ATIME : 0;
    set |=
        to_set & (FUSE_SET_ATTR_MTIME | FUSE_SET_ATTR_MTIME_NOW) ? DFS_ATTR_MTIME : 0;
    return set;
}

/* Adds the removal of the set-ID bits to SET and TO if the request changes the owner or
 * the size. A file must not run with the privileges of an owner who did not choose its
 * content. Returns the new set, or an error. */
static int add_setid_change (request_t *request, open_file_t *open, dfs_at_t at,
                             dfs_attr_t *to, int set)
{
    const int owner_fields = DFS_ATTR_UID | DFS_ATTR_GID;
    dfs_attr_t attr;

    if ((set & DFS_ATTR_MODE) || !(set & (owner_fields | DFS_ATTR_SIZE)))
        return set;
    node_table_last_attr (request->mount->nodes, request->node, &attr);
    if (S_ISDIR (attr.mode))
        return set;
    /* The brokers clear the bits that another machine may have set meanwhile. */
    if (!open && set & owner_fields && S_ISREG (attr.mode) && !(attr.mode & S_ISGID) &&
        dfs_chown_clears_setid (request->mount->dfs))
        return set;
    int rc = open ? dfs_file_stat (open->file, &attr, &request->err)
                  : dfs_at_stat (request->mount->dfs, at, false, &attr, &request->err);
    if (rc < 0)
        return rc;
    to->mode = setid_strip (request->req, &attr);
    if (to->mode == attr.mode)
        return fuse_req_ctx (request->req)->uid == 0 ? set : set | DFS_ATTR_CLEAR_SETID;
    if (!(set & owner_fields) && setid_may_keep (request->req))
        return set;
    return set | DFS_ATTR_MODE;
}

/* A mode that takes access away must not wait for the commit of OPEN, which may come
 * late or never. */
static int apply_urgent (request_t *request, const open_file_t *open, dfs_attr_t to,
                         int set)
{
    dfs_attr_t old;
    int rc = dfs_file_stat (open->file, &old, &request->err);

    if (rc < 0 || !open->dirty_since)
        return rc;
    set &= DFS_ATTR_MODE;
    if (!(old.mode & ~to.mode & (S_ISUID | S_ISGID | S_IRWXG | S_IRWXO)))
        set &= ~DFS_ATTR_MODE;
    to.mode &= old.mode & ~(uint32_t)(S_ISUID | S_ISGID);
    return set ? dfs_at_setattr (request->mount->dfs, at_name (request->node, ""), &to,
                                 set, NULL, &request->err)
               : 0;
}

/* The truncation to SIZE follows an append whose sync has failed. The program and the
 * kernel send the same request, so it may remove that append and nothing else. */
static int check_rollback (request_t *request, const handle_t *handle, uint64_t size)
{
    const int rc = open_files_commit (handle->file, &request->err);

    if (rc < 0 || dfs_file_size (handle->file->file) == size + handle->undo_length)
        return rc;
    return fail (&request->err, DFS_EIO,
                 "a failed append cannot be rolled back, because another writer "
                 "has changed the file");
}

static int truncate_open (request_t *request, open_file_t *open, const dfs_attr_t *to,
                          int set, handle_t *handle)
{
    /* The kernel undoes a failed direct write with a truncation to its cached size.
     * That would accept a refused rewrite, or cut off the appends of other machines. */
    const bool undoes =
        handle && atomic_exchange (&handle->undo_size, 0) == to->size + 1;
    if (undoes && !handle->undo_length) {
        /* On a direct handle, the program may have rolled back instead. The failed
         * write has left no bytes, and need not be repeated in its full length. */
        const int code = file_state (open->file).write_error;
        if (code && handles_get (handle->fh)->direct)
            file_note_write (open->file, &handle->writer, to->size + 1, code);
        return 0;
    }
    int rc = undoes ? check_rollback (request, handle, to->size) : 0;
    if (rc < 0)
        return rc;
    if (handle && to->size == 0) /* the writer starts again */
        handles_get (handle->fh)->error = 0;
    rc = content_begin_change (request, open, handle);
    if (rc == 0)
        rc = dfs_file_setattr (open->file, to, set, &request->err);
    content_end_change (open);
    if (rc == 0)
        open_files_note_truncate (request->mount->open_files, open, to->size);
    /* A buffered truncation would erase the next appends of other machines. */
    return rc == 0 && undoes ? open_files_commit (open, &request->err) : rc;
}

/* A truncate by path has no HANDLE, and no close follows it. Other attributes wait for
 * the content only in a rewrite, and for the creator of a new file, such as tar. An
 * NFS client never repeats a change of attributes, so it must be durable at once. */
static bool needs_commit (const request_t *request, const open_file_t *open, int set,
                          const handle_t *handle)
{
    if (request->mount->ganesha)
        return set & DFS_ATTR_SIZE || (set && file_has_saved_attributes (open->file));
    if (set & DFS_ATTR_SIZE)
        return !handle;
    return set && open->creator != request->caller + 1 &&
           file_has_saved_attributes (open->file) && !open_file_is_rewriting (open);
}

/* Changes the attributes of an open file, together with its buffered changes. */
static int setattr_open (request_t *request, open_file_t *open, const dfs_attr_t *to,
                         int set, handle_t *handle, dfs_attr_t *attr)
{
    int rc = verdicts_require (request, handle ? handle->uid : request->uid,
                               DFS_CALLER_CHANGE);

    if (rc == 0 && set & DFS_ATTR_SIZE && !handle) /* no open has checked this */
        rc = verdicts_require_commit (request);
    if (rc < 0 || (rc = apply_urgent (request, open, *to, set)) < 0)
        return rc;
    open->written = true; /* the next commit includes the attributes */
    file_discard_if (open->file, FILE_DISCARD_CLOSED);
    rc = set & DFS_ATTR_SIZE ? truncate_open (request, open, to, set, handle)
                             : dfs_file_setattr (open->file, to, set, &request->err);
    if (file_has_saved_attributes (open->file)) /* the attributes wait for a commit */
        open->saved->changes++;
    open_files_mark_dirty (open, handle);
    if (rc == 0 && needs_commit (request, open, set, handle))
        rc = open_files_commit (open, &request->err);
    if (rc == 0)
        rc = dfs_file_stat (open->file, attr, &request->err);
    if (rc == 0)
        node_table_note_setattr (request->mount->nodes, request->node, attr->version);
    return rc;
}

int attr_set_mode (request_t *request, open_file_t *open, uint32_t mode)
{
    dfs_attr_t to = {.mode = mode & 07777}, after;

    return open ? setattr_open (request, open, &to, DFS_ATTR_MODE, NULL, &after)
                : dfs_at_setattr (request->mount->dfs, at_name (request->node, ""), &to,
                                  DFS_ATTR_MODE, &after, &request->err);
}

/* truncate(2) must not cut a file that another machine has renamed, such as a rotated
 * log. Returns false after a reply. */
static bool confirm_path (request_t *request)
{
    int rc = walk_retry_reached (request->mount->walk_retry, request->caller,
                                 request->node, true)
                 ? 0
                 : request_check_path (request);

    if (rc == DFS_ESTALE)
        request_reply_retry (request, request->node, 1);
    else if (rc < 0)
        request_reply (request, rc);
    return rc == 0;
}

static void do_setattr (fuse_req_t req, fuse_ino_t id, struct stat *st, int to_set,
                        struct fuse_file_info *fi)
{
    request_t request;
    dfs_attr_t to = {0}, attr = {0};
    int rc;
    request_begin (&request, req, id);
    dfs_at_t at = at_name (request.node, "");
    int set = parse_setattr (st, to_set, &to);
    if (set & DFS_ATTR_SIZE && !fi && !confirm_path (&request))
        return;
    rc = set & DFS_ATTR_MODE ? hidden_ids_set_mode (&request, to.mode) : 0;
    if (rc == 0 && to_set & FUSE_SET_ATTR_MTIME && !(to_set & FUSE_SET_ATTR_MTIME_NOW))
        rc = hidden_ids_set_time (&request, to.mtime_ns);
    if (rc < 0) {
        request_reply (&request, rc);
        return;
    }
    open_file_t *open = open_files_find (request.mount->open_files, request.node);
    set = add_setid_change (&request, open, at, &to, set);
    if (set > 0)
        set = hidden_ids_filter (&request, &to, set);
    /* A change to an open file does not ask the cluster for other clients' changes. */
    uint64_t validated_at = open ? open->validated_at : request.started_at;
    if (set < 0)
        rc = set;
    else if (open)
        rc = setattr_open (&request, open, &to, set, fi ? handle_of (fi->fh) : NULL,
                           &attr);
    else
        rc = dfs_at_setattr (request.mount->dfs, at, &to, set, &attr, &request.err);
    request.node->times_set = set & DFS_ATTR_MTIME && set & DFS_ATTR_ATIME;
    if (rc == 0 && !open && (set & DFS_ATTR_SIZE) && to.size == 0)
        incomplete_files_forget (request.mount->incomplete, at.inode);
    if (open)
        open_files_put (request.mount->open_files, open);
    dir_attr_cache_invalidate (request.mount->dir_attr_cache, at.inode);
    name_cache_invalidate (request.mount->name_cache, at.inode);
    reply_attr (&request, rc, &attr, validated_at, false);
}

/* Quotas and policies belong to directories, so a file reports the values of the
 * directory in which it was looked up. */
static void do_statfs (fuse_req_t req, fuse_ino_t id)
{
    const mount_t *mount = fuse_req_userdata (req);
    node_t *node = node_of (mount, id);
    struct statvfs space;

    statfs_cache_get (mount->statfs_cache,
                      node->origin.time_id ? node->origin.dir_inode
                                           : node_table_directory (mount->nodes, node),
                      fuse_req_ctx (req)->uid, &space);
    fuse_reply_statfs (req, &space);
}

void attr_register (struct fuse_lowlevel_ops *ops)
{
    ops->getattr = do_getattr;
    ops->setattr = do_setattr;
    ops->statfs = do_statfs;
}
