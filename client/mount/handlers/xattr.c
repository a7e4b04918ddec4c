/* SPDX-License-Identifier: MPL-2.0 */
/* Handles the requests for extended attributes in the FUSE threads. */
#include <errno.h>
#include <linux/capability.h>
#include <linux/limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include "client/mount/handlers/attr.h"
#include "client/mount/handlers/handlers.h"
#include "client/mount/request/caller.h"
#include "client/mount/request/entry.h"
#include "client/mount/request/history_access.h"
#include "client/mount/request/hidden_ids.h"
#include "client/mount/request/node_xattrs.h"
#include "client/mount/request/request.h"
#include "client/mount/request/verdicts.h"
#include "common/memory.h"
#include "msgs/reason.h"

/* The other names, such as "content." and "setting.", belong to dfs itself. */
static bool is_supported (const char *name)
{
    return strncmp (name, "user.", 5) == 0 || strncmp (name, "trusted.", 8) == 0 ||
           strncmp (name, "security.", 9) == 0 ||
           posix_acl_is_name (name, strlen (name));
}

/* Only the user attributes need the read permission; see xattr(7). */
static ssize_t read_xattr (request_t *request, const char *name, char *buf, size_t size)
{
    /* An old version of a program must not run with privileges. */
    if (request->node->origin.time_id != 0 && strcmp (name, XATTR_CAPABILITY) == 0)
        return DFS_ENOATTR;
    const bool old_content =
        request->node->origin.time_id != 0 && strncmp (name, "user.", 5) == 0;
    ssize_t n = old_content ? history_access_check (request, S_IROTH) : 0;
    /* The kernel itself reads the capability before a write, and the ACL of the top
     * directory for each walk. */
    if (n == 0 && strcmp (name, XATTR_CAPABILITY) != 0 &&
        (request->node->id != FUSE_ROOT_ID || strcmp (name, XATTR_ACL_ACCESS) != 0))
        n = verdicts_require (request, request->uid,
                              old_content ? DFS_CALLER_READ : DFS_CALLER_STAT);
    if (n == 0)
        n = node_xattrs_read (request, name, buf, size);
    if (strcmp (name, XATTR_ACL_ACCESS) == 0 &&
        (n == DFS_ENOATTR || (n > 0 && (size_t)n <= size)))
        node_xattrs_report_acl (request->node,
                                (posix_acl_t){(uint8_t *)buf, n > 0 ? (size_t)n : 0});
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
    char *buf = memory_alloc (size + 1);
    request_begin (&request, req, id);
    ssize_t n = read_xattr (&request, name, buf, size);
    /* After EOPNOTSUPP, "ls -l" stops asking for the label of each file. */
    if (n == DFS_ENOATTR && strcmp (name, "security.selinux") == 0) {
        request_end (&request);
        fuse_reply_err (req, EOPNOTSUPP);
    } else
        reply_value (&request, n, buf, size);
    free (buf);
}

/* Only an administrator may list trusted attributes; see xattr(7). */
static bool is_listed (const request_t *request, const char *name)
{
    return is_supported (name) &&
           (request->node->origin.time_id == 0 ||
            strcmp (name, XATTR_CAPABILITY) != 0) &&
           (strncmp (name, "trusted.", 8) != 0 ||
            caller_has (request->req, CAP_SYS_ADMIN));
}

/* Removes the names that the caller may not see from the N bytes of NAMES. Returns the
 * remaining length. */
static ssize_t filter_names (const request_t *request, char *names, ssize_t n)
{
    ssize_t kept = 0;

    for (ssize_t at = 0, len; at < n; at += len) {
        len = (ssize_t)strlen (names + at) + 1;
        if (is_listed (request, names + at)) {
            memmove (names + kept, names + at, (size_t)len);
            kept += len;
        }
    }
    return kept;
}

