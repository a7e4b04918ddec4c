/* SPDX-License-Identifier: MPL-2.0 */
/* The requests that read and set attributes, and statfs. */
#include <sys/stat.h>

#include "client/mount/request/invalidate.h"
#include "client/mount/request/setid.h"
#include "common/clock.h"
#include "common/units.h"

/* The cluster confirmed ATTR at ASKED (monotonic). A setattr cannot wait for an
 * invalidation, because the kernel blocks the file's writeback meanwhile. */
static void answer_attr (work_t *work, int code, dfs_attr_t *attr, uint64_t asked,
                         bool may_wait)
{
    uint64_t age = clock_mono () - asked, keep = work->mount->keep;
    struct stat st;

    if (code < 0) {
        work_answer (work, code);
        return;
    }
    bool cacheable = report_attr (work->mount, work->node, attr);
    fill_stat (work->mount, attr, &st);
    work_end (work);
    if (!cacheable && may_wait)
        invalidate_pages (work->node, attr->version, work->req, &st);
    else
        fuse_reply_attr (work->req, &st,
                         seconds (cacheable && age < keep ? keep - age : 0));
}

/* The kernel asks for the attributes of a directory before each name that it creates
 * there, so those are cached. */
static int stat_closed (work_t *work, dfs_attr_t *attr, uint64_t *asked)
{
    mount_t *mount = work->mount;
    uint64_t changes;
    uint64_t age = parents_find (mount->parents, work->node->inode, attr, &changes);

    if (age < mount->keep) {
        *asked -= age;
        return 0;
    }
    int rc =
        dfs_at_stat (mount->dfs, at_name (work->node, ""), false, attr, &work->err);
    if (rc == 0 && S_ISDIR (attr->mode))
        parents_note (mount->parents, attr, *asked, changes);
    return rc;
}

static void do_getattr (fuse_req_t req, fuse_ino_t id, struct fuse_file_info *fi)
{
    work_t work;
    dfs_attr_t attr;
    int rc;

    (void)fi;
    work_begin (&work, req, id);
    mount_t *mount = work.mount;
    uint64_t asked = work.since;
    open_file_t *open = opens_find (mount->opens, work.node);
    if (open) {
        rc = opens_refresh (mount->opens, open, mount->keep, &work.err);
        asked = open->asked;
        dfs_file_stat (open->file, &attr, NULL);
        opens_put (mount->opens, open);
    } else
        rc = stat_closed (&work, &attr, &asked);
    /* The inode is gone. ESTALE would use up the one retry that a following open needs.
     */
    if (rc == DFS_ESTALE && !open) {
        nodes_recall (mount->nodes, work.node, &attr);
        known_forget (mount->known, attr.inode);
        asked = work.since - mount->keep;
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
static int without_privileges (work_t *work, open_file_t *open, dfs_at_t at,
                               dfs_attr_t *to, int set)
{
    const int gives = DFS_ATTR_UID | DFS_ATTR_GID;
    dfs_attr_t attr;

    if ((set & DFS_ATTR_MODE) || !(set & (gives | DFS_ATTR_SIZE)))
        return set;
    int rc = open ? dfs_file_stat (open->file, &attr, &work->err)
                  : dfs_at_stat (work->mount->dfs, at, false, &attr, &work->err);
    if (rc < 0 || privileges_none (attr.mode) == attr.mode ||
        (!(set & gives) && privileges_stay (work->req)))
        return set;
    to->mode = privileges_none (attr.mode);
    return set | DFS_ATTR_MODE;
}

/* Of an open file they go with what it has to commit. Who changes the size by a name
 * has nothing to close, and waits. */
static int set_open (work_t *work, open_file_t *open, const dfs_attr_t *to, int set,
                     handle_t *handle, dfs_attr_t *attr)
{
    open->written = true; /* the next commit includes the attributes */
    if ((set & DFS_ATTR_SIZE) && to->size == 0)
        open->anew = true;
    int rc = dfs_file_setattr (open->file, to, set, &work->err);
    opens_wrote (open, handle);
    if (rc == 0 && !handle && (set & DFS_ATTR_SIZE))
        rc = opens_sync (open, &work->err);
    if (rc == 0)
        rc = dfs_file_stat (open->file, attr, &work->err);
    return rc;
}

static void do_setattr (fuse_req_t req, fuse_ino_t id, struct stat *st, int to_set,
                        struct fuse_file_info *fi)
{
    work_t work;
    dfs_attr_t to = {0}, attr = {0};
    int rc;
    work_begin (&work, req, id);
    dfs_at_t at = at_name (work.node, "");
    int set = what_to_set (st, to_set, &to);
    open_file_t *open = opens_find (work.mount->opens, work.node);
    set = without_privileges (&work, open, at, &to, set);
    if (open) {
        rc = set_open (&work, open, &to, set, fi ? handle_of (fi->fh) : NULL, &attr);
        opens_put (work.mount->opens, open);
    } else
        rc = dfs_at_setattr (work.mount->dfs, at, &to, set, &attr, &work.err);
    parents_forget (work.mount->parents, at.inode);
    known_forget (work.mount->known, at.inode);
    answer_attr (&work, rc, &attr, work.since, false);
}

/* Quotas and policies belong to directories: a file counts as the one it was found in.
 */
static void do_statfs (fuse_req_t req, fuse_ino_t id)
{
    const mount_t *mount = fuse_req_userdata (req);
    node_t *node = node_of (mount, id);
    struct statvfs space;

    space_get (mount->space,
               node->origin.moment ? node->origin.door
                                   : nodes_directory (mount->nodes, node),
               &space);
    fuse_reply_statfs (req, &space);
}

void attrs_fill (struct fuse_lowlevel_ops *ops)
{
    ops->getattr = do_getattr;
    ops->setattr = do_setattr;
    ops->statfs = do_statfs;
}
