/* SPDX-License-Identifier: MPL-2.0 */
/* Converts, copies and compares the entries of trees. */
#include "client/link/planner/tree_entry.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

tree_entry_t tree_entry_of (const char *path, const dfs_stat_t *st,
                            const list_extra_t *extra)
{
    tree_entry_t entry = {.type = st->type,
                          .mode = list_copy_mode (st, extra),
                          .uid = st->uid,
                          .gid = st->gid,
                          .nlink = st->nlink,
                          .special = extra->special,
                          .rdev = extra->rdev,
                          .size = st->size,
                          .mtime_ns = st->mtime_ns,
                          .inode = st->inode,
                          .version = st->version,
                          .chunk_size = st->chunk_size,
                          .key_id = extra->key_id,
                          .xattrs_hash = extra->xattrs,
                          .has_digest = st->has_tree,
                          .is_private = extra->is_private,
                          .enforces_modes = extra->enforces_modes,
                          .modes_apply = extra->modes_apply,
                          .is_bucket = extra->is_bucket,
                          .path = path,
                          .xattrs = extra->listed_xattrs};

    memcpy (entry.digest, st->sha256_tree, sizeof entry.digest);
    if (st->type == DFS_SYMLINK)
        entry.target = st->target ? st->target : "";
    if (extra->remote_link)
        entry.state = ENTRY_REMOTE_LINK;
    else if (extra->denied) {
        entry.state = ENTRY_UNREADABLE;
        entry.error = EACCES;
    }
    return entry;
}

tree_entry_t tree_entry_copy (const tree_entry_t *entry)
{
    tree_entry_t copy = *entry;

    copy.path = memory_strdup (entry->path);
    copy.target = entry->target ? memory_strdup (entry->target) : NULL;
    copy.xattrs = xattr_set_copy (&entry->xattrs);
    return copy;
}

void tree_entry_clear (tree_entry_t *entry)
{
    free ((char *)(uintptr_t)entry->path);
    free ((char *)(uintptr_t)entry->target);
    xattr_set_clear (&entry->xattrs);
    *entry = (tree_entry_t){0};
}

int tree_entry_difference (const tree_entry_t *a, const tree_entry_t *b,
                           uint64_t window_ns)
{
    const bool same_time = a->mtime_ns - b->mtime_ns <= window_ns ||
                           b->mtime_ns - a->mtime_ns <= window_ns;

    return (a->mode != b->mode ? DFS_ATTR_MODE : 0) |
           (a->uid != b->uid || a->gid != b->gid ? DFS_ATTR_UID | DFS_ATTR_GID : 0) |
           (same_time ? 0 : DFS_ATTR_MTIME);
}
