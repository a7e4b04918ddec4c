/* SPDX-License-Identifier: MPL-2.0 */
/* The history never changes, so its cached attributes do not expire. */
#include "client/mount/request/node_xattrs.h"

#include <string.h>

#include "client/lib/dfs_fs.h"
#include "client/mount/request/entry.h"
#include "client/mount/request/history_reader.h"
#include "client/mount/request/verdicts.h"
#include "common/clock.h"
#include "common/map.h"

void node_xattrs_set_lifetime (node_t *node, uint64_t ns)
{
    node->xattrs_valid_until = clock_mono () + ns;
}

static ssize_t read_history (request_t *request, const char *name, void *buf,
                             size_t size)
{
    dfs_t *dfs;
    ssize_t n = history_reader_acquire (request, request->node->origin, &dfs);

    if (n < 0)
        return n;
    n = dfs_xattr_cached (dfs, request->node->inode, false, name, buf, size,
                          &request->err);
    history_reader_release (request, dfs);
    return n;
}

static ssize_t read_live (request_t *request, const open_file_t *open, const char *name,
                          void *buf, size_t size)
{
    mount_t *mount = request->mount;
    node_t *node = request->node;
    /* The kernel asks for the capability before a write, which must not wait. */
    const bool before_write = open && name && strcmp (name, XATTR_CAPABILITY) == 0;
    dfs_attr_t attr;
    /* The kernel keeps an entry slightly longer than its lifetime, so a lookup does not
     * always renew the lifetime first. */
    const bool refresh = !before_write &&
                         request->started_at >= node->xattrs_valid_until &&
                         (open || entry_recall (mount, node, &attr) >=
                                      verdicts_attr_max_age (mount, node));
    ssize_t n = dfs_xattr_cached (mount->dfs, node->inode, refresh, name, buf, size,
                                  &request->err);

    if (refresh && (n >= 0 || n == DFS_ENOATTR))
        node->xattrs_valid_until = request->started_at + mount->cache_ns;
    if (refresh && n == DFS_ESTALE) /* a deleted file keeps its last attributes */
        n = dfs_xattr_cached (mount->dfs, node->inode, false, name, buf, size,
                              &request->err);
    if (n > 0 && (size_t)n <= size && open && open->dirty_since && name &&
        strcmp (name, XATTR_ACL_ACCESS) == 0 &&
        dfs_file_stat (open->file, &attr, NULL) == 0)
        posix_acl_set_mode (buf, (size_t)n, attr.mode); /* it may be uncommitted */
    return n;
}

ssize_t node_xattrs_read (request_t *request, const char *name, void *buf, size_t size)
{
    if (request->node->origin.time_id == TIME_ID_AT_DIR || request->node->lacks_xattrs)
        return name ? DFS_ENOATTR : 0;
    if (request->node->origin.time_id != 0)
        return read_history (request, name, buf, size);
    open_file_t *open = open_files_find (request->mount->open_files, request->node);
    const ssize_t n = read_live (request, open, name, buf, size);
    if (open)
        open_files_put (request->mount->open_files, open);
    return n;
}

int node_xattrs_acl (request_t *request, uint64_t inode, acl_buffer_t *out)
{
    const ssize_t n =
        dfs_xattr_cached (request->mount->dfs, inode, false, XATTR_ACL_ACCESS,
                          out->bytes, sizeof out->bytes, &request->err);

    out->acl = (posix_acl_t){out->bytes, n > 0 ? (size_t)n : 0};
    return n < 0 && n != DFS_ENOATTR ? (int)n : 0;
}

static uint64_t fingerprint (posix_acl_t acl)
{
    return map_hash_bytes (acl.data, acl.len) | 1;
}

void node_xattrs_report_acl (node_t *node, posix_acl_t acl)
{
    node->reported_acl = fingerprint (acl);
}

bool node_xattrs_is_reported (const node_t *node, posix_acl_t acl)
{
    const uint64_t reported = node->reported_acl;

    return !reported || reported == fingerprint (acl);
}
