/* SPDX-License-Identifier: MPL-2.0 */
/* Handles the requests for extended attributes in the FUSE threads. */
#include <assert.h>
#include <errno.h>
#include <linux/capability.h>
#include <linux/limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include "client/mount/handlers/handlers.h"
#include "client/mount/request/caller.h"
#include "client/mount/request/entry.h"
#include "client/mount/request/history_access.h"
#include "client/mount/request/history_reader.h"
#include "client/mount/request/request.h"

/* Only the user and trusted namespaces are stored. The mount would have to interpret
 * the others, such as ACLs, and they are requested constantly: before each write, and
 * for each name of "ls -l". */
static bool is_supported (const char *name)
{
    return strncmp (name, "user.", 5) == 0 || strncmp (name, "trusted.", 8) == 0;
}

/* Reads the attribute NAME of the request's node, or all names if NAME is NULL. */
static ssize_t read_xattr (request_t *request, const char *name, char *buf, size_t size)
{
    const dfs_at_t at = at_name (request->node, "");
    dfs_t *dfs;

    if (request->node->origin.time_id == TIME_ID_AT_DIR)
        return name ? DFS_ENOATTR : 0;
    ssize_t n = name ? history_access_check (request, S_IROTH) : 0;
    if (n == 0)
        n = history_reader_acquire (request, request->node->origin, &dfs);
    if (n < 0)
        return n;
    n = name ? dfs_xattr_get (dfs, at, name, buf, size, &request->err)
             : dfs_xattr_list (dfs, at, buf, size, &request->err);
    history_reader_release (request, dfs);
    return n;
}

static void reply_value (request_t *request, ssize_t n, const char *buf, size_t size)
{
    if (n < 0) {
        request_reply (request, (int)n);
        return;
    }
    request_end (request);
    if (size == 0)
        fuse_reply_xattr (request->req, (size_t)n);
    else if ((size_t)n > size)
        fuse_reply_err (request->req, ERANGE);
    else
        fuse_reply_buf (request->req, buf, (size_t)n);
}

static void do_getxattr (fuse_req_t req, fuse_ino_t id, const char *name, size_t size)
{
    request_t request;

    if (!is_supported (name)) {
        fuse_reply_err (req, EOPNOTSUPP);
        return;
    }
    char *buf = malloc (size + 1);
    assert (buf);
    request_begin (&request, req, id);
    ssize_t n = read_xattr (&request, name, buf, size);
    reply_value (&request, n, buf, size);
    free (buf);
}

/* Only an administrator may list trusted attributes; see xattr(7). */
static bool is_listed (fuse_req_t req, const char *name)
{
    return is_supported (name) &&
           (strncmp (name, "trusted.", 8) != 0 || caller_has (req, CAP_SYS_ADMIN));
}

/* Removes the names that the caller may not see from the N bytes of NAMES. Returns the
 * remaining length. */
static ssize_t filter_names (fuse_req_t req, char *names, ssize_t n)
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
    request_t request;
    char *buf = malloc (XATTR_LIST_MAX);

    assert (buf);
    request_begin (&request, req, id);
    ssize_t n = read_xattr (&request, NULL, buf, XATTR_LIST_MAX);
    if (n > 0)
        n = n > XATTR_LIST_MAX ? DFS_ETOOBIG : filter_names (req, buf, n);
    reply_value (&request, n, buf, size);
    free (buf);
}

static void set_xattr (fuse_req_t req, fuse_ino_t id, const char *name,
                       const char *value, size_t size, int flags)
{
    request_t request;

    if (!is_supported (name)) {
        fuse_reply_err (req, EOPNOTSUPP);
        return;
    }
    request_begin (&request, req, id);
    int rc = dfs_xattr_set (request.mount->dfs, at_name (request.node, ""), name, value,
                            size, flags, &request.err);
    dir_attr_cache_invalidate (request.mount->dir_attr_cache, request.node->inode);
    name_cache_invalidate (request.mount->name_cache, request.node->inode);
    request_end (&request);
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
