/* SPDX-License-Identifier: MPL-2.0 */
/* The requests that read and set attributes, and statfs. */
#include <sys/stat.h>

#include "client/mount/request/invalidate.h"
#include "client/mount/request/setid.h"
#include "common/clock.h"
#include "common/units.h"

/* The cluster confirmed ATTR at ASKED (monotonic). A setattr cannot wait for an
 * invalidation, because the kernel blocks the file's writeback meanwhile. */
static void answer_attr (request_t *work, int code, dfs_attr_t *attr, uint64_t asked,
                         bool may_wait)
{
    uint64_t age = clock_mono () - asked, cache_ns = work->mount->cache_ns;
    struct stat st;

    if (code < 0) {
        request_reply (work, code);
        return;
    }
    bool cacheable = entry_report_attr (work->mount, work->node, attr);
    entry_fill_stat (work->mount, attr, &st);
    request_end (work);
    if (!cacheable && may_wait)
        invalidate_pages (work->node, attr->version, work->req, &st);
    else
        fuse_reply_attr (work->req, &st,
                         seconds (cacheable && age < cache_ns ? cache_ns - age : 0));
}

/* The kernel asks for the attributes of a directory before each name that it creates
 * there, so those are cached. */
static int stat_closed (request_t *work, dfs_attr_t *attr, uint64_t *asked)
{
    mount_t *mount = work->mount;
    uint64_t changes;
    uint64_t age = dir_attr_cache_find (mount->dir_attr_cache, work->node->inode, attr, &changes);

    if (age < mount->cache_ns) {
        *asked -= age;
        return 0;
    }
    int rc =
        dfs_at_stat (mount->dfs, at_name (work->node, ""), false, attr, &work->err);
    if (rc == 0 && S_ISDIR (attr->mode))
        dir_attr_cache_store (mount->dir_attr_cache, attr, *asked, changes);
    return rc;
}

static void do_getattr (fuse_req_t req, fuse_ino_t id, struct fuse_file_info *fi)
{
    request_t work;
    dfs_attr_t attr;
    int rc;

    (void)fi;
    request_begin (&work, req, id);
    mount_t *mount = work.mount;
    uint64_t asked = work.since;
    open_file_t *open = open_files_find (mount->open_files, work.node);
    if (open) {
        rc = open_files_refresh (mount->open_files, open, mount->cache_ns, &work.err);
        asked = open->asked;
        dfs_file_stat (open->file, &attr, NULL);
        open_files_put (mount->open_files, open);
    } else
        rc = stat_closed (&work, &attr, &asked);
    /* The inode is gone. ESTALE would use up the one retry that a following open needs.
     */
    if (rc == DFS_ESTALE && !open) {
        node_table_last_attr (mount->nodes, work.node, &attr);
        name_cache_invalidate (mount->known, attr.inode);
        asked = work.since - mount->cache_ns;
        rc = 0;
    }
    answer_attr (&work, rc, &attr, asked, true);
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

static int what_to_set (const struct stat *st, int to_set, dfs_attr_t *attr)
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

/* Who gets a file, or finds it cut, has not chosen what runs as its owner. */
static int without_privileges (request_t *work, open_file_t *open, dfs_at_t at,
                               dfs_attr_t *to, int set)
{
    const int gives = DFS_ATTR_UID | DFS_ATTR_GID;
    dfs_attr_t attr;

    if ((set & DFS_ATTR_MODE) || !(set & (gives | DFS_ATTR_SIZE)))
        return set;
    int rc = open ? dfs_file_stat (open->file, &attr, &work->err)
                  : dfs_at_stat (work->mount->dfs, at, false, &attr, &work->err);
    if (rc < 0 || setid_strip (attr.mode) == attr.mode ||
        (!(set & gives) && setid_may_keep (work->req)))
        return set;
    to->mode = setid_strip (attr.mode);
    return set | DFS_ATTR_MODE;
}

/* Of an open file they go with what it has to commit. Who changes the size by a name
 * has nothing to close, and waits. */
static int set_open (request_t *work, open_file_t *open, const dfs_attr_t *to, int set,
                     handle_t *handle, dfs_attr_t *attr)
{
    open->written = true; /* the next commit includes the attributes */
    if ((set & DFS_ATTR_SIZE) && to->size == 0)
        open->rewriting = true;
    int rc = dfs_file_setattr (open->file, to, set, &work->err);
    open_files_mark_dirty (open, handle);
    if (rc == 0 && !handle && (set & DFS_ATTR_SIZE))
        rc = open_files_commit (open, &work->err);
    if (rc == 0)
        rc = dfs_file_stat (open->file, attr, &work->err);
    return rc;
}

static void do_setattr (fuse_req_t req, fuse_ino_t id, struct stat *st, int to_set,
                        struct fuse_file_info *fi)
{
    request_t work;
    dfs_attr_t to = {0}, attr = {0};
    int rc;
    request_begin (&work, req, id);
    dfs_at_t at = at_name (work.node, "");
    int set = what_to_set (st, to_set, &to);
    open_file_t *open = open_files_find (work.mount->open_files, work.node);
    set = without_privileges (&work, open, at, &to, set);
    if (open) {
        rc = set_open (&work, open, &to, set, fi ? handle_of (fi->fh) : NULL, &attr);
        open_files_put (work.mount->open_files, open);
    } else
        rc = dfs_at_setattr (work.mount->dfs, at, &to, set, &attr, &work.err);
    dir_attr_cache_invalidate (work.mount->dir_attr_cache, at.inode);
    name_cache_invalidate (work.mount->known, at.inode);
    answer_attr (&work, rc, &attr, work.since, false);
}

/* Quotas and policies belong to directories: a file counts as the one it was found in.
 */
static void do_statfs (fuse_req_t req, fuse_ino_t id)
{
    const mount_t *mount = fuse_req_userdata (req);
    node_t *node = node_of (mount, id);
    struct statvfs space;

    statfs_cache_get (mount->space,
               node->origin.time_id ? node->origin.dir_inode
                                   : node_table_directory (mount->nodes, node),
               &space);
    fuse_reply_statfs (req, &space);
}

void attr_register (struct fuse_lowlevel_ops *ops)
{
    ops->getattr = do_getattr;
    ops->setattr = do_setattr;
    ops->statfs = do_statfs;
}
