/* SPDX-License-Identifier: MPL-2.0 */
/* One entry of a local tree or of a tree in a cluster, as the planner compares it. The
 * functions keep no state. */
#ifndef CLIENT_LINK_PLANNER_TREE_ENTRY_H
#define CLIENT_LINK_PLANNER_TREE_ENTRY_H

#include "client/lib/internal.h"

enum entry_state {
    ENTRY_NORMAL,
    ENTRY_EXCLUDED,    /* its contents are not listed */
    ENTRY_REMOTE_LINK, /* it leads to another cluster */
    ENTRY_UNREADABLE,  /* the entry or its contents may be incomplete */
    ENTRY_VANISHED,    /* it was deleted during the listing */
    ENTRY_MOUNT_POINT, /* it is the top of another local file system */
};

typedef struct tree_entry {
    enum dfs_type type; /* DFS_NONE: the entry does not exist, or its type is unknown */
    enum entry_state state;
    int error;     /* the errno value for ENTRY_UNREADABLE */
    uint32_t mode; /* as from list_copy_mode */
    uint32_t uid, gid, nlink;
    uint32_t special; /* the S_IFMT bits of a special file */
    uint64_t rdev;
    uint64_t size, mtime_ns;
    uint64_t device, inode;
    /* Only for an entry in a cluster: */
    uint64_t version, chunk_size, key_id;
    uint64_t xattrs_hash; /* as in list_extra_t */
    uint8_t digest[32];   /* sha256_tree */
    bool has_digest, is_private, enforces_modes, modes_apply, is_bucket;
    /* These members come last. They are borrowed, except after tree_entry_copy. */
    const char *path;   /* relative to the top of the tree, which is "" */
    const char *target; /* of a symlink, otherwise NULL */
    xattr_set_t xattrs; /* those that the listing has asked for */
} tree_entry_t;

/* Converts an entry of a listing. A missing uid or gid becomes 0. */
tree_entry_t tree_entry_of (const char *path, const dfs_stat_t *st,
                            const list_extra_t *extra);
/* Returns a deep copy, which tree_entry_clear frees. */
tree_entry_t tree_entry_copy (const tree_entry_t *entry);
void tree_entry_clear (tree_entry_t *entry);
/* Returns the attributes that differ, as enum dfs_attr_fields. Times count as equal if
 * they differ by at most WINDOW_NS. */
int tree_entry_difference (const tree_entry_t *a, const tree_entry_t *b,
                           uint64_t window_ns);

#endif
