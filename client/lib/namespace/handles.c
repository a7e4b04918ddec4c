/* SPDX-License-Identifier: MPL-2.0 */
/* Supports file handles, which identify an inode without a path and outlive the
 * process. Any thread may call these functions. */
#include "client/lib/session/at.h"
#include "client/lib/util/attr.h"
#include "common/map.h"

uint64_t dfs_inode_epoch (dfs_t *dfs)
{
    const uint64_t cluster = map_hash_bytes (dfs->cluster->id, sizeof dfs->cluster->id);

    return cluster + client_facts (dfs).incarnation;
}

typedef struct located {
    dfs_attr_t *attr;
    uint64_t *parent;
} located_t;

static int use_located (void *arg, const Dfs__Attr *attr, dfs_error_t *err)
{
    const located_t *out = arg;

    (void)err;
    attr_take (attr, out->attr);
    *out->parent = attr->parent;
    return 0;
}

int dfs_inode_stat (dfs_t *dfs, uint64_t top, uint64_t inode, dfs_attr_t *attr,
                    uint64_t *parent, dfs_error_t *err)
{
    if (top == 0 || inode == 0)
        return fail (err, DFS_EINVAL, "0 is not an inode number");
    return at_lookup_with (dfs, (dfs_at_t){inode, ""}, (stat_options_t){.below = top},
                           use_located, &(located_t){attr, parent}, err);
}