static void do_listxattr (fuse_req_t req, fuse_ino_t id, size_t size)
{
    request_t request;
    char *buf = memory_alloc (XATTR_LIST_MAX);

    request_begin (&request, req, id);
    ssize_t n = verdicts_require (&request, request.uid, DFS_CALLER_STAT);
    if (n == 0)
        n = node_xattrs_read (&request, NULL, buf, XATTR_LIST_MAX);
    if (n > 0)
        n = n > XATTR_LIST_MAX ? DFS_ETOOBIG : filter_names (&request, buf, n);
    reply_value (&request, n, buf, size);
    free (buf);
}

static int store (request_t *request, open_file_t *open, const char *name,
                  const void *value, size_t size, int flags)
{
    /* The commit of an earlier write would clear the capability. */
    int rc = open && value && strcmp (name, XATTR_CAPABILITY) == 0
                 ? open_files_commit (open, &request->err)
                 : 0;

    if (rc == 0)
        rc = dfs_xattr_set (request->mount->dfs, at_name (request->node, ""), name,
                            value, size, flags, &request->err);
    if (open)
        open->validated_at = 0; /* its ctime has changed */
    return rc == DFS_ENOATTR && posix_acl_is_name (name, strlen (name)) ? 0 : rc;
}

/* An access ACL also sets the mode. Programs such as cp(1) use it in place of
 * fchmod(2), which then needs no request of its own. */
static int set_access_acl (request_t *request, open_file_t *open, posix_acl_t acl)
{
    dfs_attr_t attr;
    struct stat st;

    if (!posix_acl_is_valid (acl))
        return acl.len > POSIX_ACL_SIZE_MAX ? DFS_ETOOBIG : DFS_EINVAL;
    int rc = hidden_ids_set_mode (request, posix_acl_mode (acl));
    if (rc < 0)
        return rc;
    const bool only_mode =
        open && posix_acl_is_minimal (acl) &&
        node_xattrs_read (request, XATTR_ACL_ACCESS, NULL, 0) == DFS_ENOATTR;
    if (!only_mode)
        rc = store (request, open, XATTR_ACL_ACCESS, acl.data, acl.len, 0);
    if (rc == 0 && open && !only_mode)
        rc = open_files_refresh (request->mount->open_files, open, 0, &request->err);
    if (rc == 0)
        rc = open ? dfs_file_stat (open->file, &attr, &request->err)
                  : dfs_at_stat (request->mount->dfs, at_name (request->node, ""),
                                 false, &attr, &request->err);
    if (rc < 0)
        return rc;
    entry_fill_stat (request->mount, &attr, &st);
    uint32_t mode = (attr.mode & ~0777u) | posix_acl_mode (acl);
    if (mode & S_ISGID && !caller_may_keep_setgid (request->req, st.st_gid))
        mode &= ~(uint32_t)S_ISGID;
    return mode == attr.mode ? 0 : attr_set_mode (request, open, mode);
}

static int errno_of (int code, const dfs_error_t *err)
{
    if (code == DFS_EPERM && (error_reason (err) == REASON_XATTR_PRIVILEGED ||
                              error_reason (err) == REASON_MODE_NEEDS_OWNER))
        return EPERM;
    return code == DFS_ETOOBIG    ? ENOSPC
           : code == DFS_EVERSION ? EOPNOTSUPP
                                  : dfs_error_errno (code);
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
    open_file_t *open = open_files_find (request.mount->open_files, request.node);
    int rc = value && strcmp (name, XATTR_ACL_ACCESS) == 0
                 ? set_access_acl (&request, open,
                                   (posix_acl_t){(const uint8_t *)value, size})
                 : store (&request, open, name, value, size, flags);
    if (open)
        open_files_put (request.mount->open_files, open);
    if (rc < 0) /* the change may have been applied */
        node_xattrs_set_lifetime (request.node, 0);
    dir_attr_cache_invalidate (request.mount->dir_attr_cache, request.node->inode);
    name_cache_invalidate (request.mount->name_cache, request.node->inode);
    rc = request_check_removed (&request, rc);
    request_end (&request);
    fuse_reply_err (req, errno_of (rc, &request.err));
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
