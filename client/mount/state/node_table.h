/* SPDX-License-Identifier: MPL-2.0 */
/* The table of the nodes (FUSE inodes) that the kernel knows. The kernel keeps one page
 * cache and one set of attributes for each node, so two contents of one inode need two
 * nodes: a file that is replaced while it is open keeps its node, and its name gets a
 * new node. Each node also records the name under which the kernel may have cached it.
 * Any thread may call these functions. */
#ifndef CLIENT_MOUNT_STATE_NODE_TABLE_H
#define CLIENT_MOUNT_STATE_NODE_TABLE_H

#include <limits.h>
#include <stdatomic.h>

#include "client/lib/dfs.h"
#include "common/map.h"

typedef struct node_table node_table_t;

/* The point in time of a node, and the directory through whose .at it was reached. */
typedef struct node_origin {
    uint64_t version;
    uint64_t dir_inode; /* the directory that contains the .at */
    unsigned time_id;   /* a short ID for the version; 0 for the live tree */
} node_origin_t;

#define TIME_ID_AT_DIR 0xffff /* the time ID of the .at directories themselves */
#define TIME_ID_SHIFT  48     /* st_ino holds the time ID above this many inode bits */

/* The ID of a live node is its inode number, so it has the same meaning in every mount.
 * Each further node of the inode adds NODE_ID_ALIAS. Nodes of the history have IDs from
 * NODE_ID_TRANSIENT on, which are never used again. NFS clients store these IDs. */
#define NODE_ID_ROOT      1
#define NODE_ID_ALIAS     (1ULL << 48)
#define NODE_ID_TRANSIENT (1ULL << 63)

/* The public part of a node, in which only the atomic members change. */
typedef struct node {
    /* See request/node_xattrs.h. */
    atomic_ullong xattrs_valid_until, reported_acl;
    atomic_bool lacks_xattrs; /* known only on the mount of a backup */
    /* See request/listings.c. LOOKUPS counts the names in this directory that the
     * brokers have found since the monotonic time LOOKUPS_SINCE. */
    atomic_ullong names_estimate, lookups_since;
    atomic_uint lookups;
    atomic_bool prefetched;
    /* See request/verdicts.c. The times are monotonic, and belong to directories. */
    atomic_ullong guarded_until, names_cached_until;
    atomic_bool enforced;     /* the node is in a tree that limits callers */
    atomic_bool checks_walks; /* the kernel must send a getattr for each path walk */
    atomic_bool times_set;    /* by this mount, and no open has followed */
    atomic_int lister;        /* the thread of nfs-ganesha that lists it, or 0 */
    atomic_ullong lister_fh;  /* the directory handle of that thread */
    /* See request/hidden_ids.h. Each is 0 if there is none. */
    atomic_uint writer;      /* the process that has created it, or written it last */
    atomic_uint time_setter; /* another process, which has set its modification time */
    atomic_int group_copier; /* a thread */
    /* After a crash. The kernel must ask before it reads its pages for a lost handle.
     */
    atomic_bool has_lost_handles;
    atomic_bool has_pages; /* the kernel may have cached the page at the file's end */
    /* While a direct append has not dropped that page: its length, and the size before
     * it. The kernel sends one such append at a time. */
    atomic_ullong append_length, append_base;
    atomic_bool mode_changed; /* or its owner or group, since it was last closed */
    /* See node_table_keeps_pages. */
    atomic_ullong read_bytes;  /* that the kernel has received */
    atomic_bool pages_suspect; /* the kernel may have missed a change; never cleared */
    _Atomic uint64_t inode;    /* see node_table_rebind */
    node_origin_t origin;
    /* The kernel puts these two values into a file handle. */
    uint64_t id;
    uint32_t epoch; /* from dfs_inode_epoch */
} node_t;

/* The path along which the kernel may reach a node without sending a lookup. */
typedef struct cached_path {
    /* points into buffer; the path is empty if the kernel has cached no name */
    dfs_at_t at;
    char buffer[PATH_MAX];
} cached_path_t;

/* ROOT is the mounted directory. The kernel caches a name for at most CACHE_NS. The
 * table starts with the nodes that a previous server has left in shared memory. */
node_table_t *node_table_new (dfs_t *dfs, const dfs_attr_t *root, uint64_t cache_ns);
void node_table_destroy (node_table_t **self_p);
node_t *node_table_root (node_table_t *self);
/* Iterates like map_next. No other thread may use the table meanwhile. */
node_t *node_table_next (node_table_t *self, size_t *cursor);
/* Makes ENFORCED and CHECKS_WALKS of NODE survive a restart. */
void node_table_save (node_table_t *self, node_t *node);

/* --- references: one for each entry sent to the kernel, and for each local user --- */

/* The consequences of another client's rename of a file. */
typedef struct rename_effect {
    /* a name that the kernel may still have; the path is owned, or NULL */
    dfs_at_t former;
    /* The kernel may trust the former name, so it must walk the path again. This flag
     * is set once, for the first lookup that is not a revalidation, because the kernel
     * ignores the errors of revalidations. */
    bool needs_retry;
} rename_effect_t;

/* Returns a reference to the node for ATTR, which the kernel is about to receive under
 * NAME. */
node_t *node_table_get (node_table_t *self, const dfs_attr_t *attr, dfs_at_t name,
                        rename_effect_t *renamed);
/* Returns a reference to a node in the history, which has NAME in PARENT. NAME is empty
 * for .at and its entries, because they are not part of a path in the cluster. */
node_t *node_table_get_history (node_table_t *self, uint64_t inode,
                                node_origin_t origin, const node_t *parent,
                                const char *name);
/* Returns a reference to the live node ID, for a file handle. A new node has no name,
 * and lies in the directory PARENT. */
