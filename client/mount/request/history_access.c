/* SPDX-License-Identifier: MPL-2.0 */
/* A counterpart that cannot be examined denies the access. */
#include "client/mount/request/history_access.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/mount/request/caller.h"
#include "client/mount/request/entry.h"
#include "client/mount/request/node_xattrs.h"
#include "common/memory.h"

/* Returns DFS_ESTALE if INODE has no name. The attributes of a directory may be as old
 * as those that the kernel checks in the live tree. */
static int stat_inode (request_t *request, uint64_t inode, dfs_attr_t *attr)
{
    mount_t *mount = request->mount;
    uint64_t changes;

    if (dir_attr_cache_find (mount->dir_attr_cache, inode, attr, &changes) <
        mount->cache_ns)
        return 0;
    int rc =
        dfs_at_stat (mount->dfs, (dfs_at_t){inode, ""}, false, attr, &request->err);
    if (rc == 0 && S_ISDIR (attr->mode))
        dir_attr_cache_store (mount->dir_attr_cache, attr, request->started_at,
                              changes);
    return rc == 0 && attr->nlink == 0 ? DFS_ESTALE : rc;
}

/* Looks up the old path of the request's node, from its nearest ancestor that exists.
 */
static int stat_successor (request_t *request, dfs_attr_t *attr)
{
    mount_t *mount = request->mount;
    node_t *node = request->node;
    char name[NAME_MAX + 1], *path = NULL;
    int rc = DFS_ESTALE;

    node_table_ref (mount->nodes, node);
    while (rc == DFS_ESTALE) {
        node_t *parent = node_table_parent (mount->nodes, node, name);
        if (!parent)
            break;
        node_table_put (mount->nodes, node, 1);
        node = parent;
        char *longer =
            path ? memory_printf ("%s/%s", name, path) : memory_strdup (name);
        free (path);
        path = longer;
        rc = *name ? dfs_at_stat (mount->dfs, at_name (node, path), false, attr,
                                  &request->err)
                   : DFS_ENOENT;
    }
    node_table_put (mount->nodes, node, 1);
    free (path);
    return rc;
}

/* Returns 1, 0 if the request's node has no counterpart, or an error. */
static int find_counterpart (request_t *request, dfs_attr_t *attr)
{
    int rc = stat_inode (request, request->node->inode, attr);

    if (rc == DFS_ESTALE)
        rc = stat_successor (request, attr);
    return rc == 0 ? 1 : rc == DFS_ENOENT || rc == DFS_ENOTDIR ? 0 : rc;
}

/* Adds the changes that this mount has not yet committed to ATTR. */
static void add_uncommitted (mount_t *mount, dfs_attr_t *attr)
{
    node_t *node = node_table_find (mount->nodes, attr->inode);
    open_file_t *open = node ? open_files_find (mount->open_files, node) : NULL;

    if (open && open->dirty_since)
        dfs_file_stat (open->file, attr, NULL);
    if (open)
        open_files_put (mount->open_files, open);
    if (node)
        node_table_put (mount->nodes, node, 1);
}

static bool allows (request_t *request, const dfs_attr_t *current, mode_t needed)
{
    acl_buffer_t buffer;
    dfs_attr_t old;
    struct stat st;

    node_table_last_attr (request->mount->nodes, request->node, &old);
    if ((old.mode ^ current->mode) & S_IFMT)
        return true; /* an unrelated file has the name */
    if (node_xattrs_acl (request, current->inode, &buffer) < 0)
        return false;
    if (node_xattrs_is_reported (request->node, buffer.acl) &&
        old.mode == current->mode && old.uid == current->uid && old.gid == current->gid)
        return true; /* the kernel has checked these attributes */
    entry_fill_stat (request->mount, current, &st);
    return caller_may_access (request->req, &st, buffer.acl, needed);
}

int history_access_check (request_t *request, mode_t needed)
{
    const unsigned time_id = request->node->origin.time_id;
    dfs_attr_t current;

    /* The user who mounted has the key, and can read the history without the mount. */
    if (time_id == 0 || time_id == TIME_ID_AT_DIR ||
        fuse_req_ctx (request->req)->uid == getuid ())
        return 0;
    const int rc = find_counterpart (request, &current);
    if (rc <= 0)
        return rc;
    if (!allows (request, &current, needed))
        return DFS_EPERM;
    add_uncommitted (request->mount, &current);
    return allows (request, &current, needed) ? 0 : DFS_EPERM;
}

static void intersect (const mount_t *mount, const dfs_attr_t *attr, struct stat *old)
{
    struct stat current;

    entry_fill_stat (mount, attr, &current);
    entry_narrow_mode (mount, attr->inode, &current);
    mode_t allowed = current.st_mode;
    if (current.st_gid != old->st_gid) {
        const mode_t everyone = allowed >> 3 & allowed & S_IRWXO;
        allowed = (allowed & S_IRWXU) | everyone << 3 | everyone;
    }
    old->st_mode &= allowed | ~(mode_t)ACCESSPERMS;
    if (current.st_uid !=
        old->st_uid) /* neither owner may have the owner's permissions */
        old->st_uid = 0;
}

int history_access_narrow (request_t *request, struct stat *st)
{
    uint8_t acl[POSIX_ACL_SIZE_MAX];
    dfs_attr_t current;

    if (!request->mount->ganesha || request->node->origin.time_id == TIME_ID_AT_DIR)
        return 0;
    const ssize_t n = node_xattrs_read (request, XATTR_ACL_ACCESS, acl, sizeof acl);
    if (n < 0 && n != DFS_ENOATTR)
        return (int)n;
    if (n > 0)
        st->st_mode =
            posix_acl_narrow_mode ((posix_acl_t){acl, (size_t)n}, st->st_mode);
    const int rc = find_counterpart (request, &current);
    if (rc <= 0 || (st->st_mode ^ current.mode) & S_IFMT)
        return rc < 0 ? rc : 0;
    intersect (request->mount, &current, st);
    add_uncommitted (request->mount, &current);
    intersect (request->mount, &current, st);
    return 0;
}
