/* SPDX-License-Identifier: MPL-2.0 */
/* The nodes that the kernel knows. The kernel keeps one page cache and one set of
 * attributes for each node, so two contents of one inode need two nodes: a file that is
 * replaced while it is open keeps its node, and its name gets a new one. Each node also
 * records the name under which the kernel may have cached it. Any thread. */
#ifndef CLIENT_MOUNT_STATE_NODE_TABLE_H
#define CLIENT_MOUNT_STATE_NODE_TABLE_H

#include <limits.h>

#include "client/lib/dfs.h"

typedef struct node_table node_table_t;

/* A point in the history, as reached through the .at of one directory. */
typedef struct node_origin {
    uint64_t version;
    uint64_t dir_inode;   /* inode of that directory */
    unsigned time_id; /* a short number for the version; 0: the present */
} node_origin_t;

/* The public part of a node, which never changes. */
typedef struct node {
    uint64_t inode;
    node_origin_t origin;
} node_t;

/* The path along which the kernel may reach a node without sending a lookup. */
typedef struct cached_path {
    dfs_at_t at; /* points into buffer; an empty path: the kernel has cached no name */
    char buffer[PATH_MAX];
} cached_path_t;

/* The kernel caches a name for at most KEEP ns. ROOT is the mounted directory. */
node_table_t *node_table_new (const dfs_attr_t *root, uint64_t cache_ns);
void node_table_destroy (node_table_t **self_p);
node_t *node_table_root (node_table_t *self);

/* --- references: one for each entry that the kernel gets, and for each user here ---
 */

/* The consequences of another client's rename of a file. */
typedef struct rename_effect {
    dfs_at_t former; /* the kernel may still have this name; path: owned, or NULL */
    /* The kernel may trust the former name. This is set once, for the first lookup that
     * is not a revalidation, because the kernel ignores the errors of those. */
    bool needs_retry;
} rename_effect_t;

/* Returns the node for ATTR, which the kernel is about to get under NAME. */
node_t *node_table_get (node_table_t *self, const dfs_attr_t *attr, dfs_at_t name,
                   rename_effect_t *renamed);
node_t *node_table_get_history (node_table_t *self, uint64_t inode, node_origin_t origin);
/* Returns the current node of INODE, or NULL. */
node_t *node_table_find (node_table_t *self, uint64_t inode);
void node_table_ref (node_table_t *self, node_t *node);
void node_table_put (node_table_t *self, node_t *node, uint64_t count);

/* --- names --- */

/* The kernel is about to rename FROM to TO, or to drop it if TO is NULL. Returns true
 * if it had a node under that name. */
bool node_table_move_name (node_table_t *self, dfs_at_t from, const dfs_at_t *to);
/* Returns false if PATH cannot vouch for NODE: the node is retired, or the kernel may
 * have cached it under several names. */
bool node_table_cached_path (node_table_t *self, node_t *node, cached_path_t *path);
/* Returns the inode of NODE if it is a directory, else that of its last known parent.
 */
uint64_t node_table_directory (node_table_t *self, node_t *node);
/* Later lookups of the inode get a new node. */
void node_table_retire (node_table_t *self, node_t *node);

/* --- the kernel's caches --- */

enum report {
    REPORT_OK,
    REPORT_OPEN,       /* not recorded: the attributes must come from the open file */
    REPORT_STALE_PAGES /* the content has changed in a way that the kernel cannot see in
                          the attributes; this lasts until node_table_set_cached */
};
/* Records that the kernel gets ATTR. FROM_FILE: it is that of the node's open file. */
enum report node_table_report_attr (node_table_t *self, node_t *node, const dfs_attr_t *attr,
                          bool from_file);
/* Fills in the mode, owner, size, times and version that were reported last. */
void node_table_last_attr (node_table_t *self, node_t *node, dfs_attr_t *attr);
/* NODE has an open file of GENERATION from now on, or none if OPEN is false. */
void node_table_set_open (node_table_t *self, node_t *node, bool open, uint64_t generation);
/* Returns true if the kernel's pages and attributes of NODE are those of VERSION. */
bool node_table_is_cached (node_table_t *self, node_t *node, uint64_t version);
/* The kernel has no page older than VERSION; 0: its pages may be of any kind. */
void node_table_set_cached (node_table_t *self, node_t *node, uint64_t version);

/* --- symlinks, whose targets never change --- */

/* Returns the stored target, valid as long as NODE is, or NULL. Stores a copy of TARGET
 * first, unless that is NULL. */
const char *node_table_symlink_target (node_table_t *self, node_t *node, const char *target);

#endif