node_t *node_table_get_by_id (node_table_t *self, uint64_t id, uint64_t parent);
/* Returns the node ID, to which the kernel or the caller holds a reference. */
node_t *node_table_borrow (node_table_t *self, uint64_t id);
/* Returns a reference to the current node of INODE, or NULL. */
node_t *node_table_find (node_table_t *self, uint64_t inode);
void node_table_ref (node_table_t *self, node_t *node);
void node_table_put (node_table_t *self, node_t *node, uint64_t count);

/* --- names --- */

/* Records that the kernel is about to rename FROM to TO, or to drop FROM if TO is NULL.
 * Returns true if a node had the name FROM. */
bool node_table_move_name (node_table_t *self, dfs_at_t from, const dfs_at_t *to);
/* Records that the kernel is about to exchange the names A and B. */
void node_table_swap_names (node_table_t *self, dfs_at_t a, dfs_at_t b);
/* Makes the nodes of directories stand for the inodes that have replaced them. TWINS
 * maps each old inode number to a pointer to the new one. The nodes keep their IDs. */
void node_table_rebind (node_table_t *self, const map_t *twins);
/* Fills in PATH for NODE. Returns false if the path cannot validate NODE, because the
 * node is retired or the kernel may have cached it under several names. */
bool node_table_cached_path (node_table_t *self, node_t *node, cached_path_t *path);
/* Returns the owned path of NODE, which consists of TOP, the path of the root, and the
 * last names that the kernel received. Returns NULL if an ancestor is forgotten. */
char *node_table_path (node_table_t *self, node_t *node, const char *top);
/* Copies the last name of NODE to NAME. Returns a reference to the directory of that
 * name, or NULL if the directory is forgotten. */
node_t *node_table_parent (node_table_t *self, node_t *node, char name[NAME_MAX + 1]);
/* Fills INODES with the directories above NODE, and returns their number. Returns 0 if
 * one of them is forgotten, or if there are more than MAX. */
size_t node_table_ancestors (node_table_t *self, node_t *node, uint64_t *inodes,
                             size_t max);
/* Fills in the inode and the mode of the node that has the name AT. Returns false if
 * there is none. */
bool node_table_find_name (node_table_t *self, dfs_at_t at, dfs_attr_t *attr);
/* Returns false if the name AT is known to belong to something other than a directory.
 */
bool node_table_may_be_directory (node_table_t *self, dfs_at_t at);
/* Returns the inode of NODE if it is a directory, and otherwise the inode of its last
 * known parent. */
uint64_t node_table_directory (node_table_t *self, node_t *node);
/* Retires NODE, so that later lookups of its inode get a new node. */
void node_table_retire (node_table_t *self, node_t *node);

/* --- the kernel's caches --- */

/* A node whose attributes or name the kernel may still trust. */
typedef struct cached_node {
    node_t *node; /* with a reference */
    uint64_t parent;
    char *name;          /* owned; NULL if the node has none */
    uint64_t generation; /* of its open file, or UINT64_MAX */
    bool directory;
} cached_node_t;
/* Returns an owned array of all *N such nodes of the live tree. */
cached_node_t *node_table_cached (node_table_t *self, size_t *n);

enum report {
    REPORT_OK,
    REPORT_OPEN, /* not recorded: the attributes must come from the open file */
    /* The content has changed in a way that the attributes do not reveal to the kernel.
     * This state lasts until node_table_set_cached. */
    REPORT_STALE_PAGES,
    /* The pages are stale, but the larger size makes the kernel drop them itself. */
    REPORT_GROWN,
    /* The pages are valid, but the mtime of its own write would make the kernel drop
       them. */
    REPORT_OWN_WRITE
};
/* Records that the kernel receives ATTR. FROM_FILE is true if ATTR comes from the
 * node's open file. */
enum report node_table_report_attr (node_table_t *self, node_t *node,
                                    const dfs_attr_t *attr, bool from_file);
/* Returns a lower bound for the kernel's size of NODE, which may ignore any reply. */
uint64_t node_table_least_size (node_table_t *self, node_t *node);
/* Records that the kernel has cut NODE to SIZE. */
void node_table_note_truncate (node_table_t *self, node_t *node, uint64_t size);
/* Records that a write has raised the kernel's size of NODE to at least SIZE. */
void node_table_note_write (node_table_t *self, node_t *node, uint64_t size);
/* Records that the reply to a setattr will report VERSION of an open file. The kernel
 * keeps its pages after that reply even if the mtime has changed. */
void node_table_note_setattr (node_table_t *self, node_t *node, uint64_t version);
/* Fills in the mode, owner, size, times and version that were reported last. */
void node_table_last_attr (node_table_t *self, node_t *node, dfs_attr_t *attr);
/* Records that NODE has the open FILE of GENERATION, or none if FILE is NULL. */
void node_table_set_open (node_table_t *self, node_t *node, const dfs_file_t *file,
                          uint64_t generation);
/* Returns true if the kernel has read much of the open NODE, and has made every change
 * to it itself, so that its pages are valid for any version. */
bool node_table_keeps_pages (node_table_t *self, node_t *node);
/* Returns true if the kernel's pages and attributes of NODE are those of VERSION. */
bool node_table_is_cached (node_table_t *self, node_t *node, uint64_t version);
/* Records that the kernel has no page older than VERSION. With version 0, the content
 * of the pages is unknown. */
void node_table_set_cached (node_table_t *self, node_t *node, uint64_t version);

/* --- symlinks, whose targets never change --- */

/* Returns the stored target, valid as long as NODE is, or NULL. Stores a copy of TARGET
 * first, unless that is NULL. */
const char *node_table_symlink_target (node_table_t *self, node_t *node,
                                       const char *target);

#endif
