/* SPDX-License-Identifier: MPL-2.0 */
/* The requests for extended attributes. */
#include <assert.h>
#include <errno.h>
#include <linux/capability.h>
#include <linux/limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>

#include "client/mount/request/caller.h"
#include "client/mount/request/history_reader.h"

/* Programs' own. The others would have to mean something here, as lists of rights do,
 * and are asked for all the time: before each write, and for each name of ls -l. */
static bool is_kept (const char *name)
{
    return strncmp (name, "user.", 5) == 0 || strncmp (name, "trusted.", 8) == 0;
}

/* Reads the attribute NAME of the request's node, or all names if NAME is NULL. */
static ssize_t read_xattr (request_t *work, const char *name, char *buf, size_t size)
{
    const dfs_at_t at = at_name (work->node, "");
    dfs_t *dfs;

    if (work->node->origin.time_id == TIME_ID_AT_DIR)
        return name ? DFS_ENOATTR : 0;
    ssize_t n = history_reader_acquire (work, work->node->origin, &dfs);
    if (n < 0)
        return n;
    n = name ? dfs_xattr_get (dfs, at, name, buf, size, &work->err)
             : dfs_xattr_list (dfs, at, buf, size, &work->err);
    history_reader_release (work, dfs);
    return n;
}

static void answer_size (request_t *work, ssize_t n, const char *buf, size_t size)
{
    if (n < 0) {
        request_reply (work, (int)n);
        return;
    }
    request_end (work);
    if (size == 0)
        fuse_reply_xattr (work->req, (size_t)n);
    else if ((size_t)n > size)
        fuse_reply_err (work->req, ERANGE);
    else
        fuse_reply_buf (work->req, buf, (size_t)n);
}

static void do_getxattr (fuse_req_t req, fuse_ino_t id, const char *name, size_t size)
{
    request_t work;

    if (!is_kept (name)) {
        fuse_reply_err (req, EOPNOTSUPP);
        return;
    }
    char *buf = malloc (size + 1);
    assert (buf);
    request_begin (&work, req, id);
    ssize_t n = read_xattr (&work, name, buf, size);
    answer_size (&work, n, buf, size);
    free (buf);
}

/* Only an administrator may learn of trusted attributes: see xattr(7). */
static bool is_listed (fuse_req_t req, const char *name)
{
    return is_kept (name) &&
           (strncmp (name, "trusted.", 8) != 0 || caller_has (req, CAP_SYS_ADMIN));
}

/* Filters N bytes of NAMES in place. Returns the length of the rest. */
static ssize_t choose_names (fuse_req_t req, char *names, ssize_t n)
{
    ssize_t kept = 0;

    for (ssize_t at = 0, len; at < n; at += len) {
        len = (ssize_t)strlen (names + at) + 1;
        if (is_listed (req, names + at)) {
            memmove (names + kept, names + at, (size_t)len);
            kept += len;
        }
    }
    return kept;
}

static void do_listxattr (fuse_req_t req, fuse_ino_t id, size_t size)
{
    request_t work;
    char *buf = malloc (XATTR_LIST_MAX);

    assert (buf);
    request_begin (&work, req, id);
    ssize_t n = read_xattr (&work, NULL, buf, XATTR_LIST_MAX);
    if (n > 0)
        n = n > XATTR_LIST_MAX ? DFS_ETOOBIG : choose_names (req, buf, n);
    answer_size (&work, n, buf, size);
    free (buf);
}

static void set_xattr (fuse_req_t req, fuse_ino_t id, const char *name,
                       const char *value, size_t size, int flags)
{
    request_t work;

    if (!is_kept (name)) {
        fuse_reply_err (req, EOPNOTSUPP);
        return;
    }
    request_begin (&work, req, id);
    int rc = dfs_xattr_set (work.mount->dfs, at_name (work.node, ""), name, value, size,
                            flags, &work.err);
    dir_attr_cache_invalidate (work.mount->dir_attr_cache, work.node->inode);
    name_cache_invalidate (work.mount->known, work.node->inode);
    request_end (&work);
    fuse_reply_err (req, rc == DFS_ETOOBIG ? ENOSPC : dfs_error_errno (rc));
}

static void do_setxattr (fuse_req_t req, fuse_ino_t id, const char *name,
                         const char *value, size_t size, int flags)
{
    set_xattr (req, id, name, value, size, flags);
}

static void do_removexattr (fuse_req_t req, fuse_ino_t id, const char *name)
{
    set_xattr (req, id, name, NULL, 0, XATTR_REPLACE);
}

void xattr_register (struct fuse_lowlevel_ops *ops)
{
    ops->getxattr = do_getxattr;
    ops->listxattr = do_listxattr;
    ops->setxattr = do_setxattr;
    ops->removexattr = do_removexattr;
}
