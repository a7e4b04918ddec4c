/* SPDX-License-Identifier: MPL-2.0 */
/* Resolves file handles for NFS servers, in the FUSE threads. If the kernel no longer
 * has the node of a handle, it looks up "." in that node, and compares the epoch
 * itself. It then finds the path of a directory through "..". The ID comes from an NFS
 * client, so this handler must run before any handler that expects a known node. */
#include <string.h>
#include <sys/stat.h>

#include "client/mount/handlers/handlers.h"
#include "client/mount/request/entry.h"
#include "client/mount/request/request.h"
#include "client/mount/request/verdicts.h"

static void (*next_lookup) (fuse_req_t req, fuse_ino_t parent, const char *name);

/* Looks up the node ID below the request's node, which is the root of the mount. */
static int resolve (request_t *request, fuse_ino_t id, dfs_attr_t *attr,
                    uint64_t *parent)
{
    dfs_t *dfs = request->mount->dfs;
    const uint64_t top = request->node->inode;

    *parent = top;
    if (id == NODE_ID_ROOT)
        return dfs_at_stat (dfs, at_name (request->node, ""), false, attr,
                            &request->err);
    if (id >= NODE_ID_TRANSIENT)
        return DFS_ESTALE;
    int rc = dfs_inode_stat (dfs, top, id % NODE_ID_ALIAS, attr, parent, &request->err);
    /* A directory has only one node. */
    return rc == 0 && S_ISDIR (attr->mode) && id != attr->inode ? DFS_ESTALE : rc;
}

static void export_lookup (fuse_req_t req, fuse_ino_t id, const char *name)
{
    const bool up = strcmp (name, "..") == 0;
    struct fuse_entry_param entry;
    request_t request;
    dfs_attr_t attr;
    uint64_t parent;

    if (!up && strcmp (name, ".") != 0) {
        next_lookup (req, id, name);
        return;
    }
    request_begin (&request, req, NODE_ID_ROOT);
    mount_t *mount = request.mount;
    int rc = resolve (&request, id, &attr, &parent);
    if (rc == 0 && up) {
        id = parent == request.node->inode ? NODE_ID_ROOT : parent;
        rc = resolve (&request, id, &attr, &parent);
    }
    if (rc < 0) { /* the kernel turns ENOENT into ESTALE */
        request_reply (&request,
                       is_path_error (rc) || rc == DFS_EVERSION ? DFS_ENOENT : rc);
        return;
    }
    request.node = node_table_get_by_id (mount->nodes, id, parent);
    entry_fill_node (mount, request.node, attr, mount->cache_ns, &entry);
    if (id != NODE_ID_ROOT)
        verdicts_limit_entry (mount, parent, request.node, &entry);
    if ((rc = verdicts_require (&request, request.uid, DFS_CALLER_STAT)) < 0) {
        request_reply (&request, rc);
        node_table_put (mount->nodes, request.node, 1);
    } else
        request_reply_entry (&request, &entry);
}

void export_register (struct fuse_lowlevel_ops *ops)
{
    next_lookup = ops->lookup;
    ops->lookup = export_lookup;
}
