/* SPDX-License-Identifier: MPL-2.0 */
/* Compares a source tree with a destination tree, and produces a plan: the changes that
 * make the destination match the source. The trees are normally in different clusters.
 * The comparison walks both sorted listings together, and keeps only the differences in
 * memory. Each listing reflects one point in time. The callbacks run in the calling
 * thread. */
#ifndef CLIENT_LINK_COMPARE_H
#define CLIENT_LINK_COMPARE_H

#include "client/lib/dfs.h"
#include "client/lib/internal.h"
#include "client/link/bucket_set.h"
#include "client/link/planner/tree_entry.h"

enum link_action {
    LINK_MAKE,      /* create a directory, symlink or special file */
    LINK_FILE,      /* copy the content and the attributes */
    LINK_ATTRIBUTES /* set attributes; for a directory, after the changes inside it */
};

typedef struct link_change {
    enum link_action action;
    enum dfs_type type;
    bool exists;     /* the destination has a file or symlink with this name */
    bool is_new;     /* the plan creates the directory that gets these attributes */
    bool maybe_same; /* that file may be equal, which only its extents can show */
    /* That file has the same size and another key, so neither digests nor hashes of
     * attributes show whether only the attributes differ. */
    bool other_key;
    bool after_upload; /* applies to a file that the same plan replaces */
    uint32_t mode, uid, gid;
    uint64_t mtime_ns, size;
    int set; /* the attributes that differ (enum dfs_attr_fields) */
    /* The extended attributes differ. Those of a file are copied with its content. */
    bool xattrs;
    bool has_xattrs;    /* the source has some */
    char *path;         /* relative to the top of the tree; "" is the top itself */
    char *target;       /* the target of a symlink, otherwise NULL */
    char *dest_path;    /* the destination if it is not PATH, otherwise NULL */
    uint8_t digest[32]; /* sha256_tree of a file, as in dfs_stat_t */
    bool has_digest;
    uint64_t key_id; /* the directory key of a file that is to be copied */
} link_change_t;

typedef struct link_removal {
    char *path;
    bool directory;
    bool replaced;  /* a file of another type takes its place */
    bool diverts;   /* it is a symlink, and a directory takes its place */
    bool is_object; /* it is the current version of a key (link_scope_t.buckets) */
} link_removal_t;

typedef struct link_paths {
    char **paths; /* relative to the top of the tree */
    size_t n, cap;
} link_paths_t;

/* A directory at which the encryption key changes on either side, or an encrypted top
 * of a tree. */
typedef struct link_key_dir {
    char *path;
    char *dest_path; /* as in link_change_t */
    uint64_t key_id; /* at the source; may be 0 */
    bool is_root;    /* at the source, the parent has another key */
} link_key_dir_t;

typedef struct link_plan {
    link_change_t *changes; /* a directory is created before its entries */
    size_t n_changes;
    link_removal_t *removals; /* files and trees that only the destination has */
    size_t n_removals;
    link_paths_t private_dirs; /* directories that are private only at the source */
    link_paths_t enforcing_dirs; /* those in which only the source enforces modes */
    /* Directories that cannot be read at the source. The destination keeps their
     * content. */
    link_paths_t omitted;
    link_key_dir_t *key_dirs; /* a directory precedes those below it */
    size_t n_key_dirs, key_dirs_cap;
    uint64_t dest_names; /* names in the destination */
    uint64_t removed;    /* the number of those names that the plan removes */
    bool partial; /* the plan is incomplete, so compare again after applying it */
} link_plan_t;

typedef struct link_tree {
    dfs_t *dfs;
    const char *path; /* a directory */
} link_tree_t;

/* Fills PLAN with the changes that make TO match FROM. TO need not exist. */
int link_compare (const link_tree_t *from, const link_tree_t *to, link_plan_t *plan,
                  dfs_error_t *err);

/* A directory in which something has changed. */
typedef struct link_dir {
    char *path; /* relative to the top of both trees */
    /* If not NULL, only these N names, sorted by path_order, and the directory's own
     * attributes are compared. */
    char **names;
    size_t n;
} link_dir_t;
void link_dirs_free (link_dir_t *dirs, size_t n);

/* Limits a comparison, and provides its callbacks. */
typedef struct link_scope {
    /* If not NULL, only these N directories, sorted by path_order, are compared,
     * together with the whole content of subdirectories that the destination lacks. The
     * plan then counts only the names that were visited, so a removed tree counts as
     * one name. */
    const link_dir_t *dirs;
    size_t n;
    /* limit for a plan, not counting maybe_same changes; 0: no limit */
    size_t max_changes;
    /* Both trees are one cluster at two points in time, so an equal inode and version
     * imply equal content. */
    bool same_cluster;
    bool top_private; /* the top of FROM counts as private */
    /* An optional callback for each directory of FROM. It returns true if INODE was
     * already at PATH before. Any other directory is compared recursively. */
    bool (*directory) (const char *path, uint64_t inode, void *arg);
    /* An optional callback that receives the settings of each directory of FROM. It
     * returns 0 or a negative code. */
    int (*settings) (const char *path, const list_extra_t *extra, void *arg);
    void *arg;
    uint64_t *max_inode; /* if not NULL, raised to the highest inode visited in FROM */
    /* If not NULL, the set receives the tracked buckets of both trees, and the plan
     * omits the regular files in them. */
    link_bucket_set_t *buckets;
} link_scope_t;
int link_compare_in (const link_tree_t *from, const link_tree_t *to,
                     const link_scope_t *scope, link_plan_t *plan, dfs_error_t *err);
/* Appends a copy of PATH to LIST. */
void link_paths_add (link_paths_t *list, const char *path);
/* Returns true if PATH is at or below one of DIRS, which may be NULL. */
bool link_paths_contain (const link_paths_t *dirs, const char *path);
void link_paths_clear (link_paths_t *list);
/* Appends a copy of DIR to PLAN. */
void link_key_dirs_add (link_plan_t *plan, const link_key_dir_t *dir);
void link_key_dirs_clear (link_plan_t *plan);
/* Returns the change that creates or updates the copy of ENTRY. */
link_change_t link_change_of (enum link_action act, const tree_entry_t *entry);
void link_change_clear (link_change_t *change);
/* Drops the removals from an incomplete plan, because they must wait until all changes
 * are known. Only the removals that clear the way for a new file are kept. */
void link_plan_keep_replaced (link_plan_t *plan);
void link_plan_clear (link_plan_t *plan);
/* Removes from PLAN the changes for which DROP returns true. */
void link_plan_drop (link_plan_t *plan,
                     bool (*drop) (const link_change_t *change, void *arg), void *arg);
/* Removes from a merged PLAN the changes of regular files in BUCKETS, and the removals
 * there. No directory in them keeps a conflict name. */
void link_plan_drop_objects (link_plan_t *plan, const link_bucket_set_t *buckets);

#endif
